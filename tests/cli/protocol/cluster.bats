#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=protocol,connection
# Keys that a cluster has in different slots.
# shellcheck disable=SC2154
load ../../lib/bats/common
load ../../lib/bats/by_hand
load ../../lib/bats/proxy

setup_file() {
	# Without a port of its own, the cluster bus would always listen on 10000.
	common_setup_file --cluster-enabled yes --bind 127.0.0.1 --port "$(free_port)"
	$R CLUSTER ADDSLOTS {0..16383} >/dev/null
	wait_until slots_served
}
teardown() {
	proxy_end
	common_teardown
}
slots_served() { [ "$($R GET x)" = "" ]; }

@test "locks in different slots are refused with a way out, and nothing is held" {
	try --with "$lock.b" "$lock.a" true
	assert_status 78
	assert_said_only slots lock="$lock.a"
	assert_free "$lock.a"
}

@test "a path with a link is locked under NAME alone, silently, and its failed start is recorded" {
	ln -s /dev "$BATS_TEST_TMPDIR/link"
	local path=$BATS_TEST_TMPDIR/link/sync
	hold /dev/sync
	try -n "$path" "$NETFLOCK" status -q "$path"
	assert_status 0
	assert_silent
	run -1 netflock status -q "$path"
	run -1 netflock reset "$path"
	release_holder
	assert_status 0
	run -127 netflock "$path" ./absent
	try history --failed --json "$path"
	assert_equal "$(jq -c 'map([.status, .command])' <<<"$output")" '[[127,"./absent"]]'
}

@test "status finds the lock of another protocol, although the keys that it reads are in different slots" {
	$R SET "lock:$lock" 0cc175b9c0f1b6a831c399e269772661
	by_hand status --io-timeout 1m "$lock"
	assert_said other-protocol protocol=python-redis-lock
}

@test "names that begin with a common tag are in one slot" {
	try --with "{$lock}b" "{$lock}a" -- echo ok
	assert_status 0
	assert_output ok
}

@test "a name that begins with a brace that closes has its keys in different slots: no lock if they are on other nodes" {
	try "}$lock" true
	assert_status 0
	proxy 'evalsha => reply -ERR Script attempted to access a non local key in a cluster node script: 6b1b, on @user_script:1.'
	try -u "$PROXY" "}$lock" true
	assert_status 78
	assert_said_only slots-of-one lock="}$lock"
}

@test "python-redis-lock: its two keys are in one slot if there is a tag in the name, and else nothing runs" {
	try --protocol python-redis-lock "$lock" -- echo ran
	assert_status 78
	assert_output ""
	assert_free "$lock"
	try --protocol python-redis-lock "{$lock}" -- echo ran
	assert_status 0
	assert_output ran
}

@test "nodes that send us from one to the other: one line says so" {
	local port
	port=$(free_port)
	# As a cluster whose nodes have no names to tell: the port alone is another one.
	background python3 "$TESTS/lib/tools/proxy.py" "127.0.0.1:$port" "evalsha => reply -MOVED 7365 :$port"
	wait_for_line "$OUT" :
	try -u "redis://127.0.0.1:$port" --connect-timeout "$(stretch 500)ms" "$lock" true
	kill "$PID"
	assert_status 69
	assert_said_only moved node=":$port"
}

@test "doctor: a cluster of one node has all locks" {
	run --separate-stderr netflock doctor
	assert_status 0
	assert_output_line "ok +server: .*, cluster"
}
