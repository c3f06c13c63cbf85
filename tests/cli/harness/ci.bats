#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=harness
# The stages, the total and the exit status of .ci/run and of "make check-all", with stubs for what they call.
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

# check_all [AREA]...: the stub for make logs its seed and its arguments.
check_all() {
	cd "$BATS_TEST_TMPDIR" || return
	: >calls
	printf '#!/bin/sh\necho "$TEST_SEED" $* >>"%s"; echo "2 passed, 0 failed, 1 skipped"\n' "$PWD/calls" >stub
	chmod +x stub
	MAKE=$PWD/stub run sh "$TESTS/lib/runner/all.sh" "$@"
}

@test "CI adds up its stages, and fails if any of them fails or no test runs" {
	assert_ci 'echo "job: 2 passed, 0 failed"' 0 '8 passed, 0 failed'
	assert_ci '[ "$*" != check ] || { echo "1 passed, 3 failed"; echo "make: Error 1"; exit 2; }' 1 '7 passed, 3 failed'
	assert_ci '[ "$1" != lint ] || exit 2' 1 '6 passed, 1 failed'
	assert_ci 'exit 0' 1 '0 passed, 0 failed'
}

@test "in CI a skip is a failure, and the caller's seed does not count" {
	assert_ci '[ "$*" != check ] || { echo "1 passed, 0 failed, 2 skipped"; exit; }' 1 '7 passed, 2 failed'
	TEST_SEED=7 assert_ci '[ -z "${TEST_SEED:-}" ] || exit 1' 0 '8 passed, 0 failed'
}

@test "the third tier gives a fresh seed to all stages, prints it, and accepts it back" {
	local seed
	TEST_SEED='' check_all
	assert_equal "$status ${lines[-1]}" '0 10 passed, 0 failed, 5 skipped'
	read -r seed _ <calls
	assert_output_line "== TEST_SEED=$seed repeats this run"
	assert_equal "$(<calls)" "$(printf "$seed -s %s\n" lint 'check T=--all' 'check-sanitizers T=' 'mutants T=' check-gvisor)"
	TEST_SEED='' check_all
	[[ $(<calls) != "$seed "* ]]
	TEST_SEED=7 check_all crontab
	assert_equal "$(<calls)" "$(printf '7 -s %s --area crontab\n' 'check T=--all' 'check-sanitizers T=' 'mutants T=')"
}

@test "the third tier refuses an unknown area before its first stage" {
	check_all crontabs
	assert_status 2
	assert_output_matches "invalid choice: 'crontabs'"
	[ ! -s calls ]
}
