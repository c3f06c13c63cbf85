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

@test "a rerun reports a running attempt with 75, and counts no skip" {
	local options
	for options in '-E 0' '-w 100ms' '--slots 2' '--min-hold 1h'; do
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
