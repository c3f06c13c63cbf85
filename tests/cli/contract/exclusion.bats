#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A lock has one holder at a time, and a waiter gets it when it is free.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract

@test "a held lock is busy until its command ends, and other locks are not" {
	hold "$lock" $AS
	assert_busy
	assert_said_only busy
	try run $AS -n "$lock.other" -- true
	assert_status 0
	release_holder "$HOLDER" 3
	assert_status 3
	assert_equal "$(holder_stderr)" ""
	assert_available
	assert_stderr ""
}

@test "a waiter acquires the lock soon after its release, and nothing is left afterwards" {
	local began
	hold "$lock" $AS
	start_waiter
	assert_equal "$(<"$OUT")" "" "what ran beside the holder"
	began=$(now)
	release_holder
	assert_waiter_ran
	assert_took $(($(now) - began)) 0 "$(stretch 700)" "ms until the waiter had run"
	try status $AS "$lock"
	assert_output_line "$lock: free"
	if can key; then wait_until key_is_gone; fi
}

@test "the command is told that it holds the lock, its fence if there is one, and a token that held and renew accept" {
	try run $AS "$lock" -- sh -c 'echo "$NETFLOCK_HELD ${NETFLOCK_FENCE-none}"
		"$NETFLOCK" held "$@" "$NETFLOCK_TOKEN" && "$NETFLOCK" renew "$@" "$NETFLOCK_TOKEN"' sh $AS "$lock"
	assert_status 0
	if can fence; then assert_output_matches '^1 [0-9]+$'; else assert_output "1 none"; fi
}

@test "a waiter that times out or is cancelled does not run, and does not block the next one" {
	local began
	hold "$lock" $AS
	began=$(now)
	try run $AS -w 300ms "$lock" -- echo ran
	assert_took $(($(now) - began)) 300 "$(stretch 500)" "ms waited"
	assert_equal "$status $output" "75 "
	assert_said gave-up time=300ms
	start_waiter
	kill "$PID"
	finish
	assert_equal "$status $(<"$OUT")" "143 "
	release_holder
	assert_available
}

# bats test_tags=own-code
@test "of twenty runs that try at the same moment, one acquires the lock and the others find it busy" {
	local pid pids=() statuses=()
	mkfifo "$BATS_TEST_TMPDIR/end"
	for _ in {1..20}; do
		background "$NETFLOCK" run $AS -n "$lock" -- sh -c 'read -r _ <"$0"' "$BATS_TEST_TMPDIR/end"
		pids+=("$PID")
	done
	wait_until at_most_one_left "${pids[@]}"
	processes_gone "${pids[@]}" || echo >"$BATS_TEST_TMPDIR/end"
	for pid in "${pids[@]}"; do
		finish "$pid"
		statuses+=("$status")
	done
	assert_equal "$(printf '%s\n' "${statuses[@]}" | sort | uniq -c | xargs)" "1 0 19 75" "counts and statuses"
}
at_most_one_left() {
	local pid left=0
	for pid; do process_gone "$pid" || left=$((left + 1)); done
	[ "$left" -le 1 ]
}

@test "eight runs that wait for one lock all run, one at a time" {
	local pid pids=()
	for _ in {1..8}; do
		background "$NETFLOCK" run $AS "$lock" -- "$TOOLS/exclusive" "$BATS_TEST_TMPDIR/file" 20
		pids+=("$PID")
	done
	for pid in "${pids[@]}"; do
		finish "$pid"
		assert_status 0
	done
	assert_equal "$(cat "$BATS_TEST_TMPDIR"/background.*.out | sort | uniq -c | xargs)" "8 began 8 whole"
}

# bats test_tags=server,own-code
@test "a command that runs longer than the ttl keeps the lock" {
	terms 1200
	hold "$lock" $AS $TERMS
	try run $AS $TERMS -w "$((TTL + 200))ms" "$lock" -- echo ran
	assert_equal "$status $output" "75 "
	if can lease; then assert_lease 1 $((TTL * 13 / 12)); fi
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
}

@test "a command that asks for the lock that it runs under is refused instead of waiting for ever" {
	try run $AS "$lock" -- "$NETFLOCK" run $AS -w 10s "$lock" -- echo ran
	assert_equal "$status $output" "64 "
	assert_stderr_matches ': it would wait for itself; the command was not run$'
}

@test "a detached child of a command queues for its lock" {
	export RESULT=$BATS_TEST_TMPDIR/result GO=$BATS_TEST_TMPDIR/go AS lock
	start_job '( ("$NETFLOCK" run $AS "$lock" echo ran & echo $! >"$RESULT.pid"; wait $!; echo $?) >"$RESULT" 2>&1 & )
		echo up; until [ -e "$GO" ]; do sleep 0.02; done; cat "$RESULT"'
	wait_for_line "$RESULT.pid" .
	PID=$(<"$RESULT.pid")
	wait_until "$WAITING"
	: >"$GO"
	finish_job 0
	wait_for_line "$RESULT" '^[0-9]+$'
	assert_equal "$(<"$JOB_OUT") $(xargs <"$RESULT")" "up ran 0" "output of the job, and of its child"
}

# bats test_tags=own-code
@test "the next command starts only after the last worker of a command that was killed" {
	export PROGRESS=$BATS_TEST_TMPDIR/progress
	start_job 'echo $$; (trap "" TERM; exec "$TOOLS/worker" plain "$PROGRESS"); true' -k 200ms
	wait_until test -s "$PROGRESS"
	kill -KILL "$(<"$JOB_OUT")"
	try run $AS -w 30s "$lock" -- "$TOOLS/boottime"
	assert_status 0
	finish_job 137
	assert_between "$(tail -n 1 "$PROGRESS")" 1 "$output" "the worker's last progress"
}

# bats test_tags=shared
@test "shared holders admit each other, and exclude an exclusive one in both directions" {
	hold "$lock" $AS --shared
	assert_available --shared
	assert_busy
	release_holder
	assert_status 0
	hold "$lock" $AS
	assert_busy --shared
	release_holder
	assert_status 0
}

# bats test_tags=own-code
@test "a missing program is looked up again once a busy lock is acquired" {
	local program=$BATS_TEST_TMPDIR/program
	try run $AS "$lock" "$program"
	assert_status 127
	hold "$lock" $AS
	background "$NETFLOCK" run $AS "$lock" "$program"
	wait_until "$WAITING"
	printf '#!/bin/sh\necho ran\n' >"$program"
	chmod +x "$program"
	release_holder
	assert_waiter_ran
}
