#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor,backends early
# A short round of chaos and of the sweep.  The native backend has the jobs faults/chaos and faults/sweep.
# for each BACKEND: redis-py redilock python-redis-lock quorum portalocker file

load ../lib/runner/environment.sh

BACKEND=${BACKEND:-redis-py}

setup() {
	[ -z "${VARIANT:-}" ] || skip "like faults/chaos and faults/sweep, these rounds are for the plain build"
}

# round PROGRAM [OPTION]...: bats prints the output, with the seed, if the program fails.
round() {
	python3 "$BATS_TEST_DIRNAME/$1" --backend "$BACKEND" "${@:2}" 3>&- 4>&- | grep -v '^ok '
	return "${PIPESTATUS[0]}"
}

@test "chaos finds nothing" {
	round chaos.py --seconds 8
}

@test "the sweep finds nothing" {
	round sweep.py --sample 48 --jobs 48
}
