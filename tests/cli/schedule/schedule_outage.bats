#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=schedule
# Scheduled calls wait for an unreachable server, and do not pile up.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../common
load ../clock
load ../health
load ../schedule

setup_file() { clock_setup_file; }
setup() {
	schedule_setup
	SOCKET=$SERVER_DIR/late$BATS_TEST_NUMBER
	WAITING=()
}

# call SCHEDULE [OPTION]...: return when the call has noticed the outage.
call() {
	background "$NETFLOCK" -u "unix://$SOCKET" --connect-timeout 500ms --if-unreachable wait --schedule "$@" \
		"$lock" -c 'echo "$NETFLOCK_NAME" >>"$STARTS"'
	WAITING+=("$PID")
	wait_for_line "$ERR" 'still trying'
}
server_is_back() { ln -s "$SERVER_DIR/s" "$SOCKET"; }
assert_statuses() { assert_statuses_of "$*" "${WAITING[@]}"; }

@test "a call gives up when its next due time has come, unless it has -w or is a rerun" {
	lock=daily call "$NIGHTLY"
	lock=limited call '* * * * *' -w 1h
	lock=rerun call '* * * * *' --rerun
	call '* * * * *'
	at '2026-03-02 03:17'
	wait_for_line "$ERR" 'the next due time has come; the command was not run'
	call '* * * * *'
	server_is_back
	assert_statuses 0 0 0 0 69
	assert_equal "$(sort "$STARTS" | xargs)" "daily limited rerun $lock"
}

@test "of the calls for one due time, one keeps waiting after the first minute" {
	local logs=()
	export BOOTSHIM=$BATS_TEST_TMPDIR/boot
	echo 0 >"$BOOTSHIM"
	sed -i 's/clockshim\.so/bootshim.so/' "$NETFLOCK"
	step 0
	for name in "$lock" "$lock" "$lock" other; do
		lock=$name call '0 0 29 2 *'
		logs+=("$ERR")
	done
	given_up() { [ "$(cat "${logs[@]}" | grep -c 'another call on this host keeps waiting')" = "$1" ]; }
	given_up 0
	echo 60000 >"$BOOTSHIM.new"
	mv "$BOOTSHIM.new" "$BOOTSHIM"
	wait_until given_up 2
	server_is_back
	assert_statuses 0 0 69 69
	assert_equal "$(sort "$STARTS" | xargs)" "other $lock"
}
