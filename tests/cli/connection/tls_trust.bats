#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# Which servers the system's trust store accepts: the bundle (SSL_CERT_FILE) and the hashed directory (SSL_CERT_DIR).
# shellcheck disable=SC2154,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/certificates

# The certificates, as $CERTS/NAME.pem.
make_files() {
	certificates_ca ca
	certificates_ca stranger
	certificates_make good subjectAltName=DNS:localhost
	certificates_make foreign subjectAltName=DNS:localhost stranger
	certificates_make expired subjectAltName=DNS:localhost ca 20200101000000Z 20200102000000Z
	certificates_make issuer basicConstraints=critical,CA:true
	certificates_make client extendedKeyUsage=clientAuth issuer
	certificates_make chain subjectAltName=DNS:localhost issuer
	cat issuer.pem >>chain.pem
	openssl x509 -in ca.pem -addreject serverAuth -out rejected.pem
	head -c 300 stranger.pem >truncated.pem
	chmod 600 ./*.key
}

setup_file() {
	export CERTS=$BATS_FILE_TMPDIR/certs
	mkdir "$CERTS"
	cd "$CERTS" || return
	make_files
	tls_setup_file
	export NETFLOCK_URL=rediss://localhost:$TLS_PORT
}
setup() {
	common_setup
	cd "$CERTS" || return
	export SSL_CERT_FILE=$BATS_TEST_TMPDIR/none SSL_CERT_DIR=$BATS_TEST_TMPDIR/none
	server_shows good
	# The server adds the issuers that it finds in this file to its chain, so it must not have "ca".
	server_set tls-auth-clients no tls-ca-cert-file "$CERTS/stranger.pem" tls-protocols "TLSv1.2 TLSv1.3"
	declare -gA SENTENCES=()
}

# bundle NAME,...: set SSL_CERT_FILE to a file that has these, in this order.
bundle() {
	SSL_CERT_FILE=$BATS_TEST_TMPDIR/bundle
	cat ${1//,/.pem }.pem >"$SSL_CERT_FILE"
}
# directory NAME: set SSL_CERT_DIR to a hashed directory that has this.  All tests share it.
directory() {
	SSL_CERT_DIR=$CERTS/hashed.$1
	mkdir -p "$SSL_CERT_DIR"
	cp "$1.pem" "$SSL_CERT_DIR/$(openssl x509 -in "$1.pem" -noout -hash).0"
}

# assert_result RESULT: of a run of "echo ran".
assert_result() {
	local why
	case $1 in
	trusted) assert_equal "$status $output $stderr" "0 ran "; return ;;
	unknown-ca | expired) why=(whose=its "fault=@$1") ;;
	wrong-name) why=(whose=its fault=@for-another) ;;
	issuer-unknown) why=(whose="an issuer's" fault=@unknown-ca) ;;
	issuer-rejected) why=(whose="an issuer's" fault=@does-not-pass why="certificate rejected") ;;
	*) fail "there is no result '$1'"; return ;;
	esac
	: "${SENTENCES[$1]:=$(sentence lock-not-run trouble=@not-trusted server="localhost:$TLS_PORT" "${why[@]}")}"
	assert_status 77 && assert_output "" && assert_stderr_matches "^${SENTENCES[$1]}\$"
}
# gives RESULT [OPTION]...: it does without "try", which takes longer than netflock.
gives() {
	status=0
	output=$("$NETFLOCK" "${@:2}" "$lock" -- echo ran 2>"$BATS_TEST_TMPDIR/stderr" 3>&- 4>&-) || status=$?
	stderr=$(<"$BATS_TEST_TMPDIR/stderr")
	assert_result "$1"
}
# Each line of stdin is a case: the server's certificate, the bundle, the directory ("-": it is missing), and the result.
cases() {
	local server file hashed result shown=good bad=0
	while read -r server file hashed result; do
		[ "$server" = "$shown" ] || server_shows "$server"
		shown=$server SSL_CERT_FILE=$BATS_TEST_TMPDIR/none SSL_CERT_DIR=$BATS_TEST_TMPDIR/none
		[ "$file" = - ] || bundle "$file"
		[ "$hashed" = - ] || directory "$hashed"
		gives "$result" </dev/null || fail "in the case: $server $file $hashed $result" || bad=1
	done
	return $bad
}

# ------------------------------------------------------------------------------------------------------ where CAs are

@test "a CA in the bundle or the directory is trusted, unless the bundle rejects it" {
	cases <<-EOF
		good   stranger,ca  -         trusted
		good   ca           stranger  trusted
		good   stranger     ca        trusted
		good   stranger     stranger  unknown-ca
		good   -            -         unknown-ca
		good   rejected     ca        issuer-rejected
		chain  ca           -         trusted
		chain  -            ca        trusted
		chain  stranger     -         issuer-unknown
	EOF
}

@test "a bundle that is missing, empty, damaged or a directory leaves the directory in use" {
	local file
	for file in none /dev/null truncated.pem hashed.ca ""; do
		echo "SSL_CERT_FILE=$file"
		directory ca
		SSL_CERT_FILE=$file gives trusted
		directory stranger
		SSL_CERT_FILE=$file gives unknown-ca
	done
}

# In TLS 1.2 the handshake waits for the server after the verification, and an error in OpenSSL's queue would end it.
@test "a damaged file in the directory neither fails a handshake nor changes a message" {
	local version
	server_shows chain
	SSL_CERT_DIR=$BATS_TEST_TMPDIR
	cp truncated.pem "$SSL_CERT_DIR/$(openssl x509 -in issuer.pem -noout -hash).0"
	for version in TLSv1.2 TLSv1.3; do
		server_set tls-protocols $version
		SSL_CERT_FILE=ca.pem gives trusted
		SSL_CERT_FILE=truncated.pem gives issuer-unknown
	done
}

@test "a bundle from a pipe serves both connections of a run that waits" {
	hold "$lock" --cacert ca.pem
	SSL_CERT_FILE=/dev/fd/9 background "$NETFLOCK" "$lock" -- echo next 9< <(cat stranger.pem ca.pem)
	wait_for_waiters 1
	wait_until subscriptions_are 2
	release_holder
	finish
	assert_status 0
	assert_equal "$(cat "$OUT" "$ERR")" next
}

@test "a holder still trusts every CA of the bundle when the file is gone" {
	bundle ca,stranger
	terms 1500 100 500
	hold "$lock" $TERMS
	rm "$SSL_CERT_FILE"
	server_shows foreign
	$R CLIENT KILL TYPE normal
	wait_for_renewal
	release_holder "$HOLDER" 5
	assert_status 5
}

@test "a CA of the system does not excuse a wrong name or an expired certificate" {
	SSL_CERT_FILE=ca.pem gives wrong-name --sni db2.example
	directory ca
	gives wrong-name --sni db2.example
	cases <<-EOF
		expired  ca  -   expired
		expired  -   ca  expired
	EOF
}

# ------------------------------------------------------------------------------------------------------------- options

@test "--cacert neither falls back on the system's CAs nor is overruled by them" {
	bundle ca
	directory ca
	gives unknown-ca --cacert stranger.pem
	bundle rejected
	gives trusted --cacert ca.pem
}

@test "--insecure works with a bundle that is missing, is damaged or rejects the CA" {
	gives trusted -q --insecure
	SSL_CERT_FILE=truncated.pem gives trusted -q --insecure
	SSL_CERT_FILE=rejected.pem gives trusted -q --insecure
}
