#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# reset, reset-all and --replace take a lock from its holder, and from nobody else.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract

# A quorum notices a reset only at its next renewal, hence the short leases.

# assert_was_reset PID: a run whose command died of SIGTERM. A lock in a file gives 143 for that, as in release 1.0.0.
assert_was_reset() {
	wait_until process_gone "$1"
	finish "$1"
	if can flock; then assert_status 143; else assert_status 76; fi
}

@test "reset stops the holder, and a waiter acquires the lock" {
	terms 1500
	hold "$lock" $AS $TERMS
	start_waiter $TERMS
	try reset $AS "$lock"
	assert_status 0
	assert_output_matches "^$lock: taken from "
	assert_waiter_ran
	assert_was_reset "$HOLDER"
	try reset $AS "$lock"
	assert_status 1
}

@test "reset --token stops only the holder with that token" {
	terms 1500
	hold "$lock" $AS $TERMS --token web1
	try reset $AS --token web2 "$lock"
	assert_status 1
	assert_busy
	try reset $AS --token web1 "$lock"
	assert_status 0
	assert_was_reset "$HOLDER"
	assert_available
}

@test "reset-all stops the holders of the locks that match, and none with --dry-run" {
	local other
	terms 1500
	hold "other.$lock" $AS
	other=$HOLDER
	hold "$lock" $AS $TERMS
	try reset-all $AS --dry-run --match "$lock*"
	assert_status 0
	assert_answered would-reset count=1 "locks=1 lock"
	assert_busy
	try reset-all $AS --force --match "$lock*"
	assert_status 0
	assert_answered reset-all count=1 "locks=1 lock"
	assert_was_reset "$HOLDER"
	release_holder "$other"
	assert_status 0
}

# bats test_tags=owners
@test "--replace runs its command after that of the holder has ended" {
	start_job 'echo $$; exec sleep 1000'
	try run $AS --replace "$lock" -- sh -c '! kill -0 "$0" && echo ran' "$(<"$JOB_OUT")"
	assert_equal "$status $output" "0 ran"
	assert_was_reset "$JOB"
}

# The ways to interrupt a holder that this backend has.
interruptions() {
	echo reset
	if can owners; then echo replace; fi
}
interrupt() {
	if [ "$1" = reset ]; then try reset $AS "$lock"; else try run $AS --replace -w "$(stretch 10000)ms" "$lock" -- true; fi
	assert_status 0
}

@test "reset and --replace stop the command with its --signal, and the run exits 76 though the command exits 0" {
	local how
	terms 1500
	for how in $(interruptions); do
		start_job 'trap "echo USR1; exit 0" USR1; trap "echo TERM; exit 0" TERM; sleep 1000 & echo up; wait' \
			$TERMS --signal USR1 --stop-timeout 1m
		interrupt "$how"
		finish_job 76
		assert_equal "$(<"$JOB_OUT")" $'up\nUSR1' "the command's output after $how"
	done
}

@test "reset and --replace kill a command that ignores the signal after its -k" {
	local how began
	terms 1500
	for how in $(interruptions); do
		start_job 'trap "" TERM; echo up; exec sleep 1000' $TERMS
		began=$(now)
		interrupt "$how"
		finish_job 76
		# "now" counts in steps of 10 ms.
		assert_took $(($(now) - began)) $((KILL_AFTER - 10)) $((RENEWAL + KILL_AFTER + $(stretch 700))) "ms until it was killed"
	done
}

@test "reset stops a holder that was started with TERM ignored" {
	background env --ignore-signal=TERM "$NETFLOCK" run $AS --signal USR1 "$lock" -- sh -c 'echo up; exec sleep 1000'
	wait_for_line "$OUT" up
	try reset $AS "$lock"
	assert_status 0
	wait_until process_gone "$PID"
	finish
	assert_status 76
}
