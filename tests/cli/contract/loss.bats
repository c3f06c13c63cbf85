#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A holder that loses its lock stops its command and says so; kill -9 of one process lets no second command in.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract

@test "a run whose lock vanished exits 76, even if its command succeeds" {
	hold "$lock" $AS
	vanish
	release_holder
	assert_status 76
	assert_matches "$(holder_stderr)" "lock lost"
	assert_available
}

# bats test_tags=server,own-code
@test "a lost lock stops the command with --signal, and kills it and its children after -k" {
	local tree
	terms 1200
	start_job 'trap "echo USR1" USR1; (trap "" USR1; exec sleep 1000) & echo up; while :; do wait; done' $TERMS --signal USR1
	tree=$(process_tree "$JOB")
	vanish
	finish_job 76
	assert_equal "$(<"$JOB_OUT")" $'up\nUSR1'
	processes_gone $tree || fail "a process of the command is still running"
}

# bats test_tags=key
@test "a holder whose key has another token now is stopped, and leaves that key alone" {
	terms 1200
	hold "$lock" $AS $TERMS
	each_server SET "$KEY" theirs PX 600000
	finish "$HOLDER"
	assert_status 76
	assert_equal "$(ask GET "$KEY")" theirs
	assert_lease 500000 600000
}

# bats test_tags=key,own-code
@test "a holder whose key has another type now is stopped, also on a full server, and leaves that key alone" {
	local memory
	terms 1200
	for memory in 0 1; do
		hold "$lock" $AS $TERMS
		each_server RPUSH "$lock.list" value
		each_server CONFIG SET maxmemory "$memory"
		each_server RENAME "$lock.list" "$KEY"
		finish "$HOLDER"
		each_server CONFIG SET maxmemory 0
		assert_status 76
		assert_equal "$(ask TYPE "$KEY")" list
		each_server DEL "$KEY"
	done
}

# bats test_tags=endless
@test "a lock with --ttl none has no expiry, and its loss stops the command, too" {
	hold "$lock" $AS --ttl none
	assert_equal "$(ask PTTL "$KEY")" -1
	vanish
	finish "$HOLDER"
	assert_status 76
}

# bats test_tags=server,own-code
@test "when the servers stop answering, the command is dead before the lease ends, even if it ignores TERM" {
	local stopped beats=$BATS_TEST_TMPDIR/beats
	terms 1200
	start_job "echo \$\$; exec '$TOOLS/beat' -t '$beats'" $TERMS
	wait_until beats "$beats"
	signal_servers STOP
	stopped=$(boottime_ms)
	wait_until process_gone "$(<"$JOB_OUT")"
	signal_servers CONT
	finish_job 76
	assert_between "$(last_beat "$beats")" 0 $((stopped + KILL_AT + $(lag))) "the command's last sign of life, in ms since boot"
}

# bats test_tags=own-code
@test "--max-runtime stops the command with --signal, kills it after -k, and releases the lock" {
	start_job 'trap "echo USR1" USR1; echo up; while :; do sleep 1000 & wait; done' -T "$(lasting 300)ms" --signal USR1 -k 200ms
	finish_job 124
	assert_equal "$(<"$JOB_OUT")" $'up\nUSR1'
	assert_available
}

@test "after kill -9 of the front, the keeper or the command, a waiter runs at once, but not beside the command" {
	local victim killed
	for victim in echo keeper_of command_of; do
		start_job 'trap "" TERM; echo $$; exec sleep 1000'
		background "$NETFLOCK" run $AS "$lock" -- sh -c '! kill -0 "$0" && echo ran' "$(<"$JOB_OUT")"
		wait_until "$WAITING"
		killed=$(now)
		kill -KILL "$($victim "$JOB")"
		assert_waiter_ran
		assert_took $(($(now) - killed)) 0 "$(stretch 1000)" "ms until the waiter had run"
		if [ $victim = keeper_of ]; then finish_job 70; else finish_job 137; fi
	done
}

# bats test_tags=own-code
@test "after kill -9 of the front and the keeper together, the command is dead and the lock is free within its ttl" {
	local keeper killed
	terms 1200
	start_job 'echo $$; trap "" TERM; exec sleep 1000' $TERMS
	keeper=$(keeper_of "$JOB")
	# The keeper is stopped first, so that it cannot clean up after the front.
	kill -STOP "$keeper"
	kill -KILL "$JOB" "$keeper"
	killed=$(now)
	finish_job 137
	wait_until process_gone "$(<"$JOB_OUT")"
	try run $AS $TERMS -w "$((TTL + $(stretch 5000)))ms" "$lock" -- echo ran
	assert_equal "$status $output" "0 ran"
	can lease || TTL=0
	assert_took $(($(now) - killed)) 0 $((TTL + $(stretch 700))) "ms until the next run had ended"
}

# bats test_tags=memory
@test "--min-hold outlasts kill -9 of the front, the keeper or the command" {
	local victim tree name=$lock
	for victim in echo keeper_of command_of; do
		lock=$name.$victim
		start_job 'echo up; exec sleep 1000' --min-hold 5m
		tree=$(process_tree "$JOB")
		kill -KILL "$($victim "$JOB")"
		wait_until processes_gone $tree
		finish "$JOB"
		assert_busy
		assert_stderr_matches "kept by --min-hold for (4m|5m)"
	done
}
