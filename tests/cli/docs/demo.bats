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

@test "it fails if the command does not run" {
	assert_demo_fails '*' 'exit 0' "waited in vain for 'db1 begins'"
}

@test "it fails if nothing is locked" {
	assert_demo_fails 'backup*' 'shift 2; exec "$@"' 'db2 did not wait for the lock'
}

@test "it fails if -n has another status, or -E 0 is not silent" {
	assert_demo_fails '-n*' 'exit 1' "'netflock -n backup -- ./job.sh cron 1' ended with status 1, not 75"
	assert_demo_fails '*-E*' 'echo busy >&2' 'the skip was not silent'
}

@test "it fails if a due time runs twice" {
	assert_demo_fails '*late*' 'shift 3; "$REAL" "$@"; exit 75' "the jobs logged 'late begins, late ends', not ''"
}

@test "it fails if no host starts the crontab's job, or both do" {
	assert_demo_fails '--crontab*' 'exit 0' "the jobs logged '', not 'orders begins, orders ends'"
	assert_demo_fails '--crontab*' 'exec ./job.sh orders 0' "the jobs logged 'orders begins, orders ends', not ''"
}

@test "it fails if a command survives its netflock" {
	assert_demo_fails '*db4*' 'mkfifo go; (: <go; exec ./job.sh db4 60) & set -- backup -c ": >go; sleep 60"' \
		'the command of db4 is still there'
}

@test "it fails if status names another holder" {
	assert_demo_fails status '"$REAL" status | sed "s/:[0-9]*/:0/"; exit' "'netflock status' does not show the holder"
}

@test "it fails if a reset is ignored" {
	assert_demo_fails 'reset*' 'exit 0' 'db6 did not end'
}

@test "it fails if the command's output is lost" {
	assert_demo_fails '*hello*' 'exec >/dev/null' 'the output is not that of the command'
}

@test "it fails if netflock hangs and ignores TERM" {
	assert_demo_fails '-n*' 'trap "" TERM; exec sleep 600' "'netflock -n backup -- ./job.sh cron 1' did not end"
}
