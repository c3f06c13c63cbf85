#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# "netflock stop JOB" must not start a second copy of JOB.
# shellcheck disable=SC2154,SC2086,SC2016  # the helpers set variables; $AS is a list of words
load contract
load ../../lib/bats/by_hand
load ../../lib/bats/suggested

# The program $lock, which prints "ran".  The long timeout keeps the check from giving up on a slow machine.
make_job() {
	printf '#!/bin/sh\necho ran\n' >"$BATS_TEST_TMPDIR/$lock"
	chmod +x "$BATS_TEST_TMPDIR/$lock"
	PATH=$BATS_TEST_TMPDIR:$PATH
	PATIENT="$AS --connect-timeout 2m"
}

@test "a guessed subcommand is refused while the job's lock is held, and is a lock's name otherwise" {
	make_job
	hold "$lock" $AS
	try $PATIENT stop "$lock"
	assert_equal "$status $output" "64 "
	assert_said_only guessed-verb lock=stop job="$lock" hint~"netflock reset .*$lock"
	follow "did you mean $CALL\?"
	finish "$HOLDER"
	if can flock; then assert_status 143; else assert_status 76; fi
	wait_until eval '! netflock status $AS -q "$lock"'
	try $PATIENT stop "$lock"
	assert_equal "$status $output" "0 ran"
}

# bats test_tags=own-code
@test "a job may run itself under a second lock that looks like a subcommand" {
	make_job
	try $AS "$lock" -- "$NETFLOCK" $PATIENT log "$lock"
	assert_equal "$status $output" "0 ran"
}

@test "on a terminal, a name that leads to no lock gets a suggestion, and nothing is reset for it" {
	hold "shop/$lock" $AS
	by_hand reset $AS --io-timeout 1m "$lock"
	assert_status 1
	assert_said did-you-mean names="'shop/$lock' (in use)"
	release_holder
	assert_status 0
}
