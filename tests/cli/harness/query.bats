#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=harness
# tests/lib/tools/query.c, through which the other tests read the server, agrees with redis-cli.
# shellcheck disable=SC2154,SC2086  # bats sets $status; lists of words
load ../../lib/bats/common

outcome() { "$@" 2>&1 || echo "status $?"; }
assert_agrees() { cmp <(outcome "$TOOLS/query" "$@") <(outcome redis-cli "$@") || fail "$*"; }

@test "query prints each kind of reply as redis-cli does, without starting it" {
	local words
	printf 'a\0b\r\n\xff' | $R -x SET binary
	$R SET empty ''
	for words in PING 'GET '{binary,empty,none} 'EXISTS binary' ROLE 'PUBSUB '{CHANNELS,'NUMSUB a b'} 'INFO keyspace' \
		'CLIENT LIST TYPE pubsub' 'CONFIG GET save' 'KEYS binary' 'KEYS none' 'SET empty a NX' 'PTTL none' FLUSHALL; do
		assert_agrees -s "$SERVER_DIR/s" $words
		PATH=/none "$TOOLS/query" -e -s "$SERVER_DIR/s" $words
	done
}

@test "query leaves errors, options, passwords and other commands to redis-cli" {
	local words
	$R SET text a
	for words in 'ZCARD text' CLIENT '-n 1 GET text' 'ECHO a'; do
		assert_agrees -s "$SERVER_DIR/s" $words
		assert_agrees -e -s "$SERVER_DIR/s" $words
	done
	assert_agrees -s "$SERVER_DIR/none" PING
	REDISCLI_AUTH=wrong assert_agrees -s "$SERVER_DIR/s" PING
}
