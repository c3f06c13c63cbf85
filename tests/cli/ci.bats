#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The total and the exit status of .ci/run, with a stub for bootstrap.sh.
# shellcheck disable=SC2154,SC2016  # bats sets $lines; text for the stub
load common

# assert_ci CODE STATUS TOTAL: the stub runs CODE, then reports two passed tests in each of the five stages.
assert_ci() {
	install -D "$HERE/.ci/run" "$BATS_TEST_TMPDIR/.ci/run"
	printf '%s\n' "$1" 'echo "2 passed, 0 failed"' >"$BATS_TEST_TMPDIR/bootstrap.sh"
	run "$BATS_TEST_TMPDIR/.ci/run"
	assert_status "$2"
	assert_equal "${lines[-1]}" "$3"
}

@test "CI adds up its stages, and fails if any of them fails or no test runs" {
	assert_ci 'echo "job: 2 passed, 0 failed"' 0 '10 passed, 0 failed'
	assert_ci '[ "$*" != check ] || { echo "1 passed, 3 failed"; echo "make: Error 1"; exit 2; }' 1 '9 passed, 3 failed'
	assert_ci '[ "$1" != lint ] || exit 2' 1 '8 passed, 1 failed'
	assert_ci 'exit 0' 1 '0 passed, 0 failed'
}
