# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# The files of tls_trust.bats, as $CERTS/NAME.pem.  Load certificates first, and call trust_files in $CERTS.

# trust_ca NAME KEY SUBJECT [OPTION]...: a self-signed CA with the key of an existing certificate.
trust_ca() {
	cp "$2.key" "$1.key"
	openssl req -x509 -key "$1.key" -days 30 -subj "$3" -out "$1.pem" "${@:4}"
}

# trust_leaf NAME CA [OPTION]...: a certificate for localhost, with the key of "good".
trust_leaf() {
	cp good.key "$1.key"
	openssl req -x509 -key "$1.key" -days 30 -subj "/CN=$1" -CA "$2.pem" -CAkey "$2.key" -out "$1.pem" \
		-addext basicConstraints=CA:false -addext subjectAltName=DNS:localhost "${@:3}"
}

# trust_expired NAME ORIGINAL ISSUER: the subject and the key of ORIGINAL, in a CA certificate that has expired.
trust_expired() {
	openssl req -new -key "$2.key" -subj "/CN=$2" -out "$1.request"
	openssl ca -batch -notext -config issuer.d/conf -cert "$3.pem" -keyfile "$3.key" -extfile issuer.d/extensions \
		-startdate 20200101000000Z -enddate 20200102000000Z -in "$1.request" -out "$1.pem" 2>"$1.log"
}

# trust_wrap LABEL WIDTH: the DER on stdin as a PEM block.  WIDTH 0 means one line.
trust_wrap() { printf -- '-----BEGIN %s-----\n%s\n-----END %s-----\n' "$1" "$(base64 -w "$2")" "$1"; }
trust_der() { sed /^-----/d "$1.pem" | base64 -d; }

trust_chains() {
	certificates_ca ca
	certificates_ca stranger
	certificates_make good subjectAltName=DNS:localhost
	certificates_make expired subjectAltName=DNS:localhost ca 20200101000000Z 20200102000000Z
	certificates_make issuer basicConstraints=critical,CA:true
	echo 'unique_subject = no' >issuer.d/index.attr
	certificates_make client extendedKeyUsage=clientAuth issuer
	trust_leaf foreign stranger
	trust_leaf no-key-id ca -addext authorityKeyIdentifier=none
	trust_leaf below issuer
	cat below.pem issuer.pem >chain.pem
	cat below.pem issuer.pem ca.pem >whole-chain.pem
	cp good.key chain.key
	cp good.key whole-chain.key
	trust_ca self good /CN=self -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:false
	trust_ca other-self stranger /CN=self -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:false
	trust_ca other-key stranger /CN=ca
	trust_expired ca-expired ca ca
	trust_ca constrained ca /CN=ca -addext 'nameConstraints=critical,permitted;DNS:example.com'
	cat issuer.pem ca.pem >issuer-and-ca.pem
	cat issuer.pem ca-expired.pem >issuer-and-expired.pem
	trust_expired issuer-expired issuer ca
	# OpenSSL 3.0 has no -x509v1, and makes version 1 if there are no extensions.
	trust_ca version-1 ca /CN=ca -config /dev/null -x509v1 2>version-1.log || trust_ca version-1 ca /CN=ca -config /dev/null
	openssl x509 -in ca.pem -addreject serverAuth -out rejected.pem
	openssl x509 -in ca.pem -addtrust serverAuth -out for-servers.pem
	openssl x509 -in ca.pem -addtrust emailProtection -out for-mail.pem
	openssl x509 -in issuer.pem -addreject serverAuth -out issuer-rejected.pem
	openssl x509 -in issuer.pem -addtrust serverAuth -out issuer-trusted.pem
	openssl ca -config expired.d/conf -cert ca.pem -keyfile ca.key -revoke good.pem 2>crl.log
	openssl ca -config expired.d/conf -cert ca.pem -keyfile ca.key -gencrl -crldays 30 -out crl.pem 2>crl.log
	cp stranger.key key.pem
	openssl pkey -in stranger.key -aes128 -passout pass:word -out locked-key.pem
	openssl ec -in stranger.key -aes128 -passout pass:word -out locked-ec-key.pem 2>key.log
}

# Spellings of one subject, and a subject of more than 4 kB.
trust_subjects() {
	local type i long=
	trust_ca root ca '/CN=Test Root'
	trust_leaf by-root root
	trust_ca upper-case ca '/CN=TEST ROOT'
	trust_ca spaces ca '/CN=  Test   Root '
	trust_ca no-space ca /CN=TestRoot
	trust_ca other-field ca '/O=Test Root'
	for type in printable:0x2 teletex:0x4 bmp:0x800; do
		printf '%s\n' '[req]' "string_mask=MASK:${type#*:}" distinguished_name=dn x509_extensions=ca '[dn]' \
			'[ca]' basicConstraints=critical,CA:true >type.conf
		trust_ca "${type%:*}" ca '/CN=Test Root' -config type.conf
	done
	trust_leaf by-bmp bmp
	for ((i = 0; i < 70; i++)); do printf -v long '%s/OU=%060d' "$long" "$i"; done
	trust_ca long ca "$long"
	trust_leaf by-long long
}

# The certificate "ca", written in other ways.
trust_layouts() {
	local width
	for width in 0 1 63 65 76 253 254 255; do trust_der ca | trust_wrap CERTIFICATE "$width" >"width-$width.pem"; done
	trust_der long | trust_wrap CERTIFICATE 0 >long-line.pem
	trust_der ca >der.pem
	{ trust_der ca && echo more; } | trust_wrap CERTIFICATE 64 >bytes-after-der.pem
	sed 's/$/\r/' ca.pem >crlf.pem
	tr '\n' '\r' <ca.pem >cr.pem
	sed 's/$/ \t /' ca.pem >trailing-spaces.pem
	printf %s "$(<ca.pem)" >no-newline.pem
	sed 's/^/  /' ca.pem >indented.pem
	sed '1s/^/  /' ca.pem >indented-begin.pem
	sed '/^-----/!s/^/  /' ca.pem >indented-base64.pem
	sed 's/^/# /' ca.pem >commented.pem
	sed '1s/^/#/' ca.pem >commented-begin.pem
	sed '1s/$/ text/' ca.pem >text-after-begin.pem
	sed 1G ca.pem >empty-first-line.pem
	sed 's/CERTIFICATE/X509 &/' ca.pem >x509-label.pem
	sed 's/CERTIFICATE/TRUSTED &/' ca.pem >trusted-label.pem
	sed 's/CERTIFICATE/certificate/' ca.pem >lower-case-label.pem
	sed 's/CERTIFICATE/SOMETHING/' ca.pem >unknown-label.pem
	sed 's/TRUSTED //' rejected.pem >rejected-unlabelled.pem
}

# What may stand beside a certificate.  The damaged ones are made from "stranger".
trust_neighbours() {
	local i one
	one=$(<stranger.pem)
	for ((i = 0; i < 150; i++)); do echo "$one"; done >many.pem # more than 64 kB
	printf '%s\n' '' '# Issuer: CN=Főtanúsítvány O=Example' '# Label: "ca"' '# SHA1 Fingerprint: 00:11:22' >comment.pem
	printf '%s\n' '' 'Example Root CA' =============== >heading.pem
	openssl x509 -in ca.pem -noout -text >text.pem
	printf '\xef\xbb\xbf' >bom.pem
	printf 'a\0b\n' >nul.pem
	printf '%05000d\n' 0 >long-comment.pem
	printf '#%0253d' 0 >254-bytes.pem
	echo 'not a certificate' >garbage.pem
	: >empty.pem
	sed '3s/^./!/' stranger.pem >bad-base64.pem
	sed '$d' stranger.pem >no-end.pem
	sed 1d stranger.pem >no-begin.pem
	sed '$s/CERTIFICATE/X509 CRL/' stranger.pem >wrong-end.pem
	sed 6d stranger.pem >line-missing.pem
	sed 3G stranger.pem >empty-line.pem
	sed '/^-----/!d' stranger.pem >no-base64.pem
	head -c 300 stranger.pem >truncated.pem
	sed '2s/^M/A/' stranger.pem >bad-der.pem
	# The length, the issuer and the subject are intact; the signature is an OCTET STRING.
	trust_der stranger | python3 -c 'import sys
der = bytearray(sys.stdin.buffer.read())
algorithm = bytes.fromhex("300a06082a8648ce3d040302")
der[der.rindex(algorithm) + len(algorithm)] = 4
sys.stdout.buffer.write(der)' | trust_wrap CERTIFICATE 64 >bad-der-at-end.pem
	sed 3d crl.pem >bad-crl.pem
	sed 3d key.pem >bad-key.pem
}

trust_files() {
	trust_chains
	trust_subjects
	trust_layouts
	trust_neighbours
	chmod 600 ./*.key
}
