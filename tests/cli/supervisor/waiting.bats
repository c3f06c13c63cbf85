#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor early
# Who waits on a terminal sees whom for, in one line that is kept up to date.  Any waiter reports an outage.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2314
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	export TERM=xterm
}

# What is left on the screen of what was written ($output): lines that were drawn over are gone.
screen() {
	python3 -c 'import re, sys
for line in sys.stdin.buffer.read().decode().split("\n"):
    shown, at = "", 0
    for part in re.split(r"(\r|\x1b\[K)", line):
        if part == "\r":
            at = 0
        elif part == "\x1b[K":
            shown = shown[:at]
        else:
            shown = shown[:at] + part + shown[at + len(part):]
            at += len(part)
    print(shown)' <<<"$output"
}
# Each drawing of the line, without its escapes.
drawn() { tr '\r' '\n' <<<"$output" | sed -n 's/^\x1b\[K\(netflock: waiting.*\)$/\1/p'; }

@test "on a terminal a line says who has it and how many are ahead; it is drawn in place, each second" {
	local began
	hold "$lock" --reason dump
	background "$NETFLOCK" "$lock" -- true
	wait_for_waiters 1
	began=$(now)
	pty --size 24x120 "expect:waiting, 1 ahead: held by .* pid $HOLDER for [0-9]+s \(dump\); lock '$lock'" "expect:for ([2-9]|[0-9]{2})s \(dump\)" \
		signal:TERM -- "$NETFLOCK" "$lock" -- true
	assert_status 143
	assert_equal "$(screen | grep -c waiting)" 0 "lines that are left"
	assert_between "$(drawn | wc -l)" 2 $((($(now) - began) / 1000 + 1)) drawings
	release_holder
	finish
}

@test "the line is gone before the command says anything" {
	hold "$lock"
	background python3 "$TESTS/lib/tools/pty.py" 'expect:waiting: held' 'expect:ran' -- "$NETFLOCK" "$lock" -- echo ran
	wait_for_line "$OUT" 'waiting: held'
	release_holder
	finish
	assert_status 0
	output=$(tr -d '\0' <"$OUT")
	assert_equal "$(screen | tr -d ' ' | sed '/^$/d')" ran "the screen"
}

@test "the line is cut to the terminal's width, and follows it" {
	hold "$lock" --reason "$(printf 'x%.0s' {1..150})"
	pty --size 24x40 'expect:waiting: held' size:24x60 'expect:netflock: waiting.{42}' signal:TERM -- "$NETFLOCK" "$lock" -- true
	assert_status 143
	drawn >"$BATS_TEST_TMPDIR/drawn"
	assert_equal "$(head -n 1 "$BATS_TEST_TMPDIR/drawn" | wc -L)" 39
	assert_equal "$(tail -n 1 "$BATS_TEST_TMPDIR/drawn" | wc -L)" 59
	release_holder
}

@test "no line with -q, --log json, or where nothing can be drawn" {
	local SCREENS=() WAITERS=() pid term
	hold "$lock"
	# Side by side: each waits for as long as some lines would take.
	wait_on_terminal -q
	wait_on_terminal --log json
	for term in dumb ''; do TERM=$term wait_on_terminal; done
	# Elsewhere than on a terminal one line, with -v.
	try -v -w 7s "$lock" -- true
	assert_equal "$(grep -c 'waiting: ' <<<"$stderr")" 1
	assert_equal "$(grep -c $'\x1b' <<<"$stderr")" 0
	for pid in "${WAITERS[@]}"; do
		finish "$pid"
		assert_status 75
	done
	assert_equal "$(cat "${SCREENS[0]}")" ""
	assert_equal "$(grep -c '"name":"'"$lock"'","message":"waiting: held by' "${SCREENS[1]}")" 1
	assert_equal "$(grep -c 'waiting: ' "${SCREENS[2]}")" 1 "lines with TERM=dumb"
	assert_equal "$(grep -c 'waiting: ' "${SCREENS[3]}")" 1 "lines without TERM"
	assert_equal "$(cat "${SCREENS[@]}" | grep -c $'\x1b')" 0
	release_holder
}
wait_on_terminal() {
	background python3 "$TESTS/lib/tools/pty.py" -- "$NETFLOCK" "$@" -w 7s "$lock" -- true
	SCREENS+=("$OUT") WAITERS+=("$PID")
}

@test "in the background of its shell nothing is drawn, and it appears with fg" {
	hold "$lock"
	PS1='> ' background env python3 "$TESTS/lib/tools/pty.py" 'expect:[$#>] ' "send:$NETFLOCK $lock true & sleep 1.5; echo no''thing\n" \
		'expect:\nnothing' 'send:fg\n' "expect:waiting: held" -- bash --norc --noediting -i
	wait_for_line "$OUT" 'waiting: held'
	assert_equal "$(tr -d '\r' <"$OUT" | sed '/^nothing/q' | grep -c 'waiting: held')" 0
	release_holder
	kill "$PID" 2>/dev/null || :
	finish
}

@test "who waits tells of an outage, off a terminal, too: one line when it begins, one when it is over" {
	hold "$lock" -t 300s
	background "$NETFLOCK" "$lock" -- true
	wait_for_waiters 1
	$R SAVE >/dev/null
	server_kill
	wait_for_line "$ERR" "$(sentence outage)"
	server_restart
	wait_for_line "$ERR" "$(sentence outage-over)"
	release_holder
	finish
	assert_status 0
	stderr=$(cat "$ERR")
	assert_stderr_lines 2
}
