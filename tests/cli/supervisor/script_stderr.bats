#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# A script that netflock stops from the background finds the reason on its stderr.
# shellcheck disable=SC2154,SC2016
load ../../lib/bats/common

setup() {
	common_setup
	export lock S=$BATS_TEST_TMPDIR/script
}

ACQUIRE='t=$("$NETFLOCK" acquire $OPTIONS --pid $$ "$lock" 2>&1)'
DESCRIPTOR='exec 9>"$S.lock"; "$NETFLOCK" $OPTIONS 9 2>/dev/null'
REASON='^netflock: .*: lock lost: it was reset by .*\(incident\); stopping the (script|job)$'

# Start SCRIPT with a stderr of this KIND.  Once the script has ended and the stream is at its end, $OUT has the text.
start() {
	rm -f "$S.up"
	background python3 -c 'import os, pty, socket, subprocess, sys
kind, script = sys.argv[1:]
if kind == "file":
    sys.exit(subprocess.call(["bash", "-c", script], stderr=1) and 0)
ours, theirs = {"socket": lambda: [s.detach() for s in socket.socketpair()], "terminal": pty.openpty}.get(kind, os.pipe)()
if kind == "full":
    os.write(theirs, b"\n" * 65536)
child = subprocess.Popen(["bash", "-c", script], stderr=theirs)
os.close(theirs)
if kind == "full":
    child.wait()
subprocess.call(["tr", "-d", "\r"], stdin=ours, stderr=subprocess.DEVNULL)
child.wait()' "$1" "$2"'; : >"$S.up"; sleep 600 & wait'
	wait_for_file "$S.up"
}
reset() {
	try reset -q --reason incident "$1"
	assert_status 0
	finish
}

@test "a script that is reset gets the reason once, on every kind of stderr" {
	local kind
	needs_kernel pidfd_getfd
	for kind in pipe socket terminal file full; do
		start "$kind" "$ACQUIRE"
		reset "$lock"
		assert_equal "$(grep -cE "$REASON" "$OUT") $(grep -c . "$OUT")" "1 1" "$kind: acquire"
		start "$kind" "$DESCRIPTOR"
		reset "$S.lock"
		assert_equal "$(grep -cE "$REASON" "$OUT") $(grep -c . "$OUT")" "1 1" "$kind: descriptor"
	done
}

@test "the reason goes to the stderr that the script has by then, between the script's own lines" {
	needs_kernel pidfd_getfd
	start pipe "$ACQUIRE"'; exec 2>"$S.log"; echo before >&2; trap "echo after >&2; exit" TERM'
	reset "$lock"
	assert_equal "$(sed -E "s/$REASON/reason/" "$OUT" "$S.log" | xargs)" "before reason after"
}

@test "the redirections of a step do not hide the reason" {
	local shell
	for shell in bash dash; do
		start pipe "exec $shell -c '$ACQUIRE; { : >\$S.up; sleep 600; } >\$S.log 2>&1'"
		reset "$lock"
		assert_equal "$(grep -cE "$REASON" "$OUT") $(grep -c netflock "$S.log")" "1 0" "$shell"
	done
}

@test "the reason follows the options of the call, and a script that is not stopped gets none" {
	OPTIONS=-q start pipe "$ACQUIRE"
	reset "$lock"
	assert_equal "$(cat "$OUT")" ""
	OPTIONS='--log json' start pipe "$ACQUIRE"
	reset "$lock"
	assert_equal "$(grep -c '^{.*"event": *"reset".*incident' "$OUT")" 1
	OPTIONS='--on-lost warn' start pipe "$ACQUIRE"'; "$NETFLOCK" reset -q --now "$lock" >/dev/null; : >"$S.up"; sleep 0.3; exit'
	finish
	assert_equal "$(cat "$OUT")" ""
}
