#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# Which certificate is accepted from a server whose address a cluster or a Sentinel announces.
# shellcheck disable=SC2154,SC2030,SC2031,SC2034
load ../../lib/bats/common
load ../../lib/bats/certificates
load ../../lib/bats/several

# The URL names the cluster node a.  The node b has the lock.  The Sentinel s watches the server m.
setup_file() {
	local name
	export CERTS=$BATS_FILE_TMPDIR/certs
	mkdir "$CERTS"
	certificates_ca ca
	certificates_make name subjectAltName=DNS:localhost
	certificates_make address subjectAltName=IP:127.0.0.1
	certificates_make elsewhere subjectAltName=DNS:db2.example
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

@test "with --sni only that name counts, for announced addresses too" {
	node_shows a elsewhere
	refused b for-another names="'localhost'" host=db2.example -- --sni db2.example
	node_shows b elsewhere
	runs --sni db2.example
}
