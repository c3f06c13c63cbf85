#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=harness
# The stages, the total and the exit status of .ci/run, with a stub for what it calls.
# shellcheck disable=SC2154,SC2016  # bats sets $lines; text for the stub
load ../../lib/bats/common

# assert_ci CODE STATUS TOTAL: the stub runs CODE, then reports two passed tests in each of the four stages.
assert_ci() {
	(cd "$HERE" && cp --parents .ci/run tests/lib/tools/stages.sh "$BATS_TEST_TMPDIR")
	printf '%s\n' "$1" 'echo "2 passed, 0 failed"' >"$BATS_TEST_TMPDIR/bootstrap.sh"
	run "$BATS_TEST_TMPDIR/.ci/run"
	assert_status "$2"
	assert_equal "${lines[-1]}" "$3"
}

@test "CI adds up its stages, and fails if any of them fails or no test runs" {
	assert_ci 'echo "job: 2 passed, 0 failed"' 0 '8 passed, 0 failed'
	assert_ci '[ "$*" != check ] || { echo "1 passed, 3 failed"; echo "make: Error 1"; exit 2; }' 1 '7 passed, 3 failed'
	assert_ci '[ "$1" != lint ] || exit 2' 1 '6 passed, 1 failed'
	assert_ci 'exit 0' 1 '0 passed, 0 failed'
}

@test "in CI a skip is a failure" {
	assert_ci '[ "$*" != check ] || { echo "1 passed, 0 failed, 2 skipped"; exit; }' 1 '7 passed, 2 failed'
}
