#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=operator,options
# Guessed subcommands, and patterns where a name is literal.  unit/cmd/test_probe.c has which calls are guesses.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2086
load ../../lib/bats/common
load ../../lib/bats/by_hand

# The program $lock prints "ran".  The long timeout keeps the check from giving up on a slow machine.
setup() {
	common_setup
	printf '#!/bin/sh\necho ran\n' >"$BATS_TEST_TMPDIR/$lock"
	chmod +x "$BATS_TEST_TMPDIR/$lock"
	PATH=$BATS_TEST_TMPDIR:$PATH
	PATIENT='--connect-timeout 2m'
}

assert_ran() { assert_equal "$status $output" "0 ran" "$stderr"; }

@test "on a terminal, a guess is refused although its output goes into a pipe" {
	local program=$NETFLOCK
	NETFLOCK=bash by_hand -o pipefail -c '"$0" logs "$1" | tail' "$program" "$lock"
	assert_status 64
	assert_said_only guessed-by-hand lock=logs
}

@test "on a terminal, a guess is refused without a server, and without such a program" {
	NETFLOCK_URL=unix://$BATS_TEST_TMPDIR/none by_hand --if-unreachable run unlock "$lock"
	assert_status 64
	assert_said_only guessed-by-hand lock=unlock
	by_hand unlock no-such-command
	assert_status 64
	assert_said_only guessed-by-hand lock=unlock hint='netflock reset no-such-command'
}

@test "the report tells of a refused guess" {
	hold "$lock"
	try $PATIENT --report "$BATS_TEST_TMPDIR/report" stop "$lock"
	assert_status 64
	run python3 -c 'import json, sys; r = json.load(open(sys.argv[1]))
print(r["name"], r["outcome"], r["exit_status"], r["locked"], r["started"], r["command"], r["message"][:16])' \
		"$BATS_TEST_TMPDIR/report"
	assert_output "stop failed 64 False None $lock not a subcommand"
	release_holder
}

@test "without a server a guess takes no longer than another run, and --fallback and --if-unreachable work" {
	local began limit down="-u unix://$BATS_TEST_TMPDIR/none"
	try $down --connect-timeout 100ms --fallback "file:$BATS_TEST_TMPDIR" stop "$lock"
	assert_ran
	try $down --connect-timeout 100ms --if-unreachable run stop "$lock"
	assert_ran
	server_stop
	limit=$(lasting 1000)
	began=$(now)
	try --connect-timeout "${limit}ms" stop "$lock"
	assert_took $(($(now) - began)) $((limit * 9 / 10)) $((limit + $(stretch 700)))
	assert_status 69
}

@test "the hint for unlock names reset and release" {
	run -127 --separate-stderr netflock unlock no-such-command
	assert_said_only cannot-run-word lock=unlock word="reset' or 'netflock release"
}

@test "acquire refuses a pattern, also with -q or in --with, and locks nothing" {
	local name
	for name in "$lock/*" "$lock?" "$lock/[ab]" "${lock}[1-3]"; do
		try acquire -q --ttl 1m "$name"
		assert_equal "$status:$output" 64:
		assert_said_only no-pattern lock="$name"
	done
	try acquire --pid $$ --with other --with "$lock/*" "$lock"
	assert_equal "$status:$output" 64:
	assert_said_only no-pattern lock="$lock/*"
	assert_equal "$($R KEYS "*$lock*")" ''
}

@test "acquire takes a name like cache[eu], and a command runs under any name" {
	try acquire --ttl 1m "${lock}[eu]"
	assert_equal "$status $stderr" "0 "
	netflock "$lock/*" true
}
