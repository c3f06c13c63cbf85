#!/bin/bash
# SPDX-License-Identifier: MIT
# suite: tier=full area=build early limit=600 plain-only long-only namespaces
# "make static": one file that runs where there is nothing else.  In a directory with only that file, a certificate and a
# resolv.conf, which is all the file system it sees, in a network of its own.  Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit 1
export LC_ALL=C
unset NETFLOCK_CONFIG
program=build/static/netflock
. tests/lib/tools/tap.sh

# check TITLE COMMAND...: passes if the command does.
check() {
	"${@:2}" >"$tmp/said" 2>&1
	tap_result $? "$1" "$(<"$tmp/said")"
}
wait_for() { for _ in {1..3000}; do "$@" >"$tmp/waited" 2>&1 && return 0; sleep 0.02; done; cat "$tmp/waited"; return 1; }

# --- outside -------------------------------------------------------------------------------------------------------
if [ "${1:-}" != inside ]; then
	tmp=$(mktemp -d "${TMPDIR:-/tmp}/static.XXXXXX")
	trap 'rm -rf "$tmp"' EXIT
	# Other tests run beside it, and measure time.  "last": a later "make install" must not take this build.
	if ! nice -n 19 make static last=/dev/null >"$tmp/log" 2>&1; then
		tap_result 1 "make static succeeds" "$(tail -n 20 "$tmp/log")"
		tap_finish
	fi
	unshare -rnpf --kill-child bash "$0" inside "$tmp"
	exit
fi

# --- inside --------------------------------------------------------------------------------------------------------
tmp=$2 jail=$2/jail
# OpenSSL 3.5 of Debian 13 is 1.4 MB larger than 3.0.
if "$program" --version | grep -qF 'OpenSSL 3.0.'; then megabytes=4; else megabytes=5; fi
small() { stat "$program" && [ "$(stat -c %s "$program")" -le $((megabytes * 1000000)) ]; }
alone() { ! readelf -lW "$program" | grep INTERP && ! readelf -dW "$program" | grep NEEDED; }
check "it has at most $megabytes MB" small
check "it needs no library and no loader" alone
has_link() { build/static/libexec/netflock/flock --version | grep '^flock from'; }
check "the link for the container has flock's command line" has_link

ip link set lo up
mkdir "$jail" "$tmp/server"
cp "$program" "$jail"
CERTS=$tmp/server
# shellcheck source=tests/lib/bats/certificates.bash
. tests/lib/bats/certificates.bash
certificates_ca ca
certificates_make db 'subjectAltName=DNS:db.example'
cp "$CERTS/ca.pem" "$jail"
mkdir "$jail/etc"
echo 'nameserver 127.0.0.1' >"$jail/etc/resolv.conf"
# A name server that knows one name: each question for an IPv4 address is answered with 127.0.0.1, and no other.
python3 - <<-'EOF' &
	import socket
	s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
	s.bind(("127.0.0.1", 53))
	while True:
	    q, who = s.recvfrom(512)
	    known = q[12:24] == b"\2db\7example\0" and q[24:26] == b"\0\1"
	    answer = b"\xc0\x0c\0\1\0\1\0\0\0\1\0\4\x7f\0\0\1" if known else b""
	    s.sendto(q[:2] + b"\x81\x80\0\1" + (b"\0\1" if known else b"\0\0") + b"\0\0\0\0" + q[12:28] + answer, who)
EOF
bash tests/lib/tools/server.sh "$tmp/server" --tls-port 6390 --tls-cert-file "$CERTS/db.pem" --tls-key-file "$CERTS/db.key" \
	--tls-ca-cert-file "$CERTS/ca.pem" --tls-auth-clients no &

export NETFLOCK_URL=rediss://db.example:6390 SSL_CERT_FILE=/ca.pem
netflock() { chroot "$jail" /netflock "$@"; }
built_in() { netflock --version | grep 'OpenSSL 3.*built in'; }
untrusted() { SSL_CERT_FILE=/none netflock status 2>&1 | grep -i certificate; }
status_of_command() { netflock job -- /netflock no-such-command; [ $? = 64 ]; }
is_held() { netflock status -q "$1"; }
has_waiter() { netflock status --json "$1" | grep '"waiters":1'; }
check "it says what is in it" built_in
check "a name is looked up, TLS is spoken, the certificate is verified" wait_for netflock status
check "a certificate that nobody vouches for is refused" untrusted
# Equivalents of the distributions' files, which are written for other builds of OpenSSL.
mkdir -p "$jail"/etc/{ssl,pki/tls,pki/ca-trust/extracted/pem}
cnf=$jail/etc/ssl/openssl.cnf
start='openssl_conf = init\nconfig_diagnostics = 1\n[init]\nproviders = providers\n%b[providers]\ndefault = on\n%b[on]\nactivate = 1\n'
# shellcheck disable=SC2059
write_cnf() { printf "$start" "$@" >"$cnf"; }
# fedora LINE...: these override the policy.
fedora() {
	write_cnf 'alg_section = evp\nssl_conf = ssl\n[ssl]\nsystem_default = policy\n[policy]\n.include = /etc/policy\n' 'pkcs11 = on\n'
	printf '%s\n' 'CipherString = @SECLEVEL=2:kEECDH:kRSA:kEDH:kPSK:-aDSS:-3DES:!eNULL:!aNULL:-CAMELLIA:-ARIA' \
		'Ciphersuites = TLS_AES_256_GCM_SHA384:TLS_AES_128_CCM_SHA256' 'TLS.MinProtocol = TLSv1.2' 'TLS.MaxProtocol = TLSv1.3' \
		'DTLS.MinProtocol = DTLSv1.2' 'DTLS.MaxProtocol = DTLSv1.2' 'Options = RHNoEnforceEMSinFIPS' \
		'SignatureAlgorithms = ?mldsa44:ECDSA+SHA256:ed25519:rsa_pss_rsae_sha256:RSA+SHA256' \
		'Groups = *?X25519MLKEM768:?x25519_mlkem768/*X25519:secp256r1:ffdhe2048' "$@" \
		'[evp]' 'rh-allow-sha1-signatures = no' >"$jail/etc/policy"
}
speaks() { netflock doctor | grep "tls: $1"; }
refused() { netflock status --connect-timeout 1s 2>&1 | grep "$1"; }
write_cnf '' ''
check "Alpine's openssl.cnf" speaks TLSv1.3
write_cnf 'ssl_conf = ssl\n[ssl]\nsystem_default = policy\n[policy]\nCipherString = DEFAULT:@SECLEVEL=2\n' 'legacy = on\n'
check "Ubuntu's openssl.cnf, with the legacy provider" speaks TLSv1.3
fedora
check "Fedora's openssl.cnf" speaks 'TLSv1.3 with TLS_AES_256_GCM_SHA384'
fedora 'TLS.MaxProtocol = TLSv1.2'
check "its versions count" speaks TLSv1.2
fedora 'SignatureAlgorithms = ?future:RSA+SHA256/rsa_pss_rsae_sha256'
check "the known entries of its lists count" refused 'no TLS with.*handshake failure'
fedora 'Groups = future'
check "a list without a known entry is an error" refused "supports nothing.*'Groups = future'"
fedora 'Ciphersuites = TLS_AES_128_GCM_SHA256'
mv "$cnf" "$jail/etc/pki/tls"
cp "$jail/ca.pem" "$jail/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
by_default() (unset SSL_CERT_FILE && "$@")
check "the policy and the CAs are found in Red Hat's directories" by_default speaks 'TLSv1.3 with TLS_AES_128_GCM_SHA256'
check "SSL_CERT_FILE replaces Red Hat's CAs" untrusted
certificates_ca stranger
cp "$CERTS/stranger.pem" "$jail/etc/ssl/cert.pem"
check "so does /etc/ssl/cert.pem" by_default refused 'unknown CA'
mkdir "$jail/etc/ssl/certs"
mv "$jail/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem" "$jail/etc/ssl/cert.pem"
check "the CAs are found in Alpine's file" by_default speaks TLS
mv "$jail/etc/ssl/cert.pem" "$jail/etc/ssl/certs/$(openssl x509 -in "$CERTS/ca.pem" -noout -hash).0"
check "the CAs are found in Ubuntu's directory" by_default speaks TLS

# The only program there is netflock itself.
check "a command runs" netflock job -- /netflock --version
check "its status comes back" status_of_command
netflock acquire --ttl 1h other >"$tmp/token"
chroot "$jail" /netflock -t 10m job -- /netflock other -- /netflock --version >"$tmp/first" 2>&1 &
first=$!
check "status shows who holds a lock" wait_for is_held job
# Until the command has started, there may be no keeper to release the lock.
check "status shows that its command waits" wait_for has_waiter other
kill -9 "$first"
check "kill -9: the next one runs" netflock -w 5m job -- /netflock --version
tap_finish
