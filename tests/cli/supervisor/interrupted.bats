#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor
# Which jobs count as interrupted, and which of their processes are stopped.  faults/interruptions.py checks for overlaps.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	export lock
	mkfifo go
	# Start a worker and a daemon, then wait for a line on the fifo.
	BODY='exec 8<>go; sleep 600 & echo $! >worker; (setsid sleep 600 & echo $! >daemon); echo $$ >shell; read -r line <&8; eval "$line"'
}

runs_sleep() { [ "$(cat "/proc/$(cat "$1")/comm")" = sleep ]; }
start() {
	rm -f worker daemon shell
	background env --default-signal "$@"
	wait_until test -s shell
	wait_until runs_sleep worker
	wait_until runs_sleep daemon
	wait_for_survey
}
start_script() { start sh -c '"$NETFLOCK" acquire --pid $$ "$lock" >/dev/null || exit; '"$BODY"; }
continue_with() { echo "$1" 1<>go; }

# assert_survivors [worker] [daemon]: exactly these run when the lock is free.  They are ended afterwards.
assert_survivors() {
	local name left=()
	wait_until assert_free
	for name in worker daemon; do
		process_gone "$(<$name)" && continue
		left+=("$name")
		kill "$(<$name)"
	done
	assert_equal "${left[*]}" "$*" "${CASE-}: survivors"
}

# ------------------------------------------------------------------------------------------------------------- commands

@test "a step is not taken for a daemon where getsid is refused" {
	start "$TOOLS/refuse" EPERM getsid -- "$NETFLOCK" "$lock" -c "$BODY"
	kill -KILL "$(<shell)"
	finish
	assert_survivors daemon
}

@test "a command is interrupted even if the front reads the signal only after its end" {
	needs_ptrace
	local tracer
	ASAN_OPTIONS+=:detect_leaks=0 # which does not work under ptrace
	start setsid "$NETFLOCK" -k 200ms "$lock" -c "trap 'exit 0' TERM; (trap '' TERM; exec sleep 600) & ${BODY/sleep 600 &/}"
	strace -qq -o /dev/null -p "$PID" -e trace=read -e "inject=read:delay_enter=$(lasting 300)000:when=1" 3>&- 4>&- &
	tracer=$!
	wait_until is_traced "$PID"
	kill -TERM -- "-$PID"
	wait_until process_gone "$(<shell)"
	finish
	wait "$tracer" || :
	assert_status 0
	assert_survivors daemon
}

# bats test_tags=long
@test "the last of a thousand parallel steps in their own sessions still keeps the lock" {
	local steps
	background "$NETFLOCK" "$lock" -c 'for _ in $(seq 1000); do setsid sleep 600 & echo $! >>steps; done; echo up; wait'
	wait_for_line "$OUT" up
	wait_for_survey
	kill "$PID"
	finish
	assert_status 143
	mapfile -t steps <steps
	kill "${steps[@]:0:999}"
	wait_until eval 'netflock status "$lock" | grep -q "kept for ${steps[999]} (sleep)$"'
	kill "${steps[999]}"
}

@test "a successful run with --wait-all or --kill-all is silent without -v" {
	ln -s "$(command -v perl)" ssh # a client, which would get its own warning
	for CASE in --wait-all --kill-all; do
		try "$CASE" "$lock" -c './ssh -e "open F, q(>go); close F; sleep 1" & cat go'
		assert_equal "$status $output$stderr" "0 " "$CASE"
		start "$NETFLOCK" -v "$CASE" "$lock" -c "$BODY"
		continue_with exit
		wait_for_line "$ERR" "and $CASE is set; .*$(<worker) "
		[ "$CASE" = --kill-all ] || kill "$(<worker)" "$(<daemon)"
		finish
		assert_status 0
	done
}

@test "the keeper does not show the job's command line" {
	start "$NETFLOCK" "$lock" -c "$BODY"
	assert_equal "$(ps -o args= -p "$(the_keeper)")" "lock-keeper $(<shell)"
	assert_matches "$(ps -ww -o args= -p "$PID")" "$lock -c exec"
	kill "$PID"
	finish
	assert_survivors daemon
	start_script
	assert_equal "$(ps -o args= -p "$(the_keeper)")" lock-keeper
	continue_with exit
	finish
	assert_survivors worker daemon
}

# -------------------------------------------------------------------------------------------------------------- scripts

# The script's parent does not reap it, so that every kernel shows its status.
UNREAPED=(sh -c '"$@" & exec sleep 600' sh)

@test "a killed script leaves no step behind, even a step that the keeper has never seen" {
	background "${UNREAPED[@]}" sh -c 'exec 8<>go; "$NETFLOCK" acquire --pid $$ "$lock" || exit; : >locked; read -r _ <&8; '"$BODY"
	wait_for_file locked
	unseen start_steps_and_die
	wait_until process_gone "$(<worker)"
	try -n "$lock" true # the process in its own session may be a step
	assert_status 75
	kill "$(<daemon)"
	assert_survivors
	kill "$PID"
}
start_steps_and_die() {
	continue_with start
	wait_until test -s shell
	wait_until runs_sleep daemon
	kill -KILL "$(<shell)"
	wait_until process_gone "$(<shell)"
}

@test "a killed script leaves what is older than the lock, with its later children" {
	for CASE in '"$NETFLOCK" acquire --pid $$ "$lock"' 'exec 9>file; "$NETFLOCK" --name "$lock" 9'; do
		rm -f worker daemon
		# The log filter starts a child when it reads "locked".
		background "${UNREAPED[@]}" bash -c 'exec > >(grep -q locked; sleep 600 & echo $! >daemon; wait)
			'"$CASE"' || exit; echo $$ >shell; echo locked; sleep 600 9>&- & echo $! >worker; wait'
		wait_until runs_sleep worker
		wait_until runs_sleep daemon
		wait_for_survey
		kill -HUP "$(<shell)"
		assert_survivors daemon
		kill "$PID"
		wait_until no_keeper
	done
}

@test "a killed script does not leave the subshell that has asked for the lock" {
	background "${UNREAPED[@]}" sh -c 'echo $$ >shell
		(sleep 0.02; "$NETFLOCK" acquire --pid $$ "$lock" || exit; sleep 600 & echo $! >worker; wait) | cat'
	wait_until runs_sleep worker
	kill -KILL "$(<shell)"
	wait_until assert_free
	process_gone "$(<worker)"
	kill "$PID"
}

@test "the link names what it stops before it exits" {
	needs_ptrace
	ln -s "$NETFLOCK" flock
	lock=$(realpath .)/file
	ASAN_OPTIONS+=:detect_leaks=0 # which does not work under ptrace
	printf '%s\n' 'ttl = 5m' 'io-timeout = 20s' 'kill-after = 1m' >conf
	NETFLOCK_CONFIG=$PWD/conf start ./flock -o file sh -c "${BODY/sleep 600/(trap \"\" TERM; exec sleep 600)}"
	# The front prints the messages, and is slow to do so.
	front=$(ps -o ppid= -p "$(the_keeper)")
	strace -f -qq -o /dev/null -p $front -e trace=write -e inject=write:delay_enter=200000 3>&- 4>&- &
	tracer=$!
	wait_until is_traced $front
	kill -KILL "$(<shell)"
	finish
	assert_status 137
	assert_equal "$(<"$ERR")" "flock: $lock: the job was interrupted; stopped $(<worker) (sleep)"
	kill -KILL "$(<worker)"
	wait "$tracer"
	assert_survivors daemon
}

# ---------------------------------------------------------------------------------------------------- detached children

# in_job SCRIPT [OPTION]...: SCRIPT runs under the lock, and starts ./child, which asks for it.
in_job() {
	printf '#!/bin/sh\n"$NETFLOCK" -w 60s "$lock" true; echo $? >result\n' >child
	chmod +x child
	rm -f result
	background "$NETFLOCK" "${@:2}" "$lock" -c "exec 8<>go; $1"
}
assert_child_got() {
	wait_until test -s result
	assert_equal "$(<result)" "$1" "$CASE: status of the child"
}

@test "a child whose parent exits while netflock examines it queues for the lock of its job" {
	cat >parent <<-'EOF'
		strace -D -qq -o trace -e trace=getppid -e inject=getppid:delay_exit=400000:when=1 "$NETFLOCK" -w 60s "$lock" true &
		until [ -s trace ]; do sleep 0.01; done
	EOF
	in_job $'sh ./parent\nread -r _ <&8'
	wait_for_waiters 1
	continue_with exit
	finish
	assert_status 0
}

@test "a child that its job waits for is still refused" {
	for CASE in './child; true' './child & wait' 'setsid -w ./child; true' 'setsid -w ./child | cat' '(./child &) | cat' \
		'python3 -c "import subprocess; subprocess.run(\"./child\", start_new_session=True, capture_output=True)"' \
		'python3 -c "import pty; pty.spawn(\"./child\")"' '"$NETFLOCK" --wait-all "$lock.2" -c "(./child &)"'; do
		in_job "$CASE"
		assert_child_got 64
		finish
	done
	CASE=--wait-all
	in_job '(./child &)' --wait-all
	assert_child_got 64
	finish
}
