#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=connection
# --if-unreachable: no server answers before the command starts.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/proxy

teardown() {
	proxy_end
	$R CONFIG SET min-replicas-to-write 0 >/dev/null
	common_teardown
}

nowhere() { try -u "unix://$BATS_TEST_TMPDIR/nobody" --connect-timeout 200ms "$@"; }

@test "with run the command runs without the lock, one line says so, and its status comes back" {
	nowhere --if-unreachable run "$lock" -- sh -c 'echo out; exit 5'
	assert_status 5
	assert_output out
	assert_stderr_lines 1
	assert_said without-lock
	# It is no usage error, but whoever runs it must know.
	nowhere -q --if-unreachable run "$lock" -- true
	assert_status 0
	assert_stderr_lines 1
}

@test "what it runs without the lock knows that" {
	NETFLOCK_FENCE=7 NETFLOCK_TOKEN=x nowhere --if-unreachable run "$lock" -- sh -c 'echo "$NETFLOCK_HELD $NETFLOCK_NAME ${NETFLOCK_FENCE-none} ${NETFLOCK_TOKEN-none}"'
	assert_output "0 $lock none none"
}

@test "without the lock --max-runtime, --kill-after and --kill-all hold as ever" {
	local began
	began=$(now)
	nowhere --if-unreachable run -T 100ms -k 100ms "$lock" -- sh -c 'trap "" TERM; while :; do sleep 0.02; done'
	assert_status 124
	assert_took $(($(now) - began)) 400 $((400 + $(stretch 2000))) ms
	nowhere --if-unreachable run --kill-all "$lock" -- sh -c 'sleep 1000 & echo $!'
	assert_status 0
	wait_until process_gone "$output"
}

@test "without the lock the death of one process of ours kills the command, too" {
	background "$NETFLOCK" -u "unix://$BATS_TEST_TMPDIR/nobody" --connect-timeout 100ms --if-unreachable run "$lock" -- \
		sh -c 'sleep 1000 & echo up; wait'
	wait_for_line "$OUT" up
	local tree
	tree=$(process_tree "$PID")
	# The second one is the keeper.
	kill -KILL "$(sed -n 2p <<<"$tree")"
	finish
	assert_status 70
	assert_said_in "$ERR" keeper-killed
	# shellcheck disable=SC2086  # a list of words
	wait_until processes_gone $tree
	background "$NETFLOCK" -u "unix://$BATS_TEST_TMPDIR/nobody" --connect-timeout 100ms --if-unreachable run "$lock" -- \
		sh -c 'sleep 1000 & echo up; wait'
	wait_for_line "$OUT" up
	tree=$(process_tree "$PID")
	kill -KILL "$PID"
	finish
	# shellcheck disable=SC2086
	wait_until processes_gone $tree
}

@test "with wait it waits for the server, within -w" {
	local began
	began=$(now)
	nowhere --if-unreachable wait -w 700ms "$lock" -- true
	assert_status 69
	assert_took $(($(now) - began)) 700 $((700 + $(stretch 800))) ms
	assert_stderr_lines 1
	background "$NETFLOCK" -v -u "unix://$SERVER_DIR/soon" --connect-timeout 100ms --if-unreachable wait "$lock" -- echo ran
	wait_for_line "$ERR" "$(sentence outage)"
	ln -s s "$SERVER_DIR/soon"
	finish
	assert_status 0
	assert_equal "$(cat "$OUT")" ran
	rm "$SERVER_DIR/soon"
}

@test "wait waits for a server that hangs as well, whose connections each have their time" {
	server_stop
	background "$NETFLOCK" -v --connect-timeout 200ms --if-unreachable wait "$lock" -- echo ran
	wait_for_line "$ERR" "$(sentence outage)"
	server_cont
	finish
	assert_status 0
	assert_free
}

@test "with run, an acquire that the hanging server still executes leaves no lock behind" {
	server_stop
	try --connect-timeout 200ms --if-unreachable run "$lock" -- true
	assert_status 0
	server_cont
	server_answers
	wait_until assert_free
}

@test "a busy lock, a refusal and a bad URL are no servers that cannot be reached" {
	hold "$lock"
	try --if-unreachable run -n "$lock" -- echo ran
	assert_status 75
	release_holder
	$R CONFIG SET requirepass secret >/dev/null
	try --if-unreachable run "$lock" -- echo ran
	assert_status 77
	redis-cli -s "$SERVER_DIR/s" -a secret --no-auth-warning CONFIG SET requirepass '' >/dev/null
	try --if-unreachable run -u redis://[ "$lock" -- echo ran
	assert_status 78
	$R SET "netflock:{$lock}" x >/dev/null
	try --if-unreachable run "$lock" -- echo ran
	assert_status 78
	assert_equal "$output" ""
}

@test "a server that answers, but cannot take a lock now, is reached: the command does not run without the lock" {
	local answer
	# A transient error, one that calls for another server, and a redirect that leads nowhere.  unit/redis/test_reply.c has the rest.
	for answer in "LOADING Redis is loading the dataset in memory" "READONLY You can't write against a read only replica." \
		"MOVED 1 127.0.0.1:$(free_port)"; do
		proxy "evalsha => reply -$answer"
		try -u "$PROXY" --connect-timeout 100ms --if-unreachable run "$lock" -- echo ran
		proxy_end
		assert_status 69
		assert_equal "$output" "" "what ran at '$answer'"
		assert_stderr_lines 1
	done
	# Nor is what is no Redis server at all: the address is wrong.
	proxy 'connect => reply HTTP/1.1 400 Bad Request'
	try -u "$PROXY" --connect-timeout 100ms --if-unreachable run "$lock" -- echo ran
	proxy_end
	assert_status 69
	assert_output ""
}

@test "who only accepts and hangs up, as a proxy without its server, has not answered" {
	proxy 'connect => close'
	try -u "$PROXY" --connect-timeout 100ms --if-unreachable run "$lock" -- echo ran
	proxy_end
	assert_status 0
	assert_output ran
}

@test "a server that goes away once it has answered is none that was never there" {
	hold "$lock"
	background "$NETFLOCK" --connect-timeout 200ms --if-unreachable run -w "$(lasting 1500)ms" "$lock" -- echo ran
	wait_for_waiters 1
	server_stop
	finish
	assert_status 69
	assert_equal "$(cat "$OUT")" ""
	server_cont
	release_holder
}
