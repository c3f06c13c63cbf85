#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=connection,options
# The URL of an application: its parameters, its secrets, and the settings that it overrides.
# shellcheck disable=SC2154,SC2086,SC2016,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/second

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
	second_end
	common_teardown
}

configure() {
	printf '%s\n' "$@" >"$conf"
	export NETFLOCK_CONFIG=$conf
}
# setting KEY [OPTION]...: its value and source in doctor --show-config.
setting() { netflock doctor --show-config "${@:2}" 2>/dev/null | tr -s ' ' | sed -n "s/^$1 //p"; }
refute_secret() { [[ $output$stderr != *hunter* ]] || fail "the password is in: $output $stderr"; }

@test "the timeouts of a URL are used, as far as the lease allows" {
	NETFLOCK_URL="$SERVER_TCP?socket_timeout=4&socket_connect_timeout=1.5"
	assert_equal "$(setting io-timeout)" "4s environment NETFLOCK_URL"
	assert_equal "$(setting connect-timeout)" "1.5s environment NETFLOCK_URL"
	assert_equal "$(setting io-timeout --ttl 3)" "500ms environment NETFLOCK_URL"
	assert_equal "$(setting io-timeout --io-timeout 1s)" "1s command line"
	configure 'io-timeout = 1s' 'kill-after = 23s'
	assert_equal "$(setting io-timeout --ttl 60)" "4s environment NETFLOCK_URL"
	assert_equal "$(setting io-timeout)" "1s $conf:1"
	server_stop
	try --url "$SERVER_TCP?socket_connect_timeout=0.2" "$lock" -- true
	server_cont
	assert_status 69
	assert_stderr_matches 'within (200|19[0-9])ms'
}

@test "an option goes before a TLS parameter, unless the URL has the stronger source" {
	NETFLOCK_URL='rediss://localhost:1?ssl_ca_certs=/url.pem&ssl_cert_reqs=required&ssl_certfile=/both.pem'
	configure 'cacert = /file.pem' 'insecure = yes'
	assert_equal "$(setting cacert)" "/url.pem environment NETFLOCK_URL"
	assert_equal "$(setting insecure)" "no environment NETFLOCK_URL"
	assert_equal "$(setting key)" "/both.pem environment NETFLOCK_URL"
	assert_equal "$(setting cacert --cacert /option.pem)" "/option.pem command line"
}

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

@test "the URL that replaces an Azure connection string works" {
	NETFLOCK_URL="127.0.0.1:$SERVER_PORT,user=app,password=hunter2,ssl=False,abortConnect=False" try "$lock" -- true
	assert_status 78
	assert_said_only url-foreign url="redis://app@127.0.0.1:$SERVER_PORT"
	refute_secret
	NETFLOCK_URL=redis://app@127.0.0.1:$SERVER_PORT REDISCLI_AUTH=hunter2 try "$lock" -- true
	assert_status 0
}

@test "white space around a URL does not change its kind" {
	NETFLOCK_URL=$' file:'$BATS_TEST_TMPDIR$'\r\n' try "$lock" -- true
	assert_status 0
	[ -e "$BATS_TEST_TMPDIR/$lock" ]
}

@test "a safety setting of a file that the kind of lock lacks is warned of" {
	local line
	for line in 'once-per = 1d' 'min-hold = 1s' 'wait-replicas = 1'; do
		configure "$line"
		NETFLOCK_URL=file:$BATS_TEST_TMPDIR try "$lock" -- true
		assert_status 0
		assert_said_only setting-dropped place="$conf:1" key="${line%% *}" kind='--url file:'
	done
	configure 'once-per = 1d' 'min-hold = 0' 'keep-history = 5'
	try --protocol redis-py "$lock" -- true
	assert_said_only setting-dropped key=once-per kind='--protocol redis-py'
	try --fallback "file:$BATS_TEST_TMPDIR" "$lock" -- true
	assert_said_only setting-dropped key=once-per kind='--fallback file:'
	try status --protocol redis-py "$lock"
	assert_stderr ""
	assert_equal "$(setting once-per --protocol redis-py)" "1d $conf:1 (ignored with --protocol redis-py)"
	assert_equal "$(setting keep-history --protocol redis-py)" "5 $conf:3 (ignored with --protocol redis-py)"
	assert_equal "$(setting once-per)" "1d $conf:1"
	try doctor --show-config --json --protocol redis-py
	assert_output_matches '"key": ?"once-per"[^}]*"note": ?"ignored with --protocol redis-py"'
	try doctor --protocol redis-py
	assert_output_line "warning  settings: $conf:1: once-per is ignored with --protocol redis-py; .*"
}

@test "doctor checks the fallback, too" {
	second_server
	try doctor --fallback "$S"
	assert_status 0
	assert_output_line 'ok +fallback: run: .*'
	second_end
	configure "fallback = $S"
	try doctor
	assert_status 1
	assert_output_line "problem +fallback: reach: cannot connect to .*$conf:1"
	try doctor --fallback "file:$BATS_TEST_TMPDIR/none"
	assert_status 1
	assert_output_line 'problem +fallback: reach: .*no such directory.*'
	configure "fallback = file:$BATS_TEST_TMPDIR" 'once-per = 1d'
	try doctor
	assert_output_line "warning +settings: $conf:1: fallback is ignored: .*--once-per is not possible with --fallback file:.*"
}

@test "-q does not hide that the settings lead to another lock than they seem to" {
	configure 'once-per = 1d'
	try -q --protocol redis-py "$lock" -- true
	assert_said_only setting-dropped key=once-per
}

@test "valkey+unix:// and valkey+socket:// name a socket" {
	local scheme
	hold "$lock" -u "unix://$SERVER_DIR/s?db=3"
	for scheme in valkey+unix valkey+socket; do
		try -n -u "$scheme://$SERVER_DIR/s?db=3" "$lock" -- true
		assert_status 75
	done
	release_holder
}
