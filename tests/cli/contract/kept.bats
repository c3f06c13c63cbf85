#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A process keeps the lock after an interrupted or failed call has returned.
# shellcheck disable=SC2154,SC2086,SC2016  # the helpers set variables; $AS and $TERMS are lists of words
load contract

linger() {
	terms 1500
	leave_detached "$NETFLOCK" run $AS $TERMS "$lock"
	assert_status 143
	assert_said_in "$ERR" kept-detached processes="$SURVIVOR (sleep)"
}

# bats test_tags=own-code
@test "a detached process keeps the lock beyond a lease, until it ends" {
	linger
	try run $AS $TERMS -w "$((TTL + RENEWAL))ms" "$lock" true
	assert_status 75
	start_waiter $TERMS
	kill "$SURVIVOR"
	assert_waiter_ran
	wait_until no_keeper
}

# bats test_tags=owners
@test "reset stops a detached process before the lock passes on" {
	linger
	netflock reset $AS -q "$lock"
	try run $AS "$lock" test ! -e "/proc/$SURVIVOR/exe"
	assert_status 0
	wait_until no_keeper
}

# bats test_tags=server,own-code
@test "reset --now and a lost lock leave a detached process running" {
	for way in "netflock reset $AS -q --now $lock" vanish; do
		linger
		$way
		wait_until no_keeper
		assert_available $TERMS
		is_asleep "$SURVIVOR"
		kill "$SURVIVOR"
	done
}

# bats test_tags=server,own-code
@test "a lost lock and --max-runtime free the lock of a failed job, and stop nothing" {
	terms 1500
	for way in vanish --max-runtime; do
		[ $way = vanish ] && limit=1h || limit=$(lasting 1000)ms
		background "$NETFLOCK" run $AS $TERMS -q -T "$limit" "$lock" -c 'sleep 600 & echo $!; exit 143'
		finish
		assert_status 143
		SURVIVOR=$(<"$OUT")
		if [ $way = vanish ]; then
			assert_said_in "$ERR" kept-failure processes="$SURVIVOR (sleep)"
			vanish
		fi
		wait_until no_keeper
		assert_available $TERMS
		is_asleep "$SURVIVOR"
		kill "$SURVIVOR"
	done
}

# bats test_tags=pid,own-code
@test "a release in the trap of a killed script does not free the lock beside its step" {
	needs_kernel pidfd
	background bash -c 'token=$("$NETFLOCK" acquire $1 --stop-timeout 10m --pid $$ "$0") || exit
		trap "\"$NETFLOCK\" release $1 $0 $token" EXIT; env --ignore-signal=TERM sh -c "echo \$\$; exec sleep 600"; true' "$lock" "$AS"
	wait_for_line "$OUT" .
	SURVIVOR=$(<"$OUT")
	kill "$PID"
	finish
	try run $AS -n "$lock" true
	assert_status 75
	kill -KILL "$SURVIVOR"
	wait_until no_keeper
	assert_available
}
