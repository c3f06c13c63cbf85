#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# --crontab --loop, and how a crontab shuts down.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/process

# A shell without job control starts background commands with INT ignored.
loop() { background setsid env --default-signal=INT "$NETFLOCK" --crontab "$FILE" --loop "$@" shop; }
# The loop reads the clock whenever it wakes.
tick() {
	clock "$@"
	kill -WINCH "$PID"
}
has_ended() { [ "$(grep -c 'ended after' "$ERR")" = "$1" ]; }
stop() {
	kill "$PID"
	finish
	assert_status 0
}

@test "it makes a pass at once and at the next minute, and logs starts and ends" {
	crontab "$(entry first '15 3 * * *')" "$(entry second '16 3 * * *')"
	host_at '2026-03-02 03:15:57'
	loop
	wait_until has_ended 2
	stop
	assert_said_in "$ERR" started lock=shop/first
	assert_said_in "$ERR" ended lock=shop/second status=0
	assert_said_in "$ERR" shutting-down signal=SIGTERM
	assert_equal "$(wc -l <"$ERR")" 5
}

@test "after TERM or INT, even to the group, a running job may finish and nothing else starts" {
	local signal
	hold db --ttl 1h
	for signal in TERM INT; do
		clock 03:15
		crontab "$(entry $signal '15 3 * * *' '' "$BLOCK")" "$(entry waiter '* * * * *' '--with db -w 1h')" "$(entry next '16 3 * * *')"
		loop --stop-timeout 1h --ttl 1h
		wait_for_line "$STARTS" $signal
		wait_for_waiters 1 db
		kill -$signal -- "-$PID"
		wait_for_waiters 0 db
		tick 03:16
		open_gate
		finish
		assert_equal "$status $(job .last_result shop/$signal)" '0 success'
	done
	release_holder
	assert_noted {TERM,INT}' 02 03:15'
}

@test "after --stop-timeout a job is stopped with its steps, but not the service that it has started" {
	crontab '# netflock: --stop-timeout 500ms job' \
		"* * * * * trap './note trap; exit 9' TERM; setsid -f sh -c 'echo \$\$ >service; exec sleep 600' <&- >&- 2>&-; sleep 600"
	loop --stop-timeout 1h
	wait_for_line service .
	stop
	kill "$(cat service)"
	assert_said_in "$ERR" shut-down job=shop/job
	assert_noted 'trap 02 03:15'
	assert_job 'failure 9 0 1 0' shop/job
}

@test "as process 1 it reaps orphans, and with defaults releases all locks within ten seconds" {
	needs_namespaces
	local init began
	has_one_child() { [ "$(pgrep -cP "$init")" = 1 ]; }
	crontab "$(entry stubborn '15 3 * * *' '' "trap '' TERM; touch ready; sleep 600")" "$(entry parent '15 3 * * *' '' "$BLOCK &")"
	background unshare --pid --kill-child --mount-proc "$NETFLOCK" --crontab "$FILE" --loop shop
	wait_for_file ready
	wait_until has_ended 1
	init=$(pgrep -P "$PID")
	open_gate
	wait_until has_one_child
	began=$(boottime_ms)
	kill "$init"
	finish
	assert_took $(($(boottime_ms) - began)) 8000 10000
	assert_status 0
	assert_job 'failure 137 0 1 0' shop/stubborn
	assert_free shop/stubborn
}

@test "in a container a job can log to /proc/1/fd/1, unless --scrub-env keeps it out of netflock" {
	needs_namespaces
	contained() { unshare --pid --fork --mount-proc setpriv --bounding-set -sys_ptrace "$NETFLOCK" --crontab "$FILE" "$@"; }
	crontab '* * * * * echo logged >/proc/1/fd/1'
	run -0 contained open
	assert_output logged
	[[ ${VARIANT:-} == ?san ]] || run -1 contained --scrub-env closed # with a sanitizer it is always dumpable
}

@test "a single pass dies of its signal, and leaves neither a job nor a lock" {
	local signal
	for signal in 15 9; do
		crontab "$(entry "job$signal" '* * * * *' '' "$BLOCK")"
		background "$NETFLOCK" --crontab "$FILE" --stop-timeout 0 --ttl 1h shop
		wait_for_line "$STARTS" "job$signal"
		kill "-$signal" "$PID"
		finish
		assert_status $((128 + signal))
		wait_until lock_is_free "shop/job$signal"
	done
}

# The jobs of this file take several megabytes.
large_crontab() { seq -f '0 0 1 1 * echo %g' 10000 >"$FILE"; }

@test "a loop without memory exits with 71, and its job is gone before the lock passes on" {
	local waiter
	needs_data_limit
	crontab "$(entry job '15 3 * * *' '' 'echo $$ >pid; exec sleep 600')"
	loop --ttl 1h
	wait_for_line pid .
	"$NETFLOCK" -w "$PATIENCE" shop/job -- test ! -e "/proc/$(<pid)" 3>&- &
	waiter=$!
	wait_for_waiters 1 shop/job
	prlimit --pid "$PID" --data=1
	large_crontab
	tick 03:16
	finish
	assert_status 71
	assert_equal "$(grep -cx 'netflock: out of memory' "$ERR")" 1
	wait "$waiter"
}
