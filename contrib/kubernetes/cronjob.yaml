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
  # Keep all pods of a day. Otherwise those that skip the job displace the one that has its log.
  successfulJobsHistoryLimit: 7
  failedJobsHistoryLimit: 7
  jobTemplate:
    spec:
      # The schedule does the retries. An immediate retry would be skipped,
      # and the failed Job would then look successful.
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          # The Pod Security level "restricted". Set the user ID of your image.
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: report
              image: registry.example.com/app:1.0
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              # The pod does not get timeZone, so repeat it here. Other zones than UTC need tzdata in the image.
              # A node whose clock is behind the controller's can miss the due time. The next pod then catches up.
              # For a long job, raise --ttl: it sets the outage of the lock server that the job survives.
              # With -E 0, a pod that skips the job does not fail.
              command: ["netflock", "-E", "0", "--schedule", "TZ=Etc/UTC 7 3 * * *", "--attempts", "7",
                        "--min-hold", "5m", "daily", "--"]
              args: ["/usr/local/bin/report"]
              env:
                - name: NETFLOCK_URL
                  value: redis://locks.example.com
