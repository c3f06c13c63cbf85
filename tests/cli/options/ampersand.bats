#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=options,crontab
# bash's "&>" in a command for /bin/sh.  unit/base/test_ampersand.c has which text counts as that operator.
# shellcheck disable=SC2154,SC2016,SC2086
load ../common

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	[ -n "$(/bin/sh -c 'echo split &>/dev/null; wait')" ] || skip '/bin/sh knows &>'
}

@test "a job that sh would put into the background gets a warning, and the spelling in it keeps the status" {
	local arrow
	for arrow in '>' '>>'; do
		try "$lock" -c "false &${arrow}log"
		assert_status 0
		assert_said_only in-background arrow="$arrow"
		[[ $stderr =~ write\ \'(.*)\' ]]
		try "$lock" -c "ls absent ${BASH_REMATCH[1]/FILE/log}"
		assert_equal "$status:$output:$stderr" 2::
		grep -q absent log
	done
	try "$lock" sh -c 'true &>log'
	assert_said_only in-background arrow='>'
}

@test "a job that stays protected gets no warning, and neither does one that is skipped" {
	try "$lock" -c 'echo "&>" >log 2>&1'
	assert_silent
	try "$lock" bash -c 'true &>log'
	assert_silent
	try --wait-all "$lock" -c 'true &>log'
	assert_silent
	ln -s "$NETFLOCK" flock
	NETFLOCK=./flock try "$PWD/file" -c 'true &>log'
	assert_silent
	hold "$lock"
	try -n -E 0 "$lock" -c 'true &>log'
	assert_silent
	release_holder
}

@test "there is no warning if /bin/sh is bash" {
	needs_namespaces
	needs_root
	run unshare --mount sh -c 'mount --bind /bin/bash /bin/sh && exec "$@"' sh "$NETFLOCK" "$lock" -c 'ls absent &>log'
	assert_equal "$status:$output" 2:
}

@test "--dry-run notes it for a crontab's line, unless SHELL is bash" {
	local mode
	printf '%s\n' '@daily a &>>log' 'SHELL=/bin/bash' '@daily b &>>log' >file
	for mode in '' --as-cron; do
		try --crontab file --dry-run $mode "$lock"
		assert_status 0
		assert_equal "$(grep -c "sh reads '&>>'" <<<"$output$stderr")" 1 "notes in $output$stderr"
	done
}
