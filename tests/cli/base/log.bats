#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=base
# --log json and --syslog: where messages go, and in which form.
# shellcheck disable=SC2086,SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/syslog

# Each line of FILE as Python reads it: "LEVEL EVENT NAME: MESSAGE", or the values of these KEYS.
objects() {
	python3 -c 'import json, sys
for line in open(sys.argv[1]):
    o = json.loads(line)
    assert list(o) == ["time", "level", "event", "pid", "name", "message", "holder", "waited_ms", "held_ms", "status", "fence", "text"], o
    assert o["text"] == o["message"], o
    assert o["time"].endswith("Z") and o["pid"] > 1, o
    print(*([o[key] for key in sys.argv[2:]] or [o["level"], o["event"], (o["name"] + ": " if o["name"] else "") + o["message"]]))' "$@"
}
said() { printf '%s\n' "$stderr" >"$BATS_TEST_TMPDIR/said"; objects "$BATS_TEST_TMPDIR/said" "$@"; }
# assert_object "LEVEL EVENT " MESSAGE [WORD=VALUE]...
assert_object() { assert_matches "$(said)" "^$(BEGINS=$1 sentence "${@:2}")($|"$'\n'")"; }

@test "--log json: who has the lock, how long it took and what came of it are fields" {
	hold "$lock" --reason dump
	try --log json -n "$lock" -- true
	assert_equal "$(said event status held_ms fence)" "busy 75 None None"
	assert_matches "$(said holder)" "'pid': $HOLDER, .*'reason': 'dump'"
	assert_between "$(said waited_ms)" 0 "$(stretch 5000)"
	release_holder
	try --log json -v "$lock" -- sh -c 'echo "$NETFLOCK_FENCE $NETFLOCK_WAITED_MS"; exit 3'
	assert_equal "$(said event holder fence waited_ms status)" "acquired None $output None
started None $output None
ended None $output 3"
	assert_between "$(said held_ms | tail -n 1)" 0 "$(stretch 5000)"
	try --log json -T 100ms "$lock" -- sleep 1000
	assert_equal "$(said event status)" "timed_out 124"
	hold "$lock" --log json
	netflock reset "$lock" >/dev/null
	finish "$HOLDER"
	stderr=$(holder_stderr)
	assert_equal "$(said event status)" "reset 76"
	try --log json -u "unix://$BATS_TEST_TMPDIR/nobody" --connect-timeout 100ms "$lock" -- true
	assert_equal "$(said event status holder)" "failed 69 None"
	try --log json -q -u "unix://$BATS_TEST_TMPDIR/nobody" --connect-timeout 100ms --if-unreachable run "$lock" -- true
	assert_equal "$(said level event)" "warning unlocked"
}

@test "--log json: the manual has every event, and no other" {
	assert_equal "$(sed -n '/^\.Ss Events/,/^\.El/s/^\.It Cm //p' "$MAN/netflock-logs.7" | sed 's/ , /\n/g' | sort)" \
		"$(sed -nE 's/^\t\[MESSAGE_[A-Z_]+\] = \{ "([a-z_]+)".*/\1/p' "$HERE/src/base/message.c" | sort -u)"
}

@test "--log json: every subcommand, and who is no lock" {
	try status --log json -u "unix://$BATS_TEST_TMPDIR/nobody" --connect-timeout 100ms
	assert_status 69
	assert_object "error other " cannot-connect
	try reset --log json "$lock"
	assert_object "error other " not-held
}

@test "--log json: what is wrong with the other options is said in this form, too" {
	try --log json -n -w 5 "$lock" -- true
	assert_status 64
	assert_object "error other " exclude one=--nonblock other="--wait 5"
}

@test "--syslog: messages go to the system log with their priority, and not to stderr" {
	logger_start
	hold "$lock"
	run --separate-stderr logged --syslog -n "$lock" -- true
	assert_status 75
	assert_silent
	release_holder
	run --separate-stderr logged --syslog -v "$lock" -- "$BATS_TEST_TMPDIR/nothing" || :
	assert_silent
	run --separate-stderr logged --syslog -v -T 100ms "$lock" -- sleep 1000
	assert_silent
	wait_for_line "$LOG" "$(answer ended)"
	# Facility "user" is 8: notice 5, error 3, info 6, warning 4.
	local messages=('<13> busy' '<11> cannot-run' '<14> locked' '<14> started' '<12> ran-longer' '<14> ended') lines i
	mapfile -t lines <"$LOG"
	assert_equal "${#lines[@]}" "${#messages[@]}" "lines of '$(cat "$LOG")'"
	for i in "${!messages[@]}"; do
		assert_matches "${lines[i]}" \
			"^${messages[i]% *}[A-Z][a-z]{2} [ 0-9][0-9] ..:..:.. netflock\[[0-9]+\]: $(answer "${messages[i]#* }")$"
	done
	logger_end
}

@test "--syslog where there is none: on stderr nevertheless" {
	LOGSHIM=$BATS_TEST_TMPDIR/nobody run --separate-stderr logged --syslog "$lock" -- "$BATS_TEST_TMPDIR/nothing" || :
	assert_said cannot-run
}

# start_job SCRIPT: run it in the background with our system log; it ends in "job".  Sets $SCRIPT and $WORKER.
start_job() {
	cd "$BATS_TEST_TMPDIR" || return
	ln -sf "$NETFLOCK" flock
	rm -f pids
	ASAN_OPTIONS="$ASAN_OPTIONS:verify_asan_link_order=0" LD_PRELOAD=$TOOLS/logshim.so lock=$lock \
		job='(trap "" TERM; exec sleep 1000) & echo $$ $! >pids; wait' background bash -c "$1"
	wait_for_line pids .
	read -r SCRIPT WORKER <pids
	wait_until grep -qx sleep "/proc/$WORKER/comm"
}
assert_logged_once() { assert_equal "$(grep -cE "^<12>.*$1" "$LOG")" 1 "lines like '$1' in: $(<"$LOG")"; }

@test "a background keeper logs which processes it stops and why, without --syslog and with -q" {
	local script name
	logger_start
	printf '%s\n' 'kill-after = 50ms' 'quiet = yes' >"$BATS_TEST_TMPDIR/conf"
	export NETFLOCK_CONFIG=$BATS_TEST_TMPDIR/conf
	lock=$(realpath "$BATS_TEST_TMPDIR")/file
	for script in '"$NETFLOCK" acquire --pid $$ "$lock" >/dev/null' 'exec 9>file; "$NETFLOCK" 9' 'exec 9>file; ./flock 9' \
		'exec ./flock file bash -c "$job"' 'exec ./flock -F file bash -c "$job"'; do
		start_job "$script"'; eval "$job"'
		netflock reset --reason 'a test' "$lock"
		finish
		wait_until no_keeper
		wait_for_line "$LOG" " $WORKER \(sleep\)"
		for name in "$SCRIPT \(bash\)" "$WORKER \(sleep\)"; do
			assert_logged_once "$lock: lock lost: it was reset by .*a test.*; stopped.* $name"
		done
		assert_equal "$(<"$ERR")" '' "stderr"
	done
	logger_end
}

@test "it also logs what it stops after an interruption, and when its front has been killed" {
	local front
	logger_start
	start_job '"$NETFLOCK" acquire -k 50ms --pid $$ "$lock" >/dev/null; eval "$job"'
	front=$(the_front)
	kill -KILL "$front"
	wait_until process_gone "$front"
	kill -KILL "$SCRIPT"
	finish
	wait_for_line "$LOG" "$lock: the script was interrupted; stopped $WORKER \(sleep\)$"
	assert_logged_once stopped
	logger_end
}

@test "it logs that the work of a stopped client may go on" {
	local script
	logger_start
	lock=$(realpath "$BATS_TEST_TMPDIR")/file
	printf '%s\n' '#!/bin/sh' ': >runs; sleep 600; exit' | tee "$BATS_TEST_TMPDIR"/{docker,ssh} >/dev/null
	chmod +x "$BATS_TEST_TMPDIR"/{docker,ssh}
	for script in '"$NETFLOCK" acquire -k 50ms --pid $$ "$lock" >/dev/null; ./docker' 'exec 9>file; "$NETFLOCK" -k 50ms 9; ./ssh'; do
		start_job "rm -f runs; $script"' & eval "$job"'
		wait_for_file "$BATS_TEST_TMPDIR/runs"
		netflock reset -q "$lock"
		finish
		wait_until no_keeper
		wait_for_line "$LOG" "while running ${script##*/}, "
		assert_logged_once "$lock: the job was stopped while running ${script##*/}, whose work may go on"
	done
	logger_end
}

@test "it logs which processes keep the lock after the script's end" {
	local why script
	logger_start
	while IFS='|' read -r why script; do
		start_job "$script"'; eval "$job"'
		wait_for_survey
		kill "$SCRIPT"
		finish
		wait_for_line "$LOG" "$why; keeping the lock for $WORKER \(sleep\)$"
		kill -KILL "$WORKER"
		wait_until no_keeper
		assert_logged_once "$why"
	done <<-'EOF'
		seems to have been interrupted|"$NETFLOCK" acquire --pid $$ "$lock" >/dev/null; trap "exit 143" TERM
		its descriptor is still open|exec 9>file; "$NETFLOCK" 9
	EOF
	logger_end
}

@test "--syslog on a terminal: there as well" {
	logger_start
	ASAN_OPTIONS="$ASAN_OPTIONS:verify_asan_link_order=0" LD_PRELOAD=$TOOLS/logshim.so pty "expect:$(answer cannot-run)" -- "$NETFLOCK" --syslog "$lock" -- "$BATS_TEST_TMPDIR/nothing" || :
	assert_status 127
	wait_for_line "$LOG" "$(answer cannot-run)"
	logger_end
}

@test "--syslog with a logger that takes nothing: the lock is kept and renewed, and nobody waits for it" {
	export LOGSHIM=$BATS_TEST_TMPDIR/full
	full_socket "$LOGSHIM"
	local logger=$PID began
	terms 3000 # the first message waits a second for the logger, before any renewal (src/base/syslog.h)
	background logged --syslog -v $TERMS "$lock" -- sh -c 'until [ -e "$0" ]; do sleep 0.02; done' "$BATS_TEST_TMPDIR/go"
	wait_until held
	for _ in 1 2 3; do wait_for_renewal; done
	began=$(now)
	: >"$BATS_TEST_TMPDIR/go"
	finish
	assert_status 0
	# It was said on stderr instead.
	assert_said_in "$ERR" locked
	kill "$logger"
	finish "$logger"
	assert_free
}
