#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol,connection early
# Replies that are lost or late: a proxy between netflock and the server takes them away.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2314,SC2251,SC2086
load ../lib/bats/common
load ../lib/bats/proxy

teardown() {
	proxy_end
	common_teardown
}

@test "the reply to the first request is lost with its connection: netflock asks again and has the lock" {
	proxy 'acquire#1 => forward; close'
	try -u "$PROXY" "$lock" -- echo ran
	assert_status 0
	assert_output ran
	assert_equal "$stderr" ""
	# By its id the server knew that the lock was its own.
	assert_equal "$(asked acquire) $(asked release)" "2 1"
	assert_free
}

@test "the reply to the first request never comes: 69 in time, and no lock is left behind" {
	local began
	proxy 'acquire#1 => forward; mute'
	began=$(now)
	try -u "$PROXY" --connect-timeout 300ms "$lock" -- echo ran
	assert_status 69
	assert_output ""
	assert_took $(($(now) - began)) 300 $((300 + $(stretch 200))) ms
	assert_said_only lock-not-run trouble=@no-reply
	wait_until lock_is_free
	try -n "$lock" -- true
	assert_status 0
}

@test "TERM while the reply to the first request is outstanding: nothing is left behind" {
	proxy 'acquire#1 => forward; mute'
	background "$NETFLOCK" -u "$PROXY" "$lock" -- true
	wait_until lock_is_held
	kill "$PID"
	finish
	assert_status 143
	wait_until lock_is_free
}

# For a first reply that comes after the lease's time: by default it is waited for for 5 s, however long the lease.
patient_terms() {
	terms "$@"
	TERMS+=" --connect-timeout $((TERM_AT * 2 + 5000))ms"
}

@test "a reply that comes too late for the lease: the command is not started, and the lock is given back" {
	patient_terms 1600 100 100
	proxy "acquire#1 => forward; delay $((TERM_AT + 60))" 'acquire#2+ => reply -LOADING'
	try -u "$PROXY" -n $TERMS "$lock" -- echo ran
	assert_status 69
	assert_output ""
	assert_stderr_lines 1
	wait_until lock_is_free
}

@test "a lock whose grant came too late is given back long before it would run out" {
	local began
	patient_terms 6000 3600 100
	proxy "acquire#1 => forward; delay $((TERM_AT + 120))" 'acquire#2+ => reply -LOADING'
	background "$NETFLOCK" -u "$PROXY" -w $((TERM_AT * 2))ms $TERMS "$lock" -- echo ran
	wait_until asked_at_least acquire 2
	began=$(now)
	wait_until lock_is_free
	assert_took $(($(now) - began)) 0 "$(stretch 1500)" ms
	finish
	assert_status 69
	assert_equal "$(cat "$OUT")" ""
}

@test "a reply that comes too late for the lease, then one in time: the command runs under a lock of its own" {
	patient_terms 1600 100 100
	proxy "acquire#1 => forward; delay $((TERM_AT + 60))"
	try -u "$PROXY" $TERMS "$lock" -- sh -c 'echo $NETFLOCK_TOKEN; '"$R"' --raw get netflock:{$NETFLOCK_NAME} | head -1 | cut -d" " -f7'
	assert_status 0
	assert_equal "$(sed -n 2p <<<"$output")" "$(head -1 <<<"$output")" holder
	assert_free
}

@test "after a grant that came too late netflock asks under another token: a late release cannot hit it" {
	local first
	patient_terms 1600 100 100
	proxy "acquire#1 => forward; delay $((TERM_AT + 60))"
	background "$NETFLOCK" -u "$PROXY" $TERMS "$lock" -- sh -c 'echo "$NETFLOCK_TOKEN"'
	wait_until lock_is_held
	first=$(lock_text | lock_word 7)
	finish
	assert_status 0
	assert_matches "$(cat "$OUT")" '^.{22,}$'
	[ "$(cat "$OUT")" != "$first" ]
}

@test "the confirmation of a grant comes too late: the command is not started under it, but under a later one" {
	hold "$lock"
	terms 1800 0 900
	proxy "acquire#3 => forward; delay $((TTL - 100))"
	background "$NETFLOCK" -u "$PROXY" $TERMS "$lock" -- echo ran
	wait_for_waiters 1
	release_holder
	finish
	assert_status 0
	assert_equal "$(cat "$OUT")" ran
	assert_equal "$(cat "$ERR")" ""
	[ "$(asked acquire)" -ge 4 ]
	assert_free
}

@test "the reply to the confirmation is lost: the waiter asks again and runs once" {
	hold "$lock"
	proxy 'renew#1 => forward; close'
	background "$NETFLOCK" -u "$PROXY" "$lock" -- echo ran
	wait_for_waiters 1
	release_holder
	finish
	assert_status 0
	assert_equal "$(cat "$OUT")" ran
	assert_equal "$(cat "$ERR")" ""
	assert_free
}

@test "the connection breaks during a renewal: the next one is in time, and nobody needs to know" {
	proxy 'renew#2 => forward; close'
	terms 1500 100 150
	hold "$lock" -u "$PROXY" $TERMS
	wait_until asked_at_least renew 4
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
	assert_free
}

@test "renewals are refused for a while: one warning, one all clear, the command unharmed" {
	proxy 'renew#2 => reply -OOM' 'renew#3 => reply -LOADING' 'renew#4 => reply -MISCONF' 'renew#5 => close'
	terms 3000 100
	hold "$lock" -u "$PROXY" $TERMS
	wait_until asked_at_least renew 7
	release_holder "$HOLDER" 7
	assert_status 7
	assert_equal "$(holder_stderr | wc -l)" 2 "lines: $(holder_stderr)"
	assert_free
}

@test "the lease counts from the sending of a renewal, not from its reply" {
	# Each reply of a renewal is late by nearly the I/O timeout, the last one never comes.
	terms 1500 100 400
	proxy "renew#1 => forward; delay $((IO_TIMEOUT * 7 / 8))" 'renew#2+ => forward; mute'
	background "$NETFLOCK" -u "$PROXY" $TERMS "$lock" -- "$TOOLS/beat" -t "$BATS_TEST_TMPDIR/beats"
	finish
	assert_status 76
	local first last
	first=$(head -1 "$BATS_TEST_TMPDIR/beats" | cut -d' ' -f3)
	last=$(tail -1 "$BATS_TEST_TMPDIR/beats" | cut -d' ' -f3)
	# The first renewal is sent 100 ms after the start, 250 at most.
	assert_between $(((last - first) / 1000000)) $((KILL_AT - $(stretch 200))) $((KILL_AT + 250 + $(stall_ms))) "ms that the command ran"
}

@test "the reply to the release is lost: the command's status, without a word" {
	proxy 'release#1 => forward; close'
	try -u "$PROXY" "$lock" -- sh -c 'exit 3'
	assert_status 3
	assert_silent
	assert_equal "$(asked release)" 2
	assert_free
}

@test "the reply to the release never comes: it is asked again" {
	proxy 'release#1 => forward; mute'
	terms 6000 100 200
	try -u "$PROXY" $TERMS "$lock" -- true
	assert_status 0
	assert_silent
	assert_free
}

@test "the release finds the lock deleted: 76, although the command succeeded" {
	proxy
	hold "$lock" -u "$PROXY" -t 20s
	# Once it listens for a reset it renews; the next time is seconds away.
	wait_until asked_at_least renew 1
	lose_lock "$lock"
	release_holder
	assert_status 76
	assert_equal "$(holder_stderr | wc -l)" 1
	assert_holder_said lost-at-end why=@vanished
}

@test "the message of the grant is lost: the waiter finds out by asking" {
	terms 2000 100 100
	hold "$lock" $TERMS
	proxy
	background "$NETFLOCK" -u "$PROXY" "$lock" -- echo ran
	wait_for_waiters 1
	# Everything that it is told while its proxy is stopped is lost with the subscription.
	kill -STOP "$PROXY_PID"
	release_holder
	$R CLIENT KILL TYPE pubsub >/dev/null
	kill -CONT "$PROXY_PID"
	finish
	assert_status 0
	assert_equal "$(cat "$OUT")" ran
	assert_free
}

@test "subscriptions that nobody answers do not cost the lock: every renewal comes in time" {
	proxy 'subscribe#1+ => forward; mute'
	terms 1500 100 500
	try -u "$PROXY" $TERMS "$lock" -- sleep $((8 * RENEWAL))e-3
	assert_status 0
	assert_silent
	assert_between "$(asked renew)" 7 100
	assert_free
}

@test "the keeper dies while it releases: the front does, with the run and --min-hold" {
	proxy 'release#1 => reply $100' # not executed, and the rest of the reply never comes
	background "$NETFLOCK" -u "$PROXY" --ttl 10m --io-timeout 1m --min-hold 1m "$lock" -- sh -c 'exit 7'
	wait_until asked_at_least release 1
	kill -KILL "$(cut -d' ' -f1 "/proc/$PID/task/$PID/children")"
	finish
	assert_status 7
	assert_equal "$(lock_text | grep -c '^r7 ')" 1 "what the server was told of the run"
	try -n "$lock" -- true
	assert_status 75
}

@test "a subscription whose connection breaks, again and again, leaves the connection alone that renews" {
	proxy 'subscribe#1+ => close'
	terms 2400
	hold "$lock" -u "$PROXY" $TERMS
	wait_until asked_at_least subscribe 3
	wait_until asked_at_least renew 2
	release_holder
	assert_status 0
	# Each connection gives its name first: one for the lock, one for each subscription, one more if a release came first.
	assert_between "$(asked client)" 2 $(($(asked subscribe) + 2)) "connections"
}

@test "the connection that renews is killed: the server is asked again once or twice, not without a pause" {
	proxy
	hold "$lock" -u "$PROXY"
	wait_until asked_at_least subscribe 1
	wait_until asked_at_least renew 1
	$R CLIENT KILL TYPE normal >/dev/null
	wait_until asked_at_least subscribe 2
	wait_until asked_at_least renew 2
	release_holder
	assert_status 0
	assert_between "$(asked renew)" 2 6 "renewals"
}

@test "the reply to a reset is lost: it is said who has lost the lock" {
	proxy 'reset#1 => forward; close'
	hold "$lock"
	try -u "$PROXY" reset --now "$lock"
	assert_status 0
	assert_answered_only taken when=@free-though 'time~.*'
	finish "$HOLDER"
	assert_status 76
}
