#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor plain-only early
# The keeper's main thread hangs in a system call, while its renewal goes on.  hung_mount.bats has real causes for that.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031,SC2016,SC2086
load ../cli/common
load ../cli/process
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
stops() { # FORM KIND STATUS
	start_job "$1" 'step -k; true'
	hang
	cause "$2"
	assert_stopped_in_time
	assert_ends_with "$3"
}

@test "a reset stops a command: TERM once, time to clean up, one message, 76" {
	stops command reset 76
	stderr=$(<log)
	assert_said_only lost-by-reset
	assert_free
}

@test "and the holders of a descriptor" { stops descriptor reset 76; }
@test "and the command of the flock link" { stops link reset 76; }
# bats test_tags=long
@test "and a script" { stops script reset 76; }

@test "the time limit stops a command, 124" {
	LIMIT=$((TTL * 2 / 3 + 500))
	OPTIONS="-T ${LIMIT}ms"
	stops command limit 124
	stderr=$(<log)
	assert_said_only ran-longer
	assert_free
}

@test "SIGTERM reaches the command, and then its other work, but not its daemon" {
	start_job command 'setsid -f sh -c "echo \$\$ >daemon; exec sleep 600"; sleep 600 & echo $! >work; exec step'
	wait_until beats daemon
	wait_for_survey
	hang
	cause signal
	assert_stopped_in_time
	assert_ends_with 3
	process_gone "$(<work)" || fail "the work runs on"
	kill "$(<daemon)"
	assert_free
}

@test "a keeper that hangs while it sends TERM: nobody gets it twice, and nobody is left out" {
	start_job command 'trap "echo >>trapped" TERM; step -k & until wait; do :; done'
	wait_for_renewal
	hang_in pidfd_send_signal 2
	cause reset
	assert_stopped_in_time
	assert_ends_with 76
	assert_equal "$(wc -l <trapped)" 1 "TERMs to the shell"
}

@test "a job that has its lock runs on, even if the keeper hangs before it has begun to renew" {
	slow_start
	background "${SLOW[@]}" "$NETFLOCK" $TERMS "$lock" env -u LD_PRELOAD step
	JOB=$PID FORM=command
	wait_for_file "$SLOW_REACHED"
	KEEPER=$(keeper_of) FRONT=$JOB
	hang_in dup2
	: >"$SLOW_GO"
	wait_until beats trace
	for _ in 1 2 3 4; do wait_for_renewal; done
	[ ! -e terms ] || fail "it got TERM"
	kill -TERM "$(<step.pid)"
	assert_ends_with 3
	assert_free
}

@test "a log that hangs delays no stop, and gets its message later" {
	start_job command 'step -k; true'
	TRACED=$FRONT hang_in write 1 -f -P "$LOG"
	hang
	cause reset
	assert_stopped_in_time
	wait_until assert_free 2>/dev/null
	recover
	assert_ends_with 76
	stderr=$(<log)
	assert_said_only lost-by-reset
}

@test "a process whose /proc hangs for the front too is stopped, and delays no other" {
	start_job command 'sleep 600 & echo $! >blocked; step -k; true'
	TRACED=$FRONT hang_in read 1 -f -P "/proc/$(<blocked)/stat"
	hang
	cause reset
	assert_stopped_in_time
	process_gone "$(<blocked)" || fail "it runs on"
	recover
	assert_ends_with 76
}

# bats test_tags=long
@test "the front renews for as long as --stop-timeout gives, with each protocol" {
	local protocol
	for protocol in netflock redis-py portalocker; do
		OPTIONS="--protocol $protocol -T $((TTL / 2))ms --stop-timeout $((TTL * 3 / 2))ms"
		start_job command 'step -k; true'
		hang_in openat
		wait_for_file cleaned
		netflock --protocol "$protocol" -w 30 "$lock" "$TOOLS/boottime" >next
		assert_ends_with 124
		assert_between "$(last_beat beats)" $(($(<terms) + TTL)) $(($(<next) / 1000000)) "$protocol: the last beat, in ms"
	done
}

# bats test_tags=long
@test "the reset of a file lock stops the command" {
	export NETFLOCK_URL=file:$PWD
	TERMS='' OPTIONS="--stop-timeout ${KILL_AFTER}ms"
	start_job command 'exec step'
	hang_in openat
	wait_until beats trace
	cause reset
	assert_stopped_in_time
	assert_ends_with 76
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

# preempt_and_recover FORM SCRIPT: the front has sent TERM for the keeper, which has then come back.
preempt_and_recover() {
	start_job "$@"
	hang
	cause reset
	wait_for_file terms
	recover
}

@test "a keeper that recovers leaves the job to the front" {
	OPTIONS="--stop-timeout 1h"
	preempt_and_recover command 'exec step -k'
	wait_for_renewal
	wait_for_renewal
	kill -KILL "$(<step.pid)"
	assert_ends_with 76
	stderr=$(<log)
	assert_said_only lost-by-reset
	assert_free
}

@test "if the front then dies, the keeper kills the job at once" {
	local died
	OPTIONS="--stop-timeout 1h"
	preempt_and_recover command 'step -k; true'
	wait_for_renewal
	kill -KILL "$FRONT"
	died=$(boottime_ms)
	wait_until process_gone "$(<step.pid)"
	assert_between "$(last_beat beats)" 0 $((died + TTL / 3 + $(stall_ms))) "the last beat, in ms"
	finish "$JOB"
	wait_until no_process_left
}

stands_in() { # FORM SIGNAL [SCRIPT]
	preempt_and_recover "$1" "${3:-step -k; true}"
	kill "-$2" "$FRONT"
	netflock -w 30 "$lock" "$TOOLS/boottime" >next
	wait_until process_gone "$(<step.pid)"
	assert_between "$(last_beat beats)" 0 $(($(<next) / 1000000 + $(stall_ms))) "$1, $2: the last beat, in ms"
	kill -CONT "$FRONT" 2>/dev/null || :
	finish "$JOB"
	wait_until no_process_left
}
@test "a preempted keeper stops the job before the lock passes on, if the front dies or is suspended" {
	stands_in descriptor KILL
	stands_in descriptor STOP
}
# bats test_tags=long
@test "and so it does for a command, a script and the flock link" {
	local form
	for form in command script link; do
		stands_in $form KILL
		stands_in $form STOP
	done
	stands_in command KILL 'trap "exit 0" TERM; step -k & wait'
}

has_read_children() { [ "$(grep -c '/fd/2"' trace)" -ge 150 ]; }
@test "a job with many sockets and pipes: a survey reads them about once, and SIGTERM comes at once" {
	local command
	cat >fan <<-'EOF'
		socket $sockets[$_], 1, 1, 0 or die for 1 .. 800;
		open $pipes[$_], "-|", "sleep", 600 or die for 1 .. 100;
		exec "step" unless fork;
		wait;
	EOF
	start_job command 'exec perl fan'
	background strace -qq -o trace -p "$KEEPER" -e trace=readlinkat
	TRACERS+=("$PID")
	wait_until has_read_children
	kill "$PID"
	finish
	assert_between "$(grep -c '/fd/800"' trace)" 0 10 "reads of one descriptor"
	command=$(command_of "$JOB")
	cause signal
	wait_until process_gone "$command"
	assert_took $(($(boottime_ms) - DUE)) 0 $((200 + $(stretch 100))) "ms until the command has ended"
	assert_ends_with 143
}
