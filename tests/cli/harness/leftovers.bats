#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=harness
# The helpers find the processes that a test leaves behind, and need no privilege for that.
# shellcheck disable=SC2154  # common.bash sets $lock
load ../../lib/bats/common
load ../../lib/bats/process

@test "netflock's processes are found by a caller who may not read their environment" {
	not_in_gvisor 'a private /proc/PID/environ'
	local unprivileged=(setpriv --inh-caps -all --bounding-set -all)
	"${unprivileged[@]}" true || unprivileged=()
	hold "$lock"
	run ! "${unprivileged[@]}" cat "/proc/$HOLDER/environ"
	run "${unprivileged[@]}" "$TOOLS/marked" "$PROCESS_MARK"
	assert_equal "$(sort <<<"$output")" "$(process_tree "$HOLDER" | sort)" processes
	release_holder
}

@test "the teardown fails for a netflock that has no parent, environment or connection, and kills it" {
	local front
	setsid -f env -i NETFLOCK_CONFIG=/dev/null "$NETFLOCK" -v -u "unix://$BATS_TEST_TMPDIR/none" --jitter 1000h "$lock" true \
		2>"$BATS_TEST_TMPDIR/log" 3>&- 4>&-
	wait_for_line "$BATS_TEST_TMPDIR/log" sleeping
	front=$(the_front)
	run common_teardown
	assert_status 1
	assert_output_line " *$front .*netflock.*"
	wait_until process_gone "$front"
}
