#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=docs
# The commands of docs/operations.md do what the page says.
# shellcheck disable=SC2154,SC2034,SC2016,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/examples

PAGE=$HERE/docs/operations.md
README=$PAGE # for readme_example

setup() { common_setup && examples_setup && $R FLUSHALL && lock=nightly; }

# incident N: the Nth command of the block that opens the page.
incident() { readme_example incident | sed -n "$1p"; }

@test "every command in the text of the page succeeds" {
	local commands
	commands=$(grep -oE '`netflock [^`]*' "$PAGE" | tr -d '`')
	netflock --crontab <(echo '0 0 29 2 * true') shop
	netflock --min-hold 1h nightly true
	as_shell "set -ex; $(awk '!seen[$0]++' <<<"$commands")"
	assert_status 0
	assert_output_matches 'nightly: cooling'
	assert_output_line '.* active .*'
	assert_free
}

@test "incident: the holder and its runs are shown" {
	hold nightly
	as_shell "set -e; $(incident 1)
$(incident 2)
$(incident 3)"
	assert_status 0
	assert_output_matches "nightly +held .*nightly: held.* pid $HOLDER.* running "
	release_holder
}

@test "incident: a holder is stopped, and the lock that a script has left is freed" {
	hold nightly
	as_shell "$(incident 4)"
	assert_status 0
	assert_free
	finish "$HOLDER"
	assert_status 76
	netflock acquire -t 1h nightly
	as_shell "$(incident 5)"
	assert_status 0
	assert_free
}

confirmed() { run in_place python3 -S "$TESTS/lib/tools/pty.py" 'expect:y/N' 'send:y\n' -- sh -c "$1" && assert_status 0; }

@test "incident: a crontab's jobs are stopped, and then everything else" {
	hold shop/drain
	confirmed "$(incident 7)"
	finish "$HOLDER"
	assert_status 76
	hold nightly
	background "$NETFLOCK" nightly true
	wait_for_waiters 1
	as_shell "$(incident 6)"
	assert_output_matches 'nightly: held by .*would reset'
	confirmed "$(incident 8)"
	finish "$PID"
	assert_status 75
	finish "$HOLDER"
	assert_status 76
	assert_equal "$(netflock status --names)" ''
}

@test "incident: a failed job is listed, its crontab is paused, and a rerun ends the alarm" {
	printf '%s\n' '# netflock: backup' '0 0 29 2 * ./backup' >"$STUBS/shop.cron"
	local -x HOME=$STUBS
	netflock --crontab "$STUBS/shop.cron" shop
	stub backup 'exit 3'
	as_shell "$(here "$(incident 13)")"
	as_shell "$(incident 11)"
	assert_status 1
	assert_output_matches '^shop/backup: failed'
	as_shell "$(incident 12)"
	assert_output_matches 'shop/backup: paused'
	stub backup
	as_shell "set -e; $(here "$(incident 13)")
netflock --resume shop; $(incident 11)"
	assert_status 0
}

@test "incident: a Python lock is shown and freed" {
	$R SET report 0cc175b9c0f1b6a831c399e269772661
	as_shell "$(incident 9)"
	assert_output_matches '^report: held'
	as_shell "$(incident 10)"
	assert_status 0
	assert_equal "$($R EXISTS report)" 0
}
