#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Scripts whose pidfd has no exit status, as before Linux 6.15.  tests/guest has a real kernel of that age.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031  # the helpers set variables; inner shells expand their words
load common
load process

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
}

# start SHELL TEXT: a script that holds the lock.
start() {
	CASE="$*"
	rm -f pid locked
	background setsid env "${SIGNALS---default-signal}" "$TOOLS/refuse" ENOSYS "${REFUSED[@]}" -- \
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
go_on_and_die() {
	go_on
	kill_script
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
}

@test "without an exit status, a killed script's step keeps the lock" {
	start_seen sh 'step'
	unseen kill_script
	assert_lock_is kept
	for text in 'x=$(step)' 'x=$(setsid step </dev/null)' 'while read -r _; do :; done < <(step)' \
		'step & while kill -0 $!; do sleep 600; done' 'pause & step & wait'; do
		start_seen bash "$text"
		unseen kill_script
		assert_lock_is kept
	done
}

@test "so does a step that the keeper has never seen" {
	for text in 'step' 'x=$(step; true)' 'read -r _ < <(step)' 'step | cat' 'step <<<input' 'timeout 600 step'; do
		[[ $text != timeout* ]] || REFUSED+=(kcmp)
		start bash "read -r _ <&8; $text"
		unseen go_on_and_die
		assert_lock_is kept
	done
}

@test "so does a step that has closed the descriptor" {
	ACQUIRE='exec 9>file; "$NETFLOCK" --name "$lock" 9'
	start_seen sh 'x=$(step)'
	unseen kill_script
	assert_lock_is kept
}

@test "without an exit status, a script that ends by itself frees the lock, and its background process lives" {
	for shell in sh bash; do
		for text in 'step & pause' 'pause & p=$!; step & wait $p' 'pause & p=$!; (step; true) & wait $p'; do
			start_seen "$shell" "$text"
			unseen go_on_and_exit
			assert_lock_is free
		done
	done
}

@test "so does one that starts it as its last act, also where kcmp is refused" {
	for refused in pidfd_info kcmp; do
		REFUSED+=("$refused")
		for text in 'step &' 'true & step &' '{ step; true; } &' 'setsid -f step' 'set -m; step &' 'exec > >(cat); step &'; do
			start bash "read -r _ <&8; $text"
			unseen go_on_and_exit
			assert_lock_is free
		done
	done
}

@test "both hold if the script was itself started in the background" {
	SIGNALS=--ignore-signal=INT,QUIT
	for shell in sh bash zsh; do
		start_seen $shell 'pause & p=$!; step & wait $p'
		unseen go_on_and_exit
		assert_lock_is free
		start $shell 'read -r _ <&8; x=$(step)'
		unseen go_on_and_die
		assert_lock_is kept
	done
}

# The kernel offers them to root, but not in a container.
has_process_events() { is_root && grep -qs cn_proc /proc/net/connector && [ "$(readlink /proc/self/ns/pid)" = 'pid:[4026531836]' ]; }

@test "with the kernel's process events, a killed script's step is stopped; without them it keeps the lock" {
	if has_process_events; then REFUSED=(pidfd_info); fi
	start_seen sh 'pause & p=$!; step & wait $p'
	unseen go_on_and_exit
	assert_lock_is free
	start_seen sh 'x=$(step)'
	unseen kill_script
	if has_process_events; then
		wait_until assert_free
		process_gone "$(<pid)"
	else
		assert_lock_is kept
	fi
}
