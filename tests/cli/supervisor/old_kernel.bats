#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# Scripts whose pidfd has no exit status, as before Linux 6.15.  tests/guest has a real kernel of that age.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031  # the helpers set variables; inner shells expand their words
load ../common
load ../process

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

# bats test_tags=long
@test "so does a step that has closed the descriptor" {
	ACQUIRE='exec 9>file; "$NETFLOCK" --name "$lock" 9'
	start_seen sh 'x=$(step)'
	unseen kill_script
	assert_lock_is kept
}

# bats test_tags=long
@test "without an exit status, a script that ends by itself frees the lock, and its background process lives" {
	for shell in sh bash; do
		for text in 'step & pause' 'pause & p=$!; step & wait $p' 'pause & p=$!; (step; true) & wait $p'; do
			start_seen "$shell" "$text"
			unseen go_on_and_exit
			assert_lock_is free
		done
	done
}

# bats test_tags=long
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

# bats test_tags=long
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

the_sentry() { named group-signals; }
no_sentry() { [ -z "$(the_sentry)" ]; }
# The step survives the signal, as it would during a long cleanup.
STUBBORN='(trap "" INT TERM HUP QUIT; exec step)'
# signal_group SIGNAL: the script's other children end with it.
signal_group() {
	kill "-$1" -- "-$PID"
	finish
}

@test "a signal to the script's group leaves the lock with a background step, though its siblings have ended" {
	while read -r shell signal text; do
		start_seen "$shell" "$text"
		unseen signal_group "$signal"
		assert_lock_is kept
	done <<-EOF
		bash INT step & while kill -0 \$!; do sleep 600; done
		sh QUIT ulimit -c 0; step & while kill -0 \$!; do sleep 600; done
		sh TERM pause & $STUBBORN & wait
		bash TERM trap 'exit 143' TERM; pause & $STUBBORN & wait
		sh KILL pause & timeout 600 step & wait
	EOF
}

# bats test_tags=long
@test "so it does with a descriptor, with flock -F, and if netflock ran in another group" {
	ln -s "$NETFLOCK" flock
	for ACQUIRE in "timeout 600 $ACQUIRE" 'exec 9>file; "$NETFLOCK" --name "$lock" 9'; do
		start_seen sh "pause & $STUBBORN & wait"
		unseen signal_group TERM
		assert_lock_is kept
	done
	lock=$(realpath .)/file ACQUIRE=:
	echo "pause & $STUBBORN 3>&- 4>&- 5>&- 6>&- & wait" >job
	start_seen sh 'exec ./flock -F file sh job'
	unseen signal_group TERM
	assert_lock_is kept
}

go_on_and_get_signal() {
	go_on
	signal_group TERM
}

@test "so it does for a step that the keeper has never seen, even if the sentry has not run since" {
	start sh "read -r _ <&8; $STUBBORN & wait"
	wait_until eval '! no_sentry'
	kill -STOP "$(the_sentry)"
	unseen go_on_and_get_signal
	assert_lock_is kept
}

sentry_has_run() { no_sentry || [ "$(state_of "$(the_sentry)")" = S ]; }
# The parent is stopped in between, so it reaps the script last.
signal_script_then_group() {
	kill -STOP "$PID"
	wait_until is_stopped "$PID"
	kill "$(<script)"
	wait_until eval '[ "$(state_of "$(<script)")" = Z ]'
	wait_until sentry_has_run
	kill -- "-$PID"
	signal_group CONT
}

# bats test_tags=long
@test "so it does if the script dies before its group is signalled, as under timeout" {
	echo "echo \$\$ >script; $ACQUIRE; pause & $STUBBORN & wait" >job
	ACQUIRE=:
	start_seen sh 'exec timeout 600 sh job'
	unseen signal_script_then_group
	assert_lock_is kept
}

# bats test_tags=long
@test "a signal that the script ignores, or that stops no job, is no interruption" {
	start_seen sh 'trap "" INT; trap : HUP USR1; (trap "" HUP USR1; exec step) & until read -r _ <&8; do :; done'
	for signal in INT HUP USR1 WINCH TSTP CONT; do kill "-$signal" -- "-$PID"; done
	unseen go_on_and_exit
	assert_lock_is free
}

exit_and_get_signal() {
	go_on_and_exit
	wait_until no_sentry
	kill -TERM -- "-$PID"
}

# bats test_tags=long
@test "nor is a signal after the script's end" {
	start_seen sh "$STUBBORN & pause"
	unseen exit_and_get_signal
	assert_lock_is free
}

# bats test_tags=long
@test "the sentry ends with its lock, and another lock of the script does not wait for it" {
	start_seen sh 'exec 9>file; "$NETFLOCK" 9; step & pause; exec 9>&-; wait'
	assert_equal "$(the_sentry | wc -w)" 2 sentries
	go_on
	wait_until eval '[ "$(the_sentry | wc -w)" = 1 ]'
	netflock reset -q "$lock"
	finish
	wait_until no_keeper
	wait_until no_sentry
	start_seen sh '"$NETFLOCK" acquire --pid $$ "$lock.2" >/dev/null; pause & step & wait'
	# shellcheck disable=SC2046
	kill -STOP $(the_sentry)
	signal_group TERM
	wait_until no_keeper
	assert_free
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
