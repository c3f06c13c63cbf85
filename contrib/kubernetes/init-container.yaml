# SPDX-License-Identifier: MIT
# One migrates, the others wait and go on
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
spec:
  replicas: 3
  # Longer than the wait below plus one migration. With the default of 600, "kubectl rollout status"
  # would report a failure while the pods still wait.
  progressDeadlineSeconds: 3600
  selector:
    matchLabels:
      app: app
  template:
    metadata:
      labels:
        app: app
    spec:
      # The Pod Security level "restricted". Set the user ID of your image.
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: migrate
          image: registry.example.com/app:1.0
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          # For a long job, raise --ttl: it sets the outage of the lock server that the job survives.
          command: ["netflock", "-w", "30m", "--if-unreachable", "wait", "migrate", "--"]
          args: ["./manage.py", "migrate"]
          env:
            - name: NETFLOCK_URL
              value: redis://locks.example.com
      containers:
        - name: serve
          image: registry.example.com/app:1.0
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          command: ["./serve"]
