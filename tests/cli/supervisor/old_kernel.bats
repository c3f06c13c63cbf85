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
	[ "$1" = kept ] || assert_equal "$(<"$ERR")" '' "$CASE: stderr"
}

@test "without an exit status, a killed script's step keeps the lock" {
	for text in 'step' 'x=$(step)' 'step & wait'; do
		start_seen bash "$text"
		unseen kill_script
		assert_lock_is kept
	done
}

@test "so does a step that the keeper has never seen" {
	for text in 'step' 'timeout 600 step'; do
		start bash "read -r _ <&8; $text"
		unseen go_on_and_die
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

# bats test_tags=long
@test "a release just before the script's end may have come from a trap, so it changes none of that" {
	local text result
	ACQUIRE='token=$("$NETFLOCK" acquire --pid $$ "$lock")'
	while read -r result text; do
		start_seen bash "$text"' & pause; "$NETFLOCK" release "$lock" "$token"; kill -STOP $$'
		echo 1<>go
		wait_until is_stopped "$PID"
		unseen eval 'kill -CONT "$PID"; finish'
		assert_lock_is "$result"
	done <<-'EOF'
		kept step
		free setsid step
	EOF
}

@test "a service also frees it if the keeper has seen it with the script, or if it has not yet detached when that ends" {
	for ACQUIRE in "$ACQUIRE" "$DESCRIPTOR"; do
		start_seen sh 'nohup step >log 2>&1 & pause'
		unseen go_on_and_exit
		assert_lock_is free
		start bash 'nohup step >log 2>&1 &'
		finish
		wait_until step_runs
		wait_until no_keeper
		assert_lock_is free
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

# bats test_tags=long
@test "so it does with a descriptor, with flock -F, and if netflock ran in another group" {
	ln -s "$NETFLOCK" flock
	for ACQUIRE in "timeout 600 $ACQUIRE" "$DESCRIPTOR"; do
		start_seen sh "$DETACHED; true"
		unseen signal_group TERM
		assert_lock_is kept
	done
	lock=$(realpath .)/file ACQUIRE=:
	echo "$DETACHED 3>&- 4>&- 5>&- 6>&-; true" >job
	start_seen sh 'exec ./flock -F file sh job'
	pause 300 # this keeper also polls, which looks like a survey until one is due
	wait_for_survey
	unseen signal_group TERM
	assert_lock_is kept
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
	echo "echo \$\$ >script; $ACQUIRE; $DETACHED & wait" >job
	ACQUIRE=:
	start_seen sh 'exec timeout 600 sh job'
	unseen signal_script_then_group
	assert_lock_is kept
}

# bats test_tags=long
@test "a signal that stops no job is no interruption" {
	start_seen sh 'trap : HUP USR1; setsid step & until read -r _ <&8; do :; done'
	for signal in HUP USR1 WINCH TSTP CONT; do kill "-$signal" -- "-$PID"; done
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
	start_seen sh "$DETACHED & pause"
	unseen exit_and_get_signal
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
	start_seen sh '"$NETFLOCK" acquire --pid $$ "$lock.2" >/dev/null; step & wait'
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
