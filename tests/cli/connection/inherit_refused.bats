#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=connection
# The server refuses the login that a URL inherits from a configuration file.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/proxy
load ../../lib/bats/several

setup_file() {
	common_setup_file
	server_tcp
	$R ACL SETUSER admin on '>admin' '~*' '&*' +@all
	export R="$R --user admin --pass admin --no-auth-warning"
}
setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	umask 077
	echo stale >pw
	set_user default nopass
	set_user app '>secret'
	address=127.0.0.1:$SERVER_PORT
	export NETFLOCK_CONFIG=$PWD/conf
	inherit "$SERVER_TCP"
}
teardown() {
	proxy_end
	nodes_end
	common_teardown
}

set_user() { $R ACL SETUSER "$1" reset on '~*' '&*' +@all "${@:2}"; }
configure() { printf '%s\n' "url = $1" "${@:2}" >conf; }
# inherit URL [LINE]...: NETFLOCK_URL repeats the url of a file that has a login.
inherit() {
	configure "$@" 'user = app' "password-file = $PWD/pw"
	export NETFLOCK_URL=$1
}
runs() {
	try "$@" "$lock" echo ran
	assert_equal "$status:$output:$stderr" 0:ran: "status, stdout and stderr ($*)"
}
is_refused() {
	try "$@" "$lock" echo ran
	assert_status 77
	assert_output ''
	assert_stderr_matches WRONGPASS
}

@test "the URL works silently, wherever it and the refused login come from" {
	runs
	runs --url "$SERVER_TCP/1"
	for url in "redis://app:stale@$address" "redis://:stale@$address" "redis://gone@$address" "$SERVER_TCP?password=x"; do
		configure "$url"
		runs
	done
	configure "$SERVER_TCP" "password-file = $PWD/pw"
	runs
	assert_equal "$(netflock history --json "$lock" | jq length)" 6 'runs in database 0'
}

# Redis 7.2 and Valkey do not answer a refused AUTH while another reply is pending.
@test "nothing is sent behind the default user's AUTH before its reply" {
	proxy 'auth secret => lose'
	configure "${PROXY/\/\////app:secret@}"
	try --url "${PROXY/\/\////:secret@}" --connect-timeout 300ms "$lock" echo ran
	assert_status 69
	assert_equal "$(cut -d ' ' -f 2- "$ASKED" | sort -u)" 'AUTH secret => lose' requests
}

@test "a wrong login that I give for the URL fails, although the server needs none" {
	NETFLOCK_URL='' is_refused
	is_refused --user app
	is_refused --user app --password-file pw
	REDISCLI_AUTH=stale is_refused --user app
	NETFLOCK_URL=redis://app@$address is_refused
	configure "redis://app:stale@$address"
	NETFLOCK_URL=redis://app:stale@$address is_refused
	printf '%s\n' 'user = app' "password-file = $PWD/pw" >conf
	is_refused
}

@test "every subcommand works, and so do nested calls and crontabs" {
	printf '# netflock: job\n* * * * * touch started\n' >shop.cron
	ln -s "$NETFLOCK" flock
	token=$(netflock acquire -t 30s job)
	set_user default nopass -@dangerous
	for args in {held,renew,release}" job $token" 'acquire -t 30s job' status history 'reset -q --now job' 'reset-all -q --force' \
		'--crontab shop.cron shop' '-q --pause 1h shop/job' '-q --resume shop/job' doctor; do
		try $args
		assert_equal "$status:$stderr" 0: "$args"
	done
	assert_output_matches "user 'default', without a password"
	[ -e started ]
	runs outer -- "$NETFLOCK"
	assert_equal "$(./flock file echo ran 2>&1)" ran
}

@test "Sentinels and the hosts of a list each decide for themselves" {
	node a
	sentinel x a
	inherit "redis+sentinel://$(address x)/db" "sentinel-password-file = $PWD/pw"
	runs
	try --sentinel-password-file pw "$lock" true
	assert_status 77
	node b --replicaof "$(host a)" "$(port a)"
	inherit "redis://$(addresses b a)"
	runs
}

@test "a password file that netflock rejects is ignored, and named if the server needs it" {
	: >pw
	runs
	echo secret >pw
	chmod 644 pw
	runs
	set_user default off
	try "$lock" true
	assert_status 77
	assert_stderr_matches 'is ignored, because .* is open to others'
	NETFLOCK_URL='' try "$lock" true
	assert_status 78
	configure "redis://app:secret@$address" "password-file = $PWD/pw"
	runs
}

@test "an inherited password may come from a pipe" {
	set_user default off
	rm pw
	mkfifo pw
	background sh -c 'echo secret >pw'
	runs
	finish
}
