#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=operator
# netflock history: what real runs leave on a server.  unit/cmd/test_cmd_operate.c has the texts and the filters.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../../lib/bats/common
load ../../lib/bats/cells

object() { python3 -Sc 'import json, sys; r = json.load(sys.stdin); print(eval(sys.argv[1]))' "$1" <<<"$output"; }

@test "the last runs, newest first: when, who, how it ended, and what it was" {
	local i
	for i in 0 1 2; do try --reason why "$lock" -- sh -c "echo \$NETFLOCK_FENCE; exit $i"; done
	assert_equal "$(netflock history --json "$lock" | jq -c '[.[0].fence, .[0].reason, .[0].began > .[1].ended]')" "[$output,\"why\",true]"
	try history --since 1h "$lock"
	assert_equal "$status $stderr" '0 '
	assert_cells 'STATUS|COMMAND' '2|sh' '1|sh' '0|sh'
	assert_matches "$(cells 'BEGAN (UTC)|WHO')" "^$(date -u +%Y)-[0-9-]{5} [0-9:]{8}[|]$(me):[0-9]+"
}

@test "a run that waited, one that was reset, one whose time was over" {
	hold "$lock"
	background "$NETFLOCK" "$lock" -- true
	wait_for_waiters 1
	release_holder
	finish
	hold "$lock"
	netflock reset "$lock" >/dev/null
	finish "$HOLDER"
	try -T 100ms "$lock" -- sleep 1000
	try history --json "$lock"
	assert_equal "$(object "[(run['status'], run['reset']) for run in r]")" "[(124, False), (76, True), (0, False), (0, False)]"
	assert_equal "$(object "r[2]['waited_ms'] > 0")" True
}

@test "a run that could not start is a failure, without a duration or a fence" {
	try "$lock" -- "$BATS_TEST_TMPDIR/nothing"
	looping_script "$BATS_TEST_TMPDIR/script"
	try "$lock" -- "$BATS_TEST_TMPDIR/script"
	try history --json "$lock"
	assert_equal "$(jq -c 'map([.status, .ran_ms, .fence])' <<<"$output")" '[[126,null,null],[127,null,null]]'
}

me() { echo "$(id -un)@$(hostname)"; }

@test "without a NAME: the runs of all locks, those that go on first, then the newest" {
	$R FLUSHALL >/dev/null
	netflock "$lock.a" -- true
	hold "$lock.b"
	netflock "$lock.c" -- true
	netflock "$lock.c" -- true
	netflock "$lock.a" -- true
	# Of the last run the lock itself tells, of the one before its history.
	$R DEL "netflock:{$lock.c}" >/dev/null
	$R SET netflock:other x >/dev/null
	try history
	assert_status 0
	assert_cells NAME "$lock".{b,a,c,a}
	try history "$lock.[ab]"
	assert_cells NAME "$lock".{b,a,a}
	release_holder
}

@test "what others wrote is escaped" {
	$R EVAL 'return redis.call("LPUSH", KEYS[1], "2 e 0 0 0 - i 0 1 0 20 0 1 \0c\0\27[31m\0h\n\0001\0\226\128\174\0\0rx x x\0", "junk")' \
		1 "netflock:{$lock}:history" >/dev/null
	try history "$lock"
	assert_status 0
	assert_cells 'BEGAN (UTC)|WHO|RAN|STATUS|COMMAND' '1970-01-01 00:00:00|\x1b[31m@h\x0a:1|?|vanished|\xe2\x80\xae'
	try history --json "$lock"
	assert_equal "$(object "(len(r), r[0]['user'], r[0]['ran_ms'], r[0]['status'])")" "(1, '\\x1b[31m', None, None)"
	try history $'never\e[1m'
	assert_output "no run matches the pattern 'never\x1b[1m'"
	try history $'never\ec'
	assert_output 'never\x1bc: no runs are recorded'
}

@test "it shows who reset a script's lock and why, and no script that released its own" {
	needs_kernel pidfd
	local rows='[.[] | [.state, .status, .reset, .reset_reason]]' token
	token=$(netflock acquire -t 30s "$lock")
	netflock release "$lock" "$token"
	netflock acquire -t 30s "$lock"
	netflock reset --now --reason lease "$lock"
	background sleep 1000
	netflock acquire --pid "$PID" "$lock"
	netflock reset -w "$PATIENCE" --reason keeper "$lock"
	finish
	# shellcheck disable=SC2016
	background bash -c 'exec 9>"$1"; "$0" --name "$2" 9 && : >"$1.up" && exec sleep 1000' "$NETFLOCK" "$BATS_TEST_TMPDIR/f" "$lock"
	wait_for_file "$BATS_TEST_TMPDIR/f.up"
	netflock reset -w "$PATIENCE" --reason descriptor "$lock"
	finish
	netflock "$lock" -- true
	assert_equal "$(netflock history --json "$lock" | jq -c "$rows")" \
		'[["ended",0,false,null],["ended",null,true,"descriptor"],["ended",null,true,"keeper"],["ended",null,true,"lease"]]'
	try history --failed "$lock"
	assert_cells 'STATUS|RESET BY' "reset|$(me): "{descriptor,keeper,lease}
	assert_equal "$(netflock status --all --json "$lock" | jq -c '.[0] | [.successes, .failures]')" '[1,0]'
}
