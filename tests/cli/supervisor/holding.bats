#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=supervisor,protocol
# The options of a run that are wired to the server or the terminal: --min-hold, --on-lost, -E, -q and --jitter.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2046,SC2314,SC2251,SC2034,SC2086
load ../../lib/bats/common

@test "--min-hold keeps the lock when the command ends sooner: the next one waits for the rest" {
	local began ms
	ms=$(lasting 700)
	began=$(now)
	try --min-hold "${ms}ms" "$lock" -- true
	assert_status 0
	assert_silent
	assert_between $(($(now) - began)) 0 $((ms - 50)) "ms: it does not wait for that itself"
	try -n "$lock" -- echo ran
	assert_status 75
	assert_said_only busy-with rival=@kept-for 'time~[0-9.ms]+' 'holder~.* \(true\)'
	try "$lock" -- true
	assert_status 0
	assert_took $(($(now) - began)) $((ms - 10)) $((ms + $(stretch 300))) "ms until the next one had run"
	assert_free
}

@test "the fence of a waiter is that of its own grant" {
	hold "$lock"
	background "$NETFLOCK" "$lock" -- sh -c 'echo $NETFLOCK_FENCE'
	wait_for_waiters 1
	release_holder
	finish
	assert_equal "$(cat "$OUT")" "$(lock_fence)"
}

@test "--on-lost warn lets the command end, and says 76 even so" {
	terms 1500 100 100
	hold "$lock" --on-lost warn $TERMS
	lose_lock "$lock"
	wait_until warned
	kill -0 "$HOLDER"
	release_holder "$HOLDER" 0
	assert_status 76
	assert_equal "$(times_said "${HOLD_FILES[$HOLDER]}.err" lost-unstopped what=command)" 1 "how often it is said"
}
warned() { holder_said lost-unstopped; }

@test "-E sets the status of a busy lock, and -q keeps it silent" {
	hold "$lock"
	try -n -E 9 "$lock" -- echo ran
	assert_status 9
	assert_said_only busy
	try -n -q "$lock" -- echo ran
	assert_status 75
	assert_silent
	release_holder
	try -E 9 "$lock" sh -c 'exit 75'
	assert_status 75
	assert_silent
}

@test "a wait on a terminal names the holder and counts those ahead" {
	hold "$lock" --reason dump
	background "$NETFLOCK" "$lock" -- true
	wait_for_waiters 1
	TERM=xterm run python3 -S "$TESTS/lib/tools/pty.py" "expect:waiting, 1 ahead: held by .* pid $HOLDER for [0-9]+s \(dump\)" \
		signal:TERM -- "$NETFLOCK" "$lock" -- true
	assert_status 143
	release_holder
	finish
}

@test "--jitter delays the first attempt, by no more than that" {
	local began
	began=$(now)
	try --jitter 200ms "$lock" -- true
	assert_status 0
	assert_took $(($(now) - began)) 0 $((200 + $(stretch 500))) ms
	assert_silent
	try -v --jitter 20ms "$lock" -- true
	assert_said late-start
}
