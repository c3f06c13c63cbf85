#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor alone
# A real-time command that never sleeps.  It stalls other processes on its processor for up to a second, so no test runs beside it.
# shellcheck disable=SC2154,SC2086  # the helpers set variables; lists of options
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/realtime

# Move the process PID to the first processor.  background_realtime gives the last one to the command.
move_aside() { taskset -acp "$(taskset -cp $$ | sed 's/.*: //; s/[-,].*//')" "$1" >/dev/null; }

# bats test_tags=long
@test "a real-time command that never sleeps is dead before the lease ends" {
	move_aside "$(<"$SERVER_DIR/pid")"
	with_each_scheduler assert_busy_command_dies
}
assert_busy_command_dies() {
	local log=$BATS_TEST_TMPDIR/$SCHEDULER command
	terms 2000
	# Its time is limited for a netflock that cannot stop it.
	background_realtime fifo "$NETFLOCK" $TERMS "$lock" -- "$TOOLS/beat" -b "$log" 60000
	if [ "$SCHEDULER" = kernel ]; then move_aside $$; fi
	wait_until beats "$log"
	command=$(command_of)
	starve_below "$command"
	server_stop_under_lease
	wait_until process_gone "$command"
	finish
	server_cont
	assert_status 76
	assert_beat_until_lease_end "$log"
}
