#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# Each process of netflock runs out of heap, alone or with the others.  No work goes on when the lock passes on.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2046,SC2086
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	needs_preload
	cd "$BATS_TEST_TMPDIR" || return
	mkdir short
	terms 1500 200 150
	export lock TERMS
	SHIM=(env "LD_PRELOAD=$TOOLS/heapshim.so" "HEAP_SHORT=$PWD/short")
	# A child and an orphan, which ignore TERM.  The file "work" is locked until all are dead.
	STEPS='exec 8>work; flock 8; trap "" TERM; sleep 61 & (sleep 62 &)'
	WORK="$STEPS"'; trap ": >term" TERM; : >up; while :; do wait; done'
}

# short_of_memory PROCESS...: from now on.  A process is a pid, or a name that stands for all that have it.
short_of_memory() { (cd short && touch "$@"); }

# launch FORM COMMAND [OPTION]...: run the shell command under the lock.  The caller's child is $JOB.
launch() {
	case $1 in
	command) background "${SHIM[@]}" "$NETFLOCK" $TERMS "${@:3}" "$lock" sh -c "$2" ;;
	script) background "${SHIM[@]}" sh -c '"$NETFLOCK" acquire $TERMS "$@" --pid $$ "$lock" >token || exit; '"$2" sh "${@:3}" ;;
	descriptor)
		lock=$(realpath .)/file
		background "${SHIM[@]}" sh -c 'exec 9>"$lock"; "$NETFLOCK" $TERMS "$@" 9 || exit; '"$2" sh "${@:3}"
		;;
	esac
	JOB=$PID JOB_ERR=$ERR
	wait_for_file up
}
start() { launch "$@" && wait_for_renewal; }
# The next holder fails if a process of the job is alive.
start_rival() {
	background netflock "$lock" flock -n work true
	RIVAL=$PID
}
queue_rival() { start_rival && wait_for_waiters 1; }
# assert_ended STATUS [MESSAGE]: the job was dead before the rival's turn, and its stderr has no other line.
assert_ended() {
	finish "$RIVAL"
	assert_equal "$status" 0 "the rival's status"
	finish "$JOB"
	wait_until no_process_left
	stderr=$(<"$JOB_ERR")
	assert_status "$1"
	if [ $# = 2 ]; then assert_said_only "$2"; else assert_stderr ""; fi
	assert_free
}
has_other_keeper() { [ -n "$(the_keeper)" ] && [ "$(the_keeper)" != "$1" ]; }

# ------------------------------------------------------------------------------------------------- before the job runs

@test "a script's front without memory for its start: the call says so with 71, and releases the lock" {
	short_of_memory forked
	run --separate-stderr "${SHIM[@]}" "$NETFLOCK" acquire --pid $$ "$lock" 3>&- 4>&-
	assert_status 71
	assert_stderr_matches "^netflock: $lock: the lock's keeper process ran out of memory$"
	assert_free
}

# sweep COMMAND...: let the heap end after each number of allocations, until COMMAND has had enough for some time.
sweep() {
	local count successes=0
	for ((count = 0; successes < 30; count++)); do
		lock=$PWD/$count HEAP_ALLOCATIONS=$count "${SHIM[@]}" "$@" >/dev/null 2>err 3>&- 4>&- && status=0 || status=$?
		stderr=$(<err)
		if [ $status = 0 ]; then
			successes=$((successes + 1))
		else
			assert_equal "$status" 71 "after $count allocations ($stderr): status"
			assert_matches "$stderr" '^netflock: .*memory' "after $count allocations: stderr"
			assert_stderr_lines 1
		fi
	done
	[ $count -gt $successes ]
}

@test "wherever the heap ends, a run says so in one line, with 71" { sweep sh -c 'exec "$NETFLOCK" "$lock" true'; }
@test "wherever the heap ends, acquire --pid says so in one line, with 71" { sweep sh -c '"$NETFLOCK" acquire --pid $$ "$lock"; exit'; }
@test "wherever the heap ends, a descriptor's call says so in one line, with 71" { sweep sh -c 'exec "$NETFLOCK" 9 9>"$lock"'; }
@test "wherever the heap ends, a key lock says so in one line, with 71" { sweep sh -c 'exec "$NETFLOCK" --protocol redis-py "$lock" true'; }
@test "wherever the heap ends, a file lock says so in one line, with 71" { sweep sh -c 'exec "$NETFLOCK" --url "file://$PWD" "job${lock##*/}" true'; }

# ------------------------------------------------------------------------------------------------------- the supervisors

# without_memory FORM PROCESSES STATUS MESSAGE
without_memory() {
	start "$1" "$WORK"
	queue_rival
	short_of_memory $2
	assert_ended "$3" "$4"
}

@test "a command's renewal: the front kills the job" { without_memory command lock-keeper 71 keeper-without-memory; }
@test "two keepers of a script: the front kills the job" { without_memory script lock-keeper 137 keeper-without-memory; }

@test "a keeper that has never had memory for a thread: the front kills the job" {
	short_of_memory lock-keeper
	launch command "$WORK"
	start_rival
	finish "$RIVAL"
	assert_status 0
	finish "$JOB"
	assert_status 71
	assert_said_in "$JOB_ERR" keeper-without-memory
}

@test "a keeper at its release: the front releases the lock, and the command's status counts" {
	short_of_memory lock-keeper
	background "${SHIM[@]}" "$NETFLOCK" "$lock" sh -c 'exit 3'
	finish
	assert_status 3
	assert_free
}

# Only a message in JSON makes the front allocate.  The reset causes one.
@test "a script's front: the keeper goes on stopping the job" {
	start script "$WORK" --log json --stop-timeout 1s
	short_of_memory netflock
	netflock reset -q "$lock"
	start_rival
	assert_ended 137 out-of-memory
}

@test "a script's keeper beside a stopped front: the front is continued, and replaces it" {
	local keeper
	start script "$WORK"
	keeper=$(the_keeper)
	stop_process "$(the_front)"
	queue_rival
	short_of_memory "$keeper"
	wait_until has_other_keeper "$keeper"
	for _ in 1 2; do wait_for_renewal; done
	waiters_are 1 "$lock"
	kill -KILL "$JOB" $(named sleep)
	finish "$RIVAL"
	assert_status 0
}

@test "a command's front, just after its keeper was killed: it kills the job before it exits" {
	start command "$WORK" --log json --stop-timeout 10m
	stop_process "$JOB"
	netflock reset -q "$lock"
	wait_for_file term
	queue_rival
	short_of_memory netflock
	kill -KILL "$(the_keeper)"
	assert_ended 71 out-of-memory
}

# front_after_keeper FORM STATUS: the front finds a message to print, and no keeper.
front_after_keeper() {
	local front keeper
	start "$1" "$WORK" --log json --stop-timeout 10m
	keeper=$(the_keeper)
	read -r front < <(ps -o ppid= -p "$keeper")
	stop_process "$front"
	netflock reset -q "$lock"
	wait_for_file term
	queue_rival
	short_of_memory netflock lock-keeper
	wait_until threads_gone "$keeper"
	kill -CONT "$front" 2>/dev/null || :
	assert_ended "$2" out-of-memory
}

@test "a command's front, just after its keeper: it kills the job before it exits" { front_after_keeper command 71; }
@test "a descriptor's front, just after its keeper: it kills the job before it exits" { front_after_keeper descriptor 137; }

kill_front() {
	local front
	front=$(the_front)
	kill -KILL "$front"
	wait_until process_gone "$front"
}
# keeper_alone FORM
keeper_alone() {
	start "$1" "$WORK"
	kill_front
	queue_rival
	short_of_memory lock-keeper
	assert_ended 137
}

@test "a script's keeper without a front: it kills the job before it exits" { keeper_alone script; }

@test "the keeper of a failed command's service: it kills nothing" {
	start command 'sleep 61 & echo $! >service; : >up; exit 3'
	wait_until process_gone "$JOB"
	short_of_memory lock-keeper
	netflock "$lock" true
	wait_until no_keeper
	is_asleep "$(<service)"
	kill "$(<service)"
}

@test "a script's keeper without a front, with --on-lost warn: it kills nothing" {
	start script ': >up; exec sleep 61' --on-lost warn
	kill_front
	short_of_memory lock-keeper
	netflock "$lock" true
	wait_until no_process_left netflock lock-keeper
	process_is_in_state "$JOB" S
	kill "$JOB"
}

# ----------------------------------------------------------------------------------------------------------- the helpers

# Only the JSON message about lost output makes it allocate.
@test "the relay: the job keeps its lock, and loses its reader" {
	# One FIFO for each wait: a reader that opens one again can get the previous writer's end of file.
	mkfifo first second
	background "${SHIM[@]}" sh -c 'exec "$@" >/dev/full' sh "$NETFLOCK" $TERMS --log json --keep-output 100 "$lock" \
		sh -c ': >up; read -r _ <first; echo lost; read -r _ <second; echo unread'
	wait_for_file up
	short_of_memory output-relay
	echo >first
	wait_until no_process_left output-relay
	assert_equal "$(<"$ERR")" "netflock: out of memory"
	wait_for_renewal
	echo >second
	finish
	assert_status 141
	assert_free
}
