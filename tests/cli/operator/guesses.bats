#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=operator,options
# Guessed subcommands, and patterns where a name is literal.  unit/cmd/test_probe.c has which calls are guesses.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2086
load ../../lib/bats/common
load ../../lib/bats/by_hand

# The program $lock prints "ran".
setup() {
	common_setup
	printf '#!/bin/sh\necho ran\n' >"$BATS_TEST_TMPDIR/$lock"
	chmod +x "$BATS_TEST_TMPDIR/$lock"
	PATH=$BATS_TEST_TMPDIR:$PATH
}

@test "on a terminal, a guess is refused although its output goes into a pipe" {
	local program=$NETFLOCK
	NETFLOCK=bash by_hand -o pipefail -c '"$0" logs "$1" | tail' "$program" "$lock"
	assert_status 64
	assert_said_only guessed-by-hand lock=logs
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
