#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends,connection early
# --protocol portalocker in a planned failover.  Its locks are subscriptions, which stay behind on the old master.
# shellcheck disable=SC2086,SC2154,SC2034,SC2016
load ../lib/bats/common
load ../lib/bats/process
load ../lib/bats/several

AS='--protocol portalocker'
TOO_LATE="the master changed, and the subscription could not follow in time"

teardown() {
	nodes_end
	common_teardown
}

failover_begins() { [ "$(on x SENTINEL FAILOVER db)" = OK ]; }
fail_over() {
	wait_until failover_begins
	wait_until master_is_not a
}
# subscribed NODE NAME COUNT
subscribed() { [ "$(on "$1" PUBSUB NUMSUB "$2" | tail -n 1)" = "$3" ]; }
assert_busy() {
	try $AS -n "$@" -- echo ran
	assert_status 75
}
assert_undisturbed() {
	release_holder "$1"
	assert_status 0
	assert_equal "$(holder_stderr "$1")" ""
}
assert_stopped() {
	PATIENCE=10 wait_until process_gone "$HOLDER"
	finish "$HOLDER"
	assert_status 76
	assert_holder_said lost why="$1"
}
# The front comes first, or it would continue its keeper.
freeze_holder() {
	FROZEN="$HOLDER $(keeper_of "$HOLDER")"
	kill -STOP $FROZEN
}

@test "SENTINEL FAILOVER: exclusive and shared holders keep their locks, and waiters run after them" {
	local writer reader waiter ran=$BATS_TEST_TMPDIR/ran
	with_replicas
	hold "$lock" $AS -t 10m
	writer=$HOLDER
	hold "$lock.s" $AS -s
	reader=$HOLDER
	hold "$lock.s" $AS -s
	background "$NETFLOCK" $AS "$lock.s" -- touch "$ran"
	waiter=$PID
	wait_until subscribed a "$lock.s" 4

	fail_over
	assert_busy "$lock"
	assert_busy -s "$lock"
	assert_busy "$lock.s"
	wait_until subscribed "$(master)" "$lock.s" 4
	on a CLIENT KILL TYPE pubsub # as the Sentinels do after 10 s
	assert_busy "$lock"

	assert_undisturbed "$writer"
	assert_undisturbed "$reader"
	[ ! -e "$ran" ] || fail "the waiter ran beside a holder"
	assert_undisturbed "$HOLDER"
	finish "$waiter"
	assert_status 0
	try $AS -n "$lock" -- true
	assert_status 0
}

# bats test_tags=long
@test "SENTINEL FAILOVER: a newcomer waits for a holder that is late, which then gets 76 although the lock is free again" {
	local began
	with_replicas
	hold "$lock" $AS
	freeze_holder
	began=$(now)
	fail_over
	try $AS -n --connect-timeout "$(stretch 5000)ms" "$lock" -- true
	assert_status 0
	[ $(($(now) - began)) -ge 2500 ] || fail "the newcomer did not wait"
	kill -CONT $FROZEN
	assert_stopped "$TOO_LATE"
}

# bats test_tags=long
@test "SENTINEL FAILOVER: a Python program is first on the new master, and the command is stopped with 76" {
	local fifo=$BATS_TEST_TMPDIR/fifo url
	with_replicas
	hold "$lock" $AS
	mkfifo "$fifo"
	freeze_holder
	wait_until failover_begins
	wait_until promoted
	url=unix://$NODES_DIR/$(promoted)/s
	NETFLOCK_URL=$url background sh -c 'exec "$@" <>"$0"' "$fifo" /usr/bin/python3 "$TESTS/cli/interop/subscriber.py" 4 hold "$lock"
	wait_for_line "$OUT" ^held
	kill -CONT $FROZEN
	assert_stopped "another client holds it now"
	echo 1<>"$fifo" >&1
	finish "$PID"
}
# The replica that has become a master, a second before the Sentinels say so.
promoted() {
	local name
	for name in b c; do
		if on "$name" ROLE | grep -qx master; then
			echo "$name"
			return
		fi
	done
	return 1
}

# Start the master a and its replica b.  The link $MASTER stands for a name in the DNS, and leads to a.
behind_a_name() {
	node a --repl-diskless-sync-delay 0
	node b --replicaof "$(host a)" "$(port a)"
	wait_until followed_by 1 a
	MASTER=$NODES_DIR/master
	ln -s a/s "$MASTER"
}

# The old master becomes a replica, which passes the holder's own messages on to it.
@test "FAILOVER without Sentinels: the command is stopped with 76, whether the URL has two hosts or a name that moves" {
	local first
	behind_a_name
	terms 3000
	hold "$lock" $AS $TERMS -u "redis://$(addresses a b)"
	first=$HOLDER
	hold "$lock.2" $AS $TERMS -u "unix://$MASTER"
	ln -sf b/s "$MASTER"
	on a FAILOVER
	lock=$lock.2 assert_stopped "$TOO_LATE"
	HOLDER=$first assert_stopped "$TOO_LATE"
}

# A renewal that times out in the pause of a FAILOVER has this effect: the holder never gets a READONLY.  The rival's two
# subscriptions make the count on the new master equal to the holder's own.
@test "a holder that reconnects to a new master under the same name is stopped with 76, with or without a rival there" {
	local alone rivalled frozen
	behind_a_name
	NETFLOCK_URL=unix://$MASTER
	terms 9000
	hold "$lock.alone" $AS $TERMS
	alone=$HOLDER
	hold "$lock" $AS $TERMS
	rivalled=$HOLDER
	freeze_holder
	frozen=$FROZEN
	HOLDER=$alone freeze_holder
	on b REPLICAOF NO ONE
	on a REPLICAOF "$(host b)" "$(port b)"
	wait_until slowly followed_by 1 b
	ln -sf b/s "$MASTER"
	on a CLIENT KILL TYPE normal
	hold "$lock" $AS
	kill -CONT $frozen $FROZEN
	HOLDER=$alone lock=$lock.alone assert_stopped "$TOO_LATE"
	HOLDER=$rivalled assert_stopped "$TOO_LATE"
	assert_undisturbed "$HOLDER"
}

@test "a waiter follows a name that moves while the old master still answers, without a storm of connections" {
	local waiter
	behind_a_name
	NETFLOCK_URL=unix://$MASTER
	hold "$lock" $AS
	background "$NETFLOCK" $AS "$lock" -- true
	waiter=$PID
	wait_until eval 'on a CLIENT LIST | grep -q " name=netflock-$waiter .* sub=1 "'
	on b REPLICAOF NO ONE
	ln -sf b/s "$MASTER"
	on b CONFIG RESETSTAT
	release_holder "$HOLDER" # 76 if it reconnects, as when the release interrupts a reply to a ping
	finish "$waiter"
	assert_status 0
	assert_between "$(on b INFO stats | tr -d '\r' | sed -n 's/^total_connections_received://p')" 1 10 connections
}
