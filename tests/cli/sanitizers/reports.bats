#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=harness sanitized asan-only
# A sanitizer report fails a test even if it comes from a process without stderr.  fault.c has the faults.
# shellcheck disable=SC2016  # text for the inner test
load ../../lib/bats/common

# Run a test that ignores the status and output of netflock, so that only a report can fail it.
run_test_with_fault() {
	printf '%s\n' 'load "$TESTS/lib/bats/common"' '@test "inner" {' 'try "$lock" -- true' '}' >"$BATS_TEST_TMPDIR/inner.bats"
	run env -i PATH="$PATH" TMPDIR="$BATS_TEST_TMPDIR" TESTS="$TESTS" NETFLOCK="${NETFLOCK%/*}/faulty-netflock" FAULT="$1" \
		"$BATS_ROOT/bin/bats" --tap "$BATS_TEST_TMPDIR/inner.bats" 3>&- 4>&-
}

@test "without a fault, the inner test passes" {
	run_test_with_fault none
	assert_status 0
}

@test "undefined behavior in the keeper fails a test" {
	run_test_with_fault undefined
	assert_status 1
	assert_output_matches 'not ok 1 inner.*runtime error: signed integer overflow.* in keeper_main'
}

@test "a buffer overflow in the keeper fails a test" {
	run_test_with_fault address
	assert_status 1
	assert_output_matches 'not ok 1 inner.*AddressSanitizer: stack-buffer-overflow.* in keeper_main'
}
