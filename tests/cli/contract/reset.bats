#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# reset, reset-all and --replace take a lock from its holder, and from nobody else.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract

# A quorum notices a reset only at its next renewal, hence the short leases.

# assert_was_reset PID: a run whose command died of SIGTERM. A lock in a file gives 143 for that.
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

# bats test_tags=shared
@test "reset --token leaves the other holders of a shared lock alone" {
	local other
	hold "$lock" $AS --shared --token web1
	other=$HOLDER
	hold "$lock" $AS --shared --token web2
	try reset $AS --token web2 "$lock"
	assert_status 0
	assert_was_reset "$HOLDER"
	assert_busy
	release_holder "$other"
	assert_status 0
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

# A holder that ignores TERM until the file $GO exists.
start_slow_job() {
	export GO=$BATS_TEST_TMPDIR/go
	start_job 'trap "until [ -e \"$GO\" ]; do sleep 0.01; done; exit" TERM; echo up; sleep 1000 & wait' --stop-timeout 1m
}

# bats test_tags=owners
@test "of several quick calls with --replace, the newest runs and the others end" {
	local calls=() n log=$BATS_TEST_TMPDIR/log
	start_slow_job
	for n in 2 3 4; do
		background "$NETFLOCK" run $AS -v --replace "$lock" -- sh -c 'echo "$0" >>"$1"; exec sleep 1000' "$n" "$log"
		calls+=("$PID")
		wait_for_line "$ERR" 'waiting: '
	done
	touch "$GO"
	finish_job 76
	for n in 0 1; do
		finish "${calls[n]}"
		[[ $status =~ ^(75|76|143)$ ]] || fail "call $((n + 2)) exited with $status"
		if can queue; then assert_status 75; fi
	done
	wait_for_line "$log" 4
	if can queue; then assert_equal "$(<"$log")" 4 "what ran"; fi
	assert_busy
	kill "${calls[2]}"
	finish "${calls[2]}"
	assert_equal "$status $(tail -n 1 "$log")" "143 4"
}

# bats test_tags=owners
@test "--replace stops an older such call that acquires the lock first" {
	local older newer log=$BATS_TEST_TMPDIR/log
	start_slow_job
	background "$NETFLOCK" run $AS -v --replace "$lock" -- sh -c 'echo older >>"$0"; exec sleep 1000' "$log"
	older=$PID
	wait_for_line "$ERR" 'waiting: '
	stop_process "$older" # so it does not see the newer call
	background "$NETFLOCK" run $AS -v --replace "$lock" -- sh -c 'echo newer >>"$0"' "$log"
	newer=$PID
	wait_for_line "$ERR" 'waiting: '
	stop_process "$newer"
	touch "$GO"
	finish_job 76
	kill -CONT "$older"
	wait_for_line "$log" older
	kill -CONT "$newer"
	finish "$newer"
	assert_equal "$status $(xargs <"$log")" "0 older newer"
	finish "$older"
	[[ $status =~ ^(76|143)$ ]] || fail "the older call exited with $status"
}

# bats test_tags=owners
@test "--replace gives up if a newer such call acquires the lock first" {
	local older errors log=$BATS_TEST_TMPDIR/log
	start_slow_job
	background "$NETFLOCK" run $AS -v --replace "$lock" -- echo older
	older=$PID errors=$ERR
	wait_for_line "$ERR" 'waiting: '
	can queue || stop_process "$older" # a queue lets nobody overtake
	background "$NETFLOCK" run $AS --replace "$lock" -- sh -c 'echo newer >"$0"; exec sleep 1000' "$log"
	if can queue; then wait_for_line "$errors" 'replaced by'; fi
	touch "$GO"
	finish_job 76
	wait_for_line "$log" newer
	can queue || kill -CONT "$older"
	finish "$older"
	assert_status 75
	assert_said_in "$errors" superseded who="$(id -un)@$(hostname) pid $PID"
	kill "$PID"
	finish
	assert_status 143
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

# bats test_tags=own-code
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

# bats test_tags=own-code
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
