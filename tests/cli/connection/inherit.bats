#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=connection,options
# What a URL keeps of the file whose url it replaces.  doctor --show-config connects to nothing.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/certificates

setup_file() {
	export CERTS=$BATS_FILE_TMPDIR/certs
	mkdir "$CERTS"
	certificates_all
	tls_setup_file
	server_tcp
	$R ACL SETUSER app on '>secret' '~*' '&*' +@all
	$R ACL SETUSER admin on '>admin' '~*' '&*' +@all
	export R="$R --user admin --pass admin --no-auth-warning"
	$R CONFIG SET requirepass other
}
setup() {
	common_setup
	conf=$BATS_TEST_TMPDIR/conf pw=$BATS_TEST_TMPDIR/pw tls=rediss://localhost:$TLS_PORT
	login=('user = app' "password-file = $pw")
	client=("cert = $CERTS/client.pem" "key = $CERTS/client.key")
	umask 077
	echo secret >"$pw"
	export NETFLOCK_CONFIG=$conf NETFLOCK_URL=$SERVER_TCP
	server_shows good
	$R CONFIG SET tls-auth-clients yes
}

configure() { printf '%s\n' "url = $1" "${@:2}" >"$conf"; }
# shows KEY 'VALUE SOURCE' [OPTION]...
shows() { assert_equal "$(netflock doctor --show-config "${@:3}" | tr -s ' ' | sed -n "s/^$1 //p")" "$2" "$*"; }
# keeps, drops FILE_URL URL...: the password of the file.
keeps() { password_is "*** $pw" "$@"; }
drops() { password_is 'none default' "$@"; }
password_is() {
	local url
	configure "$2" "${login[@]}"
	for url in "${@:3}"; do shows password "$1" --url "$url"; done
}
# runs_as USER [OPTION]...
runs_as() {
	try "${@:2}" "$lock" -c "$R CLIENT LIST | grep name=netflock"
	assert_status 0
	assert_stderr ''
	assert_output_matches " user=$1 "
}
# refused SETTING SOURCE [OPTION]...
refused() {
	try "${@:3}" "$lock" true
	assert_status 77
	assert_said lock-not-run trouble=@not-inherited setting="$1" file="$conf" cause=@url-differs source="$2"
}

@test "the file's url keeps its login in NETFLOCK_URL and --url" {
	configure "$SERVER_TCP" "${login[@]}"
	runs_as app
	runs_as app --url "$SERVER_TCP/1"
	shows password-file "$pw $conf:3"
}

@test "the user's file keeps the login of the system's file for the same url" {
	needs_glibc
	configure "$SERVER_TCP" "${login[@]}"
	echo "url = $SERVER_TCP" >"$BATS_TEST_TMPDIR/netflock.conf"
	NETFLOCK_URL='' NETFLOCK_CONFIG='' XDG_CONFIG_HOME=$BATS_TEST_TMPDIR LD_PRELOAD=$TOOLS/etcshim.so ETCSHIM=$conf \
		ASAN_OPTIONS+=:verify_asan_link_order=0 shows password "*** $pw"
}

# in_two_files USER SYSTEM COMMAND...: run COMMAND with these lines in the user's file, $user, and in the system's.
in_two_files() {
	user=$BATS_TEST_TMPDIR/netflock.conf
	printf '%b\n' "$1" >"$user"
	printf '%b\n' "$2" >"$conf"
	NETFLOCK_URL='' NETFLOCK_CONFIG='' XDG_CONFIG_HOME=$BATS_TEST_TMPDIR LD_PRELOAD=$TOOLS/etcshim.so ETCSHIM=$conf \
		ASAN_OPTIONS+=:verify_asan_link_order=0 "${@:3}"
}

@test "the user's file goes before the system's, with its URL's parameters and with a 'no'" {
	needs_glibc
	local user=$BATS_TEST_TMPDIR/netflock.conf system=/etc/netflock.conf slow='url = redis://a?socket_timeout=3'
	in_two_files "$slow" 'io-timeout = 1s' shows io-timeout "3s $user:1"
	in_two_files 'io-timeout = 1s' "$slow" shows io-timeout "1s $user:1"
	in_two_files '' "$slow" shows io-timeout "3s $system:1"
	in_two_files '' "$slow\nio-timeout = 1s" shows io-timeout "1s $system:2"
	in_two_files 'kill-all = no' 'kill-all = yes' shows kill-all "no $user:1"
	in_two_files 'insecure = no' 'url = rediss://a\ninsecure = yes' shows insecure "no $user:1" --url rediss://a
	in_two_files 'url = /a\nuser = me' 'url = /b\nuser = all' shows user "none default ($user:2 is ignored with the url of that file)" --url /c
	in_two_files 'frob = 1' '' try doctor --show-config
	assert_status 78
	assert_stderr "netflock: $user:1: unknown key 'frob'"
}

@test "the spelling of the url does not matter" {
	keeps redis://a redis://A:6379/0 valkey://a/ redis://app@a 'redis://a?socket_timeout=1'
	keeps /nowhere unix:///nowhere
	keeps redis://a,b redis://b:6379,a redis://b
	keeps redis+sentinel://a,b/m redis+sentinel://b:26379,a/m/0
	keeps 'redis://a redis://b redis://c' 'redis://c redis://A redis://b/0'
}

@test "the password does not go to any other server" {
	drops redis://a redis://b redis://a:6380 redis://a,b redis+sentinel://a:6379/m 'redis://a redis://b redis://c'
	drops redis://127.0.0.1 'redis://[::1]' redis://localhost
	drops /nowhere /elsewhere
	drops redis+sentinel://a,b/m redis+sentinel://a,b/n redis+sentinel://a,c/m redis://a:26379
	drops 'redis://a redis://b redis://c' 'redis://a redis://b redis://d'
}

@test "the password does not travel with less protection" {
	drops rediss://a redis://a 'rediss://a?ssl_cert_reqs=none' 'rediss://a?ssl_check_hostname=false'
	drops rediss+sentinel://a/m 'rediss+sentinel://a/m?sentinel_tls=no'
	drops 'rediss+sentinel://a/m?sentinel_tls=no' redis+sentinel://a/m
	keeps 'rediss://a?ssl_cert_reqs=none' 'rediss://a?ssl_cert_reqs=none' rediss://a
}

@test "a login from another source wins, and is not mixed with the file's user" {
	configure "$SERVER_TCP" "${login[@]}"
	REDISCLI_AUTH=other runs_as default
	NETFLOCK_URL=redis://:other@127.0.0.1:$SERVER_PORT runs_as default
	NETFLOCK_URL=redis://admin:admin@127.0.0.1:$SERVER_PORT runs_as admin
	echo other >"$pw.2"
	runs_as default --password-file "$pw.2"
	REDISCLI_AUTH=secret try "$lock" true
	assert_said lock-not-run trouble=@not-inherited cause='another source overrides it'
	drops redis://a redis://guest@a
}

@test "a login that cannot be used is skipped" {
	local line
	for line in 'user = app' 'password-file = /nowhere'; do
		configure "$SERVER_TCP" "$line"
		try "$lock" true
		assert_status 77
		assert_said lock-not-run trouble=@not-inherited cause='it is incomplete or unreadable'
	done
}

@test "NOAUTH names the URL that differs, if the file has a login" {
	configure /nowhere "${login[@]}"
	refused 'the login' '$NETFLOCK_URL'
	assert_stderr_matches NOAUTH
	refused 'the login' --url --url "$SERVER_TCP/1"
	shows password-file "none default ($conf:3 is ignored with the url of that file)"
	REDISCLI_AUTH=wrong try "$lock" true
	assert_said_only lock-not-run trouble=@refuses why=@wrong-password
	configure /nowhere
	try "$lock" true
	assert_said_only lock-not-run trouble=@refuses why=@wrong-password
}

@test "the password of the Sentinels follows the same rule" {
	configure redis+sentinel://a/m "sentinel-password-file = $pw"
	shows sentinel-password-file "$pw $conf:2" --url redis+sentinel://A/m
	refused 'the Sentinel login' --url --url "redis+sentinel://127.0.0.1:$SERVER_PORT/m"
}

@test "the certificates are kept, even with another login" {
	server_shows elsewhere
	configure "$tls" "${login[@]}" "${client[@]}" "cacert = $CERTS/ca.pem" 'sni = db2.example'
	runs_as app --url "$tls"
	REDISCLI_AUTH=other runs_as default --url "$tls?ssl_cert_reqs=required"
}

@test "the login and the certificates inside the file's url are kept" {
	configure "rediss://app:secret@localhost:$TLS_PORT?ssl_ca_certs=$CERTS/ca.pem" "${client[@]}"
	runs_as app --url "$tls"
	shows password "*** $conf:1" --url "$tls"
	shows cacert "$CERTS/ca.pem $conf:1" --url "$tls"
	refused 'the login' '$NETFLOCK_URL'
	configure 'redis://:secret@a redis://b redis://c'
	shows password "*** $conf:1" --url 'redis://a redis://c redis://b'
	shows password 'none default' --url 'redis://b redis://a redis://c'
}

@test "the file's insecure does not turn off the verification that I ask for" {
	local ignored="($conf:2 is ignored with the url of that file)"
	configure "$tls" 'insecure = yes'
	shows insecure "yes $conf:2" --url "$tls"
	shows insecure "no default $ignored" --url "$tls" --cacert "$CERTS/ca.pem"
	shows insecure "no command line $ignored" --url "$tls?ssl_cert_reqs=required"
}

@test "a certificate error names the URL that differs" {
	configure rediss://a "${client[@]}" "cacert = $CERTS/ca.pem" 'sni = db2.example'
	refused 'the CA' --url --url "$tls"
	refused 'the client certificate' --url --url "$tls" --cacert "$CERTS/ca.pem"
	server_shows elsewhere
	refused sni --url --url "$tls" --cacert "$CERTS/ca.pem"
}
