#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=schedule
# --rerun: a further attempt for the latest due time, at an operator's request.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/health
load ../../lib/bats/schedule

setup_file() { clock_setup_file; }
setup() { schedule_setup; }

@test "a rerun clears a failure and ends the retries, without jitter or cooling" {
	EXIT=3 fire "$NIGHTLY" --attempts 7 --min-hold 5m
	fire "$NIGHTLY" --attempts 7 --min-hold 5m --jitter 1w --rerun
	assert_status 0
	assert_silent
	assert_equal "$(job '.health, .state, .grace_ms')" 'ok free 605100000'
	at '2026-03-02 04:15'
	fire "$NIGHTLY" --attempts 7 --min-hold 5m
	assert_skipped claimed
	assert_starts '2026-03-02 03:15'{,}
}

@test "a rerun clears overdue, and the next due time starts as usual" {
	fire "$NIGHTLY"
	at '2026-03-04 09:00'
	assert_equal "$(job .health)" overdue
	fire "$NIGHTLY" --rerun
	assert_equal "$(job .health)" ok
	fire "$NIGHTLY"
	at '2026-03-05 03:15'
	fire "$NIGHTLY"
	assert_starts 2026-03-0{2,4,5}' 03:15'
}

@test "a rerun repeats a success, and its failure is the job's" {
	fire "$NIGHTLY"
	EXIT=4 fire "$NIGHTLY" --rerun
	assert_status 4
	assert_equal "$(job .health)" failed
	fire "$NIGHTLY"
	assert_skipped claimed
	assert_starts '2026-03-02 03:15'{,}
}

@test "a rerun that cannot start its command leaves a success alone" {
	fire "$NIGHTLY" --keep-history 0
	run -127 netflock --schedule "$NIGHTLY" --rerun "$lock" -- /no/such/command
	assert_equal "$(job .health)" ok
}

@test "a rerun reports a running attempt with 75, and counts no skip" {
	local options
	for options in -x '-E 0' '-w 100ms' -s '--slots 2' '--if-unreachable wait' '--min-hold 1h'; do
		$R FLUSHALL
		# shellcheck disable=SC2086
		hold "$lock" --schedule "$NIGHTLY" ${options/100ms/1m}
		# shellcheck disable=SC2086
		fire "$NIGHTLY" $options --rerun --report "$BATS_TEST_TMPDIR/report"
		assert_status 75
		assert_stderr_matches ': (busy|gave up after 100ms): '
		assert_equal "$(jq -r .outcome "$BATS_TEST_TMPDIR/report") $(job .skips)" 'busy 0' "$options"
		release_holder
	done
	assert_equal "$(job .state)" cooling
	assert_starts
}

@test "a rerun waits with -w, and replaces with --replace" {
	hold "$lock" --schedule "$NIGHTLY" --min-hold 1h
	background "$NETFLOCK" --schedule "$NIGHTLY" --min-hold 1h --rerun -w 1m "$lock" -c 'echo waited >>"$STARTS"'
	local waiter=$PID
	wait_for_waiters 1
	release_holder
	finish "$waiter"
	assert_status 0
	hold "$lock" --schedule "$NIGHTLY" --rerun
	fire "$NIGHTLY" --rerun --replace
	finish "$HOLDER"
	assert_status 76
	assert_starts waited '2026-03-02 03:15'
}

@test "a rerun ends the cooling of slots, further locks and a run that vanished" {
	local options
	for options in '--slots 2' '--with other'; do
		$R FLUSHALL
		for rerun in '' '' --rerun; do
			# shellcheck disable=SC2086
			EXIT=3 fire "$NIGHTLY" $options --attempts 9 --min-hold 1h $rerun
		done
		assert_status 3
	done
	hold "$lock" --schedule "$NIGHTLY" --attempts 9 --min-hold 1h
	kill_holder
	fire "$NIGHTLY" --rerun
	assert_status 75
	at '2026-03-02 03:20'
	fire "$NIGHTLY" --rerun
	assert_job 'success 0 1 3 1'
}

@test "a rerun leaves another job's --min-hold alone, and then its own too" {
	fire "$NIGHTLY" --min-hold 1h
	netflock --min-hold 1h other true
	fire "$NIGHTLY" --with other --rerun
	assert_status 75
	assert_equal "$(job .state) $(job .state other)" 'cooling cooling'
}

@test "a rerun from a host whose clock is behind does not reopen the later due time" {
	EXIT=1 fire '* * * * *'
	host_at '2026-03-02 03:13'
	fire '* * * * *' --rerun
	assert_equal "$(job '.health, .last_due')" 'ok 2026-03-02T03:15:00.000Z'
	host_at '2026-03-02 03:15'
	fire '* * * * *'
	assert_skipped claimed
}

@test "without --schedule, --rerun and --attempts name the right way" {
	for option in --rerun --attempts=2; do
		try "$option" "$lock" true
		assert_status 64
		assert_said_only needs-schedule "option=${option%=*}"
	done
	assert_equal "$($R DBSIZE)" 0
}

@test "--rerun with only the name of a crontab's job asks for the crontab" {
	try --rerun shop/backup
	assert_status 64
	assert_said_only needs-crontab job=shop/backup
	try --rerun shop/backup true
	assert_said_only needs-schedule option=--rerun
	try --rerun backup
	assert_said_only needs-schedule option=--rerun
}

@test "on a terminal a skip says why and names --rerun, unless it is quiet" {
	typed() { run script -qec "'$NETFLOCK' $* --schedule '$NIGHTLY' $lock -c true" /dev/null </dev/null; }
	hold "$lock"
	typed -n
	assert_status 75
	assert_output_matches 'busy: held by .*add --rerun to run it once the lock is free'
	release_holder
	typed
	assert_output ''
	typed
	assert_status 75
	assert_output_matches 'skipped: the due time .* is claimed .*add --rerun to run it now'
	typed -q
	assert_output ''
}
