#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends,connection
# A network falls apart into two sides, with servers on both.  Somebody on the left has the lock, three on the right wait for it.
# shellcheck disable=SC2086,SC2153,SC2154,SC2034
load ../lib/bats/common
load ../lib/bats/process
load ../lib/bats/several
load sides

setup_file() {
	sides_begin
	[ -z "$WHY_NOT" ] || return 0
	side_up in_left 10.9.0.1/24
	side_up in_right 10.9.0.{2,3,4}/24
	export ON_LEFT=$BATS_FILE_TMPDIR/left
	netflock_in "$IN_LEFT" "$ON_LEFT"
	netflock_in "$IN_RIGHT" "$BATS_FILE_TMPDIR/right"
	export NETFLOCK=$BATS_FILE_TMPDIR/right
	common_setup_file
}
setup() {
	[ -z "$WHY_NOT" ] || skip "$WHY_NOT"
	common_setup
	terms 3000 200 200
	BEATS=$BATS_TEST_TMPDIR/beats
}
teardown() {
	[ -z "$WHY_NOT" ] || return 0
	network_whole
	nodes_end
	common_teardown
}
# Where the next servers run.
left() { SERVER_IN=$IN_LEFT HOST=10.9.0.1; }
right() { SERVER_IN=$IN_RIGHT HOST=10.9.0.2; }

# begin_on_both_sides WAITING [OPTION]...: "WAITING 2" says whether two wait.
begin_on_both_sides() {
	local i waiting=$1
	shift
	background "$ON_LEFT" $TERMS "$@" "$lock" -- "$TOOLS/beat" -t "$BEATS"
	FIRST=$PID
	wait_for_file "$BEATS"
	WAITERS=
	for i in 1 2 3; do
		background "$NETFLOCK" $TERMS "$@" "$lock" -- "$TOOLS/beat" "$BEATS" 20
		WAITERS+=" $PID"
		wait_until "$waiting" "$i"
	done
}
queued() { waiting_at a "$1"; }
first_was_stopped_in_time() {
	finish "$FIRST"
	assert_status 76
	run python3 "$TESTS/lib/tools/overlap.py" "$BEATS"
	assert_status 0
}

@test "Sentinels: a holder at a master that is alone is stopped before the next one begins" {
	left
	with_replicas right
	begin_on_both_sides queued
	partition
	waiters_are_done
	first_was_stopped_in_time
}

@test "a portalocker holder at a master that is alone is stopped" {
	left
	with_replicas right
	background "$ON_LEFT" $TERMS --protocol portalocker "$lock" -- "$TOOLS/beat" "$BEATS"
	wait_for_file "$BEATS"
	partition
	finish
	assert_status 76
}

# bats test_tags=long
@test "a Sentinel and a replica are cut off: nobody is disturbed, and a newcomer finds the master" {
	right
	node a --repl-diskless-sync-delay 0
	sentinel y a
	sentinel z a
	left
	node b --replicaof "$(host a)" "$(port a)"
	sentinel x a
	wait_until followed_by 1 a
	NETFLOCK_URL=redis+sentinel://$(addresses x y z)/db
	hold "$lock"
	three_wait a b
	partition
	try -n "$lock" -- echo ran
	assert_status 75
	three_run_in_turn
	assert_equal "$(holder_stderr)" ""
}

only_a_on_the_left() { if [ "$1" = a ]; then left; else right; fi; }

@test "a cluster: a master that is alone stops in time, and with it who has a lock there" {
	in_cluster only_a_on_the_left
	lock=$(lock_of a)
	begin_on_both_sides queued
	partition
	waiters_are_done
	first_was_stopped_in_time
}

@test "servers that vote: on the side that has fewer of them a command is stopped before one on the other side begins" {
	local n
	left
	NETFLOCK_URL=
	for n in {1..5}; do
		[ "$n" != 3 ] || right
		node "$n"
		NETFLOCK_URL+=" redis://$(address "$n")"
	done
	begin_on_both_sides true
	partition
	waiters_are_done
	first_was_stopped_in_time
}
