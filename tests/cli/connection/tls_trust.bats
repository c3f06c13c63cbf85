#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# Which servers the system's trust store accepts: the bundle (SSL_CERT_FILE) and the hashed directory (SSL_CERT_DIR).
# The expected results are those of SSL_CTX_set_default_verify_paths() in OpenSSL 3.0.  trust.bash makes the files.
# shellcheck disable=SC2154,SC2030,SC2031,SC2086
load ../common
load ../process
load ../certificates
load ../trust

setup_file() {
	export CERTS=$BATS_FILE_TMPDIR/certs
	mkdir "$CERTS"
	cd "$CERTS" || return
	trust_files
	tls_setup_file
	export NETFLOCK_URL=rediss://localhost:$TLS_PORT
}
setup() {
	common_setup
	cd "$CERTS" || return
	export SSL_CERT_FILE=$BATS_TEST_TMPDIR/none SSL_CERT_DIR=$BATS_TEST_TMPDIR/none
	server_shows good
	# The server adds the issuers that it finds in this file to its chain, so it must not have "ca".
	server_set tls-auth-clients no tls-ca-cert-file "$CERTS/stranger.pem"
	declare -gA SENTENCES=()
	UNDER=() # a command that starts netflock
}

# bundle NAME,...: set SSL_CERT_FILE to a file that has these, in this order.
bundle() {
	SSL_CERT_FILE=$BATS_TEST_TMPDIR/bundle
	cat ${1//,/.pem }.pem >"$SSL_CERT_FILE"
}
# directory NAME,...: set SSL_CERT_DIR to a hashed directory that has these.  All tests share it.
directory() {
	local name hash i
	SSL_CERT_DIR=$CERTS/hashed.$1
	[ ! -d "$SSL_CERT_DIR" ] || return 0
	mkdir "$SSL_CERT_DIR"
	for name in ${1//,/ }; do
		hash=$(openssl x509 -in "$name.pem" -noout -hash)
		for ((i = 0; ; i++)); do [ -e "$SSL_CERT_DIR/$hash.$i" ] || break; done
		cp "$name.pem" "$SSL_CERT_DIR/$hash.$i"
	done
}

# assert_result RESULT: of a run of "echo ran".
assert_result() {
	local why
	case $1 in
	trusted) assert_equal "$status $output $stderr" "0 ran "; return ;;
	unknown-ca | expired | self-signed) why=(whose=its "fault=@$1") ;;
	wrong-name) why=(whose=its fault=@for-another) ;;
	bad-signature) why=(whose=its fault=@does-not-pass why="certificate signature failure") ;;
	not-permitted) why=(whose=its fault=@does-not-pass why="permitted subtree violation") ;;
	issuer-unknown) why=(whose="an issuer's" fault=@unknown-ca) ;;
	issuer-expired) why=(whose="an issuer's" fault=@expired) ;;
	issuer-rejected) why=(whose="an issuer's" fault=@does-not-pass why="certificate rejected") ;;
	root-unknown) why=(whose="an issuer's" fault="belongs to an unknown CA (--cacert names one)") ;;
	*) fail "there is no result '$1'"; return ;;
	esac
	: "${SENTENCES[$1]:=$(sentence lock-not-run trouble=@not-trusted server="localhost:$TLS_PORT" "${why[@]}")}"
	assert_status 77 && assert_output "" && assert_stderr_matches "^${SENTENCES[$1]}\$"
}
# gives RESULT [OPTION]...: it does without "try", which takes longer than netflock.
gives() {
	status=0
	output=$("${UNDER[@]}" "$NETFLOCK" "${@:2}" "$lock" -- echo ran 2>"$BATS_TEST_TMPDIR/stderr" 3>&- 4>&-) || status=$?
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

@test "a CA is trusted wherever it is in the bundle or the directory" {
	cases <<-EOF
		good  ca,many           -            trusted
		good  stranger,ca,root  -            trusted
		good  many,ca           -            trusted
		good  ca,ca             -            trusted
		good  ca                stranger     trusted
		good  stranger          ca           trusted
		good  ca                ca           trusted
		good  stranger          stranger     unknown-ca
		good  -                 -            unknown-ca
	EOF
}

@test "a bundle that is missing, empty, garbage or a directory leaves the directory in use" {
	local file
	for file in none empty.pem garbage.pem der.pem /dev/null hashed.ca ""; do
		echo "SSL_CERT_FILE=$file"
		directory ca
		SSL_CERT_FILE=$file gives trusted
		directory stranger
		SSL_CERT_FILE=$file gives unknown-ca
	done
}

@test "a bundle that I may not read is ignored" {
	[ "$UID" != 0 ] || UNDER=(setpriv "--bounding-set=-dac_override,-dac_read_search" --inh-caps=-all --)
	bundle ca
	chmod 0 "$SSL_CERT_FILE"
	gives unknown-ca
	directory ca
	gives trusted
}

@test "one variable works when the other is empty or not set" {
	SSL_CERT_FILE='' SSL_CERT_DIR='' gives unknown-ca
	SSL_CERT_FILE=ca.pem SSL_CERT_DIR='' gives trusted
	directory ca
	unset SSL_CERT_FILE
	gives trusted
	unset SSL_CERT_DIR
	SSL_CERT_FILE=ca.pem gives trusted
}

@test "SSL_CERT_DIR may list several directories, and the first that has the subject decides" {
	local name
	for name in ca stranger other-key; do directory $name; done
	SSL_CERT_DIR=hashed.ca:hashed.stranger gives trusted
	SSL_CERT_DIR=:none::hashed.stranger:hashed.ca: gives trusted
	SSL_CERT_DIR=none:hashed.stranger gives unknown-ca
	SSL_CERT_DIR=hashed.ca:hashed.other-key gives trusted
	SSL_CERT_DIR=hashed.other-key:hashed.ca gives unknown-ca
}

@test "a file in the directory counts only under its hashed name" {
	local hash
	hash=$(openssl x509 -in ca.pem -noout -hash)
	SSL_CERT_DIR=$BATS_TEST_TMPDIR
	cp ca.pem "$SSL_CERT_DIR"
	gives unknown-ca
	ln -s ca.pem "$SSL_CERT_DIR/$hash.0"
	gives trusted
}

@test "SSL_CERT_DIR may name a file, and its files may be DER or have a gap in their numbers, if OpenSSL allows it" {
	local hash
	hash=$(openssl x509 -in ca.pem -noout -hash)
	SSL_CERT_DIR=$CERTS/ca.pem agrees_with_openssl
	SSL_CERT_DIR=$BATS_TEST_TMPDIR
	cp der.pem "$SSL_CERT_DIR/$hash.0"
	agrees_with_openssl
	rm "$SSL_CERT_DIR/$hash.0"
	cp ca.pem "$SSL_CERT_DIR/$hash.1"
	agrees_with_openssl
}
# For cases that depend on the version: OpenSSL 3.0.19 trusts these, and 3.5.9 does not.
agrees_with_openssl() { if openssl verify good.pem; then gives trusted; else gives unknown-ca; fi; }

@test "the bundle may be a pipe" {
	SSL_CERT_FILE=/dev/fd/9 gives trusted 9< <(cat many.pem ca.pem)
	SSL_CERT_FILE=/dev/stdin gives trusted < <(cat ca.pem)
	SSL_CERT_FILE=/dev/fd/9 gives unknown-ca 9< <(cat stranger.pem)
	directory ca
	SSL_CERT_FILE=/dev/fd/9 gives issuer-rejected 9< <(cat rejected.pem)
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

# ------------------------------------------------------------------------------------------- the format of the bundle

@test "text between the certificates is ignored" {
	cases <<-EOF
		good  comment,stranger,comment,ca,comment  -  trusted
		good  heading,stranger,heading,ca          -  trusted
		good  text,ca                              -  trusted
		good  long-comment,ca                      -  trusted
		good  nul,ca                               -  trusted
		good  bom,ca                               -  trusted
		good  stranger,bom,ca                      -  trusted
		good  comment,bom,ca                       -  unknown-ca
	EOF
}

@test "line lengths, line ends and spaces may vary" {
	# OpenSSL reads 254 bytes at a time, and takes the rest of a longer line for a new one.
	cases <<-EOF
		good     254-bytes,ca         -  trusted
		good     crlf                 -  trusted
		good     cr                   -  unknown-ca
		good     trailing-spaces      -  trusted
		good     indented-base64      -  trusted
		good     empty-first-line     -  trusted
		good     stranger,no-newline  -  trusted
		good     no-newline,stranger  -  unknown-ca
		good     width-0              -  trusted
		good     width-1              -  trusted
		good     width-63             -  trusted
		good     width-65             -  trusted
		good     width-76             -  trusted
		good     width-253            -  trusted
		good     width-254            -  trusted
		good     width-255            -  trusted
		by-long  long-line            -  trusted
	EOF
}

@test "a certificate whose BEGIN line is indented or commented out is skipped" {
	cases <<-EOF
		good  indented             -  unknown-ca
		good  indented-begin       -  unknown-ca
		good  commented            -  unknown-ca
		good  commented-begin      -  unknown-ca
		good  text-after-begin     -  unknown-ca
		good  indented,ca          -  trusted
		good  commented,ca         -  trusted
		good  commented-begin,ca   -  trusted
	EOF
}

@test "the bundle may have other labels, keys and a CRL, which is not consulted" {
	cases <<-EOF
		good  x509-label         -  trusted
		good  trusted-label      -  trusted
		good  bytes-after-der    -  trusted
		good  lower-case-label   -  unknown-ca
		good  unknown-label      -  unknown-ca
		good  unknown-label,ca   -  trusted
		good  crl,ca             -  trusted
		good  key,ca,key         -  trusted
		good  locked-key,ca      -  trusted
		good  locked-ec-key,ca   -  trusted
	EOF
}

@test "one damaged block makes the whole bundle unused" {
	cases <<-EOF
		good  bad-base64,ca           -   unknown-ca
		good  ca,bad-base64           -   unknown-ca
		good  no-end,ca               -   unknown-ca
		good  ca,no-end               -   unknown-ca
		good  line-missing,ca         -   unknown-ca
		good  ca,line-missing         -   unknown-ca
		good  bad-der,ca              -   unknown-ca
		good  ca,bad-der              -   unknown-ca
		good  ca,many,bad-der-at-end  -   unknown-ca
		good  ca,truncated            -   unknown-ca
		good  ca,wrong-end            -   unknown-ca
		good  ca,empty-line           -   unknown-ca
		good  ca,no-base64            -   unknown-ca
		good  ca,bad-crl              -   unknown-ca
		good  ca,bad-key              -   unknown-ca
		good  no-begin,ca             -   trusted
		good  ca,bad-der              ca  trusted
		good  rejected,bad-der        ca  trusted
		good  other-key,truncated     ca  trusted
	EOF
}

# ------------------------------------------------------------------------------------ several CAs with the same subject

@test "the trust settings in the bundle override those in the directory" {
	cases <<-EOF
		good   for-servers          -         trusted
		good   for-mail             ca        issuer-rejected
		good   rejected             ca        issuer-rejected
		good   -                    rejected  issuer-rejected
		good   ca                   rejected  trusted
		good   rejected,ca          -         issuer-rejected
		good   ca,rejected          -         trusted
		good   rejected-unlabelled  -         trusted
		chain  issuer-rejected      ca        issuer-rejected
		chain  rejected             ca        issuer-rejected
		below  issuer-trusted       -         trusted
	EOF
}

@test "a CA in the bundle hides one with the same subject and another key in the directory" {
	cases <<-EOF
		good       other-key     ca            unknown-ca
		good       ca            other-key     trusted
		good       other-key,ca  -             trusted
		good       ca,other-key  -             trusted
		good       -             other-key,ca  trusted
		no-key-id  other-key     ca            bad-signature
		no-key-id  ca            other-key     trusted
		no-key-id  other-key,ca  -             bad-signature
		no-key-id  ca,other-key  -             trusted
	EOF
}

@test "an expired CA in the bundle hides its renewed copy in the directory, but not in the bundle" {
	cases <<-EOF
		good   ca-expired         ca             issuer-expired
		good   ca                 ca-expired     trusted
		good   ca-expired,ca      -              trusted
		good   ca,ca-expired      -              trusted
		good   -                  ca-expired,ca  trusted
		chain  issuer-expired     ca             issuer-expired
	EOF
}

@test "a root that shares a file of the directory with an intermediate does not hide the bundle's" {
	cases <<-EOF
		below  stranger     issuer-and-ca       trusted
		below  ca           issuer-and-expired  trusted
		below  constrained  issuer-and-ca       not-permitted
	EOF
}

# ------------------------------------------------------------------------------------------------- chains and subjects

@test "an intermediate may come from the server, the bundle or the directory, but needs its root" {
	cases <<-EOF
		chain        ca         -          trusted
		chain        -          ca         trusted
		chain        stranger   -          issuer-unknown
		whole-chain  ca         -          trusted
		whole-chain  stranger   -          root-unknown
		below        ca         ca         unknown-ca
		below        ca,issuer  -          trusted
		below        issuer     ca         trusted
		below        ca         issuer     trusted
		below        -          ca,issuer  trusted
		below        issuer     -          issuer-unknown
	EOF
}

@test "the server's own certificate is enough only if it is self-signed" {
	cases <<-EOF
		good  good           -     unknown-ca
		self  stranger,self  -     trusted
		self  -              self  trusted
		self  ca             -     self-signed
		self  other-self     self  self-signed
	EOF
}

@test "a CA may have version 1, or a very long subject" {
	cases <<-EOF
		good     stranger,version-1  -          trusted
		good     -                   version-1  trusted
		by-long  stranger,long       -          trusted
		by-long  -                   long       trusted
		by-long  ca                  -          unknown-ca
	EOF
}

@test "string type, case and extra spaces do not matter in the subject of a CA" {
	cases <<-EOF
		by-root  printable    -       trusted
		by-root  teletex      -       trusted
		by-root  bmp          -       trusted
		by-root  upper-case   -       trusted
		by-root  spaces       -       trusted
		by-root  -            spaces  trusted
		by-root  no-space     -       unknown-ca
		by-root  other-field  -       unknown-ca
		by-bmp   root         -       trusted
	EOF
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

@test "the system's CAs complete the chain of my client certificate, also with --insecure" {
	local insecure client=(--cert client.pem --key client.key)
	server_set tls-auth-clients yes tls-ca-cert-file "$CERTS/ca.pem"
	for insecure in "" --insecure; do
		directory ca
		bundle stranger,issuer
		gives trusted -q "${client[@]}" $insecure
		bundle ca
		try "${client[@]}" $insecure "$lock" -- echo ran
		assert_status 77
		assert_said lock-not-run trouble=@refuses-ours why~'.*unknown ca'
		directory issuer
		gives trusted -q "${client[@]}" $insecure
	done
}
