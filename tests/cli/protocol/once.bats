#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=protocol,schedule
# --once-per: a run that began in that time and succeeded makes the next one needless.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common

ran() { grep -sc "" "$BATS_TEST_TMPDIR/ran"; }
job() { "$NETFLOCK" "$@" "$lock" -- sh -c 'echo >>"$0/ran"; exit "${STATUS:-0}"' "$BATS_TEST_TMPDIR" 3>&- 4>&-; }

@test "after a success the next one is skipped: one line says who ran it, and when" {
	job --once-per 1h
	try --once-per 1h "$lock" -- false
	assert_status 75
	assert_said_only done-already 'who~[^ ]+@[^ ]+ pid [0-9]+' command=sh 'when~in (54m|53m[0-9]*s?)'
	assert_stderr_lines 1
	assert_equal "$output" ""
	assert_free
}

@test "a run that failed, was stopped by its time, was lost or died lets another try" {
	STATUS=1 run job --once-per 1h
	assert_status 1
	# It ends with 0, but was stopped.
	try --once-per 1h -T 200ms "$lock" -- sh -c 'trap "exit 0" TERM; while :; do sleep 0.02; done'
	assert_status 124
	try --once-per 1h "$lock" -- sh -c 'kill -TERM $$'
	hold "$lock" --once-per 1h
	netflock reset "$lock" >/dev/null
	finish "$HOLDER"
	assert_status 76
	try --once-per 1h nothing-of-this-name -- true
	job --once-per 1h
	assert_equal "$(ran)" 2
}

@test "those who wait for the same job leave when it has succeeded, all at once and nobody is skipped over" {
	hold "$lock" --once-per 1h
	local pids=() i
	for i in 1 2 3 4; do
		background "$NETFLOCK" -v --once-per 1h "$lock" -- touch "$BATS_TEST_TMPDIR/wrong"
		pids+=("$PID")
	done
	wait_for_waiters 4
	background "$NETFLOCK" "$lock" -- touch "$BATS_TEST_TMPDIR/right"
	wait_for_waiters 5
	release_holder
	for i in "${pids[@]}"; do
		finish "$i"
		assert_status 75
	done
	finish
	assert_status 0
	[ -e "$BATS_TEST_TMPDIR/right" ]
	[ ! -e "$BATS_TEST_TMPDIR/wrong" ]
	assert_free
}

@test "a success stays known for as long as it counts, though locks are forgotten after a week" {
	job --once-per 30d
	# 30 days, less a tenth, and the week of all others.
	assert_between "$($R PTTL "netflock:{$lock}:done")" $((34 * 24 * 3600000 - 60000)) $((34 * 24 * 3600000))
}
