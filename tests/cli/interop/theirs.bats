#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends
# What the libraries' own tests ask of their locks, asked of netflock, as far as protocols.bats does not say it.  Behind "like:" is
# the name of the test in python-redis-lock 4.0.1 (tests/test_redis_lock.py), redis-py 4.3.4 (tests/test_lock.py) or redilock 0.5.0.
# shellcheck disable=SC2154,SC2034,SC2086,SC2016
load ../../lib/bats/common
load peers

# --------------------------------------------------------------------------------------------------- python-redis-lock

# like: test_upgrade
@test "python-redis-lock: a lock whose value is no text is a lock, too" {
	like python-redis-lock
	printf '\xd6{\xc93\xe9\xbd,\xdb\xb6\xa8<\x8ax\xd1<\xb9' | $R -x SET "$KEY"
	try $AS -n "$lock" -- true
	assert_status 75
	try status $AS "$lock"
	assert_status 0
	assert_output_line "$lock: held"
	try reset $AS "$lock"
	assert_status 0
	try $AS -n "$lock" -- true
	assert_status 0
}

# like: test_timeout, test_timeout_expire_with_renewal, test_simple_auto_renewal
@test "python-redis-lock: who renews his lock there keeps it, and who waits here gives up in time" {
	like python-redis-lock
	peer_hold --ttl 1 --renew
	try $AS -w 1500ms "$lock" -- true
	assert_status 75
	assert_said gave-up
	peer_end
	assert_equal "$status $output" "0 released"
}

# like: test_timeout_expire, test_expire_without_timeout
@test "python-redis-lock: who waits here for longer than the ttl there gets the lock" {
	like python-redis-lock
	peer_hold --ttl 1
	try $AS -w 30s "$lock" -- true
	assert_status 0
	peer_end
	assert_equal "$output" lost
}

# like: test_expire_less_than_timeout; here it is no mistake, since the ttl does not count while we wait
@test "python-redis-lock: to wait for longer than one's own ttl is fine" {
	like python-redis-lock
	peer_hold
	wait_here -t 2s -w 60s
	peer_end
	finish
	assert_status 0
}

# like: test_not_usable_timeout, test_invalid_timeout, test_borken_expires
@test "python-redis-lock: times that make no sense are refused" {
	local wrong
	like python-redis-lock
	for wrong in '-n -w 1s' '-w -1' '-w foobar' '-t -1' '-t 0' '--signal-expire 0'; do
		try $AS $wrong "$lock" -- true
		assert_status 64
	done
}

# like: test_extend, test_extend_lock_default_expire, test_extend_another_instance
@test "python-redis-lock: who knows the token may renew the lock that Python has" {
	like python-redis-lock
	peer_hold --ttl 10
	try renew $AS -t 100s "$lock" "$(peer_token)"
	assert_status 0
	assert_between "$($R TTL "$KEY")" 11 100 "seconds left"
	peer_end
	assert_equal "$output" released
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

# like: test_extend_lock_without_expire_fail
@test "python-redis-lock: a lock without an end cannot be renewed" {
	like python-redis-lock
	peer_hold
	try renew $AS "$lock" "$(peer_token)"
	assert_status 64
	assert_equal "$($R TTL "$KEY")" -1
	peer_end
	assert_equal "$output" released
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

# like: test_no_overlap, test_no_overlap2
@test "python-redis-lock: of 125 who want it at the same time one has it, then the next one" {
	local i pids=()
	like python-redis-lock
	hold "$lock" $AS
	for i in {1..125}; do
		background "$NETFLOCK" $AS "$lock" -- "$TOOLS/exclusive" "$BATS_TEST_TMPDIR/file" 2
		pids+=("$PID")
	done
	release_holder
	for i in "${pids[@]}"; do
		finish "$i"
		assert_status 0
	done
	assert_equal "$(cat "$BATS_TEST_TMPDIR"/background.*.out | sort | uniq -c | xargs)" "125 began 125 whole"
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

# like: test_add_or_set_locked (Django)
@test "python-redis-lock: two who need the same result compute it once" {
	local i pids=()
	like python-redis-lock
	for i in 1 2; do
		background "$NETFLOCK" $AS "$lock" -- sh -c 'cd "$0" && { [ -e result ] || { echo computed; : >result; }; }' "$BATS_TEST_TMPDIR"
		pids+=("$PID")
	done
	for i in "${pids[@]}"; do finish "$i"; done
	assert_equal "$(cat "$BATS_TEST_TMPDIR"/background.*.out)" computed
}

# ------------------------------------------------------------------------------------------------------------ redis-py

# like: test_lock, test_timeout, test_float_timeout
@test "redis-py: the lock ends when the ttl says so, or never" {
	like redis-py
	hold "$lock" $AS -t 9500ms
	assert_between "$($R PTTL "$KEY")" 1 $((9500 * 13 / 12)) "ms left"
	release_holder
	hold "$lock" $AS -t none
	assert_equal "$($R PTTL "$KEY")" -1 "ms left"
	peer hold --wait 0
	assert_status 75
	release_holder
	assert_equal "$($R EXISTS "$KEY")" 0
}

# like: test_blocking_timeout, test_high_sleep_small_blocking_timeout
@test "redis-py: who gives up does so in time, however seldom he asks" {
	local began
	like redis-py
	peer_hold
	began=$(now)
	try $AS --poll 1h -w 200ms "$lock" -- true
	assert_status 75
	assert_took $(($(now) - began)) 190 "$(stretch 500)" "ms that it waited"
	peer_end
}

# like: test_releasing_unlocked_lock_raises_error, test_releasing_lock_no_longer_owned_raises_error, test_extending_unlocked_lock_raises_error,
# test_extending_lock_no_longer_owned_raises_error, test_reacquiring_lock_no_longer_owned_raises_error, test_lock_error_gives_correct_lock_name
@test "redis-py: what is somebody else's now, or nobody's, is neither renewed nor given back, and the lock is named" {
	local token verb
	like redis-py
	token=$(netflock acquire -t 30s $AS "$lock")
	$R SET "$KEY" theirs
	for verb in renew release; do
		try $verb $AS "$lock" "$token"
		assert_status 1
		assert_said unknown-token
	done
	assert_equal "$($R GET "$KEY")" theirs
	$R DEL "$KEY"
	for verb in renew release; do
		try $verb $AS "$lock" "$token"
		assert_status 1
	done
	assert_equal "$($R EXISTS "$KEY")" 0
}

# like: test_extend_lock, test_extend_lock_replace_ttl, test_extend_lock_float, test_reacquire_lock; here a lease never becomes shorter
@test "redis-py: renew lets the lock last for as long as it says, from now on" {
	local token
	like redis-py
	token=$(netflock acquire $AS -t 10s "$lock")
	try renew $AS -t 20500ms "$lock" "$token"
	assert_status 0
	assert_between "$($R PTTL "$KEY")" 10001 20500 "ms left"
	try renew $AS -t 10s "$lock" "$token"
	assert_status 0
	assert_between "$($R PTTL "$KEY")" 10001 20500 "ms left"
	peer release --token "$token"
	assert_output released
}

@test "redis-py: renew says so if it extends nothing, since nobody told it how long the lock is to last" {
	local token option
	like redis-py
	token=$(netflock acquire $AS -t 2m "$lock")
	try renew $AS "$lock" "$token"
	assert_status 0
	assert_said not-extended
	for option in "-t 1m" "--add 1s" "-t 3m"; do
		try renew $AS $option "$lock" "$token"
		assert_status 0
		assert_silent
	done
	try release $AS "$lock" "$token"
	token=$(netflock acquire -t 30s $AS "$lock")
	try renew $AS "$lock" "$token"
	assert_silent
	try release $AS "$lock" "$token"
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

@test "redilock and redis-py: a lock of the one is a lock of the other" {
	like redilock
	hold "$lock" --protocol redis-py
	peer hold --ttl 30 --wait 0
	assert_status 75
	release_holder
	peer_hold --ttl 30
	try --protocol redis-py -n "$lock" -- true
	assert_status 75
	peer_end
}
