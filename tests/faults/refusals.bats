#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol,connection
# A real server refuses what a holder or a waiter asks, for a while and for good.  (What it answers to a
# newcomer is in tests/cli/connection/errors.bats, what becomes of passwords in tests/cli/connection/secrets.bats.)
# shellcheck disable=SC2153,SC2154,SC2030,SC2031,SC2016,SC2034,SC2314,SC2251,SC2086
load ../lib/bats/common
load ../lib/bats/process

setup() {
	common_setup
	terms 2000 200 200
	BEATS=$BATS_TEST_TMPDIR/beats
}
teardown() {
	local name
	for name in $REFUSING; do "allow_$name"; done
	common_teardown
}

REFUSING=
# refuse NAME: from now on the server does; allow NAME: it does no longer.  REPLY_NAME is what it says.
refuse() {
	REFUSING=$1
	"refuse_$1"
}
allow() {
	"allow_$1"
	REFUSING=
}

REPLY_noreplicas=NOREPLICAS
refuse_noreplicas() { $R CONFIG SET min-replicas-to-write 1 >/dev/null; }
allow_noreplicas() { $R CONFIG SET min-replicas-to-write 0 >/dev/null; }

REPLY_readonly=READONLY
refuse_readonly() { $R REPLICAOF 127.0.0.1 1 >/dev/null; }
allow_readonly() { $R REPLICAOF NO ONE >/dev/null; }

cut_off() { $R CLIENT KILL TYPE normal SKIPME yes >/dev/null && $R CLIENT KILL TYPE pubsub >/dev/null; }
renewing() { $R PUBSUB CHANNELS "netflock:{$lock}:*" | grep -q .; }

# For a while: one warning with the server's reason, one all clear, the command unharmed.
goes_on_after() {
	local reply=REPLY_$1
	terms 4000 200 200
	hold "$lock" $TERMS
	wait_until renewing
	refuse "$1"
	wait_until holder_said not-renewed "trouble~.*${!reply}.*"
	allow "$1"
	wait_until holder_said renewed
	release_holder "$HOLDER" 5
	assert_status 5
	assert_equal "$(times_said "${HOLD_FILES[$HOLDER]}.err" not-renewed)" 1 "warnings: $(holder_stderr)"
	! holder_said lost || fail "$(holder_stderr)"
	assert_free
}

# What was not released keeps others out until the lease ends, no longer.
runs_out() {
	"$NETFLOCK" -w $((TTL + $(stretch 1000)))ms "$lock" -- true
	assert_free
}

# For good: the command is dead before the lease ends, TERM or not, and 76 says why.
is_dead_in_time_after() {
	local reply=REPLY_$1 refused
	background "$NETFLOCK" $TERMS "$lock" -- "$TOOLS/beat" -t "$BEATS"
	wait_until beats "$BEATS"
	wait_until renewing
	refuse "$1"
	refused=$(boottime_ms)
	finish
	allow "$1"
	assert_status 76
	assert_said_in "$ERR" not-renewed "trouble~.*${!reply}.*"
	assert_said_in "$ERR" lost why=@overdue
	# The last renewal that was not refused was sent before that.
	assert_between $(($(last_beat "$BEATS") - refused)) 0 $((KILL_AT + 7 + $(lag))) "ms that it ran on"
	runs_out
}

@test "too few replicas for a while: the command goes on" {
	needs_min_replicas
	goes_on_after noreplicas
}
@test "too few replicas for good: the command is dead in time" {
	needs_min_replicas
	is_dead_in_time_after noreplicas
}
@test "the server becomes a replica for a while: the command goes on" { goes_on_after readonly; }

# The command ends while the server refuses: its own status, and one warning with the reason.
release_is_refused() {
	local reply=REPLY_$1
	hold "$lock" $TERMS
	wait_until renewing
	refuse "$1"
	release_holder "$HOLDER" 5
	allow "$1"
	assert_status 5
	assert_holder_said not-released "trouble~.*${!reply}.*"
	runs_out
}
@test "the command ends while there are too few replicas: its status, a warning, and the lock runs out" {
	needs_min_replicas
	release_is_refused noreplicas
}

@test "a newcomer while there are too few replicas: 69, and what the server says" {
	needs_min_replicas
	refuse noreplicas
	try --connect-timeout 300ms "$lock" -- echo ran
	allow noreplicas
	assert_status 69
	assert_output ""
	assert_said_only no-replicas
	assert_free
}

@test "a waiter while the server refuses everything for a while: it keeps its place" {
	hold "$lock"
	background "$NETFLOCK" -v "$lock" -- echo first
	local first=$PID out=$OUT
	wait_for_waiters 1
	refuse readonly
	# Whoever asks now is refused; the waiter lost its connections and has to.
	cut_off
	wait_for_line "$ERR" READONLY
	allow readonly
	wait_until both_listen
	release_holder
	finish "$first"
	assert_status 0
	assert_equal "$(cat "$out")" first
	assert_free
}

both_listen() { [ "$($R PUBSUB CHANNELS "netflock:{$lock}:*" | wc -l)" = 2 ]; }
