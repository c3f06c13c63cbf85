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

@test "the check looks behind local wrappers and into the script, but not into a container" {
	local expected call
	printf '#!/bin/sh\n' | tee docker >ssh
	chmod +x docker ssh
	while read -r expected call; do
		rm -f log
		PATH=$PWD:$PATH eval "try $lock $call"
		assert_equal "$status" "$expected" "$call"
		[ "$expected" = 0 ] || assert_refused
	done <<-'ROWS'
		126 nice -n 19 sh -c 'true &>log'
		126 timeout --foreground 5 sh +x -c -- 'true &>log'
		126 env -i LANG=C /bin/sh -ec 'true &>log'
		126 timeout --foreground -k 5 1h nice ionice -c3 dash -c 'true &>log'
		126 -c "cd . && timeout 1h sh -c 'true &>log' >out"
		126 nice bash -c "sh -c 'true &>log'"
		0 nice bash -c 'true &>log'
		0 nice sh -c 'true >log 2>&1' sh '&>'
		0 nice docker exec app sh -c 'true &>log'
		0 -c "timeout 9 ssh host sh -c 'true &>log'"
		0 -c "echo sh -c 'true &>log' >out"
		0 -c "nohup sh -c 'true &>log' >out & wait"
		0 setsid -fw sh -c 'true &>log'
	ROWS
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

# Each row is a line and its status.  "job N" prints its name, and fails with N after a moment.
@test "a plain line of --as-cron starts what cron starts, and gets the status that it would have with >FILE 2>&1" {
	local expected line name count=0
	printf '#!/bin/sh\nsleep .1; echo "job $1"; exit "$1"\n' >job
	chmod +x job
	while read -r expected line; do
		printf '%s\n' "HOME=$PWD" "@yearly $line" >file
		netflock --crontab file --as-cron "$lock$((count += 1))"
		name=$(netflock status --all --names "$lock$count/*")
		try --crontab file --as-cron --rerun "$name"
		assert_equal "$(grep -v '^netflock' <<<"$output$stderr" | sort)" "$(sh -c "$line" 2>&1 | sort)" "output of $line"
		assert_equal "$(netflock history --json "$name" | jq -r '.[0] | "\(.status) \(.command[:5])"')" "$expected ./job" "$line"
	done <<-'ROWS'
		3 ./job 3 &>/dev/null
		0 ./job 0 &>>log # a remark
		3 ./job 3 &>/dev/null && ./job 0 &>/dev/null
		4 ./job 0 &>/dev/null && ./job 4
		3 (cd . && ./job 3 &>/dev/null)
		3 if true; then ./job 3 &>/dev/null; else true; fi
		3 set -eu; ./job 3 &>/dev/null;
		3 (./job 3 &>/dev/null) 2>&1
		3 ./job 3 trap &>/dev/null || exit
		3 ./job 3 &>/dev/null || { echo failed; exit 3; }
		3 ./job 3 &>/dev/null; exit $?
		3 set -e; ./job 3 &>/dev/null; true
		3 set -o errexit; ./job 3 &>/dev/null; true
		3 set -u -o noglob -e; ./job 3 &>/dev/null; true
		3 set -e; set -- +e; ./job 3 &>/dev/null; true
		0 set -e; set +o errexit; ./job 3 &>/dev/null; true
		0 set -o nounset; ./job 3 -e &>/dev/null; true
		0 set one -e; ./job 3 &>/dev/null; true
		0 ./job 3 &>/dev/null || exit 0
		0 ./job 3 &>/dev/null && exit; true
		0 ./job 3 &>/dev/null || true; true || exit
		0 set -e; ./job 3 &>/dev/null || true; true
		0 set -e; if ./job 3 &>/dev/null; then true; fi
		0 ./job 3 &>/dev/null || true
		0 ./job 3 &>/dev/null; true
		0 if ./job 3 &>/dev/null; then ./job 0; fi
		0 ./job 3 &>/dev/null &
		0 (./job 3 &>/dev/null) || ./job 4
		0 trap 'echo end' EXIT; ./job 0 &>/dev/null
	ROWS
}
