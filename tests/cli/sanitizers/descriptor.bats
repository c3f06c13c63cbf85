#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor sanitized asan-only
# One short scenario for the descriptor form.
# shellcheck disable=SC2154  # the helpers set variables
load ../../lib/bats/common
load ../../lib/bats/descriptor

@test "a descriptor is locked, converted, unlocked and reset" {
	local words
	use_file
	lock_shell -s
	for words in 9 "-n 9" "--unlock 9" "-n 9"; do
		in_shell "netflock $words"
		assert_status 0
	done
	background "$NETFLOCK" "$lock" -- "${PRINT_RUNNING[@]}" "$SH"
	wait_for_waiters 1
	try reset "$lock"
	assert_status 0
	finish "$PID"
	assert_equal "$status $(cat "$OUT")" "0 "
}
