# SPDX-License-Identifier: MIT
# Run: promtool test rules alerts_test.yml
# The clock starts at 0, and each series has one value every five minutes. Hosts a and b export the same locks.
rule_files:
  - alerts.yml
evaluation_interval: 150s

tests:
  - name: a scheduled job is overdue from 5 minutes after its grace until its next claim
    interval: 5m
    input_series:
      - {series: 'netflock_overdue{lock="late",instance="a"}', values: 0 0 1x3 0x6}
      - {series: 'netflock_next_due_timestamp_seconds{lock="late",instance="a"}', values: 240x5 86640x6}
      - {series: 'netflock_grace_seconds{lock="late",instance="a"}', values: 300x12}
      - {series: 'netflock_overdue{lock="late",instance="b"}', values: 0 0 1x3 0x6}
      - {series: 'netflock_next_due_timestamp_seconds{lock="late",instance="b"}', values: 240x5 86640x6}
      - {series: 'netflock_grace_seconds{lock="late",instance="b"}', values: 300x12}
      - {series: 'netflock_overdue{lock="monthly",instance="a"}', values: 0x12}
      - {series: 'netflock_next_due_timestamp_seconds{lock="monthly",instance="a"}', values: 2592000x12}
      - {series: 'netflock_grace_seconds{lock="monthly",instance="a"}', values: 300x12}
      # Each file is older than this job's next due time when it is read.
      - {series: 'netflock_overdue{lock="minutely",instance="a"}', values: 0x12}
      - {series: 'netflock_next_due_timestamp_seconds{lock="minutely",instance="a"}', values: -30+300x12}
      - {series: 'netflock_grace_seconds{lock="minutely",instance="a"}', values: 0x12}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="a"}', values: 0+300x12}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="b"}', values: 0+300x12}
    alert_rule_test:
      - {alertname: NetflockJobOverdue, eval_time: 10m, exp_alerts: []}
      - alertname: NetflockJobOverdue
        eval_time: 15m
        exp_alerts:
          - exp_labels: {lock: late, severity: warning}
            exp_annotations: {summary: late is overdue}
      - alertname: NetflockJobOverdue
        eval_time: 25m
        exp_alerts:
          - exp_labels: {lock: late, severity: warning}
            exp_annotations: {summary: late is overdue}
      - {alertname: NetflockJobOverdue, eval_time: 30m, exp_alerts: []}

  - name: a scheduled job is overdue when no host can reach the server
    interval: 5m
    input_series:
      - {series: 'netflock_overdue{lock="job",instance="a"}', values: 0x12}
      - {series: 'netflock_next_due_timestamp_seconds{lock="job",instance="a"}', values: 600x12}
      - {series: 'netflock_grace_seconds{lock="job",instance="a"}', values: 900x12}
      - {series: 'netflock_overdue{lock="job",instance="b"}', values: 0x12}
      - {series: 'netflock_next_due_timestamp_seconds{lock="job",instance="b"}', values: 600x12}
      - {series: 'netflock_grace_seconds{lock="job",instance="b"}', values: 900x12}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="a"}', values: 0x12}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="b"}', values: 0x12}
    alert_rule_test:
      - {alertname: NetflockJobOverdue, eval_time: 40m, exp_alerts: []}
      - alertname: NetflockJobOverdue
        eval_time: 45m
        exp_alerts:
          - exp_labels: {lock: job, severity: warning}
            exp_annotations: {summary: job is overdue}

  - name: a named job is unknown until it has a run, a holder or a schedule
    interval: 5m
    input_series:
      - {series: 'netflock_runs_total{lock="never",result="success",instance="a"}', values: 0x4 1x4}
      - {series: 'netflock_runs_total{lock="never",result="failure",instance="a"}', values: 0x9}
      - {series: 'netflock_holders{lock="never",instance="a"}', values: 0x9}
      - {series: 'netflock_runs_total{lock="first",result="success",instance="a"}', values: 0x9}
      - {series: 'netflock_holders{lock="first",instance="a"}', values: 1x9}
      - {series: 'netflock_runs_total{lock="no-summary",result="success",instance="a"}', values: 0x9}
      - {series: 'netflock_overdue{lock="no-summary",instance="a"}', values: 0x9}
    alert_rule_test:
      - alertname: NetflockJobUnknown
        eval_time: 15m
        exp_alerts:
          - exp_labels: {lock: never, severity: warning}
            exp_annotations: {summary: "never has never been called, or the server has forgotten it"}
      - {alertname: NetflockJobUnknown, eval_time: 30m, exp_alerts: []}

  - name: a scheduled job is failing from its first attempt, but not after a manual run
    interval: 5m
    input_series:
      - {series: 'netflock_failed{lock="first",instance="a"}', values: 1x6 0x5}
      - {series: 'netflock_last_status{lock="first",instance="a"}', values: 3x6 0x5}
      - {series: 'netflock_runs_total{lock="first",result="failure",instance="a"}', values: 1x12}
      - {series: 'netflock_failed{lock="unreadable",instance="a"}', values: 1x6 0x5}
      - {series: 'netflock_failed{lock="manual",instance="a"}', values: 0x12}
      - {series: 'netflock_last_status{lock="manual",instance="a"}', values: 3x12}
      - {series: 'netflock_runs_total{lock="manual",result="failure",instance="a"}', values: 2x12}
    alert_rule_test:
      - {alertname: NetflockJobFailing, eval_time: 10m, exp_alerts: []}
      - alertname: NetflockJobFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {lock: first, severity: warning}
            exp_annotations: {summary: The last run of first failed with status 3}
          - exp_labels: {lock: unreadable, severity: warning}
            exp_annotations: {summary: 'The last run of unreadable failed, its runs have piled up, or the job is broken'}
      - {alertname: NetflockJobFailing, eval_time: 35m, exp_alerts: []}

  - name: another job is failing from 15 minutes after a failure until its next success, unless it ran only once
    interval: 5m
    input_series:
      - {series: 'netflock_last_status{lock="good",instance="a"}', values: 0x12}
      - {series: 'netflock_last_status{lock="retried",instance="a"}', values: 0 1 1 0x9}
      - {series: 'netflock_last_status{lock="bad",instance="a"}', values: 0 3x6 0x4}
      - {series: 'netflock_last_status{lock="bad",instance="b"}', values: 0 3x6 0x4}
      - {series: 'netflock_last_status{lock="vanished",instance="a"}', values: 0 -1x6 0x4}
      - {series: 'netflock_last_status{lock="once",instance="a"}', values: 3x12}
      - {series: 'netflock_runs_total{lock="good",result="success",instance="a"}', values: 2x12}
      - {series: 'netflock_runs_total{lock="retried",result="failure",instance="a"}', values: 2x12}
      - {series: 'netflock_runs_total{lock="bad",result="failure",instance="a"}', values: 2x12}
      - {series: 'netflock_runs_total{lock="bad",result="failure",instance="b"}', values: 2x12}
      - {series: 'netflock_runs_total{lock="vanished",result="success",instance="a"}', values: 1x12}
      - {series: 'netflock_runs_total{lock="vanished",result="failure",instance="a"}', values: 0 1x11}
      - {series: 'netflock_runs_total{lock="once",result="failure",instance="a"}', values: 1x12}
      - {series: 'netflock_runs_total{lock="once",result="skipped",instance="a"}', values: 5x12}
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

  - name: a leader that runs well after restarts, a crash or a failover never raises an alert
    interval: 5m
    input_series:
      - {series: 'netflock_last_status{lock="restarted",instance="a"}', values: 143x36}
      - {series: 'netflock_runs_total{lock="restarted",result="failure",instance="a"}', values: 2 3x11 4x23}
      - {series: 'netflock_running_seconds{lock="restarted",instance="a"}', values: 90000 0+300x11 0+300x23}
      - {series: 'netflock_last_status{lock="restarted",instance="b"}', values: 143x36}
      - {series: 'netflock_runs_total{lock="restarted",result="failure",instance="b"}', values: 2 2 3x11 4x22}
      - {series: 'netflock_running_seconds{lock="restarted",instance="b"}', values: 90000 90300 9+300x11 9+300x22}
      - {series: 'netflock_last_status{lock="rolling",instance="a"}', values: 143x36}
      - {series: 'netflock_runs_total{lock="rolling",result="failure",instance="a"}', values: 2 2 4 6 8x32}
      - {series: 'netflock_running_seconds{lock="rolling",instance="a"}', values: 90000 90300 9 9 9+300x32}
      - {series: 'netflock_last_status{lock="crashed",instance="a"}', values: 143 139x35}
      - {series: 'netflock_runs_total{lock="crashed",result="failure",instance="a"}', values: 1 2x35}
      - {series: 'netflock_running_seconds{lock="crashed",instance="a"}', values: 90000 0+300x35}
      - {series: 'netflock_last_status{lock="host-died",instance="a"}', values: 143 -1x35}
      - {series: 'netflock_runs_total{lock="host-died",result="failure",instance="a"}', values: 1 1 2x34}
      - {series: 'netflock_running_seconds{lock="host-died",instance="a"}', values: 90000 stale 0+300x34}
    promql_expr_test:
      - expr: &minutes-firing 5 * sum by (lock) (count_over_time(ALERTS{alertname="NetflockJobFailing",alertstate="firing"}[1d:5m]))
        eval_time: 3h
        exp_samples: []

  - name: a leader that is down or in a crash loop is failing until it has run for two hours
    interval: 5m
    input_series:
      - {series: 'netflock_last_status{lock="down",instance="a"}', values: 1x36}
      - {series: 'netflock_runs_total{lock="down",result="failure",instance="a"}', values: 2x36}
      - {series: 'netflock_running_seconds{lock="down",instance="a"}', values: 90000 stale}
      - {series: 'netflock_last_status{lock="back",instance="a"}', values: 1x36}
      - {series: 'netflock_runs_total{lock="back",result="failure",instance="a"}', values: 2x36}
      - {series: 'netflock_running_seconds{lock="back",instance="a"}', values: _x6 0+300x30}
      - {series: 'netflock_last_status{lock="repaired",instance="a"}', values: 1x36}
      - {series: 'netflock_runs_total{lock="repaired",result="failure",instance="a"}', values: 2+50x9 452x26}
      - {series: 'netflock_running_seconds{lock="repaired",instance="a"}', values: 1x8 0+300x27}
    promql_expr_test:
      - expr: *minutes-firing
        eval_time: 3h
        exp_samples:
          - {labels: '{lock="down"}', value: 165} # from 20m on
          - {labels: '{lock="back"}', value: 140} # from 15m to 2h30m
          - {labels: '{lock="repaired"}', value: 125} # from 45m to 2h45m

  - name: a crash loop raises the alert although the lock is always held
    interval: 5m
    input_series:
      - {series: 'netflock_last_status{lock="at-once",instance="a"}', values: 1x18}
      - {series: 'netflock_runs_total{lock="at-once",result="failure",instance="a"}', values: 2+50x18}
      - {series: 'netflock_running_seconds{lock="at-once",instance="a"}', values: 1x18}
      - {series: 'netflock_last_status{lock="5m",instance="a"}', values: 1x18}
      - {series: 'netflock_runs_total{lock="5m",result="failure",instance="a"}', values: 2+1x18}
      - {series: 'netflock_running_seconds{lock="5m",instance="a"}', values: 150x18}
      - {series: 'netflock_last_status{lock="10m",instance="a"}', values: 1x18}
      - {series: 'netflock_runs_total{lock="10m",result="failure",instance="a"}', values: 2 2 3 3 4 4 5 5 6 6 7 7 8 8 9 9 10 10 11 11}
      - {series: 'netflock_running_seconds{lock="10m",instance="a"}', values: 0 300 0 300 0 300 0 300 0 300 0 300 0 300 0 300 0 300 0 300}
      - {series: 'netflock_last_status{lock="20m",instance="a"}', values: 1x18}
      - {series: 'netflock_runs_total{lock="20m",result="failure",instance="a"}', values: 2x3 3x3 4x3 5x3 6x3}
      - {series: 'netflock_running_seconds{lock="20m",instance="a"}', values: 0+300x3 0+300x3 0+300x3 0+300x3 0+300x3}
    promql_expr_test:
      - expr: *minutes-firing
        eval_time: 90m
        exp_samples:
          - {labels: '{lock="at-once"}', value: 50} # from 45m on
          - {labels: '{lock="5m"}', value: 50} # from 45m on
          - {labels: '{lock="10m"}', value: 50} # from 45m on
          - {labels: '{lock="20m"}', value: 20} # from 75m on

  - name: the next run of a job that always fails does not end the alert
    interval: 5m
    input_series:
      - {series: 'netflock_last_status{lock="with-gaps",instance="a"}', values: 1x54}
      - {series: 'netflock_runs_total{lock="with-gaps",result="failure",instance="a"}', values: 2x23 3x23 4x6}
      - {series: 'netflock_running_seconds{lock="with-gaps",instance="a"}', values: _x12 0+300x11 stale _x11 0+300x11 stale}
      - {series: 'netflock_last_status{lock="back-to-back",instance="a"}', values: 1x54}
      - {series: 'netflock_runs_total{lock="back-to-back",result="failure",instance="a"}', values: 2x11 3x11 4x11 5x11 6x6}
      - {series: 'netflock_running_seconds{lock="back-to-back",instance="a"}', values: 0+300x11 0+300x11 0+300x11 0+300x11 0+300x11}
      - {series: 'netflock_last_status{lock="scheduled",instance="a"}', values: 1x54}
      - {series: 'netflock_runs_total{lock="scheduled",result="failure",instance="a"}', values: 2x54}
      - {series: 'netflock_running_seconds{lock="scheduled",instance="a"}', values: 0+300x54}
      - {series: 'netflock_failed{lock="scheduled",instance="a"}', values: 1x54}
    promql_expr_test:
      - expr: *minutes-firing
        eval_time: 270m
        exp_samples:
          - {labels: '{lock="with-gaps"}', value: 260} # from 15m on
          - {labels: '{lock="back-to-back"}', value: 80} # from 3h15m on
          - {labels: '{lock="scheduled"}', value: 260} # from 15m on

  - name: a lock is held too long after 6 hours, until it is released
    interval: 5m
    input_series:
      - {series: 'netflock_held_seconds{lock="free",instance="a"}', values: 0x12}
      - {series: 'netflock_held_seconds{lock="worker",instance="a"}', values: 90000+300x12}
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
      - {series: 'netflock_runs_total{lock="job",result="failure",instance="a"}', values: 2x12}
      - {series: 'netflock_runs_total{lock="job",result="failure",instance="b"}', values: 2x12}
      - {series: 'netflock_failed{lock="daily",instance="a"}', values: 1 0x11}
      - {series: 'netflock_failed{lock="daily",instance="b"}', values: 1x12}
      - {series: 'netflock_overdue{lock="daily",instance="a"}', values: 1 0x11}
      - {series: 'netflock_next_due_timestamp_seconds{lock="daily",instance="a"}', values: 0 86400x11}
      - {series: 'netflock_grace_seconds{lock="daily",instance="a"}', values: 0x12}
      - {series: 'netflock_overdue{lock="daily",instance="b"}', values: 1x12}
      - {series: 'netflock_next_due_timestamp_seconds{lock="daily",instance="b"}', values: 0x12}
      - {series: 'netflock_grace_seconds{lock="daily",instance="b"}', values: 0x12}
      - {series: 'netflock_held_seconds{lock="job",instance="a"}', values: 30000 0x11}
      - {series: 'netflock_held_seconds{lock="job",instance="b"}', values: 30000x12}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="a"}', values: 0+300x12}
      - {series: 'node_textfile_mtime_seconds{file="/dir/netflock.prom",instance="b"}', values: 0x12}
    alert_rule_test:
      - {alertname: NetflockJobOverdue, eval_time: 30m, exp_alerts: []}
      - {alertname: NetflockJobFailing, eval_time: 30m, exp_alerts: []}
      - {alertname: NetflockLockHeldTooLong, eval_time: 30m, exp_alerts: []}

  - name: only a broken crontab raises its alert
    interval: 1m
    input_series:
      - {series: 'netflock_crontab_broken{crontab="shop"}', values: 1x10}
      - {series: 'netflock_crontab_broken{crontab="wiki"}', values: 0x10}
    alert_rule_test:
      - alertname: NetflockCrontabBroken
        eval_time: 10m
        exp_alerts:
          - exp_labels: {crontab: shop, severity: warning}
            exp_annotations: {summary: The crontab shop is broken}

  - name: a job whose runs have piled up is failing, although its last run has succeeded
    interval: 5m
    input_series:
      - {series: 'netflock_last_status{lock="hung",instance="a"}', values: 0x6}
      - {series: 'netflock_failed{lock="hung",instance="a"}', values: 1x4 0x1}
    alert_rule_test:
      - alertname: NetflockJobFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {lock: hung, severity: warning}
            exp_annotations: {summary: 'The last run of hung failed, its runs have piled up, or the job is broken'}
      - {alertname: NetflockJobFailing, eval_time: 25m, exp_alerts: []}
