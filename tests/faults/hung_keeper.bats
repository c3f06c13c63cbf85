#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor plain-only early
# The keeper's main thread hangs in a system call, while its renewal goes on.  hung_mount.bats has real causes for that.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031,SC2016,SC2086
load ../lib/bats/common
load ../lib/bats/process
load hung

setup() {
	common_setup
	needs_ptrace
	needs_kernel wchan
	setup_job
}

# Until then, a tracer keeps even SIGKILL from ending the keeper.
recover() {
	kill -KILL "${TRACERS[@]}" 2>/dev/null || :
	TRACERS=()
}
teardown() {
	recover
	common_teardown
}

# hang_in CALL [NUMBER [STRACE_OPTION]...]: the keeper, or $TRACED, never returns from that call.
hang_in() {
	: >trace
	background strace -qq -o trace -p "${TRACED:-$KEEPER}" "${@:3}" -e "trace=$1" -e "inject=$1:delay_enter=600000000:when=${2:-1}"
	TRACERS+=("$PID")
	wait_until is_traced "${TRACED:-$KEEPER}"
}
hang() {
	wait_for_renewal
	hang_in openat
	wait_until beats trace
}
has_renewal_thread() { grep -q '^Threads:.2$' "/proc/$KEEPER/status"; }
is_free() { netflock -n "$lock" true 2>/dev/null; }

# The call returns and the lock is free while the keeper still cannot die.
assert_frees_with() {
	wait_until is_free
	assert_ends_with "$1"
}

stops() { # FORM KIND STATUS [SCRIPT]
	start_job "$1" "${4:-step -k; true}"
	hang
	cause "$2"
	assert_stopped_in_time
	assert_frees_with "$3"
}

@test "a reset kills a command when KILL is due: one message, 76" {
	stops command reset 76
	assert_between "$(last_beat beats)" $((DUE + KILL_AFTER / 2)) "$(boottime_ms)" "the last beat, in ms"
	stderr=$(<log)
	assert_said_only lost-by-reset
}

@test "and the holders of a descriptor" { stops descriptor reset 76; }
@test "and a script" { stops script reset 76; }

@test "the time limit kills a command, 124" {
	LIMIT=$((TTL * 2 / 3 + 500))
	OPTIONS="-T ${LIMIT}ms"
	stops command limit 124
	stderr=$(<log)
	assert_said_only ran-longer
	assert_matches "$(netflock history "$lock")" ' 124 '
}

# bats test_tags=long
@test "the job is dead before its lease ends, in each form" {
	local form
	for form in command script descriptor link; do
		start_job $form 'step -k; true'
		hang
		cause outage
		wait_until has_stopped_working
		assert_between "$(last_beat beats)" "$DUE" $((LEASE_END + $(stall_ms))) "$form: the last beat, in ms"
		server_cont
		assert_frees_with 76
	done
}

@test "a step that the keeper has never seen is killed too, but not a script's daemon" {
	mkfifo go
	start_job script 'setsid -f sh -c "echo \$\$ >daemon; exec sleep 600"
		step -k & read -r _ <go; setsid sh -c "echo \$\$ >unseen; exec sleep 600"; true'
	hang
	echo >go
	wait_until beats unseen
	cause reset
	assert_frees_with 76
	process_gone "$(<unseen)" || fail "the step runs on"
	kill "$(<daemon)"
}

@test "SIGTERM reaches the command, its other work is killed, and the call has its status" {
	start_job command 'sleep 600 & echo $! >work; exec step'
	hang
	cause signal
	assert_stopped_in_time
	assert_frees_with 3
	process_gone "$(<work)" || fail "the work runs on"
}

# ends_normally FORM STATUS: the job leaves a process behind.
ends_normally() {
	rm -f go
	mkfifo go
	start_job "$1" "step 3>&- 9>&- & read -r _ <go; exit $2"
	hang
	echo >go
	wait_until is_free
	wait_until process_gone "$JOB"
	finish "$JOB"
	assert_equal "$status $(<log)" "$2 " "$1: status and stderr"
	kill -KILL "$(<step.pid)"
	recover
	wait_until no_process_left
}

@test "a job that ends frees its lock, keeps its status, and loses no process that it leaves behind" {
	ends_normally command 0
	ends_normally descriptor 0
}

DAEMON='setsid -f sh -c "echo \$\$ >daemon; exec sleep 600" 2>/dev/null 3>&- 9>&-'

# The lock is kept while the step runs, and becomes free after it.  The daemon survives.
assert_frees_after_step() {
	for _ in 1 2 3; do wait_for_renewal; done
	kill -KILL "$(<step.pid)"
	wait_until is_free
	wait_until process_gone "$FRONT"
	process_is_in_state "$(<daemon)" S || fail "$FORM: the daemon was stopped"
	kill -KILL "$(<daemon)"
	recover
	wait_until no_process_left
}

@test "the step of an inner timeout keeps the lock, but a daemon does not" {
	mkfifo go
	start_job command "$DAEMON"'; set -m; step & read -r _ <go; exit 124'
	wait_for_survey
	hang
	echo >go
	assert_frees_after_step
	finish "$JOB"
	assert_status 124
}

# linger FORM: the job is interrupted, and only its detached step keeps the lock.
linger() {
	start_job "$1" "$DAEMON"'; echo $$ >main; setsid step 2>/dev/null 3>&- 9>&-; true'
	wait_for_survey
	kill -KILL "$(<main)"
	finish "$JOB"
	wait_until is_kept_for_step
}
is_kept_for_step() { [[ $(netflock status "$lock") == *"$(<step.pid) ("* ]]; }

@test "so it is with a detached step, after the call has returned" {
	linger command
	hang
	assert_frees_after_step
}

# The hang has a lasting cause, so the keeper that replaces the first one hangs too.
hang_twice() {
	local first=$KEEPER
	hang
	wait_until has_new_keeper "$first"
	hang
}
has_new_keeper() { KEEPER=$(pgrep -n -P "$FRONT") && [ "$KEEPER" -ne "$1" ] && has_renewal_thread; }

@test "and for a script whose new keeper hangs too" {
	linger script
	hang_twice
	assert_frees_after_step
}

# No survey has seen the step with its parent.
@test "a detached step that starts while the keeper hangs is no daemon" {
	mkfifo go
	start_job script "$DAEMON"'; echo "- - 0" >beats; read -r _ <go; setsid step 2>/dev/null 3>&- 9>&-; true'
	wait_for_survey
	hang
	echo >go
	wait_until beats step.pid
	kill -KILL "$JOB"
	finish "$JOB"
	assert_frees_after_step
}

@test "a script that closes its descriptor frees the lock, and runs on" {
	mkfifo go
	start_job descriptor 'step 9>&- & read -r _ <go; exec 9>&-; wait'
	hang
	for _ in 1 2; do wait_for_renewal; done
	echo >go
	wait_until is_free
	kill -KILL "$(<step.pid)"
	finish "$JOB"
	assert_status 0
	[ ! -e terms ] || fail "the step got TERM"
}

@test "a keeper that hangs in the release does not keep the call" {
	start_job command 'exec step'
	wait_for_renewal
	hang_in sendto
	kill -TERM "$(<step.pid)"
	assert_frees_with 3
}

@test "a log that hangs delays no stop, and gets its message later" {
	start_job command 'step -k; true'
	TRACED=$FRONT hang_in write 1 -f -P "$LOG"
	hang
	cause reset
	assert_stopped_in_time
	wait_until is_free
	recover
	assert_ends_with 76
	stderr=$(<log)
	assert_said_only lost-by-reset
}

blocks_no_kill() { # FORM
	start_job "$1" 'sleep 600 & echo $! >blocked; step -k; true'
	wait_for_survey
	TRACED=$FRONT hang_in read 1 -f -P "/proc/$(<blocked)/stat"
	hang
	cause reset
	assert_stopped_in_time
	wait_until process_gone "$(<blocked)"
	recover
	assert_ends_with 76
}

@test "a process whose /proc hangs for the front too is killed, and delays no other" {
	blocks_no_kill command
	blocks_no_kill descriptor
}

# bats test_tags=long
@test "a script that has released its lock is left alone" {
	FORM=script
	background bash -c 'token=$("$NETFLOCK" acquire '"$TERMS"' --pid $$ "$0") && echo "$token" >token; exec step' "$lock"
	JOB=$PID
	wait_until beats beats
	KEEPER=$(the_keeper)
	hang
	netflock release "$lock" "$(<token)"
	wait_until no_process_left netflock
	[ ! -e terms ] || fail "it got TERM"
	kill -KILL "$JOB"
}
