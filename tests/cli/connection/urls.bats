#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=connection,options
# The URL of an application: its parameters, its secrets, and the settings that it overrides.
# shellcheck disable=SC2154,SC2086,SC2016,SC2030,SC2031
load ../../lib/bats/common

setup_file() {
	common_setup_file
	server_tcp
	$R ACL SETUSER app on '>hunter2' '~*' '&*' +@all >/dev/null
}
setup() {
	common_setup
	conf=$BATS_TEST_TMPDIR/conf
}
teardown() {
	nodes_end
	common_teardown
}

configure() {
	printf '%s\n' "$@" >"$conf"
	export NETFLOCK_CONFIG=$conf
}
# setting KEY [OPTION]...: its value and source in doctor --show-config.
setting() { netflock doctor --show-config "${@:2}" 2>/dev/null | tr -s ' ' | sed -n "s/^$1 //p"; }
refute_secret() { [[ $output$stderr != *hunter* ]] || fail "the password is in: $output $stderr"; }

@test "a password in the query is treated as one before the host" {
	local url="$SERVER_TCP/1?username=app&password=hunter2"
	try --url "$url" "$lock" -- sh -c 'read -r _ _ _ front _ </proc/$PPID/stat; tr "\0" " " </proc/$front/cmdline'
	assert_status 0
	assert_equal "$stderr" '' stderr
	assert_output_matches 'password=\*{7} '
	refute_secret
	assert_equal "$(NETFLOCK_URL=$url setting url)" "$SERVER_TCP/1?username=app&password=*** environment NETFLOCK_URL"
	assert_equal "$(setting fallback --fallback "$url")" "$SERVER_TCP/1?username=app&password=*** command line"
	assert_matches "$(NETFLOCK_URL="$SERVER_TCP?family=0?password=hunter2" setting url)" 'password=\*{3} '
	configure "url = $url"
	NETFLOCK_URL='' try "$lock" -- true
	assert_status 78
	refute_secret
	chmod 600 "$conf"
	NETFLOCK_URL='' try "$lock" -- true
	assert_status 0
}

@test "a password in the place of the user is refused without being shown" {
	export NETFLOCK_URL=redis://hunter2@127.0.0.1:$SERVER_PORT
	try "$lock" -- echo ran
	assert_status 78
	assert_output ""
	assert_said_only url-lone-user
	assert_free
	try doctor
	assert_status 1
	refute_secret
	assert_equal "$(setting url)" "redis://***@127.0.0.1:$SERVER_PORT environment NETFLOCK_URL"
}

@test "a safety setting of a file that the kind of lock lacks is warned of" {
	configure 'once-per = 1d'
	try --protocol redis-py "$lock" -- true
	assert_said_only setting-dropped key=once-per kind='--protocol redis-py'
	try status --protocol redis-py "$lock"
	assert_stderr ""
	assert_equal "$(setting once-per --protocol redis-py)" "1d $conf:1 (ignored with --protocol redis-py)"
	try doctor --show-config --json --protocol redis-py
	assert_output_matches '"key": ?"once-per"[^}]*"note": ?"ignored with --protocol redis-py"'
	try doctor --protocol redis-py
	assert_output_line "warning  settings: $conf:1: once-per is ignored with --protocol redis-py; .*"
}

@test "doctor checks the fallback, too" {
	node second
	try doctor --fallback "$(node_url second)"
	assert_status 0
	assert_output_line 'ok +fallback: run: .*'
	nodes_end
	configure "fallback = $(node_url second)"
	try doctor
	assert_status 1
	assert_output_line "problem +fallback: reach: cannot connect to .*$conf:1"
	try doctor --fallback "file:$BATS_TEST_TMPDIR/none"
	assert_status 1
	assert_output_line 'problem +fallback: reach: .*no such directory.*'
}
