#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# The ssl_* parameters of redis-py's URLs that have no option, against a real server.
# shellcheck disable=SC2154,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/certificates

setup_file() {
	export CERTS=$BATS_FILE_TMPDIR/certs
	mkdir "$CERTS"
	certificates_all
	tls_setup_file
}
setup() {
	common_setup
	URL=rediss://localhost:$TLS_PORT
	CA=(--cacert "$CERTS/ca.pem")
	server_shows good
	server_set tls-auth-clients no tls-protocols "TLSv1.2 TLSv1.3"
}

encoded() { command jq -sRr @uri "$@"; }
# ca_directory CA: make a hashed directory with only this CA in it, or replace its CA.  Prints its path.
ca_directory() {
	local dir=$BATS_TEST_TMPDIR/cas
	install -D "$CERTS/$1.pem" "$dir/$(openssl x509 -noout -hash -in "$CERTS/$1.pem").0"
	printf %s "$dir" | encoded
}
# runs QUERY [OPTION]...
runs() {
	try -u "$URL?$1" "${@:2}" "$lock" -- echo ran
	assert_equal "$status $output $stderr" "0 ran "
}
# fails STATUS QUERY MESSAGE [WORD=VALUE]... -- [OPTION]...
fails() {
	take_message "${@:3}"
	try -u "$URL?$2" "${ARGS[@]}" "$lock" -- echo ran
	assert_equal "$status $output" "$1 "
	assert_said_only lock-not-run trouble=@"${MESSAGE[0]}" "${MESSAGE[@]:1}"
}

@test "ssl_ca_path and ssl_ca_data name the CAs, unless --cacert does" {
	runs "ssl_ca_path=$(ca_directory ca)"
	runs "ssl_ca_data=$(encoded "$CERTS/stranger.pem" "$CERTS/ca.pem")"
	runs "ssl_ca_data=$(encoded "$CERTS/stranger.pem")" "${CA[@]}"
	fails 77 "ssl_ca_data=$(encoded "$CERTS/ca.pem")" not-trusted fault~'.* an unknown CA .*' -- --cacert "$CERTS/stranger.pem"
}

@test "ssl_ca_path and ssl_ca_data replace the system's CAs" {
	export SSL_CERT_FILE=$CERTS/ca.pem
	fails 77 "ssl_ca_path=$(ca_directory stranger)" not-trusted fault~'.* an unknown CA .*' --
	fails 77 "ssl_ca_data=$(encoded "$CERTS/stranger.pem")" not-trusted fault~'.* an unknown CA .*' --
}

@test "a holder notices that a CA in ssl_ca_path was replaced by one of the same name" {
	mkdir "$CERTS/again"
	CERTS=$CERTS/again certificates_ca ca
	CERTS=$CERTS/again certificates_make good subjectAltName=DNS:localhost
	terms 1500 100 500
	hold "$lock" -u "$URL?ssl_ca_path=$(ca_directory ca)" $TERMS
	ca_directory again/ca
	server_shows again/good
	$R CLIENT KILL TYPE normal
	wait_for_renewal
	release_holder
	assert_status 0
}

@test "ssl_ciphers chooses the cipher of TLS 1.2, but never one without a certificate or encryption" {
	server_set tls-protocols TLSv1.2
	try doctor "${CA[@]}" -u "$URL?ssl_ciphers=ECDHE-ECDSA-AES128-GCM-SHA256"
	assert_output_matches "TLSv1.2 with ECDHE-ECDSA-AES128-GCM-SHA256"
	fails 78 ssl_ciphers=aNULL%3AeNULL%3A%40SECLEVEL%3D0 unusable kind=parameter file=ssl_ciphers --
}

@test "ssl_min_version raises the lowest version, and cannot lower it" {
	local port briefly=(--connect-timeout "$(lasting 300)ms")
	runs ssl_min_version=772 "${CA[@]}"
	server_set tls-protocols TLSv1.2
	runs ssl_min_version=771 "${CA[@]}"
	fails 69 ssl_min_version=772 no-tls -- "${CA[@]}" "${briefly[@]}"
	port=$(free_port)
	background openssl s_server -www -tls1_1 -cipher DEFAULT@SECLEVEL=0 -cert "$CERTS/good.pem" -key "$CERTS/good.key" \
		-accept "127.0.0.1:$port"
	wait_for_line "$OUT" ACCEPT
	URL=rediss://127.0.0.1:$port
	fails 69 "ssl_min_version=769&ssl_ciphers=DEFAULT%40SECLEVEL%3D0" no-tls why~'.*protocol.*' -- "${CA[@]}" "${briefly[@]}"
	kill "$PID"
	finish
}

# policy LINE...: the host's openssl.cnf has these defaults.
policy() {
	export OPENSSL_CONF=$BATS_TEST_TMPDIR/openssl.cnf
	printf '%s\n' openssl_conf=a '[a]' ssl_conf=b '[b]' system_default=c '[c]' "$@" >"$OPENSSL_CONF"
}

@test "the host's MinProtocol is raised, and never lowered" {
	server_set tls-protocols TLSv1.2
	policy MinProtocol=TLSv1.3
	fails 69 '' no-tls why~'.*protocol version' -- "${CA[@]}" --connect-timeout "$(lasting 300)ms"
	fails 69 ssl_min_version=771 no-tls why~'.*protocol version' -- "${CA[@]}" --connect-timeout "$(lasting 300)ms"
	policy MinProtocol=TLSv1
	runs '' "${CA[@]}"
	fails 69 ssl_min_version=772 no-tls why~'.*protocol version' -- "${CA[@]}" --connect-timeout "$(lasting 300)ms"
}

@test "a line of openssl.cnf that OpenSSL ignores is not blamed on a file or a parameter" {
	local client=(--cert "$CERTS/client.pem" --key "$CERTS/client.key") query want
	server_set tls-auth-clients yes
	policy NoSuchCommand=1 MinProtocol=TLSv9
	redis-cli --tls "${CA[@]}" "${client[@]}" -p "$TLS_PORT" PING
	runs '' "${CA[@]}" "${client[@]}"
	runs "ssl_ca_data=$(encoded "$CERTS/ca.pem")" "${client[@]}"
	runs "ssl_ca_path=$(ca_directory ca)" "${client[@]}"
	netflock -u "$URL" --insecure "${client[@]}" "$lock" -- true
	SSL_CERT_FILE=$CERTS/ca.pem runs '' "${client[@]}"
	# Real faults keep their own reason.
	head -c 300 "$CERTS/ca.pem" >"$BATS_TEST_TMPDIR/cut.pem"
	for query in ssl_ciphers=NONE "ssl_ca_certs=$BATS_TEST_TMPDIR/cut.pem" "ssl_ca_certs=$CERTS/ca.key" \
		"ssl_certfile=$CERTS/client.pem&ssl_keyfile=$CERTS/good.key"; do
		OPENSSL_CONF=/dev/null try -u "$URL?$query" "$lock" -- true
		want="78 $stderr"
		try -u "$URL?$query" "$lock" -- true
		assert_equal "$status $stderr" "$want"
	done
}

@test "ssl_include_verify_flags can trust an intermediate CA, and can be strict" {
	certificates_make middle 'basicConstraints=critical,CA:true'
	certificates_make below subjectAltName=DNS:localhost middle
	server_shows below
	fails 77 '' not-trusted -- --cacert "$CERTS/middle.pem"
	runs ssl_include_verify_flags=VERIFY_X509_PARTIAL_CHAIN --cacert "$CERTS/middle.pem"
	SSL_CERT_FILE=$CERTS/middle.pem runs 'ssl_include_verify_flags=[VERIFY_DEFAULT,+VERIFY_X509_PARTIAL_CHAIN]'
	# The CA has no keyUsage.
	server_shows good
	fails 77 ssl_include_verify_flags=VERIFY_X509_STRICT not-trusted -- "${CA[@]}"
}
