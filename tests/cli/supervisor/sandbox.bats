#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=supervisor,crontab
# What must work although gVisor differs from Linux.  tests/systems/gvisor.sh runs this in gVisor; on Linux a shim emulates a part.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	mkfifo gate
	SANDBOXED=(env --default-signal "$NETFLOCK")
	if [ -z "${VARIANT:-}" ] && ! is_gvisor; then
		SANDBOXED=(env --default-signal "LD_PRELOAD=$TOOLS/gvisorshim.so" "$NETFLOCK")
	fi
}
assert_ends_with() {
	wait_until process_gone "$PID"
	finish
	assert_equal "$status" "$1" "stderr: $(<"$ERR"); status"
}
has_sentry() { pgrep -s "$PID" -r S -x group-signals >/dev/null; }

@test "the command gets all of its input" {
	seq 20000 >input
	background sh -c 'exec "$@" <input' - "${SANDBOXED[@]}" "$lock" sh -c 'read -r _ <gate; wc -l'
	echo >gate
	assert_ends_with 0
	assert_equal "$(<"$OUT")" 20000
}

@test "TERM stops the command, also if netflock has inherited a child" {
	for redirection in '' '2> >(cat >&2)'; do
		background bash -c "exec \"\$@\" $redirection" - "${SANDBOXED[@]}" "$lock" sh -c 'echo up; exec sleep 600'
		wait_for_line "$OUT" up
		kill "$PID"
		assert_ends_with 143
		assert_free
	done
}

@test "the keeper of a file lock receives its reset, even if TERM is ignored" {
	SIGNAL=HUP leave_detached env --ignore-signal=TERM "${SANDBOXED[@]:2}" -u "file:$PWD" -k 0 "$lock"
	! process_gone "$SURVIVOR" || fail "the detached process was stopped"
	try reset -u "file:$PWD" "$lock"
	wait_until process_gone "$SURVIVOR"
}

@test "status shows who holds a file lock and who waits, also if that is flock(1)" {
	shows() { [ "$(netflock status -u "file:$PWD" --json name | jq -r '.[0] | "\(.state) \([.holders[].pid]) \([.queue[].pid])"')" = "$1" ]; }
	mkfifo next
	background flock name sh -c 'echo up; read -r _ <gate'
	local first=$PID
	wait_for_line "$OUT" up
	background bash -c 'exec "$@" > >(cat)' - "$NETFLOCK" -u "file:$PWD" name sh -c 'echo up; read -r _ <next'
	local second=$PID
	wait_until shows "held [$first] [$second]"
	echo >gate
	wait_for_line "$OUT" up
	background flock name true
	wait_until shows "held [$second] [$PID]"
	echo >next
	wait_until shows 'free [] []'
}

@test "the flock link releases its lock with the last process that has the file" {
	ln -s "$NETFLOCK" flock
	lock=$(realpath .)/file
	for option in -x -o -F; do
		./flock $option file true 3>&- 4>&-
		wait_until no_keeper
		assert_free
	done
	./flock file setsid -f sh -c 'read -r _ <gate' 3>&- 4>&-
	try -n "$lock" true
	assert_status 75
	echo >gate
	wait_until lock_is_free
}

@test "the caller of the flock link survives when its job is killed" {
	ln -s "$NETFLOCK" flock
	echo "trap '' TERM; sleep 600 & sleep 600 & sleep 600 & echo up; wait" >job
	echo 'kill-after = 100ms' >config
	NETFLOCK_CONFIG=$PWD/config background setsid bash -c './flock file sh job; exit $?'
	wait_for_line "$OUT" up
	try reset "$(realpath file)"
	assert_ends_with 76
}

@test "a script with a locked descriptor is stopped by a reset, or else was warned and keeps the lock" {
	lock=$(realpath .)/file
	background sh -c 'exec 9>file; "$NETFLOCK" -k 0 9; echo up; read -r _ <gate'
	wait_for_line "$OUT" up
	if kernel_has_lock_lists; then
		assert_equal "$(<"$ERR")" ''
		try reset "$lock"
	else
		assert_matches "$(<"$ERR")" 'the script cannot be stopped$'
		try reset "$lock"
		try -w 2 "$lock" true
		assert_status 75
		echo >gate
	fi
	wait_until process_gone "$PID"
	wait_until lock_is_free
}

@test "a call that leads a session runs, and KILL to its group leaves the keeper to release the lock" {
	has_left_group() { [ "$(ps -o pgid= -p "$(the_keeper)")" -ne "$PID" ]; }
	background setsid "${SANDBOXED[@]}" --ttl 1h "$lock" sh -c 'echo up; exec sleep 600'
	wait_for_line "$OUT" up
	wait_until has_left_group
	kill -KILL -- "-$PID"
	assert_ends_with 137
	wait_until lock_is_free
}

@test "a signal to the process group does not cut an EXIT trap short" {
	background setsid "${SANDBOXED[@]}" "$lock" bash -c 'trap "sleep 0.6 && : >cleaned" EXIT; echo up; sleep 600; true'
	wait_for_line "$OUT" up
	wait_until has_sentry
	kill -- "-$PID"
	assert_ends_with 143
	[ -e cleaned ]
}

@test "a process with threads is stopped as one process" {
	echo 'import os, threading
for _ in range(4): threading.Thread(target=threading.Event().wait).start()
print(os.getpid(), flush=True)' >step.py
	background "${SANDBOXED[@]}" -v "$lock" sh -c 'python3 step.py; true'
	wait_for_line "$OUT" .
	kill "$PID"
	assert_ends_with 143
	assert_equal "$(grep -i stopped "$ERR" | grep -o python3 | wc -l)" 1 "$(<"$ERR"); processes named"
}

@test "a detached step keeps the lock of an interrupted job" {
	background "${SANDBOXED[@]}" "$lock" sh -c 'setsid sh -c "echo \$\$; exec sleep 600"; true'
	wait_for_line "$OUT" .
	kill "$PID"
	assert_ends_with 143
	lock_is_held
	! process_gone "$(<"$OUT")" || fail "the step was stopped"
	try reset "$lock"
	wait_until lock_is_free
	process_gone "$(<"$OUT")"
}

@test "an interrupted job releases a nested lock" {
	background "${SANDBOXED[@]}" "$lock" sh -c '"$@"; true' - "$NETFLOCK" --ttl 1h "$lock.inner" sh -c 'echo up; exec sleep 600'
	wait_for_line "$OUT" up
	kill "$PID"
	assert_ends_with 143
	assert_free
	assert_free "$lock.inner"
}

@test "a loop starts its job, and a shutdown lets that end" {
	printf '%s\n' '* * * * * : >up; read -r _ <gate; : >ended' >tab
	background "${SANDBOXED[@]}" --crontab tab --loop --stop-timeout 1h --ttl 1h "$lock"
	wait_for_file up
	kill "$PID"
	wait_for_line "$ERR" 'shutting down'
	timeout "$PATIENCE" tee gate <<<""
	assert_ends_with 0
	[ -e ended ]
}

@test "where a pipe's mode is fixed, a command that changes its user can still open /dev/stderr" {
	needs_root
	local job='setpriv --reuid 65534 --regid 65534 --clear-groups sh -ec "echo text >/dev/stderr; readlink /proc/self/fd/2"'
	echo "* * * * * $job" >tab
	run "$TOOLS/refuse" EPERM fchmod -- "$NETFLOCK" --keep-output 1k "$lock" sh -c "$job" 3>&- 4>&-
	assert_equal "$status ${lines[0]} ${#lines[@]}" '0 text 2'
	[ ! -e "${lines[1]%/*}" ]
	background "$TOOLS/refuse" EPERM fchmod -- env MAILTO= "$NETFLOCK" --crontab tab --as-cron --loop "$lock.tab"
	wait_until grep -q 'text$' "$OUT" "$ERR"
	kill "$PID"
	assert_ends_with 0
}

@test "there, a command that reopens /dev/stdout still dies with its reader" {
	background bash -o pipefail -c '"$@" | head -n 1' - "$TOOLS/refuse" EPERM fchmod -- \
		"${SANDBOXED[@]}" --keep-output 1k "$lock" sh -c 'while echo text >/dev/stdout; do sleep 0.05; done'
	assert_ends_with 141
}
