#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=operator,docs
# What status, reset, acquire and a guessed subcommand suggest works as printed.
# shellcheck disable=SC2153,SC2154,SC2030,SC2031,SC2016,SC2034,SC2086  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/cells
load ../../lib/bats/by_hand
load ../../lib/bats/process
load ../../lib/bats/suggested

MONTHLY=(--schedule @monthly --grace 32d)

setup() {
	common_setup
	$R FLUSHALL >/dev/null
	cd "$BATS_TEST_TMPDIR" || return
	printf '#!/bin/sh\ntouch "%s/ran"\n' "$PWD" >backup
	chmod +x backup
	PATH=$PWD:$PATH
}

# guess WORD...: it is refused on a terminal, and nothing has run.
guess() {
	by_hand --connect-timeout 2m "${AT[@]}" "$@"
	assert_status 64
	[ ! -e ran ]
}
MEANT="did you mean $CALL\?"

@test "the call that is suggested for a guessed subcommand acts on the job" {
	use_options --prefix app
	netflock "${AT[@]}" "${MONTHLY[@]}" backup true
	guess show backup
	follow "$MEANT"
	assert_output_matches '^backup: free.*@monthly'
	guess logs backup
	follow "$MEANT"
	assert_cells 'STATUS|COMMAND' '0|true'
	guess pause backup
	follow "$MEANT" DUR=1h
	guess resume backup
	follow "$MEANT"
	assert_output_matches '^backup: resumed'
	guess rerun backup
	follow "$MEANT" CRON=@monthly COMMAND=backup
	rm ran
	guess start backup
	follow "$MEANT" COMMAND=backup
	rm ran
	guess retire backup
	follow "$MEANT"
	assert_output 'backup: retired'
}

@test "the call that is suggested for a guessed subcommand acts on the lock, or on the job of a crontab" {
	local word token
	use_options --prefix app
	printf '%s\n' '# netflock: job' '0 0 29 2 * backup' >file
	netflock "${AT[@]}" --crontab file backup
	for word in stop resetall; do
		hold backup/job "${AT[@]}"
		guess $word backup/job
		follow "$MEANT" '--match=--force --match'
		finish "$HOLDER"
		assert_status 76
	done
	guess rerun backup/job
	follow "$MEANT" FILE=file
	rm ran
	token=$(netflock acquire -t 30s "${AT[@]}" backup)
	guess extend backup
	follow "$MEANT" TOKEN="$token"
	try --connect-timeout 2m "${AT[@]}" relase backup
	assert_said_only guessed-verb lock=relase job=backup
	follow "$MEANT" TOKEN="$token"
	assert_obtainable backup
}

@test "after a guess, the call with run starts the command" {
	AT=(--prefix app)
	guess pause backup
	assert_said_only guessed-by-hand lock=pause
	follow 'add run: (.*)'
	rm ran
	try pause backup
	assert_silent
	rm ran
}

@test "status leads to the jobs that have failed, and to the idle ones" {
	use_options --prefix app
	netflock "${AT[@]}" "${MONTHLY[@]}" backup true
	by_hand status "${AT[@]}"
	follow "$CALL lists the idle"
	assert_cells 'NAME|HEALTH' 'backup|ok'
	run -1 netflock "${AT[@]}" "${MONTHLY[@]}" report false
	by_hand status "${AT[@]}"
	follow "see $CALL"
	assert_cells 'NAME|HEALTH' 'backup|ok' 'report|failed'
}

@test "the reset-all that is suggested for a pattern resets the locks" {
	use_options --prefix app
	hold shop/backup "${AT[@]}"
	try reset "${AT[@]}" 'shop/*'
	suggested 'for a pattern, use (.*)'
	local call=$ADVICE
	paste_line "$call"
	suggested 'use (--[a-z]+), or (--[a-z-]+) to see'
	local options=("${BASH_REMATCH[@]:1}")
	paste_line "$call ${options[1]}"
	assert_output_matches '^shop/backup: held.*would reset 1'
	paste_line "$call ${options[0]}"
	finish "$HOLDER"
	assert_status 76
}

@test "the call that reset suggests for a crontab stops its running jobs, and no other lock" {
	local name='-s[h]op *' job holders=()
	use_options --prefix app
	printf '# netflock: %s\n0 0 29 2 * backup\n' a b idle >file
	netflock "${AT[@]}" --crontab file -- "$name"
	try reset "${AT[@]}" -- "$name"
	assert_status 1
	assert_stderr "netflock: $name: was not held: it is a crontab, and none of its jobs is running"
	for job in a b other; do
		hold "$name/$job" "${AT[@]}" --
		holders+=("$HOLDER")
	done
	try reset "${AT[@]}" -- "$name"
	assert_status 1
	follow "to stop its jobs, use $CALL"
	for job in 0 1; do
		finish "${holders[job]}"
		assert_status 76
	done
	release_holder
	assert_status 0
}

@test "the calls that status and reset give for survivors free the lock" {
	use_options --prefix app
	leave_detached "$NETFLOCK" "${AT[@]}" "${LEASE[@]}" "$lock"
	try status "${AT[@]}" "$lock"
	stderr=$output
	follow "$CALL stops them"
	wait_until process_gone "$SURVIVOR"
	wait_until no_keeper
	# These survivors ignore the stop signal.
	leave_detached "$NETFLOCK" "${AT[@]}" "${LEASE[@]}" --signal HUP --stop-timeout 1h "$lock"
	try reset "${AT[@]}" -w 10ms "$lock"
	assert_stderr_matches '; --now frees it at once'
	try status "${AT[@]}" "$lock"
	stderr=$(grep 'to free' <<<"$output")
	follow "end them, or use $CALL"
	assert_obtainable
	kill "$SURVIVOR" || :
	wait_until no_keeper
}

@test "acquire is refused until its command line has --pid or --ttl" {
	local option
	echo 'ttl = 1h' >"$BATS_TEST_TMPDIR/conf"
	NETFLOCK_CONFIG=$BATS_TEST_TMPDIR/conf try acquire "$lock"
	assert_status 64
	assert_output ''
	assert_said_only needs-duration
	assert_free
	background sleep 600
	for option in '--ttl 1h' "--pid $PID"; do
		by_hand acquire $option "$lock$option"
		assert_status 0
		[[ $output != *netflock:* ]] || fail "$output"
	done
	kill "$PID"
	wait_until no_keeper
}
