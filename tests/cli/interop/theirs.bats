#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends
# What the libraries' own tests ask of their locks, asked of netflock, beyond protocols.bats and the contract.  Behind "like:" is
# the name of the test in python-redis-lock 4.0.1 (tests/test_redis_lock.py) or redilock 0.5.0.
# shellcheck disable=SC2154,SC2034,SC2086,SC2016
load ../../lib/bats/common
load peers

# --------------------------------------------------------------------------------------------------- python-redis-lock

# like: test_not_usable_timeout, test_invalid_timeout, test_borken_expires
@test "python-redis-lock: times that make no sense are refused" {
	local wrong
	like python-redis-lock
	for wrong in '-n -w 1s' '-w -1' '-w foobar' '-t -1' '-t 0' '--signal-expire 0'; do
		try $AS $wrong "$lock" -- true
		assert_status 64
	done
}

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

# like: test_double_acquire, test_owner_id, test_get_owner_id, test_token
@test "python-redis-lock: a token of one's own choice is what Python sees, and does not let two in" {
	like python-redis-lock
	try acquire -t 30s $AS --token 'cron on db1/é' "$lock"
	assert_output 'cron on db1/é'
	assert_equal "$($R --raw GET "$KEY")" 'cron on db1/é'
	try acquire -t 30s $AS --token 'cron on db1/é' -n "$lock"
	assert_status 75
	peer hold --token 'cron on db1/é'
	assert_stderr_line 'RuntimeError: already acquired.*'
	peer release --token 'cron on db1/é'
	assert_output released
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

# like: test_reset, test_reset_all, test_reset_all_signalizes
@test "python-redis-lock: reset-all frees all its locks, wakes who waits for them, and touches nothing else" {
	local first
	like python-redis-lock
	peer_hold
	first=$PEER
	hold "$lock.2" $AS
	peer_wait
	$R SET "other:$lock" value
	$R RPUSH "lock:list" value
	try reset-all $AS --force
	assert_status 0
	assert_answered reset-all count=2 locks='2 locks'
	wait_until peer_has
	finish "$HOLDER"
	assert_status 76
	peer_end "$first"
	assert_equal "$output" lost
	peer_end
	assert_equal "$output" released
	assert_equal "$($R DEL "other:$lock" lock:list)" 2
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
