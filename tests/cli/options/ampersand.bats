#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=options,crontab
# bash's "&>" in a command for /bin/sh.  unit/base/test_shell.c has which text counts as that operator.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2086
load ../../lib/bats/common

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	[ -n "$(/bin/sh -c 'echo split &>/dev/null; wait')" ] || skip '/bin/sh knows &>'
}

# assert_refused [ARROW]: the last call was refused, and its script has created no file "log".
assert_refused() {
	assert_status 126
	assert_said_only in-background lock="$lock" arrow="${1:->}"
	[ ! -e log ]
}

@test "a job that sh would put into the background is refused, and the spelling in the message keeps the status" {
	local arrow
	for arrow in '>' '>>'; do
		try -q "$lock" -c "false &${arrow}log"
		assert_refused "$arrow"
		[[ $stderr =~ write\ \'(.*)\' ]]
		try "$lock" -c "ls absent ${BASH_REMATCH[1]/FILE/out}"
		assert_equal "$status:$output:$stderr" 2::
		grep -q absent out
	done
}

@test "a refused job raises the alarm, also if its name is that of a program" {
	lock=sync
	try --schedule @monthly --grace 32d "$lock" sh -c 'true &>log'
	assert_refused
	try status --check "$lock"
	assert_status 1
	assert_output_matches '^sync: failed with status 126'
}

@test "a job runs if it has no such operator, or if its program is not the system's sh" {
	try "$lock" -c 'echo "&>" \&>log'
	assert_silent
	rm log
	try "$lock" bash -c 'true &>log'
	assert_silent
	printf '#!/bin/sh\necho called >>log; exit 3\n' >./sh
	chmod +x sh
	try "$lock" ./sh -c 'true &>log'
	assert_equal "$status $(<log)" '3 called'
}

@test "the flock link refuses it with -o, and otherwise the job keeps the lock by its descriptor" {
	lock=$(realpath .)/file
	ln -s "$NETFLOCK" flock
	SHELL=/bin/sh NETFLOCK=./flock try -o "$lock" -c 'true &>log'
	stderr=${stderr/#flock:/netflock:}
	assert_refused
	mkfifo go
	SHELL=/bin/sh ./flock "$lock" -c 'cat go &>log' >/dev/null 2>&1 3>&- 4>&-
	try -n "$lock" true
	assert_status 75
	: >go
	netflock "$lock" true
}

@test "the job runs if /bin/sh is bash" {
	needs_namespaces
	needs_root
	run unshare --mount sh -c 'mount --bind /bin/bash /bin/sh && exec "$@"' sh "$NETFLOCK" "$lock" -c 'ls absent &>log'
	assert_equal "$status:$output" 2:
}

@test "--dry-run reports the lines that a pass refuses: neither those for bash, nor the plain ones of --as-cron" {
	printf '%s\n' '# netflock: a' '@yearly true &>>log' '@yearly b &>>log' 'SHELL=/bin/bash' '# netflock: c' '@yearly c &>>log' >file
	try --crontab file --dry-run "$lock"
	assert_status 78
	assert_equal "$(cut -d : -f 3 <<<"$stderr" | xargs)" '2 3'
	try --crontab file --as-cron --dry-run "$lock"
	assert_status 78
	assert_said_only in-background lock=file:2 arrow='>>'
	netflock --crontab file "$lock"
	lock=$lock/a
	try --crontab file --rerun "$lock"
	assert_refused '>>'
}

@test "a plain line of --as-cron runs as it does under cron" {
	printf '%s\n' "HOME=$PWD" '@yearly true &>log' >file
	netflock --crontab file --as-cron --dry-run "$lock"
	netflock --crontab file --as-cron "$lock"
	try --crontab file --as-cron --rerun "$(netflock status --all --names "$lock/*")"
	assert_status 0
	[ -e log ]
}
