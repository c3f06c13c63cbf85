#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# The second connection of a run resumes the TLS session of the first.
# shellcheck disable=SC2154,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/certificates

setup_file() {
	export CERTS=$BATS_FILE_TMPDIR/certs
	mkdir "$CERTS"
	certificates_ca ca
	certificates_make good subjectAltName=DNS:localhost
	certificates_make client extendedKeyUsage=clientAuth
	chmod 600 "$CERTS"/*.key
	tls_setup_file
}
teardown() {
	[ -z "${PROXY:-}" ] || kill "$PROXY"
	common_teardown
}

# start_proxy VERSION: TLS has the options that lead through it.
start_proxy() {
	background python3 -B "$TESTS/lib/tools/tls_proxy.py" "$SERVER_DIR/s" "$CERTS/good.pem" "$CERTS/good.key" "$1"
	PROXY=$PID HANDSHAKES=$OUT
	wait_for_line "$HANDSHAKES" '^[0-9]'
	TLS=(-u "rediss://localhost:$(head -n 1 "$HANDSHAKES")" --cacert "$CERTS/ca.pem")
}
handshakes() { tail -n +2 "$HANDSHAKES" | head -n "$1" | paste -sd ' '; }

has_handshakes() { [ "$(wc -l <"$HANDSHAKES")" -gt "$1" ]; }

@test "a waiter's subscription resumes the session, with TLS 1.2" {
	start_proxy TLSv1_2
	hold "$lock"
	background "$NETFLOCK" "${TLS[@]}" "$lock" -- echo ran
	wait_until has_handshakes 2
	assert_equal "$(handshakes 2)" "full resumed"
	release_holder
	finish
	assert_equal "$status $(cat "$OUT")" "0 ran"
}

@test "with TLS 1.3 a subscription resumes the session, but after a lost connection the certificate is verified again" {
	start_proxy TLSv1_3
	terms 3000 100 1000
	hold "$lock" "${TLS[@]}" $TERMS
	wait_until subscriptions_are 1
	$R CLIENT KILL TYPE pubsub >/dev/null
	wait_until subscriptions_are 1
	$R CLIENT KILL TYPE normal >/dev/null
	wait_until has_handshakes 4
	assert_equal "$(handshakes 4)" "full resumed full full"
	release_holder
	assert_status 0
}

@test "a server that fails every resumption gets a full handshake, without a warning" {
	server_set tls-auth-clients yes tls-session-caching no
	TLS=(-u "rediss://localhost:$TLS_PORT" --cacert "$CERTS/ca.pem" --cert "$CERTS/client.pem" --key "$CERTS/client.key")
	hold "$lock" "${TLS[@]}"
	wait_until subscriptions_are 1
	release_holder
	assert_equal "$status $(holder_stderr)" "0 "
}
