#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=schedule
# A daily crontab on ten hosts, --once-per 1d, for thirty days of the server's clock.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../lib/bats/common
load ../lib/bats/clock

setup_file() { clock_setup_file; }
setup() {
	common_setup
	step 0
}

HOUR=3600000
DAY=$((24 * HOUR))

# Hours between the starts of a calendar, from the day before to the day after clocks are changed.
runs_each_time() {
	local at=0 starts=0 hours
	for hours in 0 "${@:2}"; do
		# Each of them two minutes earlier than the one before: clocks differ.
		at=$((at + hours * HOUR - 120000)) starts=$((starts + 1))
		step "$at"
		netflock -n --once-per "$1" "$lock.$1" -- sh -c 'echo "$1" >>"$0/ran"' "$BATS_TEST_TMPDIR" "$1"
		try -n --once-per "$1" "$lock.$1" -- false
		assert_status 75
	done
	assert_equal "$(grep -cx "$1" "$BATS_TEST_TMPDIR/ran")" "$starts" "runs of $starts with --once-per $1"
}

@test "what a calendar starts once per period runs each time, also where the clocks are changed, by up to three hours" {
	runs_each_time 1d 24 23 24 24 25 24 21 24
	runs_each_time 7d 168 167 168 169 168 165
	runs_each_time 12h 12 11 12 13 12 9 12
	runs_each_time 1h 1 1 1
}

@test "the server's clock is stepped back by less than the time, then by more: skipped, then run" {
	"$NETFLOCK" --once-per 1d "$lock" -- true
	step -60000
	try --once-per 1d "$lock" -- true
	assert_status 75
	step $((-2 * DAY))
	try --once-per 1d "$lock" -- true
	assert_status 0
	try --once-per 1d "$lock" -- true
	assert_status 75
}

@test "a success is recorded though the server is away as the job ends, and if it cannot be, that is said" {
	terms 3000
	hold "$lock" $TERMS --once-per 1h
	server_stop
	echo 0 1<>"${HOLD_FILES[$HOLDER]}.fifo" >&1
	# Longer than a release without --once-per would be tried.
	sleep "$((3 * IO_TIMEOUT))e-3"
	server_cont
	finish "$HOLDER"
	assert_status 0
	assert_equal "$(holder_stderr)" ""
	try -n --once-per 1h "$lock" -- true
	assert_status 75
	hold "$lock.2" $TERMS --once-per 1h
	server_stop
	echo 0 1<>"${HOLD_FILES[$HOLDER]}.fifo" >&1
	finish "$HOLDER"
	server_cont
	assert_status 0
	assert_equal "$(holder_stderr | wc -l)" 1
	assert_holder_said not-recorded lock="$lock.2"
}
