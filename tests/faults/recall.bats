#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=protocol,connection,releases
# A call that finds no lease lets its holders restore it first (rules.md: a recall).
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../lib/bats/common
load ../lib/bats/process
load ../lib/bats/proxy
load ../lib/bats/rights
load ../lib/bats/several
load ../cli/interop/released

# Such a holder renews only every 10 s by itself.
LONG='-t 10m'

setup() {
	common_setup
	$R FLUSHALL >/dev/null
	IO=$(stretch 2000)
	PATIENT="$LONG --io-timeout ${IO}ms --connect-timeout $((3 * IO))ms"
}
teardown() {
	nodes_end
	common_teardown
}

flush() { $R FLUSHDB >/dev/null; }
evict() { server_evict_until nothing_expires; }
nothing_expires() { ! $R INFO keyspace | grep -q 'expires=[1-9]'; }

# A holder renews as soon as it has subscribed, and that must not be what restores its lock.
have_renewed() {
	netflock status --json "$lock" | jq -e --argjson cluster_ms $((${NODE_TIMEOUT:-0} * 3 / 2)) \
		'[.. | objects | select(.ttl_ms) | .held_ms + .lease_ms > .ttl_ms * 13 / 12 + $cluster_ms + 50] |
			length > 0 and all' >/dev/null
}
hold_idle() {
	hold "$lock" $LONG "$@"
	wait_until have_renewed
}
# A subscriber that never answers: $PID.  Its messages are in $OUT.
subscribe() {
	background redis-cli -s "$SERVER_DIR/s" SUBSCRIBE "netflock:{$lock}"
	wait_for_line "$OUT" subscribe
}

# assert_survives FORGET [OPTION]...: after FORGET, a call with these options is skipped, and the holder ends well.
assert_survives() {
	$1
	try -n $PATIENT "${@:2}" "$lock" -- echo ran
	assert_equal "$status:$output" 75: "after $1, with '${*:2}'"
	release_holder
	assert_status 0
}
# waited [OPTION]...: in $output, how many ms a call takes to acquire the lock.
waited() {
	try "$@" "$lock" -- sh -c 'echo "$NETFLOCK_WAITED_MS"'
	assert_status 0
	assert_stderr ""
}

@test "a running job keeps its lock after a flush or an eviction" {
	local forget first second
	while IFS='|' read -r forget first second; do
		flush
		hold_idle $first
		assert_survives "$forget" $second
	done <<-END
		flush||
		evict||
		flush||-s
		evict|-s|
		flush|--with other|
		evict||--with other
		flush|--schedule @yearly|--schedule @yearly -E 75
	END
}

@test "a call waits for a slow holder of a slot, but a subscriber that never answers refuses no sharer" {
	local first keeper caller
	hold_idle --slots 2
	first=$HOLDER keeper=$(keeper_of "$HOLDER")
	hold_idle --slots 2
	stop_process "$first"
	stop_process "$keeper"
	flush
	background "$NETFLOCK" -n $PATIENT --slots 2 "$lock" -- echo ran
	caller=$PID
	wait_until holder_said restored
	wait_for_scripts 4
	kill -CONT "$keeper"
	kill -CONT "$first"
	finish "$caller"
	assert_status 75
	release_holder "$first"
	assert_status 0
	subscribe
	flush
	waited -n --slots 2 --io-timeout "$(stretch 300)ms"
	release_holder
	assert_status 0
	kill "$PID"
	finish
}

@test "the keepers of a descriptor and of acquire --pid restore their locks too" {
	local form
	for form in 'exec 9>"$0"; "$NETFLOCK" -t 10m 9' '"$NETFLOCK" acquire -t 10m --pid $$ "$0"'; do
		lock=$BATS_TEST_TMPDIR/${#form}
		background sh -c "$form; exec sleep 600" "$lock"
		wait_until have_renewed
		flush
		try -n $PATIENT "$lock" -- true
		assert_status 75
		kill "$PID"
		finish
		netflock "$lock" -- true
	done
}

@test "held, renew and release find a script's lease after a flush, and the lock is free afterwards" {
	local options token command
	while read -r command options; do
		token=$(netflock acquire $LONG --pid $$ $options "$lock" 2>/dev/null </dev/null)
		wait_until have_renewed
		flush
		try "$command" --io-timeout "${IO}ms" "$lock" "$token"
		assert_equal "$status" 0 "$command with '$options': $stderr"
		[ "$command" = release ] || netflock release "$lock" "$token"
		wait_until subscriptions_are 0
		try -n "$lock" -- true
		assert_status 0
	done <<-END
		held
		renew --with other
		release --token chosen
		release -s
	END
}

@test "a recall makes no wrong token valid, and a subscriber that does not answer only delays the refusal" {
	hold_idle
	flush
	try release --io-timeout "${IO}ms" "$lock" wrong
	assert_status 1
	release_holder
	assert_status 0
	subscribe
	flush
	try held --io-timeout "$(stretch 200)ms" "$lock" wrong
	assert_status 1
	kill "$PID"
	finish
}

@test "a reset reaches a holder that the server has forgotten" {
	hold_idle
	flush
	try reset --io-timeout "${IO}ms" "$lock"
	assert_status 0
	finish "$HOLDER"
	assert_status 76
}

@test "a holder subscribes again if the server has lost its subscription without a word" {
	# The proxy confirms the first subscription itself, and so must answer what precedes it.
	proxy 'client#1+ => reply +OK' 'type#1 => reply +none' $'subscribe#1 => reply *1\r\n+subscribe'
	hold "$lock" -u "$PROXY" -t "$(lasting 3000)ms"
	wait_until subscriptions_are 1
	assert_equal "$(asked subscribe)" 2 subscriptions
	release_holder
	assert_equal "$status:$(holder_stderr)" 0:
	proxy_end
}

# The server evicts a lock's keys one by one.  Without its record, the stopped waiter cannot hold the lock back.
@test "a call that finds only a queue waits for the forgotten holder too" {
	local keeper waiter caller key="netflock:{$lock}"
	hold_idle
	keeper=$(keeper_of "$HOLDER")
	background "$NETFLOCK" $PATIENT "$lock" -- true
	waiter=$PID
	wait_for_waiters 1
	stop_process "$waiter"
	stop_process "$HOLDER"
	stop_process "$keeper"
	$R DEL "$key" "$key:waiters"
	$R CONFIG RESETSTAT
	background "$NETFLOCK" -t 1h --io-timeout 5m --connect-timeout 1h "$lock" -- echo ran
	caller=$PID
	wait_until scripts_run_are 2
	flush
	$R PUBLISH "$key" free
	wait_for_scripts 1
	kill -CONT "$keeper" "$HOLDER" "$waiter"
	wait_until holder_said restored
	[ ! -s "$OUT" ]
	release_holder
	assert_status 0
	finish "$waiter"
	finish "$caller"
	assert_equal "$status:$(<"$OUT")" 0:ran
}

@test "a subscriber that does not answer delays one call, and refuses none" {
	local options
	subscribe
	for options in "-n --io-timeout $(stretch 300)ms" "-w $(stretch 1000)ms --io-timeout 1m -t 10m"; do
		flush
		waited $options
		[ "$output" -ge 300 ] || fail "$options: it waited $output ms"
	done
	$R CONFIG RESETSTAT >/dev/null
	netflock acquire -t 1m "$lock" >/dev/null
	assert_equal "$(scripts_run)" 1 "scripts of the next call"
	kill "$PID"
	finish
}

@test "a holder in another database neither refuses a call nor loses its lock" {
	NETFLOCK_URL="$NETFLOCK_URL?db=1" hold_idle
	waited -n --io-timeout "$(stretch 300)ms"
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
}

@test "a new lock costs one script to acquire, also beside a subscriber of all channels" {
	netflock first -- true
	background redis-cli -s "$SERVER_DIR/s" PSUBSCRIBE '*'
	wait_for_line "$OUT" psubscribe
	$R CONFIG RESETSTAT >/dev/null
	netflock acquire -t 1m "$lock" >/dev/null
	assert_equal "$(scripts_run)" 1 scripts
	kill "$PID"
	finish
}

@test "a call that waits behind such a waiter is queued at once" {
	local first
	hold other $LONG
	background "$NETFLOCK" --with other "$lock" -- true
	first=$PID
	wait_for_waiters 1
	background "$NETFLOCK" -t 1h --io-timeout 5m --connect-timeout 1h "$lock" -- true
	wait_for_waiters 2
	release_holder
	finish "$first"
	finish
	assert_status 0
}

@test "a signal ends the wait for a forgotten holder" {
	subscribe
	local subscriber=$PID messages=$OUT
	background "$NETFLOCK" -t 1h --io-timeout 5m --connect-timeout 1h "$lock" -- echo ran
	wait_for_line "$messages" 'free forgotten'
	kill "$PID"
	finish
	assert_equal "$status:$(<"$OUT")" 143:
	assert_free
	kill "$subscriber"
	finish "$subscriber"
}

@test "a scheduled job stays paused after an eviction, also if its pause was stored with an expiry" {
	for writer in current 1.6.0; do
		$R FLUSHALL >/dev/null
		netflock --schedule '* * * * *' "$lock" -- true
		netflock --pause 1d "$lock"
		if [ $writer = 1.6.0 ]; then
			assert_equal "$($R EXPIRE "netflock:{$lock}:freed:#pause" 259200)" 1
			try --schedule '* * * * *' "$lock" -- true
		fi
		evict
		assert_equal "$(netflock status --json "$lock" | jq -r '.. | .health? // empty')" paused "paused by $writer"
	done
}

@test "the manual's ACL user has all that a recall needs" {
	local words
	needs_setting acl-pubsub-default
	mapfile -t words < <(rule nf-run)
	assert_equal "$($R "${words[@]}")" OK
	export REDISCLI_AUTH=PASSWORD
	hold "$lock" $LONG --user nf-run
	unset REDISCLI_AUTH
	wait_until have_renewed
	flush
	REDISCLI_AUTH=PASSWORD try -n $PATIENT --user nf-run "$lock" -- true
	assert_status 75
	release_holder
	assert_status 0
}

@test "a holder of the last release is recalled" {
	use_release
	old hold_idle
	assert_survives flush
}

@test "a waiter of the last release outlasts a recall" {
	use_release
	hold_idle
	old background "$OLD" "$lock" -- echo ran
	wait_for_waiters 1
	assert_survives flush
	finish
	assert_equal "$status:$(<"$OUT")" 0:ran
}

# bats test_tags=long
@test "behind Sentinels, a running job keeps its lock after a flush" {
	with_replicas
	R="on a"
	hold_idle
	assert_survives flush
}

# bats test_tags=long
@test "in a cluster, a running job keeps its lock after a flush, on each node" {
	in_cluster
	for name in a b c; do
		lock=$(lock_of "$name")
		R="on $name"
		hold_idle
		assert_survives flush
	done
}
