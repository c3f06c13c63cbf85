#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A process that may be a step or a service keeps the lock after an interrupted call has returned.
# shellcheck disable=SC2154,SC2086  # the helpers set variables; $AS and $TERMS are lists of words
load contract

linger() {
	terms 1500
	leave_in_doubt "$NETFLOCK" run $AS $TERMS "$lock"
	assert_status 143
	assert_said_in "$ERR" in-doubt processes="$SURVIVOR (sleep)"
}

@test "a process in doubt keeps the lock beyond a lease, until it ends" {
	linger
	try run $AS $TERMS -w "$((TTL + RENEWAL))ms" "$lock" true
	assert_status 75
	start_waiter $TERMS
	kill "$SURVIVOR"
	assert_waiter_ran
	wait_until no_keeper
}

# bats test_tags=owners
@test "reset stops a process in doubt before the lock passes on" {
	linger
	netflock reset $AS -q "$lock"
	try run $AS "$lock" test ! -e "/proc/$SURVIVOR/exe"
	assert_status 0
	wait_until no_keeper
}

# bats test_tags=server
@test "reset --now and a lost lock leave a process in doubt running" {
	for way in "netflock reset $AS -q --now $lock" vanish; do
		linger
		$way
		wait_until no_keeper
		assert_available $TERMS
		is_asleep "$SURVIVOR"
		kill "$SURVIVOR"
	done
}
