#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=docs
# The commands of docs/recipes.md do what the page says. moving.bats has its last section, contrib.bats its files.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/examples
load ../../lib/bats/recipes

@test "every block of the page has a name and a test" {
	local name
	assert_equal "$(unnamed_commands)" "" "commands outside a named block"
	assert_equal "$(grep '^<!-- example: ' "$PAGE" | sort | uniq -d)" "" "names that are used twice"
	while read -r name; do
		grep -qE "\(block ${name}[ )]" "$TESTS"/cli/{docs/recipes,docs/moving,operator/prometheus}.bats ||
			grep -qF "after_reset ${name#inside-};" "$TESTS/systems/guest/inside.bats" || fail "$name: no test"
	done < <(sed -n 's/^<!-- example: \(.*\) -->$/\1/p' "$PAGE")
}

# use_crontab TEXT [OLD [NEW]]: all hosts have this crontab, with OLD replaced in its command.
use_crontab() {
	local name
	mapfile -t SETTINGS < <(sed '$d' <<<"$1")
	read -r MINUTE HOURS _ _ _ JOB <<<"${1##*$'\n'}"
	JOB=${JOB/"${2:-}"/${3:-}}
	RUNS=$BATS_TEST_TMPDIR/runs MAIL_FILE=$BATS_TEST_TMPDIR/mail
	for name in backup report poll; do stub "$name" 'echo "$WHEN=$RESULT" >>'"$RUNS"'; : >"${RAN:-/dev/null}"; exit "$RESULT"'; done
}
# tick DAY HOUR LATE COUNT [RESULT]: COUNT hosts, LATE minutes late, start the job together. It ends with RESULT.
tick() {
	at "$1" "$2" $((MINUTE + $3))
	run_job "$1/$2" "$4" "${5:-0}"
}
# call_job WHEN RESULT: one host calls. Prints the status, unless it is 0 after a run, or 75 without one.
call_job() {
	local ran=$BATS_TEST_TMPDIR/ran.$SRANDOM status=0 usual=75
	cron_environment "${SETTINGS[@]}" WHEN="$1" RESULT="$2" RAN="$ran" sh -c "$JOB" || status=$?
	[ ! -e "$ran" ] || usual=0
	[ $status = $usual ] || echo "status $status"
}
# run_job WHEN COUNT RESULT: COUNT hosts start the job now. A run is recorded as WHEN=RESULT.
run_job() {
	local i pids=()
	for ((i = 0; i < $2; i++)); do
		call_job "$1" "$3" >>"$MAIL_FILE" 2>&1 &
		pids+=("$!")
	done
	wait "${pids[@]}"
}
# all_hosts DAY HOUR [RESULT]: three hosts are on time, and one is three minutes late.
all_hosts() { tick "$1" "$2" 0 3 "${3:-0}" && tick "$1" "$2" 3 1 "${3:-0}"; }
# morning DAY ON GOOD: the hosts are off before the hour ON, and the job fails before the hour GOOD.
morning() {
	local hour
	for ((hour = ${HOURS%-*}; hour <= ${HOURS#*-}; hour++)); do
		[ "$hour" -lt "$2" ] || all_hosts "$1" "$hour" $((hour < $3))
	done
}
# All runs so far, each as DAY/HOUR=STATUS.
assert_runs() { assert_equal "$(xargs <"$RUNS")" "$*" runs; }
# All that the hosts have printed, and the statuses that call_job has.
assert_mail() { assert_equal "$(<"$MAIL_FILE")" "$1" mail; }

@test "same minute: one attempt a day, with late hosts, jitter, a failure and hosts that were off" {
	use_calendar
	use_crontab "$(block same-minute)"
	morning 1 0 0
	assert_ran 'backup --full'
	tick 1 23 0 1 # a host that was frozen
	use_crontab "$(block same-minute)" ' nightly ' ' --jitter 30ms nightly '
	morning 2 0 24
	tick 3 3 3 1 # only the late host is on
	morning 4 4 0
	morning 5 0 0
	assert_runs 1/3=0 2/3=1 3/3=0 5/3=0
	assert_mail 'status 1'
}

@test "shell syntax: a host that skips leaves the output alone, and a failed first stage fails the job" {
	use_calendar
	stub dump 'echo data; exit 3'
	as_shell "$(block pipefail)"
	assert_status 3
	as_shell "$(block pipefail)"
	assert_status 75
	assert_equal "$(zcat "$STUBS/shared.gz")" data
	assert_ran dump
}

@test "shell syntax: -c runs /bin/sh, in which >log 2>&1 keeps the lock, the output and the status" {
	stub backup 'netflock status -q nightly && echo held >&2; exit 3'
	as_shell "SHELL=/bin/bash netflock nightly -c 'echo \$0; backup >log 2>&1'"
	assert_status 3
	assert_output_matches '^(/bin/)?sh$'
	assert_equal "$(<"$STUBS/log")" held
}

@test "same minute: a job is overdue after its removal, until it is retired" {
	use_calendar
	use_crontab "$(block same-minute)"
	tick 1 3 0 1
	at 3 0 0
	try status --check
	assert_output_matches '^nightly: overdue'
	as_shell "$(block retire)"
	assert_status 0
	assert_equal "$(netflock status --all --names)" ''
}

@test "same minute: with --rerun the job runs again" {
	use_calendar
	use_crontab "$(block same-minute)"
	tick 1 3 0 1 1
	use_crontab "$(block same-minute)" 'netflock ' 'netflock --rerun '
	tick 1 9 0 1
	assert_runs 1/3=1 1/9=0
}

# running DAY HOUR STUB: host a has started the job, with a lease that outlasts the test's jumps in time.
running() {
	slow "$3"
	at "$1" "$2" "$MINUTE"
	start a "exec ${JOB/netflock /netflock -t 3d }"
	runs a
}

@test "same minute: a job that still runs makes the next one skip, or wait with -w" {
	use_calendar
	use_crontab "$(block same-minute)"
	running 1 3 backup
	tick 2 3 0 1
	assert_mail ''
	start b "${JOB/netflock /netflock -w 1h }"
	wait_for_waiters 1 nightly
	completes a
	completes b
	assert_ran 'backup --full' 'backup --full'
}

@test "same minute: if the holder's host dies, the job does not run again until the next day" {
	use_calendar
	use_crontab "$(block same-minute)"
	slow backup
	at 1 3 15
	start a "exec $JOB"
	runs a
	power_off a
	use_crontab "$(block same-minute)"
	tick 1 3 3 1
	tick 1 9 0 1
	tick 2 3 0 1
	assert_runs 2/3=0
}

@test "same minute: after a reset, a late host does not start the job again" {
	use_calendar
	use_crontab "$(block same-minute)"
	running 1 3 backup
	netflock reset -q nightly
	ends a 76
	start b "$JOB"
	ends b 75
	assert_ran 'backup --full'
}

@test "same minute: a server that loses its data forgets the claim, unless the job was running" {
	use_calendar
	use_crontab "$(block same-minute)"
	running 1 3 backup
	$R FLUSHALL
	let_go a
	finish "${HOSTS[a]}"
	use_crontab "$(block same-minute)"
	tick 1 4 0 1
	$R FLUSHALL
	tick 1 5 0 1
	assert_runs 1/5=0
}

# bats test_tags=long
@test "both daily recipes outlast a server that stalls for longer than the connect timeout" {
	local host statuses=()
	use_calendar
	at 1 3 15
	server_stop
	for host in {same-minute,once-a-day}.{1,2}; do
		use_crontab "$(block "${host%.*}")" 'netflock ' 'netflock -v '
		start "$host" "RESULT=0 $JOB"
	done
	wait_for_line "$ERR" 'still trying'
	server_cont
	for host in "${HOSTS[@]}"; do
		finish "$host"
		statuses+=("$status")
	done
	assert_equal "$(printf '%s\n' "${statuses[@]}" | sort -n | xargs)" '0 0 75 75'
	assert_equal "$(sort "$NOTES" | xargs)" 'backup --full report'
}

# use_times FIELDS: the first recipe, with these times for cron and for --schedule.
use_times() {
	local text
	text=$(block same-minute)
	use_crontab "${text//'15 3 * * *'/$1}"
}
# due SECOND COUNT RESULT: COUNT hosts start the job at this second.
# The clock keeps running, so each start below is about 20 seconds or more away from the next minute.
due() {
	at 0 0 0 "$1"
	run_job "$@"
}

@test "every minute: each minute has one run, whether it succeeds or fails, and whichever host is first" {
	use_calendar
	use_times '* * * * *'
	due 0 3 0
	due 40 1 0
	due 60 3 1
	due 70 1 1
	due 160 1 1 # only the late host is on
	due 180 3 0
	due 190 1 0
	assert_runs 0=0 60=1 160=1 180=0
	assert_mail $'status 1\nstatus 1'
}

@test "every hour: each hour has one run, whether it succeeds or fails, even if a host is 59 minutes late" {
	use_calendar
	use_times '0 * * * *'
	all_hosts 0 1
	tick 0 1 59 1
	all_hosts 0 2 1
	tick 0 2 59 1 1
	tick 0 3 59 1 # only the late host is on
	all_hosts 0 4
	assert_runs 0/1=0 0/2=1 0/3=0 0/4=0
	assert_mail 'status 1'
}

@test "moving to --schedule: old and new lines repeat each other's runs, unless both have --min-hold" {
	local new old
	use_calendar
	new=$(block same-minute)
	old=${new/"--schedule '15 3 * * *'"/-n -E 0 --min-hold 5m}
	use_crontab "$old"
	tick 1 3 0 1
	use_crontab "$new"
	tick 1 9 0 1
	use_crontab "$new"
	tick 2 3 0 1
	use_crontab "$old"
	tick 2 3 3 1
	use_crontab "$new" ' nightly ' ' --min-hold 5m nightly '
	tick 3 3 0 1
	use_crontab "$old"
	tick 3 3 3 1
	use_crontab "$old"
	tick 4 3 0 1
	use_crontab "$new" ' nightly ' ' --min-hold 5m nightly '
	tick 4 3 3 1
	assert_runs 1/3=0 1/9=0 2/3=0 2/3=0 3/3=0 4/3=0
}

@test "once a day: one success a day, with late hosts, jitter, failures and hosts that were off" {
	use_calendar
	use_crontab "$(block once-a-day)"
	morning 1 0 5
	try history --json daily
	assert_equal "$(jq '.[].status' <<<"$output" | xargs)" '0 1 1' history
	use_crontab "$(block once-a-day)" ' daily ' ' --jitter 30ms daily '
	morning 2 9 0
	morning 3 0 0
	tick 3 23 23 1
	morning 4 0 0
	assert_runs 1/3=1 1/4=1 1/5=0 2/9=0 3/3=0 4/3=0
	assert_mail $'status 1\nstatus 1'
}

@test "once a day: each hour has one attempt, and without --min-hold the hosts use them up at once" {
	local host
	use_calendar
	use_crontab "$(block once-a-day)"
	morning 1 0 24
	assert_runs 1/{3..9}=1
	rm "$RUNS"
	use_crontab "$(block once-a-day)" ' --min-hold 5m'
	for host in {1..8}; do tick 2 3 0 1 1; done
	tick 2 4 0 1
	assert_runs 2/3=1{,,,,,,}
}

@test "once a day: no waiters pile up behind a job that hangs" {
	use_calendar
	use_crontab "$(block once-a-day)"
	running 1 3 report
	all_hosts 1 4
	assert_mail ''
	completes a
	assert_ran report
}

# Host a is in the middle of a migration, started by TEXT. The file "migrated" is the database.
migrating() {
	slow work
	stub manage.py '[ -e migrated ] || { ./work "$HOST" && : >migrated; }'
	stub serve 'echo $$ >"$HOST.pid"; [ -e migrated ] || exit 42'
	start a "$1"
	runs a
}

@test "migrate: the next host tries after a failure, all others wait and serve, and so does a host that was off" {
	local text host
	text=$(block migrate)
	migrating "$text"
	start b "$text"
	wait_for_waiters 1 migrate
	for host in c d e; do start "$host" "${text/ -w / --jitter 30ms -w }"; done
	wait_for_waiters 4 migrate
	completes a 3
	runs b
	assert_ran 'manage.py migrate' 'work a' 'manage.py migrate' 'work b'
	completes b
	for host in c d e; do ends "$host"; done
	at 1 0 0
	start f "$text; exit" # some shells exec their last command anyway
	ends f
	assert_equal "$(grep -c work "$NOTES") $(grep -c serve "$NOTES")" '2 5' "migrations and servers"
	assert_equal "$(<"$STUBS/f.pid")" "${HOSTS[f]}" "the process of the server"
}

@test "migrate: it goes wrong without the lock, -w, && or exec, and with -n -E 0" {
	local text short
	text=$(block migrate | sed 's/ --if-unreachable wait//') # which -w 0 and -n reject
	short=${text/-w 30m/-w 0}
	migrating "$text"
	start for_ever "${text/-w 30m/}"
	wait_for_waiters 1 migrate
	start b "$short"
	ends b 75
	start b "${short/&&/;}"
	ends b 42
	start b "${text/-w 30m/-n -E 0}"
	ends b 42
	start b "${text#* -- }"
	completes b 3 # it migrates while host a does
	waiters_are 1 migrate
	completes a
	ends for_ever
	start c "${text/exec /}; exit"
	ends c
	[ "$(<"$STUBS/c.pid")" != "${HOSTS[c]}" ]
}

@test "migrate: --once-per skips the next release, and nothing starts without a lock server" {
	local text
	text=$(block migrate)
	migrating "${text/ -w / --once-per 1d -w }"
	completes a
	rm "$STUBS/migrated"
	start b "${text/ -w / --once-per 1d -w }"
	ends b 75
	NETFLOCK_URL=unix:///nonexistent start b "${text/-w 30m/--connect-timeout 100ms -w 200ms}"
	ends b 69
	assert_ran 'manage.py migrate' 'work a' serve
}

@test "deploy queue: in order of arrival, a waiter names the reason, and a deployment that hangs is stopped" {
	local text n
	text=$(block deploy)
	slow deploy
	for n in 1 2 3; do
		VERSION=$n start "$n" "$text"
		runs 1
		wait_for_waiters $((n - 1)) deploy
	done
	wait_for_line "$ERR" 'version 1'
	for n in 1 2 3; do completes "$n"; done
	assert_ran 'deploy 1' 'deploy 2' 'deploy 3'
	start 4 "${text/20m/100ms}"
	ends 4 124
}

@test "deploy queue: one waiter is enough for the newest version" {
	slow deploy
	start a "$(block deploy-newest)"
	runs a
	start b "$(block deploy-newest)"
	wait_for_waiters 1 deploy
	start c "$(block deploy-newest)"
	ends c
	completes a
	completes b
	assert_ran 'deploy newest' 'deploy newest'
}

@test "database migration: it waits for the running jobs, and later jobs wait for it" {
	local host
	slow import-orders
	slow manage.py
	for host in a b; do
		start "$host" "$(block schema 1)"
		runs "$host"
	done
	start migration "$(block schema 2)"
	wait_for_waiters 1 schema
	start c "$(block schema 1)"
	wait_for_waiters 2 schema
	for host in a b migration c; do completes "$host"; done
	assert_ran import-orders import-orders 'manage.py migrate' import-orders
}

@test "GPU slots: four jobs have four numbers, the fifth gets the free one, and another host has its own" {
	local job
	stub uname 'echo "${HOST%?}"'
	slow train 'echo "$CUDA_VISIBLE_DEVICES" >"$HOST.gpu"'
	for job in a1 a2 a3 a4 b1; do start "$job" "$(block gpu)"; done
	for job in a1 a2 a3 a4 b1; do runs "$job"; done
	start a5 "$(block gpu)"
	wait_for_waiters 1 gpu/a
	assert_equal "$(sort "$STUBS"/a?.gpu | xargs)" '0 1 2 3'
	for job in a3 a5 a1 a2 a4 b1; do completes "$job"; done
	cmp "$STUBS/a3.gpu" "$STUBS/a5.gpu"
}

@test "licences: a fourth job waits, even if the program goes into the background" {
	local host
	slow work
	stub solver './work &'
	for host in a b c; do
		start "$host" "$(block licences)"
		runs "$host"
	done
	start d "$(block licences)"
	wait_for_waiters 1 licence/solver
	for host in b d a c; do completes "$host"; done
}

@test "maintenance: a held lock keeps a job out until it is released" {
	use_calendar
	use_crontab "$(block same-minute)" 'netflock ' 'netflock -n '
	at 1 2 0
	in_place sh -c "$(block pause-lock 1)"
	tick 1 3 0 1 1
	in_place sh -c "$(block pause-lock 2)"
	tick 1 3 7 1
	assert_runs 1/3=0
	assert_mail ''
}

@test "script: two steps have the lock, and it does not go on if a step fails or the lock is busy or lost" {
	needs_kernel pidfd
	local name text='#!/bin/sh
set -e
token=$(netflock acquire -n --pid $$ import)
./fetch-orders
netflock held import "$token"
./import-orders
netflock release import "$token"
./mail-report'
	for name in fetch-orders import-orders mail-report; do stub "$name" 'netflock status -q import; echo $?'; done
	as_script "$text"
	assert_status 0
	assert_output $'0\n0\n1'
	stub fetch-orders 'exit 3'
	as_script "$text"
	assert_status 3
	hold import -w 20s # sooner than the lease would end
	as_script "$text"
	assert_status 75
	release_holder
	stub fetch-orders 'netflock reset -q import; exec sleep 1000'
	as_script "$text"
	assert_status 143
	wait_until assert_free import
	# As lose_lock does it: no message tells the holder, and no renewal can restore the lock.
	stub fetch-orders "$R SET 'netflock:{import}' '2 n 9000000000000000 0 0 - - 0 1 0 - 0 1 '"
	as_script "$text"
	assert_ran fetch-orders import-orders mail-report fetch-orders fetch-orders fetch-orders
}

# assert_reported CRONTAB JOBS: cron mails these names and their first words.
assert_reported() {
	as_cron "$1"
	assert_equal "$(awk '{ print $1 $2 }' <<<"$output" | xargs)$stderr" "$2" mail
	assert_status $((${#2} > 0))
}

@test "check: cron gets output only while a job is overdue, has failed, or is named and unknown" {
	local text
	text=$(block same-minute | sed '$d' && echo '30 * * * * netflock status --check')
	use_calendar
	use_crontab "$(block once-a-day)"
	tick 1 3 0 1
	try by-hand false
	assert_reported "$text" ''
	assert_reported "$text '*' nightly" nightly:unknown
	use_crontab "$(block same-minute)"
	tick 1 3 0 1 1
	assert_reported "$text" nightly:failed
	tick 2 3 0 1
	assert_reported "$text" daily:overdue:
	netflock reset -q --retire daily
	assert_reported "$text" ''
}

# The examples of netflock-crontab(5), which need this file's calendar.
use_shop() {
	use_calendar
	cd "$STUBS" || return
	echo "$1" >shop.cron
	stub sync-orders
	stub dump 'echo data; echo dumped >&2'
	printf '#!/bin/sh\ncat >/dev/null\n' | install /dev/stdin "$STUBS/sendmail"
}
pass_at() { at "$@" && as_cron "$(here "$(readme_example crontab)")"; }

@test "crontab: each job runs once, a missed one is made up, and a host that skips leaves the output alone" {
	local minute
	use_shop "$(manual_example shop-file)"
	for minute in 10 10 17 17; do
		pass_at 1 3 "$minute"
		assert_status 0
	done
	assert_silent
	assert_ran sync-orders dump
	assert_equal "$(<dump.sql)" data
	as_shell "netflock status --check $(grep -o 'shop/sync-orders-[0-9a-f]*' "$MAN/netflock-crontab.5")"
	assert_status 0
	assert_equal "$(netflock history -q --output shop/backup)" dumped
}

@test "crontab: the README's file gives its table of job health" {
	local text
	text=$(readme_example health)
	use_shop "$(readme_example crontab-file | sed "s|/srv/shared|$STUBS|")"
	stub reindex 'exit 0'
	pass_at 1 3 15
	stub dump 'exit 3'
	pass_at 2 3 15
	pass_at 2 6 30
	at 2 6 32
	as_shell "$(prompted "$text")"
	assert_equal "$(job_table <<<"$output")" "$(sed 1d <<<"$text" | job_table)"
}

@test "crontab: two jobs take turns" {
	use_shop "$(manual_example shop-turns)"
	slow dump
	slow vacuum
	start a 'exec netflock --crontab shop.cron --as-cron --loop shop'
	wait_for_waiters 1 db
	let_go a
	wait_for_line "$ERR" ended
	let_go a
	kill -TERM "$PID"
	ends a
	assert_equal "$(notes | sort | xargs)" 'dump vacuum'
}

@test "crontab: a container logs its job as process 1, and a host with cron skips that job" {
	needs_namespaces
	use_shop "$(manual_example shop-file)"
	start_container a "$(block crontab-container | sed -n 's/^CMD //p' | jq -r @sh)"
	wait_for_line "$ERR" 'shop/sync-orders-.*: ended'
	pass_at 0 0 1
	assert_status 0
	stop_container a
	ends a
	assert_ran sync-orders
}
