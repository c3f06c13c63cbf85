# SPDX-License-Identifier: MIT
# Once a day, tried again after a failure
apiVersion: batch/v1
kind: CronJob
metadata:
  name: daily
spec:
  schedule: "7 3-9 * * *"
  timeZone: Etc/UTC
  # A cluster that was off must not start the job many hours late.
  startingDeadlineSeconds: 600
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # The schedule does the retries. An immediate retry would be skipped,
      # and the failed Job would then look successful.
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: report
              image: registry.example.com/app:1.0
              command: ["netflock", "-n", "-E", "0", "--once-per", "1d", "--min-hold", "5m", "daily", "--"]
              args: ["/usr/local/bin/report"]
              env:
                - name: NETFLOCK_URL
                  value: redis://locks.example.com
