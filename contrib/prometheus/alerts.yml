# SPDX-License-Identifier: MIT
# Alerts on the metrics of "netflock status --prometheus". List this file under rule_files in prometheus.yml.
#
# Set the limits for your jobs. To choose locks, add a selector to the metric, such as {lock=~"nightly/.*"}.
# Several hosts may export the same locks: each rule gives one alert per lock. If you have several lock servers,
# add the label that tells them apart to each "by".
#
# A host that cannot reach the lock server keeps its old netflock.prom. The "unless" clauses ignore that host after
# ten minutes. NetflockJobStale has no such clause, so it also fires when no host can reach the server.
groups:
  - name: netflock
    rules:
      # The timestamp is 0 if no success is known.
      - alert: NetflockJobStale
        expr: time() - max by (lock, escaped) (netflock_last_success_timestamp_seconds) > 26 * 3600
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.lock }} has not succeeded in the last 26 hours"

      # The status is -1 if the holder vanished.
      - alert: NetflockJobFailing
        expr: |
          max by (lock, escaped) (
            netflock_last_status != 0
            unless on (instance) time() - node_textfile_mtime_seconds{file=~".*netflock.prom"} > 600
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The last run of {{ $labels.lock }} failed with status {{ $value }}"

      # Exclude the locks that daemons hold, for example with {lock!="leader"}.
      - alert: NetflockLockHeldTooLong
        expr: |
          max by (lock, escaped) (
            netflock_held_seconds > 6 * 3600
            unless on (instance) time() - node_textfile_mtime_seconds{file=~".*netflock.prom"} > 600
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.lock }} has been held for more than 6 hours"
