#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor,protocol,backends sanitized asan-only
# One short scenario per backend: acquire, wait, renew, inspect, hand over and release.
# for each BACKEND: netflock redis-py python-redis-lock redilock portalocker quorum file
# shellcheck disable=SC2154,SC2086  # the helpers set variables; $TERMS is a list of words
load ../../lib/bats/common
load ../interop/quorum

if [ "${BACKEND:=netflock}" = quorum ]; then
	setup_file() { quorum_setup_file; }
	teardown_file() { quorum_teardown_file; }
fi

# scenario [OPTION]...
scenario() {
	terms 2000
	hold "$lock" $TERMS "$@"
	# This wait outlasts the first lease, so the lock stays busy only if the holder renews it.
	try -w "$((TTL + RENEWAL))ms" $TERMS "$@" "$lock" -- true
	assert_status 75
	background "$NETFLOCK" -v $TERMS "$@" "$lock" -- echo ran
	wait_until file_said "$ERR" waiting
	try status --json "$@" "$lock"
	assert_output_matches '"state":"held"'
	release_holder "$HOLDER"
	assert_status 0
	finish "$PID"
	assert_equal "$status $(cat "$OUT")" "0 ran"
	try -n $TERMS "$@" "$lock" -- true
	assert_status 0
}

@test "a lock is acquired, renewed, inspected, handed over and released" {
	case $BACKEND in
	quorum)
		age 3600000 1 2 3 # a server that has just started does not vote
		NETFLOCK_URL=$THREE scenario
		;;
	file) scenario --url "file:$BATS_TEST_TMPDIR" ;;
	*) scenario --protocol "$BACKEND" ;;
	esac
}
