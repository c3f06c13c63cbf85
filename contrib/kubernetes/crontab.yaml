# SPDX-License-Identifier: MIT
# A whole crontab
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-cron
data:
  shop.cron: |
    # netflock: orders
    */10 * * * * sync-orders
    # For a long job, raise --ttl: it sets the outage of the lock server that the job survives.
    # netflock: --attempts 3 backup
    15 3 * * * backup --full
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-cron
spec:
  replicas: 2
  # An old pod stops only when a new one has passed its probe and stayed up.
  minReadySeconds: 10
  strategy:
    rollingUpdate:
      maxUnavailable: 0
  selector:
    matchLabels:
      app: shop-cron
  template:
    metadata:
      labels:
        app: shop-cron
    spec:
      # Keep this at least 5 s longer than the longest --stop-timeout.
      terminationGracePeriodSeconds: 3610
      # The Pod Security level "restricted". Set the user ID of your image.
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      containers:
        # If one job runs out of memory, Kubernetes kills this container with all of its jobs.
        # Give such a job its own Deployment and crontab name, or set singleProcessOOMKill for the kubelet.
        - name: cron
          image: registry.example.com/app:1.0
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          command: ["netflock", "--crontab", "/etc/shop/shop.cron", "--as-cron", "--loop"]
          # In a rollout, running jobs have this long to finish, while the new pods start the next ones.
          # Give a job that never ends a shorter time, as in "# netflock: -n --stop-timeout 5s".
          # Do so for a job with --max-runtime too, or it gets this hour after its SIGTERM.
          args: ["--stop-timeout", "1h", "shop"]
          # The probe does not see the arguments, so configure the connection here or in netflock.conf.
          env:
            - name: NETFLOCK_URL
              value: redis://locks.example.com
          # A new pod must be able to acquire a lock. The lock's name begins like those of the jobs, for the sake of ACLs.
          startupProbe:
            exec:
              command: ["netflock", "-s", "--keep-history", "0", "--keep-summary", "0", "shop/startup-probe", "-c", "true"]
            timeoutSeconds: 20
            # A pod that starts during an outage of the lock server needs no restart.
            failureThreshold: 1000000
          volumeMounts:
            # Mount the whole directory: with subPath, the pod would not see edits.
            - name: crontab
              mountPath: /etc/shop
              readOnly: true
      volumes:
        - name: crontab
          configMap:
            name: shop-cron
