#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol,connection
# The address leads to another server from now on: a replica was promoted, and the old master lives on as its replica.
# shellcheck disable=SC2086,SC2154,SC2034,SC2016
load ../lib/bats/common
load ../lib/bats/several

setup_file() {
	common_setup_file
	server_tcp
}
setup() {
	common_setup
	# What everybody calls the server: a socket that is moved, as a name or a virtual address would be.
	DB=$BATS_TEST_TMPDIR/db
	ln -s "$SERVER_DIR/s" "$DB"
	export NETFLOCK_URL=unix://$DB
	node second --replicaof 127.0.0.1 "$SERVER_PORT"
	wait_until follows_its_master second
}
teardown() {
	$R REPLICAOF NO ONE >/dev/null
	nodes_end
	common_teardown
}

# The second server is the master now.  KIND of connections to the old one are cut: a Sentinel cuts them all, older ones not
# those that only listen; nobody else cuts any.
fail_over() {
	local kind
	on second REPLICAOF NO ONE >/dev/null
	$R REPLICAOF 127.0.0.1 1 >/dev/null
	ln -sfn "$NODES_DIR/second/s" "$DB"
	for kind; do $R CLIENT KILL TYPE "$kind" >/dev/null; done
}

@test "who waits hears of its turn from the new server, although its subscription to the old one lives on" {
	local began
	hold "$lock"
	background "$NETFLOCK" "$lock" -- true
	wait_for_waiters 1
	fail_over normal
	wait_until listening_at second 2
	began=$(now)
	release_holder
	assert_status 0
	finish
	assert_status 0
	# It asks by itself every 30 s only.
	assert_took $(($(now) - began)) 0 $((1000 + $(stretch 4000))) "ms until the next one ran"
}

@test "nobody cuts the connections: the first refusal leads both of them to the new server" {
	terms 2000 200 200
	hold "$lock" $TERMS
	background "$NETFLOCK" "$lock" -- true
	wait_for_waiters 1
	fail_over
	wait_until listening_at second 2
	release_holder
	assert_status 0
	finish
	assert_status 0
}

@test "a load balancer sends the subscription to another node of a cluster: the waiter subscribes where the lock is" {
	local socket=$BATS_TEST_TMPDIR/balancer balancer
	# Its second connection plays the wrong node.
	background python3 "$TESTS/lib/tools/proxy.py" "$socket" --server "$SERVER_DIR/s" \
		"@2 type => reply -MOVED 1 127.0.0.1:$SERVER_PORT" '@2 subscribe => reply *3\r\n$9\r\nsubscribe\r\n$1\r\nx\r\n:1'
	balancer=$PID
	wait_for_line "$OUT" balancer
	hold "$lock"
	background "$NETFLOCK" -u "unix://$socket" "$lock" -- true
	wait_until subscribers_are 2
	release_holder
	finish
	assert_status 0
	kill "$balancer"
}
subscribers_are() { [ "$($R PUBSUB CHANNELS "netflock:{$lock}:*" | grep -c .)" = "$1" ]; }
