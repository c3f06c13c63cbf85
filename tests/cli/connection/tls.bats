#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# rediss://: a real server with real certificates, good ones and bad ones.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2046,SC2314,SC2251,SC2034,SC2086
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/certificates
load ../../lib/bats/several
load ../../lib/bats/examples

setup_file() {
	export CERTS=$BATS_FILE_TMPDIR/certs
	mkdir "$CERTS"
	certificates_all
	tls_setup_file
	server_tcp
	export PLAIN=$NETFLOCK_URL NETFLOCK_URL=rediss://localhost:$TLS_PORT
}
teardown() {
	[ -z "${OTHER:-}" ] || kill "$OTHER" 2>/dev/null || :
	nodes_end
	common_teardown
}
setup() {
	common_setup
	CA=(--cacert "$CERTS/ca.pem")
	server_shows good
	$R CONFIG SET tls-auth-clients no >/dev/null
}

# fails STATUS MESSAGE [WORD=VALUE]... -- ARG...: the command does not run, and this one line says why.
fails() {
	take_message "${@:2}"
	try "${ARGS[@]}" -- echo ran
	assert_status "$1"
	assert_output ""
	MESSAGE=(lock-not-run trouble=@"${MESSAGE[0]}" "${MESSAGE[@]:1}")
	assert_said_only "${MESSAGE[@]}"
}
# The same, and at once: to try again would not help.
fails_at_once() {
	local began
	began=$(now)
	fails "$@" --connect-timeout 20s "$lock"
	assert_took $(($(now) - began)) 0 $((2000 + $(stretch 3000))) ms
}

# ------------------------------------------------------------------------------------------------------- what works

@test "the manual's example runs its command" {
	examples_setup
	stub backup
	as_shell "$(README=$HERE/docs/security.md readme_example tls | sed "s|db1|localhost:$TLS_PORT|; s|/etc/ssl/redis-ca.pem|$CERTS/ca.pem|")"
	assert_status 0
	assert_silent
	assert_notes backup
}

@test "a waiter is told over TLS, and the lock is handed over at once" {
	hold "$lock" "${CA[@]}"
	background "$NETFLOCK" "${CA[@]}" "$lock" -- echo next
	wait_for_waiters 1
	release_holder
	assert_status 0
	finish
	assert_status 0
	assert_equal "$(cat "$OUT")" next
	assert_equal "$(cat "$ERR")" ""
	assert_free
}

@test "a server that is not to be trusted any more when the connection is made anew: the lock is lost, in time" {
	terms 1500 100 500
	hold "$lock" "${CA[@]}" $TERMS
	server_shows unknown
	$R CLIENT KILL TYPE normal >/dev/null
	$R CLIENT KILL TYPE pubsub >/dev/null
	finish "$HOLDER"
	assert_status 76
	assert_holder_said not-renewed trouble=@not-trusted whose=its fault=@unknown-ca
	server_shows good
	$R DEL "netflock:{$lock}" >/dev/null
}

@test "replies larger than a TLS record" {
	local i
	for i in $(seq 300); do
		echo "EVAL \"redis.call('SET', KEYS[1], 1)\" 1 netflock:{$lock.$i.$(printf 'x%.0s' $(seq 150))}"
	done | $R >/dev/null
	try status --names "${CA[@]}"
	assert_status 0
	try reset-all "${CA[@]}" --force --dry-run
	assert_status 0
	$R FLUSHALL >/dev/null
}

@test "a killed front, a killed keeper: the lock is free at once" {
	hold "$lock" "${CA[@]}"
	kill -KILL "$HOLDER"
	finish "$HOLDER"
	wait_until lock_is_free
	hold "$lock" "${CA[@]}"
	kill -KILL "$(pgrep -P "$HOLDER" | head -n 1)"
	finish "$HOLDER"
	assert_status 70
	assert_free
}

@test "a Sentinel and its master may both speak TLS only, and whoever is not trusted is not asked" {
	local port
	tls_node m good
	tls_sentinel s m good
	on s SENTINEL MONITOR plain 127.0.0.1 "$SERVER_PORT" 2
	port=$(port s)
	NETFLOCK_URL=rediss+sentinel://localhost:$port/db
	try "${CA[@]}" "$lock" -- echo ran
	assert_equal "$status $output $stderr" "0 ran "
	assert_equal "$(on m EXISTS "netflock:{$lock}")" 1 "keys that the master remembers it by"
	try "${CA[@]}" -u "redis+sentinel://localhost:$port/plain?sentinel_tls=yes" "$lock" -- echo ran
	assert_equal "$status $output $stderr" "0 ran "
	try --cacert "$CERTS/stranger.pem" "$lock" -- echo ran
	assert_equal "$status $output" "77 "
	assert_said_only no-master url="localhost:$port/db" why=@not-trusted server="localhost:$port" fault~'.* an unknown CA .*'
}

# ----------------------------------------------------------------------------------------------- who is not trusted

@test "a certificate of an unknown CA" {
	server_shows unknown
	fails_at_once 77 not-trusted server="localhost:$TLS_PORT" whose=its fault=@unknown-ca -- "${CA[@]}"
}

@test "a self-signed certificate, unless it is the one that is trusted" {
	server_shows self
	fails_at_once 77 not-trusted whose=its fault=@self-signed -- "${CA[@]}"
	try --cacert "$CERTS/self.pem" "$lock" -- echo ran
	assert_status 0
	assert_output ran
}

@test "a certificate with a weak key" {
	local port
	port=$(free_port)
	background openssl s_server -quiet -cipher DEFAULT@SECLEVEL=0 -cert "$CERTS/weak.pem" -key "$CERTS/weak.key" -accept "127.0.0.1:$port"
	OTHER=$PID
	wait_until listens "$port"
	fails_at_once 77 not-trusted whose=its fault=@does-not-pass why~'.*key too.*' -- "${CA[@]}" -u "rediss://127.0.0.1:$port"
}
listens() { (: <"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# -------------------------------------------------------------------------------------------------- who we are

@test "a server that wants a client's certificate" {
	local i
	$R CONFIG SET tls-auth-clients yes >/dev/null
	# TLS 1.3 tells so after the handshake, perhaps together with a reset of the connection.
	for i in 1 2 3 4 5; do
		fails_at_once 77 wants-ours -- "${CA[@]}"
	done
	try "${CA[@]}" --cert "$CERTS/client.pem" --key "$CERTS/client.key" "$lock" -- echo ran
	assert_status 0
	assert_output ran
	assert_equal "$stderr" ""
	fails_at_once 77 refuses-ours why~'.*unknown ca' -- "${CA[@]}" --cert "$CERTS/unknown.pem" --key "$CERTS/unknown.key"
	fails_at_once 77 refuses-ours why~'.*expired' -- "${CA[@]}" --cert "$CERTS/expired.pem" --key "$CERTS/expired.key"
	try status "${CA[@]}"
	assert_status 77
	assert_stderr_lines 1
}

@test "one file for the certificate and its key may change while it is read" {
	local both=$BATS_TEST_TMPDIR/both.pem
	$R CONFIG SET tls-auth-clients yes >/dev/null
	(umask 077 && cat "$CERTS/client.pem" "$CERTS/client.key" >"$both")
	background python3 -c $'import os, sys\nwhile True: os.utime(sys.argv[1])' "$both"
	OTHER=$PID
	for _ in {1..20}; do
		try "${CA[@]}" --cert "$both" --key "$both" "$lock" -- echo ran
		assert_equal "$status $output $stderr" "0 ran "
	done
	kill "$OTHER"
	finish "$OTHER"
}

@test "the same over TLS 1.2" {
	server_set tls-protocols TLSv1.2 tls-auth-clients yes
	try "${CA[@]}" --connect-timeout 300ms "$lock" -- echo ran
	assert_stderr_lines 1
	[ "$status" = 69 ] || [ "$status" = 77 ]
	try "${CA[@]}" --cert "$CERTS/client.pem" --key "$CERTS/client.key" "$lock" -- echo ran
	$R CONFIG SET tls-protocols "TLSv1.2 TLSv1.3" >/dev/null
	assert_status 0
	assert_output ran
}

@test "a key that others can read is refused" {
	local key=(kind="key file" file="$BATS_TEST_TMPDIR/key")
	cp "$CERTS/client.key" "$BATS_TEST_TMPDIR/key"
	chmod 640 "$BATS_TEST_TMPDIR/key"
	[ "$(id -u)" = 0 ] || fails_at_once 78 unfit "${key[@]}" fault=@open-to-group -- \
		"${CA[@]}" --cert "$CERTS/client.pem" --key "$BATS_TEST_TMPDIR/key"
	chmod 604 "$BATS_TEST_TMPDIR/key"
	fails_at_once 78 unfit "${key[@]}" fault=@open-to-others -- "${CA[@]}" --cert "$CERTS/client.pem" --key "$BATS_TEST_TMPDIR/key"
	assert_equal "$($R EXISTS "netflock:{$lock}")" 0
}

# ------------------------------------------------------------------------------------------------- wrong ports, no luck

@test "a client that goes away while the server writes: no SIGPIPE" {
	try status "${CA[@]}" --connect-timeout 5s "$lock"
	assert_status 0
	terms 1500 100 500
	hold "$lock" "${CA[@]}" $TERMS
	$R CLIENT KILL TYPE normal >/dev/null
	release_holder
	assert_status 0
	assert_free
}

# ------------------------------------------------------------------------------------------------------- loading

assert_linked() { assert_matches "$(readelf -dW "$NETFLOCK")" 'NEEDED.*libssl\.so\.3.*libcrypto\.so\.3'; }

@test "OpenSSL is loaded for rediss:// only" {
	needs_ptrace
	local maps
	# Except after "make WITH_TLS=link".
	if grep -qsx 'WITH_TLS := link' "${NETFLOCK%/*}/given"; then
		assert_linked
		return
	fi
	hold "$lock" -u "$PLAIN"
	maps=$(cat "/proc/$HOLDER/maps")
	release_holder
	[[ $maps != *libssl* && $maps != *libcrypto* ]]
	ldd "$NETFLOCK" >"$BATS_TEST_TMPDIR/ldd" 2>&1 || skip
	! grep -E 'libssl|libcrypto' "$BATS_TEST_TMPDIR/ldd"
}

@test "--version says that there is TLS" {
	try --version
	assert_answered with-tls version~'[34], loaded on demand|[34], linked|[34]\.[0-9.]+, built in'
}

@test "an ELF note tells packaging tools what is loaded" {
	local object=$BATS_TEST_TMPDIR/note.o note=$BATS_TEST_TMPDIR/note
	cc -std=c23 -O2 -I"$HERE/src" -c -o "$object" "$HERE/src/redis/tls/tls_dynamic.c"
	run --separate-stderr readelf -nW "$object"
	assert_matches "$output" 'FDO .*(0x407c0c0a|DLOPEN_METADATA)'
	assert_equal "$stderr" ""
	objcopy --dump-section .note.dlopen="$note" "$object"
	assert_equal "$(tail -c +17 "$note" | tr -d '\0' | jq -c 'map(.soname)')" '[["libcrypto.so.3"],["libssl.so.3"]]'
}

# build_with VALUE: from here on, the test runs a netflock that is built with WITH_TLS=VALUE.
build_with() {
	local b=$BATS_TEST_TMPDIR/b
	mkdir -p "$b/obj"
	# The macro NETFLOCK_TLS and its relatives are the only difference in the flags, so most objects can be reused.
	if [ -d "$HERE/build/obj" ]; then
		cp -r "$HERE/build/obj" "$b"
		grep -rlF --include='*.d' -e "$(cd "$HERE" && grep -rl NETFLOCK_TLS src)" "$b/obj" | sed 's/d$/o/' | xargs -d '\n' rm -f
	fi
	make -s -C "$HERE" -o "$b/flags" VARIANT= B="$b" WITH_TLS="$1" CFLAGS=-O0 "$b/netflock" >"$BATS_TEST_TMPDIR/log" 2>&1 || fail "$(cat "$BATS_TEST_TMPDIR/log")"
	NETFLOCK=$b/netflock
}

# bats test_tags=long
@test "a build that links OpenSSL says so, and speaks TLS" {
	build_with link
	assert_linked
	try --version
	assert_answered with-tls version='3, linked'
	try "${CA[@]}" "$lock" -- echo ran
	assert_status 0
	assert_output ran
	try "$lock" -- echo ran
	assert_status 77
}

# bats test_tags=long
@test "a build without TLS says so, and refuses rediss:// with 78" {
	build_with ''
	try --version
	assert_answered without-tls
	fails_at_once 78 built-without --
	try -u "$PLAIN" "$lock" -- echo ran
	assert_status 0
	try status
	assert_status 78
	assert_stderr_lines 1
}

@test "a small stack suffices for TLS and the key of a client" {
	[ -z "${VARIANT:-}" ] || skip "a sanitizer needs more room than that"
	run --separate-stderr bash -c 'ulimit -s 64 && exec "$@"' - "$NETFLOCK" "${CA[@]}" --cert "$CERTS/client.pem" --key "$CERTS/client.key" \
		"$lock" -- echo ran 3>&- 4>&-
	assert_status 0
	assert_output ran
}

@test "a lock of portalocker is a connection: over TLS, too, another process goes on with it if its keeper is killed" {
	local as=("${CA[@]}" --protocol portalocker)
	terms 2400
	background sleep 1000
	netflock acquire "${as[@]}" $TERMS --pid "$PID" "$lock"
	kill -KILL "$(the_keeper)"
	sleep "$((TTL + 200))e-3"
	try "${as[@]}" -n "$lock" -- true
	assert_status 75
	is_running "$PID" || fail "the script was stopped"
	kill "$PID"
	finish
	try "${as[@]}" -w 5 "$lock" -- true
	assert_status 0
}
