#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends
# A key lock with a chosen token, when a reply or a message comes late and the next holder has chosen the same token.
# shellcheck disable=SC2154,SC2086,SC2034,SC2119  # the helpers set variables; $AS and $TERMS are lists of words
load ../lib/bats/common
load ../lib/bats/process
load ../lib/bats/proxy

AS="--protocol redis-py --token web1 --connect-timeout 1m"

setup() {
	common_setup
	terms 1200
	GO=$BATS_TEST_TMPDIR/go
	background sleep 1000
	SCRIPT=$PID
}
teardown() {
	proxy_end
	kill "$SCRIPT" 2>/dev/null || :
	common_teardown
}

key_exists() { [ "$($R EXISTS "$lock")" = "$1" ]; }
none_of_ours() { [ -z "$(ours)" ]; }
next_holder() { assert_equal "$($R SET "$lock" web1 NX EX 600)" OK; }
# Let the lease of $PID expire, give the key to the next holder, and let the proxy go on.
overtake() {
	wait_until key_exists 1
	wait_until key_exists 0
	next_holder
	touch "$GO"
	finish "$PID"
}

@test "a reply that comes after the lease does not delete the next holder's key" {
	proxy "key_acquire#1 => forward; hold $GO"
	background "$NETFLOCK" -u "$PROXY" $AS $TERMS -n "$lock" -- true
	overtake
	assert_status 75
	key_exists 1
}

@test "a confirmation that comes after the lease does not take the next holder's key for ours" {
	proxy "subscribe#2 => hold $GO; forward"
	background "$NETFLOCK" acquire -u "$PROXY" $AS $TERMS -n --pid "$SCRIPT" "$lock"
	overtake
	assert_status 75
	key_exists 1
}

@test "a keeper that learns late of its script's release leaves the next holder's key alone" {
	proxy
	netflock acquire -u "$PROXY" $AS --pid "$SCRIPT" "$lock"
	kill -STOP "$PROXY_PID"
	netflock release --protocol redis-py "$lock" web1
	next_holder
	kill -CONT "$PROXY_PID"
	wait_until no_keeper
	kill -0 "$SCRIPT"
	key_exists 1
}

@test "the release of the same name and token in another database does not hide a loss" {
	netflock acquire $AS --pid "$SCRIPT" "$lock"
	netflock acquire -t 30s -u "$NETFLOCK_URL?db=1" $AS "$lock"
	netflock release -u "$NETFLOCK_URL?db=1" --protocol redis-py "$lock" web1
	$R DEL "$lock"
	wait_until process_gone "$SCRIPT"
}

@test "a keeper that replaces another one releases the lock, though the first lease is over" {
	proxy
	netflock acquire -u "$PROXY" $AS $TERMS --pid "$SCRIPT" "$lock"
	wait_until asked_at_least key_renew 7
	kill -KILL "$(the_keeper)" "$SCRIPT"
	wait_until none_of_ours
	key_exists 0
}

@test "a release without a reply, after which the key is gone, is no silent success" {
	proxy 'key_release#1 => forward; close'
	try -u "$PROXY" $AS "$lock" -- true
	assert_status 0
	assert_stderr_matches "cannot release the lock: .* it may have been lost"
}
