# SPDX-License-Identifier: MIT
# Alerts on the metrics of "netflock status --prometheus". List this file under rule_files in prometheus.yml.
#
# Set the limits for your jobs. To choose locks, add a selector to the metric, such as {lock=~"nightly/.*"}.
# Several hosts may export the same locks: each rule gives one alert per lock. If you have several lock servers,
# add the label that tells them apart to each "by" and to "on (lock, escaped)".
#
# A host that cannot reach the lock server keeps its old netflock.prom. The "unless" clauses ignore that host after
# ten minutes, and NetflockDataOld fires if no other is left.
groups:
  - name: netflock
    rules:
      # The other alerts resolve without data. The second part allows for metrics that do not come from netflock.prom.
      - alert: NetflockDataOld
        expr: |
          absent(
            time() - node_textfile_mtime_seconds{file=~".*netflock.prom"} <= 300
            or
            netflock_holders unless on (instance) node_textfile_mtime_seconds{file=~".*netflock.prom"}
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "netflock's metrics are old: the lock server, the exporter or its cron job is down"

      # They also resolve if the server loses its data.
      - alert: NetflockNoJobs
        expr: |
          count(
            time() - node_textfile_mtime_seconds{file=~".*netflock.prom"} <= 600
            unless on (instance) netflock_runs_total
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The lock server knows no job: it has lost its data, or an exporter uses the wrong one"

      # This watches the jobs that have a --schedule, each with its own --grace.
      # The second part also reads old files, so it fires when no host can reach the server.
      - alert: NetflockJobOverdue
        expr: |
          max by (lock, escaped) (
            netflock_overdue == 1
            unless on (instance) time() - node_textfile_mtime_seconds{file=~".*netflock.prom"} > 600
          )
          or
          time() - max by (lock, escaped) (netflock_next_due_timestamp_seconds + netflock_grace_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.lock }} is overdue"

      # Only scheduled jobs have netflock_failed. Others count from their second run, so that a lock that somebody
      # used once by hand raises no alert. The status is -1 if the holder vanished, and 0 if none is known.
      # netflock_failed is also 1 if more than 60 runs have piled up, and none has ended since the oldest began,
      # and for a broken job, such as one whose hosts use different time zones.
      #
      # A daemon never ends with a success, so an unscheduled job is taken to be healthy while it runs again. That
      # run must first last two hours if the alert is already firing, or if the job has failed three times in 12 hours.
      # Failures count once per ten minutes, so that a rolling restart is no crash loop.
      # A job counts as running only while it holds its lock exclusively, so exclude daemons that use --slots.
      # A daemon that exits with 0 does not fail. To notice that, name it to --prometheus and watch netflock_holders.
      - alert: NetflockJobFailing
        expr: |
          max by (lock, escaped) (
            (
              netflock_last_status and netflock_failed == 1
              or
              0 * (netflock_failed == 1)
              or
              netflock_last_status != 0
                and sum without (result) (netflock_runs_total{result!="skipped"}) > 1
                unless netflock_failed
                unless netflock_running_seconds > 2 * 3600
                unless (
                  netflock_running_seconds
                  unless on (lock, escaped) ALERTS{alertname="NetflockJobFailing", alertstate="firing"}
                  unless ignoring (result) changes(netflock_runs_total{result="failure"}[12h:10m]) >= 3
                )
            )
            unless on (instance) time() - node_textfile_mtime_seconds{file=~".*netflock.prom"} > 600
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The last run of {{ $labels.lock }} failed{{ if $value }} with status {{ $value }}{{ else }}, its runs have piled up, or the job is broken{{ end }}"

      # The hosts of a crontab differ in their zones or files, or a job's line is invalid.
      - alert: NetflockCrontabBroken
        expr: |
          max by (crontab) (
            netflock_crontab_broken == 1
            unless on (instance) time() - node_textfile_mtime_seconds{file=~".*netflock.prom"} > 600
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The crontab {{ $labels.crontab }} is broken"

      # Only a job that you name to --prometheus has metrics without any run, skip, holder or schedule.
      - alert: NetflockJobUnknown
        expr: |
          max by (lock, escaped) (
            sum without (result) (netflock_runs_total) == 0
            unless netflock_overdue
            unless netflock_holders > 0
            unless on (instance) time() - node_textfile_mtime_seconds{file=~".*netflock.prom"} > 600
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.lock }} has never been called, or the server has forgotten it"

      # A daemon looks like a job that hangs. "worker" is the lock of leader.service; add yours, as in "worker|mailer".
      - alert: NetflockLockHeldTooLong
        expr: |
          max by (lock, escaped) (
            netflock_held_seconds{lock!~"worker"} > 6 * 3600
            unless on (instance) time() - node_textfile_mtime_seconds{file=~".*netflock.prom"} > 600
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.lock }} has been held for more than 6 hours"
