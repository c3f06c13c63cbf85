#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends
# peer.py sends what python-redis-lock and redilock send, command by command.  These transcripts are what MONITOR shows of the
# real ones (4.0.1 and 0.5.0 with redis-py 4.3.4); A and B are the tokens of the two.
# shellcheck disable=SC2154,SC2034,SC2086
load ../../lib/bats/common
load peers

setup() {
	peers_setup
	background $R MONITOR
	MONITOR=$PID MONITORED=$OUT
	wait_for_line "$MONITORED" OK
}
teardown() {
	kill "$MONITOR"
	common_teardown
}

# What both sent: without what concerns the connection, and the first use of a script; repetitions are one line.
assert_sent() {
	local text
	$R ECHO end >/dev/null
	wait_for_line "$MONITORED" '"end"'
	text=$(sed -nE 's/^[0-9.]+ \[0 (lua)?[^]]*\] /\1 /p' "$MONITORED" |
		grep -vE '^ "(SCRIPT|CLIENT|HELLO|INFO|ECHO)"' | sed -E 's/"[0-9a-f]{40}"/(script)/' | uniq)
	text=${text//"${A:-A}"/A} text=${text//"${B:-B}"/B}
	assert_equal "${text//"$lock"/job}" "$1" "what was sent"
}

@test "python-redis-lock: get, set, sleep on a list for as long as one's own ttl, signal at the end" {
	local first
	PROTOCOL=python-redis-lock
	peer_hold --ttl 50
	A=$(peer_token) first=$PEER
	peer_wait --ttl 60
	peer_end "$first"
	wait_until peer_has
	B=$(peer_token)
	assert_sent ' "GET" "lock:job"
 "SET" "lock:job" "A" "EX" "50" "NX"
 "GET" "lock:job"
 "SET" "lock:job" "B" "EX" "60" "NX"
 "BLPOP" "lock-signal:job" "60"
 "EVALSHA" (script) "2" "lock:job" "lock-signal:job" "A" "1000"
lua "get" "lock:job"
lua "del" "lock-signal:job"
lua "lpush" "lock-signal:job" "1"
lua "pexpire" "lock-signal:job" "1000"
lua "del" "lock:job"
 "SET" "lock:job" "B" "EX" "60" "NX"'
	peer_end
}

@test "python-redis-lock: renew when two thirds of the ttl are over" {
	PROTOCOL=python-redis-lock
	peer_hold --ttl 3 --renew --token A
	wait_for_line "$MONITORED" '"expire"'
	assert_sent ' "GET" "lock:job"
 "SET" "lock:job" "A" "EX" "3" "NX"
 "EVALSHA" (script) "2" "lock:job" "lock-signal:job" "A" "3"
lua "get" "lock:job"
lua "ttl" "lock:job"
lua "expire" "lock:job" "3"'
	peer_end
}

@test "python-redis-lock: a reset signals, too" {
	PROTOCOL=python-redis-lock
	peer_hold --token A
	peer reset --token B
	peer locked
	assert_output no
	peer_end
	assert_equal "$status $output" "76 lost"
	peer_hold --token A
	peer reset-all
	assert_sent ' "GET" "lock:job"
 "SET" "lock:job" "A" "NX"
 "EVALSHA" (script) "2" "lock:job" "lock-signal:job" "B" "1000"
lua "del" "lock-signal:job"
lua "lpush" "lock-signal:job" "1"
lua "pexpire" "lock-signal:job" "1000"
lua "del" "lock:job"
 "EXISTS" "lock:job"
 "EVALSHA" (script) "2" "lock:job" "lock-signal:job" "A" "1000"
lua "get" "lock:job"
 "GET" "lock:job"
 "SET" "lock:job" "A" "NX"
 "EVALSHA" (script) "0"
lua "keys" "lock:*"
lua "del" "lock-signal:job"
lua "lpush" "lock-signal:job" "1"
lua "expire" "lock-signal:job" "1"
lua "del" "lock:job"'
	peer_end
}

@test "redilock: ask again and again, and give it back by what the token says" {
	PROTOCOL=redilock
	peer_hold --ttl 30
	A=$(peer_token)
	assert_matches "$A" "^_LOCK:$lock:[0-9a-f]{32}$" token
	peer hold --ttl 1.5 --token B --wait 0.6
	assert_status 75
	peer_end
	assert_equal "$status $output" "0 released"
	assert_sent ' "PING"
 "SET" "job" "A" "PX" "30000" "NX"
 "PING"
 "SET" "job" "B" "PX" "1500" "NX"
 "EVALSHA" (script) "1" "job" "A"
lua "get" "job"
lua "del" "job"'
}

@test "redilock: a lock whose name has a colon is never given back" {
	PROTOCOL=redilock lock=a:$lock
	peer_hold --ttl 30
	peer_end
	assert_equal "$status $output" "76 lost"
	assert_equal "$($R EXISTS "$lock")" 1
}
