#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# The files of --cacert, --cert and --key change or disappear while netflock runs.
# shellcheck disable=SC2154,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/certificates
load ../../lib/bats/several

# The directories old and new have a CA each, and a client certificate from it.
setup_file() {
	local age
	export CERTS=$BATS_FILE_TMPDIR/certs
	mkdir "$CERTS"
	certificates_ca ca
	certificates_ca next
	certificates_make good subjectAltName=DNS:localhost
	certificates_make renewed subjectAltName=DNS:localhost next
	certificates_make old extendedKeyUsage=clientAuth
	certificates_make issuer basicConstraints=CA:true next
	certificates_make new extendedKeyUsage=clientAuth issuer
	cat "$CERTS/issuer.pem" >>"$CERTS/new.pem"
	for age in old:ca new:next; do
		install -D "$CERTS/${age#*:}.pem" "$CERTS/${age%:*}/ca"
		install "$CERTS/${age%:*}.pem" "$CERTS/${age%:*}/cert"
		install -m 600 "$CERTS/${age%:*}.key" "$CERTS/${age%:*}/key"
	done
	tls_setup_file
	export NETFLOCK_URL=rediss://localhost:$TLS_PORT
}
setup() {
	common_setup
	DIR=$BATS_TEST_TMPDIR/secret
	FILES=(--cacert "$DIR/ca" --cert "$DIR/cert" --key "$DIR/key")
	cp -a "$CERTS/old" "$DIR"
	server_shows good
	server_set tls-ca-cert-file "$CERTS/ca.pem" tls-auth-clients yes
	terms 1500 100 500
}
teardown() {
	nodes_end
	common_teardown
}

# From now on, the server and the old files reject each other.
rotate_server() {
	server_shows renewed
	server_set tls-ca-cert-file "$CERTS/next.pem"
}
disconnect() {
	$R CLIENT KILL TYPE normal >/dev/null
	$R CLIENT KILL TYPE pubsub >/dev/null
}
holder_reconnects() {
	disconnect
	wait_for_renewal
}
holder_ends_well() {
	release_holder "$HOLDER" 5
	assert_status 5
}

@test "a holder and a waiter go on when Kubernetes replaces the CA and the client certificate" {
	rm "$DIR"/*
	ln -s "$CERTS/old" "$DIR/..data"
	ln -s ..data/{ca,cert,key} "$DIR"
	hold "$lock" "${FILES[@]}" $TERMS
	background "$NETFLOCK" "${FILES[@]}" "$lock" -- echo next
	wait_for_waiters 1
	wait_until subscriptions_are 2
	ln -s "$CERTS/new" "$DIR/..data_tmp"
	mv -T "$DIR/..data_tmp" "$DIR/..data"
	rotate_server
	holder_reconnects
	wait_until subscriptions_are 2
	holder_ends_well
	finish
	assert_equal "$status $(cat "$OUT")" "0 next"
	assert_free
}

@test "the keeper of the flock link follows files that the URL names by relative paths" {
	cd "$DIR" || return
	ln -s "$NETFLOCK" flock
	printf 'ttl = %sms\nkill-after = %sms\nio-timeout = %sms\n' "$TTL" "$KILL_AFTER" "$IO_TIMEOUT" >conf
	NETFLOCK_CONFIG=$DIR/conf NETFLOCK_URL="$NETFLOCK_URL?ssl_ca_certs=ca&ssl_certfile=cert&ssl_keyfile=key" \
		background ./flock "$DIR/file" sh -c ': >up; until [ -e done ]; do sleep 0.02; done; exit 5'
	wait_for_file up
	cp "$CERTS"/new/* .
	rotate_server
	disconnect
	lock=$(realpath file) wait_for_renewal
	: >"done"
	finish
	assert_status 5
}

@test "pipes serve all connections of a run: a quorum, a Sentinel, --replace and doctor" {
	local name urls=
	piped() { try "$1" --cacert <(cat "$DIR/ca") --cert <(cat "$DIR/cert") --key <(cat "$DIR/key") "${@:2}"; }
	for name in a b c; do
		tls_node "$name" good --tls-auth-clients yes
		urls+=" rediss://localhost:$(port "$name")"
	done
	piped status -u "${urls# }" "$lock"
	assert_equal "$status $stderr" "0 "
	tls_sentinel s a good --tls-auth-clients yes
	piped run -u "rediss+sentinel://localhost:$(port s)/db" "$lock" -- echo ran
	assert_equal "$status $output $stderr" "0 ran "
	hold "$lock" "${FILES[@]}"
	piped run --replace "$lock" -- echo ran
	assert_equal "$status $output" "0 ran"
	finish "$HOLDER"
	piped doctor
	[[ $output == *TLSv1* && $output != *"cannot use"* ]] || fail "$output"
}
