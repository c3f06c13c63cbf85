#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# Which certificate is accepted from a server whose address a cluster or a Sentinel announces.
# shellcheck disable=SC2154,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/certificates
load ../../lib/bats/several

# The URL names the cluster node a.  The node b has the lock.  The Sentinel s watches the server m.
setup_file() {
	local name
	export CERTS=$BATS_FILE_TMPDIR/certs
	mkdir "$CERTS"
	certificates_ca ca
	certificates_ca stranger
	certificates_make name subjectAltName=DNS:localhost
	certificates_make address subjectAltName=IP:127.0.0.1
	certificates_make elsewhere subjectAltName=DNS:db2.example
	certificates_make unknown subjectAltName=DNS:localhost stranger
	certificates_make expired subjectAltName=DNS:localhost ca 20200101000000Z 20200102000000Z
	common_setup_file
	# The cluster bus has its own connections, which outlast a change of certificates.
	for name in a b; do tls_node "$name" name --cluster-enabled yes --tls-cluster yes; done
	seq 0 8191 | xargs redis-cli -s "$NODES_DIR/a/s" CLUSTER ADDSLOTS
	seq 8192 16383 | xargs redis-cli -s "$NODES_DIR/b/s" CLUSTER ADDSLOTS
	on a CLUSTER MEET 127.0.0.1 "$(port b)"
	tls_node m name
	tls_sentinel s m name
	for name in a b; do wait_until is_ok "$name"; done
}
is_ok() { on "$1" CLUSTER INFO | grep -q cluster_state:ok; }
teardown_file() {
	nodes_end
	common_teardown_file
}
setup() {
	common_setup
	lock=a # in slot 15495
	CA=(--cacert "$CERTS/ca.pem")
	NETFLOCK_URL=rediss://localhost:$(port a)
	SENTINEL=rediss+sentinel://localhost:$(port s)/db
	for name in a b m; do node_shows "$name" name; done
}

runs() {
	try "${CA[@]}" "$@" "$lock" -- echo ran
	assert_equal "$status $output $stderr" "0 ran "
}
# refused NODE FAULT [WORD=VALUE]... -- OPTION...
refused() {
	local node=$1
	take_message "${@:2}"
	try "${CA[@]}" "${ARGS[@]}" "$lock" -- echo ran
	assert_equal "$status $output" "77 "
	assert_said_only lock-not-run trouble=@not-trusted server="$(address "$node")" fault=@"${MESSAGE[0]}" "${MESSAGE[@]:1}"
}

@test "a cluster node may have a certificate for the URL's host name, or for its own address" {
	assert_matches "$(on a EXISTS "netflock:{$lock}")" "^MOVED .* 127.0.0.1:"
	runs
	runs --protocol redis-py
	node_shows b address
	runs
}

@test "status and reset-all reach all nodes under the URL's host name" {
	hold "$lock" "${CA[@]}"
	try status "${CA[@]}"
	assert_status 0
	assert_output_matches "held"
	try reset-all "${CA[@]}" --force
	assert_status 0
	finish "$HOLDER"
	assert_status 76
}

@test "an announced address with a certificate for an unrelated name is refused" {
	node_shows b elsewhere
	refused b for-neither names="'db2.example'" host=127.0.0.1 alias=localhost --
	try status "${CA[@]}"
	assert_status 77
	node_shows m elsewhere
	refused m for-neither names="'db2.example'" host=127.0.0.1 alias=localhost -- -u "$SENTINEL"
}

@test "the URL's host name does not excuse an unknown CA or an expired certificate" {
	node_shows m unknown
	refused m unknown-ca -- -u "$SENTINEL"
	node_shows m expired
	refused m expired -- -u "$SENTINEL"
}

@test "an address in the URL needs a certificate for that address, even beside a host name" {
	refused b for-another names="'localhost'" host=127.0.0.1 -- -u "rediss://$(address b)"
	refused b for-another names="'localhost'" host=127.0.0.1 -- -u "$NETFLOCK_URL,$(address b)"
}

@test "a URL without a host name lends no name to an announced address" {
	node_shows a address
	refused b for-no-address names="'localhost'" host=127.0.0.1 -- -u "rediss://$(address a)"
}

@test "with --sni only that name counts, for announced addresses too" {
	node_shows a elsewhere
	refused b for-another names="'localhost'" host=db2.example -- --sni db2.example
	node_shows b elsewhere
	runs --sni db2.example
}

@test "any host name of a list counts" {
	runs -u "rediss://127.0.0.1:$(free_port),localhost:$(port a)"
	runs -u "rediss+sentinel://127.0.0.1:$(free_port),localhost:$(port s)/db"
}

@test "the master of a Sentinel may have a certificate for the URL's host name, or for its own address" {
	runs -u "$SENTINEL"
	node_shows m address
	runs -u "$SENTINEL"
}

@test "the URL's only host is sent as SNI to an announced address, but a Sentinel's name is not" {
	local mock
	# It shows the certificate "name" only for the SNI localhost, and redirects every script to its own address.
	background python3 -c '
import socketserver, ssl, sys
def context(name):
    c = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    c.load_cert_chain(f"{sys.argv[1]}/{name}.pem", f"{sys.argv[1]}/{name}.key")
    return c
default, named = context("elsewhere"), context("name")
default.sni_callback = lambda s, name, _: setattr(s, "context", named) if name == "localhost" else None
def serve(plain, *_):
    with default.wrap_socket(plain, server_side=True) as s:
        while data := s.recv(65536):
            for request in data.split(b"\r\n*"):
                s.sendall(b"-MOVED 1 127.0.0.1:%d\r\n" % port if b"EVAL" in request else b"+OK\r\n")
                print("script" if b"EVAL" in request else "other", flush=True)
server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), serve)
port = server.server_address[1]
print(port, flush=True)
server.serve_forever()' "$CERTS"
	wait_for_line "$OUT" '[0-9]'
	mock=$(head -n 1 "$OUT")
	try "${CA[@]}" -u "rediss://localhost:$mock" --connect-timeout "$(lasting 300)ms" "$lock" -- true
	assert_status 69
	[ "$(grep -c script "$OUT")" -gt 1 ] || fail "no script came after the redirection: $stderr"
	on s SENTINEL MONITOR mock 127.0.0.1 "$mock" 2
	try "${CA[@]}" -u "${SENTINEL%db}mock" "$lock" -- true
	on s SENTINEL REMOVE mock
	kill "$PID"
	finish
	assert_said_only lock-not-run trouble=@not-trusted fault=@for-neither names="'db2.example'" alias=localhost
}
