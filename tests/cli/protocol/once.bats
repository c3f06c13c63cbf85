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

@test "a skipped run says when the next one is allowed, by its own period" {
	job --once-per 1d
	try --once-per 1d "$lock" -- false
	assert_said_only done-already 'when~in (20h|19h59m)'
	try --once-per 12h "$lock" -- false
	assert_said_only done-already 'when~in (8h|7h59m)'
}

@test "a skipped run is silent with -E 0, and with -q; -E gives the status" {
	job --once-per 1h
	try --once-per 1h -E 0 "$lock" -- false
	assert_status 0
	assert_silent
	try --once-per 1h -E 0 -v "$lock" -- false
	assert_status 0
	assert_said done-already
	try --once-per 1h -q "$lock" -- false
	assert_status 75
	assert_silent
	try --once-per 1h -E 9 "$lock" -- false
	assert_status 9
}

@test "who does not ask for it runs, and what he runs, a repair say, does not count for those who do" {
	job
	job --once-per 1h
	job
	try --once-per 1h "$lock" -- false
	assert_status 75
	assert_equal "$(ran)" 3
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

@test "those who wait go on when it has failed: the first of them runs" {
	hold "$lock" --once-per 1h
	local pids=() i
	for i in 1 2 3; do
		background job --once-per 1h -E 0
		pids+=("$PID")
	done
	wait_for_waiters 3
	release_holder "$HOLDER" 1
	assert_status 1
	for i in "${pids[@]}"; do
		finish "$i"
		assert_status 0
	done
	assert_equal "$(ran)" 1
}

# Since when the last success had been wanted.
wanted() { $R GET "netflock:{$lock}:done" | head -c 13; }
@test "a tenth less than the time is enough, so that a run that comes a little early is not left out" {
	local first
	job --once-per 2s
	first=$(wanted)
	wait_until job --once-per 2s -q
	assert_equal "$(ran)" 2
	# 1.8 s after the first was started: a wait for the lock does not count, but the way to the server does.
	assert_between "$(wanted)" $((first + 1800 - $(stretch 10))) 9999999999999
}

@test "a waiter that is skipped after the period has passed says that the next run is allowed now" {
	local period began
	period=$(lasting 2000)
	hold "$lock" --once-per "${period}ms"
	began=$(now)
	background "$NETFLOCK" --once-per "${period}ms" "$lock" -- false
	wait_for_waiters 1
	wait_until has_come $((began + period))
	release_holder
	finish
	assert_status 75
	stderr=$(cat "$ERR")
	assert_said done-already when=now
}

@test "yesterday's run waited long for the lock, today's does not: it is not skipped" {
	local began
	hold "$lock"
	background job --once-per 3s
	wait_for_waiters 1
	began=$(now)
	wait_until has_come $((began + 2000))
	release_holder "$HOLDER" 1
	finish
	assert_status 0
	wait_until has_come $((began + 3000))
	job --once-per 3s
	assert_equal "$(ran)" 2
}

@test "a success stays known for as long as it counts, though locks are forgotten after a week" {
	job --once-per 30d
	# 30 days, less a tenth, and the week of all others.
	assert_between "$($R PTTL "netflock:{$lock}:done")" $((34 * 24 * 3600000 - 60000)) $((34 * 24 * 3600000))
}

@test "a reset forgets nothing" {
	job --once-per 1h
	hold "$lock"
	netflock reset --now "$lock" >/dev/null
	finish "$HOLDER"
	netflock reset-all --force >/dev/null
	try --once-per 1h "$lock" -- false
	assert_status 75
}

@test "with other locks beside it a success counts for the job's own name" {
	job --once-per 1h
	try --once-per 1h "other.$lock" -- true
	assert_status 0
}

@test "what is no duration is refused" {
	try --once-per 0 "$lock" -- true
	assert_status 64
	assert_said_only out-of-range option=--once-per kind=duration value=0 range=@some-time
	try --once-per daily "$lock" -- true
	assert_status 64
}
