#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=docs
# The demo fails with a netflock that is broken, and leaves nothing behind.  readme.bats runs it with the real one.
# shellcheck disable=SC2154,SC2016  # the helpers set variables; the stand-in expands its words
load ../../lib/bats/common

# assert_demo_fails PATTERN CODE MESSAGE: netflock runs CODE first, if its arguments match PATTERN.
assert_demo_fails() {
	local real=$NETFLOCK
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p tmp
	install <(printf '#!/bin/sh\ncase "$*" in %s) %s ;; esac\nexec "$REAL" "$@"\n' "$1" "$2") broken
	run --separate-stderr env REAL="$real" NETFLOCK="$PWD/broken" TMPDIR="$PWD/tmp" sh "$HERE/contrib/demo.sh" 3>&- 4>&-
	assert_status 1
	assert_equal "$(grep '^demo: ' <<<"$stderr")" "demo: $3"
	assert_equal "$(ls tmp)" ''
}

@test "it fails if nothing is locked" {
	assert_demo_fails 'backup*' 'shift 2; exec "$@"' 'db2 did not wait for the lock'
}

@test "it fails if netflock hangs and ignores TERM" {
	assert_demo_fails '-n*' 'trap "" TERM; exec sleep 600' "'netflock -n backup -- ./job.sh cron 1' did not end"
}
