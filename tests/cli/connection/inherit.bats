#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=connection,options
# What a URL keeps of the file whose url it replaces.  doctor --show-config connects to nothing.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031
load ../../lib/bats/common

setup_file() {
	common_setup_file
	server_tcp
	$R ACL SETUSER app on '>secret' '~*' '&*' +@all
	$R ACL SETUSER admin on '>admin' '~*' '&*' +@all
	export R="$R --user admin --pass admin --no-auth-warning"
	$R CONFIG SET requirepass other
}
setup() {
	common_setup
	conf=$BATS_TEST_TMPDIR/conf pw=$BATS_TEST_TMPDIR/pw
	login=('user = app' "password-file = $pw")
	umask 077
	echo secret >"$pw"
	export NETFLOCK_CONFIG=$conf NETFLOCK_URL=$SERVER_TCP
}

configure() { printf '%s\n' "url = $1" "${@:2}" >"$conf"; }
# shows KEY 'VALUE SOURCE' [OPTION]...
shows() { assert_equal "$(netflock doctor --show-config "${@:3}" | tr -s ' ' | sed -n "s/^$1 //p")" "$2" "$*"; }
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
