#!/bin/bash
# SPDX-License-Identifier: MIT
# Make the benchmark's certificates, and a copy of the system trust store that also trusts its CA.
# usage: certificates.sh DIR
#
#   ca.pem                   the CA
#   server.pem, server.key   the server's certificate, for localhost
#   bundle.pem               for SSL_CERT_FILE: the system's bundle, followed by the CA
set -eu
CERTS=$1
# shellcheck source=tests/lib/bats/certificates.bash
. "$(dirname "$0")/../../lib/bats/certificates.bash"

system=$(openssl version -d | cut -d '"' -f 2)/cert.pem
if [ ! -s "$system" ]; then
	echo "$system: the system's CA bundle is missing (Debian: ca-certificates)" >&2
	exit 1
fi
certificates_ca ca
certificates_make server subjectAltName=DNS:localhost
cd "$CERTS"
cat "$system" ca.pem >bundle.pem
