#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# Scripts whose pidfd has no exit status, as before Linux 6.15.  tests/systems/guest has a real kernel of that age.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	export lock PATH=$PWD:$PATH
	mkfifo go
	printf '#!/bin/sh\necho $$ >pid; exec sleep 600 9>&-\n' >step
	printf '#!/bin/sh\nread -r _ <&8\n' >pause
	chmod +x step pause
	REFUSED=(pidfd_info process_events)
	ACQUIRE='"$NETFLOCK" acquire --pid $$ "$lock" >/dev/null'
	DESCRIPTOR='exec 9>file; "$NETFLOCK" --name "$lock" 9'
}

# start SHELL TEXT: a script that holds the lock.
start() {
	CASE="$ACQUIRE; $*"
	rm -f pid locked
	background setsid env --default-signal "$TOOLS/refuse" ENOSYS "${REFUSED[@]}" -- \
		"$1" -c "exec 8<>go; $ACQUIRE || exit; : >locked; $2"$'\ntrue'
	wait_for_file locked
}
step_runs() { [ "$(cat "/proc/$(cat pid)/comm")" = sleep ]; }
start_seen() {
	start "$@"
	wait_until step_runs
	wait_for_survey
}

# These run under "unseen", so the script is reaped before the keeper can look.
go_on() {
	echo 1<>go
	wait_until step_runs
}
kill_script() {
	kill -KILL "$PID"
	finish
}
go_on_and_exit() {
	go_on
	finish
	assert_status 0
}

# assert_lock_is free|kept: for the step, which is alive.  -n waits for the keeper's decision.
assert_lock_is() {
	local -A statuses=([free]=0 [kept]=75)
	try -n --io-timeout 10s --ttl 5m "$lock" true
	assert_equal "$status" "${statuses[$1]}" "$CASE: status of the next job"
	step_runs || fail "$CASE: the step was stopped"
	kill -KILL "$(<pid)"
	pkill -KILL -s "$PID" || :
	wait_until no_keeper
	assert_free
	[ "$1" = kept ] || assert_equal "$(<"$ERR")" '' "$CASE: stderr"
}

@test "without an exit status, a killed script's step keeps the lock" {
	for text in 'step' 'x=$(step)' 'step & wait'; do
		start_seen bash "$text"
		unseen kill_script
		assert_lock_is kept
	done
}

@test "without an exit status, a script's service frees the lock silently, and a plain background process keeps it" {
	local verdict text
	for ACQUIRE in "$ACQUIRE" "$DESCRIPTOR"; do
		while read -r verdict text; do
			start sh "read -r _ <&8; $text"
			unseen go_on_and_exit
			assert_lock_is "$verdict"
		done <<-'EOF'
			free nohup step >log 2>&1 &
			free setsid step &
			free setsid -f step
			kept step &
		EOF
	done
}

the_sentry() { named group-signals; }
no_sentry() { [ -z "$(the_sentry)" ]; }
# This step has detached, so only a signal to the group makes it keep the lock.
DETACHED='setsid step'
# signal_group SIGNAL: the script's other children end with it.
signal_group() {
	kill "-$1" -- "-$PID"
	finish
}

@test "after a signal to the script's group, a detached step keeps the lock too" {
	while read -r shell signal text; do
		start_seen "$shell" "$text"
		unseen signal_group "$signal"
		assert_lock_is kept
	done <<-EOF
		bash INT step & while kill -0 \$!; do sleep 600; done
		sh QUIT ulimit -c 0; $DETACHED & wait
		sh TERM $DETACHED & wait
		bash TERM trap 'exit 143' TERM; $DETACHED & wait
		sh KILL $DETACHED & wait
	EOF
}

go_on_and_get_signal() {
	go_on
	signal_group TERM
}

@test "so it does for a step that the keeper has never seen, even if the sentry has not run since" {
	start sh "read -r _ <&8; $DETACHED & wait"
	wait_until eval '! no_sentry'
	kill -STOP "$(the_sentry)"
	unseen go_on_and_get_signal
	assert_lock_is kept
}

# bats test_tags=long
@test "a signal that stops no job is no interruption" {
	start_seen sh 'trap : HUP USR1; setsid step & until read -r _ <&8; do :; done'
	for signal in HUP USR1 WINCH TSTP CONT; do kill "-$signal" -- "-$PID"; done
	unseen go_on_and_exit
	assert_lock_is free
}

# bats test_tags=long
@test "the sentry does not outlive a front and a keeper that were killed" {
	local front
	start_seen sh 'step & wait'
	read_status_field front "$(the_keeper)" PPid
	kill -KILL "$front" "$(the_keeper)"
	wait_until no_sentry
	! process_gone "$PID" || fail 'the script has ended'
	kill -KILL -- "-$PID"
}

# The kernel offers them to root, but not in a container.
has_process_events() { is_root && grep -qs cn_proc /proc/net/connector && [ "$(readlink /proc/self/ns/pid)" = 'pid:[4026531836]' ]; }

@test "with the kernel's process events, a killed script's step is stopped; without them it keeps the lock" {
	if has_process_events; then REFUSED=(pidfd_info); fi
	start_seen sh 'step & pause'
	unseen go_on_and_exit
	if has_process_events; then assert_lock_is free; else assert_lock_is kept; fi
	start_seen sh 'x=$(step)'
	unseen kill_script
	if has_process_events; then
		wait_until assert_free
		process_gone "$(<pid)"
	else
		assert_lock_is kept
	fi
}
