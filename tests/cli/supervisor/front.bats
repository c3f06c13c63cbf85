#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# What passes between the caller, the front and the keeper: job control, resets, shutdowns and messages.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2034  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	mkfifo gate
}

# In a group of its own, as a shell makes it: only then can job control stop a process.
start_job() {
	set -m
	background env --default-signal "$@"
	set +m
	wait_for_line "$OUT" .
}
# netflock inherits a child, so it stands in for the front.  That child ends with the pipe.
BEHIND_STAND_IN=(bash -c 'exec "$@" 9> >(cat)' -)
# The keeper leaves the caller's group once it knows that the command runs.  The front sleeps once it watches job control.
both_are_ready() { [ "$(ps -o pgid= -p "$(the_keeper)")" -ne "$PID" ] && is_asleep "$PID"; }

@test "netflock stops with its command on each signal of job control" {
	local command
	for signal in TTOU TTIN STOP; do
		start_job "$NETFLOCK" "$lock" sh -c 'echo $$; exec cat gate'
		command=$(<"$OUT")
		wait_until both_are_ready
		if [ $signal = STOP ]; then kill -STOP "$command"; else kill -$signal "$PID"; fi
		wait_until is_stopped "$PID"
		is_stopped "$command"
		kill -CONT "$PID"
		: >gate
		wait_until process_gone "$PID"
		assert_free
	done
}

@test "a message waits while stderr is full, and is printed when there is room" {
	mkfifo errors
	exec 8<>errors
	head -c 65536 /dev/zero >&8
	start_job sh -c 'exec "$@" 2>&8 8>&-' - "$NETFLOCK" --stop-timeout 1h "$lock" \
		bash -c 'exec 2>/dev/null; trap "echo TERM" TERM; echo up; until [ -e done ]; do sleep 0.02; done'
	netflock reset -q "$lock"
	wait_for_line "$OUT" TERM
	head -c 65536 <&8 >/dev/null
	read -rt "$PATIENCE" stderr <&8
	assert_said_only lost-by-reset
	: >'done'
	finish
	assert_status 76
	! read -rt 0 <&8 || fail "it is said again"
	exec 8>&-
}

@test "a shutdown passes through a stand-in, and stops the command after --stop-timeout" {
	start_job "${BEHIND_STAND_IN[@]}" "$NETFLOCK" --stop-timeout 10ms "$lock" sh -c 'echo up; exec cat gate'
	env kill -s TERM -q $((0x6e667364)) "$PID"
	finish
	assert_said_in "$ERR" shut-down job="$lock"
	assert_free
}

@test "-v names the process of the command, and a script's keeper reports no start" {
	try -v "$lock" sh -c 'echo $$'
	assert_said started pid="$output"
	run --separate-stderr sh -c '"$NETFLOCK" acquire -v --pid $$ "$0"' "$lock" 3>&- 4>&-
	assert_said locked
	refute_said started
}
