#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=options
# cron mails every line, so a warning about a standing choice needs a reader who has asked for it.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2086
load ../../lib/bats/common
load ../../lib/bats/process

# assert_choice PATTERN NAME OPTION...
assert_choice() {
	local pattern=$1 name=$2
	shift 2
	try "$@" "$name" true
	assert_equal "$status:$output:$stderr" 0:: 'status, stdout and stderr'
	try -v "$@" "$name" true
	assert_matches "$stderr" "$pattern"
	pty -- "$NETFLOCK" "$@" "$name" true
	assert_matches "$output" "$pattern"
	pty -- "$NETFLOCK" -q "$@" "$name" true
	assert_equal "$status:$output" 0: 'status and output with -q'
	try doctor "$@" "$name"
	assert_matches "$(xargs -d '\n' <<<"$output $stderr" | tr -s ' ')" "$pattern"
}

@test "a password in the command line" {
	$R ACL SETUSER ops on '>pw' '~*' '&*' +@all
	assert_choice 'can be read by every user' job -u "$NETFLOCK_URL?username=ops&password=pw"
}

@test "a lock without an end" {
	assert_choice 'this lock stays if its host dies' job --protocol redis-py --ttl none
}

@test "a name that python-redilock cannot unlock" {
	assert_choice 'cannot unlock a name with a colon' a:b --protocol redilock
}

@test "a fallback whose certificate is not verified" {
	assert_choice 'anyone on the network path' job --connect-timeout "$(lasting 500)ms" \
		--fallback "rediss://127.0.0.1:$(free_port)?ssl_cert_reqs=none"
}

@test "a choice that leaves a job without its lock still warns" {
	local nowhere=(-u "unix://$BATS_TEST_TMPDIR/none" --connect-timeout 50ms)
	try "${nowhere[@]}" --if-unreachable run job true
	assert_matches "$status:$stderr" '^0:netflock: job: .*WITHOUT THE LOCK'
	try "${nowhere[@]}" --fallback "file://$BATS_TEST_TMPDIR" job true
	assert_matches "$status:$stderr" '^0:netflock: job: .*falling back'
}
