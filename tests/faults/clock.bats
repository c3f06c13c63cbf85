#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol
# The server's wall clock is stepped while locks are held.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2314,SC2251,SC2086
load ../lib/bats/common
load ../lib/bats/clock

setup_file() { clock_setup_file; }
setup() {
	common_setup
	terms 1500 200 150
	BEATS=$BATS_TEST_TMPDIR/beats
	step 0
}
renewing() { [ -n "$($R PUBSUB CHANNELS 'netflock:*')" ]; }
lock_is_stopping() { [[ $(lock_text) =~ ^2\ r\ [0-9]+\ [0-9]+\ 1\  ]]; }
beat() {
	background "$NETFLOCK" $TERMS "$lock" -- "$TOOLS/beat" -t "$BEATS"
	wait_for_file "$BEATS"
}

@test "the server's clock jumps past the lease, and nobody else wants the lock: it is kept" {
	hold "$lock" $TERMS
	wait_until renewing
	step 61000
	wait_until holder_said restored
	release_holder
	assert_status 0
	step 0
}

@test "the server's clock jumps past the lease of a holder that answers: it keeps the lock, also while it stops after a reset" {
	local job
	terms 600000 60000 "$(stretch 2000)"
	background "$NETFLOCK" $TERMS "$lock" -- sh -c 'trap ": >$0.term" TERM; until [ -e "$0" ]; do sleep 0.05; done' "$BEATS"
	job=$PID
	wait_until renewing
	step 700000
	try -n $TERMS "$lock" -- true
	assert_status 75
	netflock reset "$lock"
	wait_for_file "$BEATS.term"
	wait_until lock_is_stopping
	step 1400000
	try -n $TERMS "$lock" -- true
	assert_status 75
	touch "$BEATS"
	finish "$job"
	assert_status 76
	step 0
}

@test "the server's clock jumps past the lease, and somebody else comes: nobody overlaps by more than a renewal" {
	local tree
	beat
	wait_until renewing
	# It must not renew before the next one has come.
	tree=$(process_tree "$PID")
	kill -STOP $tree
	step 61000
	try -n "$lock" -- true
	assert_status 0
	kill -CONT $tree
	finish
	assert_status 76
	assert_equal "$(times_said "$ERR" lost)" 1 "times said"
	step 0
	try "$lock" -- true
	assert_status 0
}

@test "the server's clock runs ahead within the lease: a warning, and the lock is kept" {
	terms 6000 100
	hold "$lock" $TERMS
	wait_until renewing
	step $((TTL * 5 / 12))
	wait_until holder_said clock-ahead
	release_holder
	assert_status 0
	step 0
}

@test "the server's clock is stepped back: the lock is kept, and a vanished holder costs one lease" {
	local began tree
	terms 2000 100 100
	hold "$lock" $TERMS
	wait_until renewing
	step -61000
	try -n "$lock" -- true
	assert_status 75
	tree=$(process_tree "$HOLDER")
	kill -STOP $tree
	began=$(now)
	try "$lock" -- true
	assert_status 0
	assert_took $(($(now) - began)) 0 $((TTL + $(stretch 700))) ms
	kill -KILL $tree
	finish "$HOLDER"
	step 0
}
