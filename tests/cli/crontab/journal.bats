#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# A loop with --as-cron and --syslog logs through stderr if that is systemd's journal.
# shellcheck disable=SC2154,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/syslog

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	printf '%s\n' 'MAILTO=""' '# netflock: bad' '* * * * * exit 3' >tab
	logger_start
}
teardown() {
	kill "$PID"
	finish
	logger_end
	common_teardown
}
# loop JOURNAL [OPTION]...: the file JOURNAL stands for the journal's stream.
loop() {
	JOURNAL_STREAM=$(stat -Lc %d:%i "$1") ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 LD_PRELOAD=$TOOLS/logshim.so \
		exec "$NETFLOCK" --crontab tab --loop --syslog "${@:2}" "$lock"
}

@test "on the journal's stream, each message begins with its priority" {
	background loop /dev/stderr --as-cron
	wait_for_line "$ERR" "^<6>netflock: $lock/bad: started"
	wait_for_line "$ERR" "^<3>netflock: $lock/bad: failed"
	assert_equal "$(<"$LOG")" ''
}

@test "if stderr is another file, messages go to the system log" {
	background loop /dev/null --as-cron
	wait_for_line "$LOG" "^<11>.* $lock/bad: failed"
	assert_equal "$(<"$ERR")" ''
}

@test "without --as-cron, messages go to the system log" {
	background loop /dev/stderr
	wait_for_line "$LOG" "^<11>.* $lock/bad: failed"
	assert_equal "$(<"$ERR")" ''
}
