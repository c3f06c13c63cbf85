#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends
# What the libraries' own tests ask of their locks, asked of netflock, beyond protocols.bats and the contract.  Behind "like:" is
# the name of the test in python-redis-lock 4.0.1 (tests/test_redis_lock.py) or redilock 0.5.0.
# shellcheck disable=SC2154,SC2034,SC2086,SC2016
load ../../lib/bats/common
load peers

# --------------------------------------------------------------------------------------------------- python-redis-lock

# like: test_extend_another_instance_different_id_fail, test_bogus_release, test_given_id
@test "python-redis-lock: under another token nobody renews it or gives it back, under the same one anybody does" {
	like python-redis-lock
	peer_hold --ttl 100
	try renew $AS -t 1000s "$lock" other
	assert_status 1
	try release $AS "$lock" other
	assert_status 1
	assert_between "$($R TTL "$KEY")" 1 100 "seconds left"
	try release $AS "$lock" "$(peer_token)"
	assert_status 0
	peer_end
	assert_equal "$output" lost
	token=$(netflock acquire -t 30s $AS "$lock")
	peer release --token other
	assert_status 76
	peer release --token "$token"
	assert_status 0
	try release $AS "$lock" "$token"
	assert_status 1
}

# like: test_release_from_nonblocking_leaving_garbage, test_signal_expiration
@test "python-redis-lock: one signal is left behind, however often the lock was given back, and not for long" {
	local i
	like python-redis-lock
	for i in {1..10}; do try $AS -n "$lock" -- true; done
	assert_equal "$($R LLEN "lock-signal:$lock")" 1
	assert_between "$($R PTTL "lock-signal:$lock")" 1 1000 "ms until the signal is gone"
	try $AS --signal-expire 60s "$lock" -- true
	assert_between "$($R PTTL "lock-signal:$lock")" 1001 60000 "ms until the signal is gone"
}

@test "python-redis-lock: a signal lasts as long as a file says, whoever gives the lock back or takes it away" {
	local verb token
	like python-redis-lock
	export NETFLOCK_CONFIG=$BATS_TEST_TMPDIR/conf
	printf '%s\n' "protocol = $PROTOCOL" 'signal-expire = 60s' >"$NETFLOCK_CONFIG"
	for verb in release reset "reset-all --force"; do
		token=$(netflock acquire -t 30s "$lock")
		case $verb in
		release) try release "$lock" "$token" ;;
		reset) try reset "$lock" ;;
		*) try $verb --match "$lock" ;;
		esac
		assert_status 0
		assert_between "$($R PTTL "lock-signal:$lock")" 1001 60000 "ms until the signal of $verb is gone"
	done
}

# ------------------------------------------------------------------------------------------------------------ redilock

# like: test_prepare_lock_validation, test_unlock
@test "redilock: every lock has an end, and a token by which Python can give it back" {
	local token
	like redilock
	try $AS -t none "$lock" -- true
	assert_status 64
	token=$(netflock acquire -t 30s $AS "$lock")
	peer release --token "$token"
	assert_equal "$status $output" "0 released"
}

# like: test_token_lock_name
@test "redilock: a name with a colon is warned about, since Python never gives such a lock back" {
	like redilock
	try -v $AS "a:$lock" -- true
	assert_status 0
	assert_said colon lock="a:$lock"
}
