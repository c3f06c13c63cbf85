#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=protocol,operator
# reset: a remote stop.  No overlap unless --now; whoever got the lock since is left alone.

# Words for inner shells; what bats and common.bash set.
# shellcheck disable=SC2016,SC2030,SC2031,SC2086,SC2153,SC2154,SC2314
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/proxy

setup() {
	common_setup
	$R FLUSHALL >/dev/null
}

setup_file() {
	common_setup_file
	server_tcp
}

me() { echo "$(id -un)@$(hostname)"; }
# A command that says when it got TERM, in microseconds, and ends.
trapping='trap '\''echo "$EPOCHREALTIME" >"$0"; exit 0'\'' TERM; : >"$0.up"; sleep 600 & wait'
# hold_trapping NAME [OPTION]...: $HELD is the file with the time; $PID.
hold_trapping() {
	HELD=$BATS_TEST_TMPDIR/held
	rm -f "$HELD" "$HELD.up"
	background "$NETFLOCK" "${@:2}" "$1" bash -c "$trapping" "$HELD"
	wait_for_file "$HELD.up"
}
# Milliseconds from $1 (microseconds) to the command's TERM.
told_after() { echo $((($(tr -d . <"$HELD") - $1) / 1000)); }
micros() { echo "${EPOCHREALTIME/./}"; }
# The remote command is told at once.
TOLD_MS=100

@test "reset stops the command with 76, and says from whom it took the lock and when it is free" {
	hold "$lock"
	wait_until subscribed
	try reset "$lock"
	assert_status 0
	assert_equal "$stderr" ""
	assert_answered_only taken holder~"$(me) pid $HOLDER \(sh\)" when=@free-when-ended what=command 'time~(2[0-9]|3[0-2])s'
	finish "$HOLDER"
	assert_status 76
	stderr=$(holder_stderr)
	assert_said lost-by-reset lock="$lock" who="$(me)"
	assert_free
}
subscribed() { [ -n "$($R PUBSUB CHANNELS "netflock:{$lock}:*")" ]; }

@test "a reset never overlaps: the next one starts when the old command is dead" {
	local log=$BATS_TEST_TMPDIR/log
	background "$NETFLOCK" -k 500ms "$lock" bash -c 'trap "" TERM; : >"$0.up"; end=$((SECONDS + 30))
		while [ $SECONDS -lt $end ]; do echo "old $EPOCHREALTIME" >>"$0"; sleep 0.02; done' "$log"
	local old=$PID
	wait_for_file "$log.up"
	background netflock "$lock" bash -c 'echo "new $EPOCHREALTIME" >>"$0"' "$log"
	wait_for_waiters 1
	wait_until subscribed
	try reset "$lock"
	assert_answered_only taken-awaited when=@free-when-ended count=1
	finish
	assert_equal "$status" 0
	assert_matches "$(tail -n 1 "$log")" "^new"
	finish "$old"
	assert_equal "$status" 76
	assert_matches "$(tail -n 1 "$log")" "^new"
}

# Notes TERM in $HELD.term, and ends when there is $HELD.go: hold_patient [OPTION]...
hold_patient() {
	HELD=$BATS_TEST_TMPDIR/held
	background "$NETFLOCK" --stop-timeout 1h "$@" "$lock" bash -c '
		trap ": >$0.term" TERM; : >"$0.up"; until [ -e "$0.go" ]; do sleep 0.05; done' "$HELD"
	wait_for_file "$HELD.up"
}

@test "--stop-timeout: a command that was reset may take longer than the lease to end, and keeps the lock" {
	local first end
	terms 1100
	hold_patient -t "${TTL}ms"
	first=$PID
	background "$NETFLOCK" "$lock" -- touch "$BATS_TEST_TMPDIR/next"
	wait_for_waiters 1
	end=$(lease_end)
	netflock reset "$lock"
	wait_for_file "$HELD.term"
	wait_until lease_ends_after $((end + 2 * TTL))
	netflock status "$lock" | grep -q ': revoked$'
	[ ! -e "$BATS_TEST_TMPDIR/next" ] || fail "the next one did not wait"
	: >"$HELD.go"
	finish "$first"
	assert_status 76
	finish
	assert_status 0
	[ -e "$BATS_TEST_TMPDIR/next" ]
}

lease_ends_after() { [ "$(lease_end)" -gt "$1" ]; }

@test "--stop-timeout: where others may have the lock at once, or it cannot be renewed, --kill-after counts" {
	hold_patient -t 1h -k 100ms
	wait_until subscribed
	netflock reset --now "$lock"
	finish
	assert_status 76
	rm -f "$HELD".*
	terms 1100
	hold_patient -t "${TTL}ms"
	netflock reset "$lock"
	wait_for_file "$HELD.term"
	server_stop
	finish
	assert_status 76
	server_cont
}

@test "--stop-timeout: a command that was reset is killed after that, also where --kill-after is longer" {
	background "$NETFLOCK" -t 1h -k 5m --stop-timeout 100ms "$lock" bash -c 'trap "" TERM; : >"$0"; sleep 600' "$BATS_TEST_TMPDIR/up"
	wait_for_file "$BATS_TEST_TMPDIR/up"
	wait_until subscribed
	try reset -w "$(lasting 3000)ms" "$lock"
	assert_status 0
	finish
	assert_status 76
}

@test "a script's lease that nobody renews: nobody is there to stop, and --now frees it" {
	netflock acquire -t 2h --reason maintenance "$lock" >/dev/null
	try reset "$lock"
	assert_status 0
	assert_answered_only taken holder~"$(me) pid [0-9]+ \(.*\)" when=@nobody-to-stop time=1h59m
	try status "$lock"
	assert_answered being-reset who="$(me)"
	try reset --now "$lock"
	assert_answered_only taken-before when=@free-lease
	assert_free
}

@test "-w waits until the command is dead; 75 if that takes longer" {
	local end=$BATS_TEST_TMPDIR/end
	background "$NETFLOCK" -k 5m -t 1h "$lock" -- bash -c 'trap "until [ -e \"$0.go\" ]; do sleep 0.01; done; : >\"$0\"; exit" TERM; : >"$0.up"
		while :; do sleep 0.01; done' "$end"
	wait_for_file "$end.up"
	try reset -w "$(lasting 100)ms" "$lock"
	assert_status 75
	assert_said_only still-held lock="$lock"
	[[ $output != *'free after'* ]] || fail "$output"
	local holder=$PID
	background "$NETFLOCK" reset -w 1m "$lock"
	local reset=$PID
	wait_for_line "$OUT" "$(answer taken-before)"
	: >"$end.go"
	finish "$reset"
	assert_status 0
	assert_equal "$(cat "$ERR")" ""
	[ -e "$end" ]
	finish "$holder"
	try reset --now -w 1s "$lock"
	assert_status 64
}

@test "how long runs wait by netflock.conf is not how long reset does" {
	local tree
	printf 'wait = 1m\n' >"$BATS_TEST_TMPDIR/conf"
	hold "$lock" -t 60s
	tree=$(process_tree "$HOLDER")
	# The host is cut off.
	kill -STOP $tree
	NETFLOCK_CONFIG=$BATS_TEST_TMPDIR/conf try reset "$lock"
	assert_status 0
	try status -q "$lock"
	assert_status 0
	kill -CONT $tree
	finish "$HOLDER"
}

@test "--waiters: those who wait go home as if it were busy, say who sent them, and nobody gets the lock" {
	hold "$lock"
	background "$NETFLOCK" "$lock" -- touch "$BATS_TEST_TMPDIR/wrong"
	local first=$PID err=$ERR
	background "$NETFLOCK" -E 0 --with "$lock" "$lock.b" -- touch "$BATS_TEST_TMPDIR/wrong"
	local second=$PID silent=$ERR
	wait_for_waiters 2
	try reset --now --waiters --reason upgrade "$lock"
	assert_status 0
	assert_answered sent waiters="2 waiters"
	assert_answered taken when=@free-though what=command 'time~.*s'
	finish "$first"
	assert_status 75
	stderr=$(cat "$err")
	assert_said_only sent-home lock="$lock" who="$(me) (upgrade)"
	finish "$second"
	assert_status 0
	assert_equal "$(cat "$silent")" ""
	[ ! -e "$BATS_TEST_TMPDIR/wrong" ]
	finish "$HOLDER"
	assert_free
	# Who comes later is not meant.
	netflock "$lock" -- true
	try reset --waiters "$lock"
	assert_status 1
}

# --------------------------------------------------------------------------------------------------------- told at once

@test "told at once, over a unix socket and over TCP" {
	local url start
	for url in "$NETFLOCK_URL" "$SERVER_TCP"; do
		hold_trapping "$lock" -u "$url"
		wait_until subscribed
		start=$(micros)
		try reset -u "$url" "$lock"
		finish
		assert_equal "$status" 76
		assert_took "$(told_after "$start")" 0 "$(stretch $TOLD_MS)" "milliseconds over $url"
	done
}

@test "a reset before the holder listens: told as soon as it does" {
	local start
	proxy "subscribe#1 => hold $BATS_TEST_TMPDIR/go; forward"
	hold_trapping "$lock" -u "$PROXY"
	try reset "$lock"
	assert_status 0
	start=$(micros)
	: >"$BATS_TEST_TMPDIR/go"
	finish
	proxy_end
	assert_equal "$status" 76
	assert_took "$(told_after "$start")" 0 "$(stretch $TOLD_MS)" milliseconds
}

@test "told at once during a reconnect of the holder" {
	local start
	hold_trapping "$lock" -u "$SERVER_TCP"
	wait_until subscribed
	$R CLIENT KILL TYPE pubsub >/dev/null
	$R CLIENT KILL TYPE normal SKIPME yes >/dev/null
	start=$(micros)
	try reset "$lock"
	assert_status 0
	finish
	assert_equal "$status" 76
	assert_took "$(told_after "$start")" 0 "$(stretch $TOLD_MS)" milliseconds
}
