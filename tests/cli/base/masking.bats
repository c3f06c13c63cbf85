#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=base
# The passwords in a command are neither stored nor shown.  unit/base/test_mask.c has the forms that are recognized.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016
load ../common

URL=postgres://app:hunter2@db/shop
MASKED='postgres://app:***@db/shop'

assert_masked() {
	[[ $1 == *"$MASKED"* ]] || fail "the masked URL is missing: $1"
	[[ $1 != *hunter2* ]] || fail "the password is shown: $1"
}

@test "the command gets its password, but the history and the report do not" {
	try --report "$BATS_TEST_TMPDIR/report" "$lock" -- echo "$URL" --password hunter2
	assert_output "$URL --password hunter2"
	assert_masked "$(netflock history "$lock")"
	assert_masked "$(<"$BATS_TEST_TMPDIR/report")"
}

@test "a password that is longer than the stored command is masked" {
	try "$lock" -- true "postgres://app:$(printf 'hunter2%.0s' {1..500})@db/shop"
	assert_status 0
	assert_masked "$(netflock history "$lock")"
}

@test "a waiter's password is not shown" {
	hold "$lock"
	background "$NETFLOCK" "$lock" -- true "$URL"
	wait_for_waiters 1
	assert_masked "$(netflock status "$lock")"
	release_holder
	finish "$PID"
	assert_status 0
}

@test "the password of a script that calls acquire is not shown" {
	sh -c '"$NETFLOCK" acquire --ttl 1m "$0"; true' "$lock" "$URL"
	try -n "$lock" true
	assert_status 75
	assert_masked "$stderr"
}

@test "the password of another program that holds a file lock is not shown" {
	run flock "$BATS_TEST_TMPDIR/$lock" env "U=$URL" "$NETFLOCK" status -u "file:$BATS_TEST_TMPDIR" --json "$lock"
	assert_masked "$output"
}

@test "the reason of a reset is masked" {
	hold "$lock"
	try reset --reason "moved to $URL" "$lock"
	assert_status 0
	finish "$HOLDER"
	assert_masked "$(holder_stderr)"
	assert_masked "$(netflock history --json "$lock")"
}

@test "a shell command that was given without -c is masked in the error" {
	run -127 netflock "$lock" "psql $URL"
	assert_masked "$output"
}
