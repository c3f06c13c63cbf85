#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=operator,options
# Guessed subcommands, and patterns where a name is literal.  contract/guesses.bats has what holds for every backend.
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

@test "each guess is refused with the subcommand that was meant, even with -q" {
	local pair
	hold "$lock"
	for pair in unlock:reset kill:reset Cancel:reset show:status stauts:status logs:history hist:history 'pause:--pause DUR'; do
		try -q $PATIENT "${pair%:*}" "$lock"
		assert_equal "$status $output" "64 "
		assert_said_only guessed-verb lock="${pair%:*}" job="$lock" hint="netflock ${pair#*:} $lock"
	done
	rm "$BATS_TEST_TMPDIR/$lock"
	try $PATIENT stop "$lock"
	assert_status 64
	release_holder
}

@test "on a terminal, a guess is refused although the lock is free, and a script's call runs" {
	local pair
	for pair in 'pause:--pause DUR' unlock:reset logs:history 'retire:reset --retire'; do
		by_hand "${pair%:*}" "$lock"
		assert_status 64
		assert_said_only guessed-by-hand lock="${pair%:*}" hint="netflock ${pair#*:} $lock" call="netflock run ${pair%:*} $lock"
		try $PATIENT "${pair%:*}" "$lock"
		assert_ran
	done
}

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

@test "on a terminal, a pause is refused with a duration too, but other arguments make it a command" {
	by_hand $PATIENT pause "$lock" 2h
	assert_status 64
	assert_said_only guessed-by-hand lock=pause hint="netflock --pause DUR $lock" call="netflock run pause $lock 2h"
	by_hand $PATIENT pause "$lock" --full
	assert_ran
	hold "$lock"
	try $PATIENT pause "$lock" 2h
	assert_ran
	release_holder
}

@test "on a terminal, the command runs after run or --, with --schedule, and within a job" {
	local words
	for words in "run pause $lock" "pause -- $lock" "--schedule @yearly check $lock" "outer -- $NETFLOCK $PATIENT log $lock"; do
		by_hand $PATIENT $words
		assert_ran
	done
}

@test "rerun and retire are guesses only on a terminal, even while the job's lock is held" {
	local word
	hold "$lock"
	for word in rerun retire; do
		by_hand $PATIENT $word "$lock"
		assert_said_only guessed-by-hand lock=$word
		try $PATIENT $word "$lock"
		assert_ran
	done
	release_holder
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

@test "with run, --, -c, an argument or an ordinary name the command runs although its lock is held" {
	local words
	hold "$lock"
	for words in "run stop $lock" "stop -- $lock" "-- stop $lock" "stop -c $lock" "stop $lock now" "nightly $lock"; do
		try $words
		assert_ran
	done
	release_holder
}

@test "a run that asks for the job's lock itself is not a guess" {
	hold "$lock"
	try -n --with "$lock" stop "$lock"
	assert_status 75
	release_holder
	cp "$BATS_TEST_TMPDIR/$lock" "$BATS_TEST_TMPDIR/cancel"
	hold cancel
	try -n cancel cancel
	assert_status 75
	release_holder
}

@test "a user who may not look at the job's lock runs the command as before" {
	hold "$lock"
	$R ACL SETUSER narrow on '>pw' '~netflock:{stop}*' '&*' +@all
	NETFLOCK_URL=unix://narrow:pw@$SERVER_DIR/s try stop "$lock"
	assert_ran
	assert_stderr ""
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

@test "--pause takes the pattern that acquire refuses" {
	netflock --schedule @daily "$lock/job" true
	netflock --pause 1h "$lock/*"
	run -75 netflock --schedule '* * * * *' "$lock/job" true
}

@test "acquire takes a name like cache[eu], and a command runs under any name" {
	try acquire --ttl 1m "${lock}[eu]"
	assert_equal "$status $stderr" "0 "
	netflock "$lock/*" true
}
