#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# An entrypoint script that locks a descriptor as process 1 of a PID namespace.  tests/systems/guest does this under Docker.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	export lock TOOLS TERMS=
}

CONTAINER=(unshare --pid --fork --kill-child --mount-proc)
ACQUIRE='exec 9>file; "$NETFLOCK" $TERMS --name "$lock" 9 || exit'

start() {
	rm -f ready
	# As in a container's log, each writer appends.
	background sh -c 'exec "$@" 2>>/dev/stderr' sh "${CONTAINER[@]}" "$1" -c "$ACQUIRE; $2"
	wait_for_file ready
}
assert_loss_is_logged() { grep -q "^netflock: $lock: lock lost: .*; stopping the job$" "$ERR" || fail "no message:" "$(<"$ERR")"; }

@test "a reset stops process 1 before its next step, lets the current one clean up, and releases the lock" {
	needs_namespaces
	echo 'trap ": >cleaned; exit" TERM; sleep 600 & : >ready; wait' >step
	for shell in sh bash; do
		start $shell 'sh step; : >next; sleep 600'
		netflock reset -q "$lock"
		finish
		[ "$status" -ne 0 ]
		assert_loss_is_logged
		assert_free
		rm cleaned
		[ ! -e next ]
	done
}

@test "so it does after an exec, with all threads" {
	needs_namespaces
	cat >server.py <<-'END'
		import threading, time
		def work():
		    with open("beats", "w", buffering=1) as beats, open("ready", "w"):
		        while not time.sleep(0.001):
		            print(time.clock_gettime_ns(time.CLOCK_BOOTTIME), file=beats)
		threading.Thread(target=work).start()
	END
	start sh 'exec python3 server.py'
	local container=$PID log=$ERR
	wait_until test -s beats
	background "$NETFLOCK" -w 20s "$lock" "$TOOLS/boottime"
	wait_for_waiters 1
	netflock reset -q "$lock"
	finish
	assert_status 0
	finish "$container"
	assert_between "$(tail -n 1 beats)" 0 "$(<"$OUT")"
	ERR=$log assert_loss_is_logged
}

@test "process 1 runs its trap, and is dead before its lease ends even if it goes on" {
	needs_namespaces
	terms 1500
	start sh 'trap ": >trapped" TERM; : >ready; while :; do "$TOOLS/boottime" >>beats; sleep 0.02; done'
	wait_for_renewal
	server_stop
	cut=$(boottime_ms)
	finish
	server_cont
	[ -e trapped ]
	assert_between $(($(tail -n 1 beats) / 1000000 - cut)) 0 $((TTL + $(stall_ms)))
	assert_loss_is_logged
}

# bats test_tags=long
@test "process 1 lives if it has unlocked, or if only its subshell has the lock" {
	needs_namespaces
	run "${CONTAINER[@]}" sh -c "$ACQUIRE"'; "$NETFLOCK" --unlock 9; grep TracerPid /proc/1/status'
	assert_output $'TracerPid:\t0'
	background "${CONTAINER[@]}" sh -c "($ACQUIRE"'; : >ready; sleep 600); "$NETFLOCK" "$lock" true'
	wait_for_file ready
	netflock reset -q "$lock"
	finish
	assert_status 0
}

@test "if process 1 cannot be stopped, the lock comes with a warning, but not behind an init process" {
	needs_namespaces
	local refused=("${CONTAINER[@]}" "$TOOLS/refuse" EPERM ptrace --) script=$ACQUIRE'; "$NETFLOCK" --unlock 9'
	run --separate-stderr "${refused[@]}" sh -c "$script"
	assert_status 0
	assert_said_only init-unstoppable
	run "${refused[@]}" sh -c 'sh -c "$0"; exit' "$script"
	assert_output ''
	TERMS='--on-lost warn' run "${refused[@]}" sh -c "$script"
	assert_output ''
}
