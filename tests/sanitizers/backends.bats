#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# One short scenario per backend: acquire, wait, renew, inspect, hand over and release.
# shellcheck disable=SC2154,SC2086  # the helpers set variables; $TERMS is a list of words
load ../cli/common
load ../cli/descriptor
load ../cli/several
load ../interop/quorum

setup_file() { quorum_setup_file; }
teardown_file() { quorum_teardown_file; }

# scenario [OPTION]...
scenario() {
	terms 2000
	hold "$lock" $TERMS "$@"
	# This wait outlasts the first lease, so the lock stays busy only if the holder renews it.
	try -w "$((TTL + RENEWAL))ms" $TERMS "$@" "$lock" -- true
	assert_status 75
	background "$NETFLOCK" -v $TERMS "$@" "$lock" -- echo ran
	wait_until file_said "$ERR" waiting
	try status --json "$@" "$lock"
	assert_output_matches '"state":"held"'
	release_holder "$HOLDER"
	assert_status 0
	finish "$PID"
	assert_equal "$status $(cat "$OUT")" "0 ran"
	try -n $TERMS "$@" "$lock" -- true
	assert_status 0
}

@test "netflock" {
	scenario --protocol netflock
}

@test "redis-py" {
	scenario --protocol redis-py
}

@test "python-redis-lock" {
	scenario --protocol python-redis-lock
}

@test "redilock" {
	scenario --protocol redilock
}

@test "portalocker" {
	scenario --protocol portalocker
}

@test "quorum" {
	age 3600000 1 2 3 # a server that has just started does not vote
	NETFLOCK_URL=$THREE scenario
}

@test "file" {
	scenario --url "file:$BATS_TEST_TMPDIR"
}

@test "a descriptor is locked, converted, unlocked and reset" {
	local words
	use_file
	lock_shell -s
	for words in 9 "-n 9" "--unlock 9" "-n 9"; do
		in_shell "netflock $words"
		assert_status 0
	done
	background "$NETFLOCK" "$lock" -- "${PRINT_RUNNING[@]}" "$SH"
	wait_for_waiters 1
	try reset "$lock"
	assert_status 0
	finish "$PID"
	assert_equal "$status $(cat "$OUT")" "0 "
}
