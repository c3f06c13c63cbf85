# SPDX-License-Identifier: MIT
# A whole crontab
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-cron
data:
  # The pods see an edit at different times. With names, an edited job still runs only once.
  shop.cron: |
    # netflock: orders
    */10 * * * * sync-orders
    # netflock: --attempts 3 backup
    15 3 * * * backup --full
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-cron
spec:
  replicas: 2
  selector:
    matchLabels:
      app: shop-cron
  template:
    metadata:
      labels:
        app: shop-cron
    spec:
      # Keep this at least 5 s longer than the longest --stop-timeout.
      terminationGracePeriodSeconds: 70
      containers:
        - name: cron
          image: registry.example.com/app:1.0
          command: ["netflock", "--crontab", "/etc/shop/shop.cron", "--loop"]
          args: ["--stop-timeout", "60s", "shop"]
          env:
            - name: NETFLOCK_URL
              value: redis://locks.example.com
          volumeMounts:
            # Mount the whole directory: with subPath, the pod would not see edits.
            - name: crontab
              mountPath: /etc/shop
              readOnly: true
      volumes:
        - name: crontab
          configMap:
            name: shop-cron
