# SPDX-License-Identifier: MIT
# Run: promtool test rules alerts_test.yml
# The clock starts at 0, and each series has one value every five minutes. Hosts a and b export the same locks.
rule_files:
  - alerts.yml
evaluation_interval: 5m

tests:
  - name: a job is stale 26 hours after its last success, or if it has none
    interval: 5m
    input_series:
      - {series: 'netflock_last_success_timestamp_seconds{lock="old",instance="a"}', values: 3600x340}
      - {series: 'netflock_last_success_timestamp_seconds{lock="old",instance="b"}', values: 3600x340}
      - {series: 'netflock_last_success_timestamp_seconds{lock="never",instance="a"}', values: 0x340}
      # Host b has not seen the second success.
      - {series: 'netflock_last_success_timestamp_seconds{lock="daily",instance="a"}', values: 3600x299 90000x40}
      - {series: 'netflock_last_success_timestamp_seconds{lock="daily",instance="b"}', values: 3600x340}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="a"}', values: 0+300x340}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="b"}', values: 3600x340}
    alert_rule_test:
      - {alertname: NetflockJobStale, eval_time: 26h, exp_alerts: []}
      - alertname: NetflockJobStale
        eval_time: 27h15m
        exp_alerts:
          - &never
            exp_labels: {lock: never, severity: warning}
            exp_annotations: {summary: never has not succeeded in the last 26 hours}
      - alertname: NetflockJobStale
        eval_time: 27h20m
        exp_alerts:
          - *never
          - exp_labels: {lock: old, severity: warning}
            exp_annotations: {summary: old has not succeeded in the last 26 hours}

  - name: a job is failing from 15 minutes after a failure until its next success
    interval: 5m
    input_series:
      - {series: 'netflock_last_status{lock="good",instance="a"}', values: 0x12}
      - {series: 'netflock_last_status{lock="retried",instance="a"}', values: 0 1 1 0x9}
      - {series: 'netflock_last_status{lock="bad",instance="a"}', values: 0 3x6 0x4}
      - {series: 'netflock_last_status{lock="bad",instance="b"}', values: 0 3x6 0x4}
      - {series: 'netflock_last_status{lock="vanished",instance="a"}', values: 0 -1x6 0x4}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="a"}', values: 0+300x12}
      - {series: 'node_textfile_mtime_seconds{file="/dir/other.prom",instance="a"}', values: 0x12}
    alert_rule_test:
      - {alertname: NetflockJobFailing, eval_time: 15m, exp_alerts: []}
      - alertname: NetflockJobFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {lock: bad, severity: warning}
            exp_annotations: {summary: The last run of bad failed with status 3}
          - exp_labels: {lock: vanished, severity: warning}
            exp_annotations: {summary: The last run of vanished failed with status -1}
      - {alertname: NetflockJobFailing, eval_time: 40m, exp_alerts: []}

  - name: a lock is held too long after 6 hours, until it is released
    interval: 5m
    input_series:
      - {series: 'netflock_held_seconds{lock="free",instance="a"}', values: 0x12}
      - {series: 'netflock_held_seconds{lock="short",instance="a"}', values: 0+300x12}
      - {series: 'netflock_held_seconds{lock="stuck",instance="a"}', values: 21600+300x7 0x4}
      - {series: 'netflock_held_seconds{lock="stuck",instance="b"}', values: 21590+300x7 0x4}
    alert_rule_test:
      - {alertname: NetflockLockHeldTooLong, eval_time: 15m, exp_alerts: []}
      - alertname: NetflockLockHeldTooLong
        eval_time: 20m
        exp_alerts:
          - exp_labels: {lock: stuck, severity: warning}
            exp_annotations: {summary: stuck has been held for more than 6 hours}
      - {alertname: NetflockLockHeldTooLong, eval_time: 40m, exp_alerts: []}

  - name: the old file of one host raises no alert
    interval: 5m
    input_series:
      - {series: 'netflock_last_status{lock="job",instance="a"}', values: 1 0x11}
      - {series: 'netflock_last_status{lock="job",instance="b"}', values: 1x12}
      - {series: 'netflock_held_seconds{lock="job",instance="a"}', values: 30000 0x11}
      - {series: 'netflock_held_seconds{lock="job",instance="b"}', values: 30000x12}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="a"}', values: 0+300x12}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="b"}', values: 0x12}
    alert_rule_test:
      - {alertname: NetflockJobFailing, eval_time: 30m, exp_alerts: []}
      - {alertname: NetflockLockHeldTooLong, eval_time: 30m, exp_alerts: []}
