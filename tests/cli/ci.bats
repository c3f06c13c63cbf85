#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The total and the exit status of .ci/run, with a stub for bootstrap.sh; and which long proofs it omits.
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

# proven_since COMMIT: the jobs that need not run in full, in the repository of the test.
proven_since() { PYTHONPATH=$TESTS/runner python3 -Bc 'import proven, sys; print(*proven.jobs_since(".", sys.argv[1]))' "$1"; }

@test "a long proof is omitted only while its subject is known to be unchanged" {
	cd "$BATS_TEST_TMPDIR"
	git init -q
	install -D /dev/null tests/model/queue.pml
	git add .
	git -c user.name=test -c user.email=test@example.com commit -qm first
	touch unrelated
	assert_equal "$(proven_since HEAD)" model # the subjects of the other jobs do not exist
	assert_equal "$(proven_since 0123456)" ''
	touch tests/model/new.pml
	assert_equal "$(proven_since HEAD)" ''
	rm tests/model/new.pml
	echo edit >tests/model/queue.pml
	assert_equal "$(proven_since HEAD)" ''
}
