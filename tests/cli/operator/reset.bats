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

@test "a free lock: 1, and a line" {
	try reset "$lock"
	assert_status 1
	assert_said_only not-held
	try reset 'no*'
	assert_status 1
	assert_said_only not-held-match lock='no*'
	assert_equal "$output" ""
	try reset -q "$lock"
	assert_status 1
	assert_silent
}

@test "several names: the worst status, and each is tried" {
	hold "$lock.a"
	local a=$HOLDER
	hold "$lock.b"
	$R SET "netflock:{$lock.c}" x >/dev/null
	try reset "$lock.a" "$lock.free" "$lock.c" "$lock.b"
	assert_status 78
	assert_equal "$(cut -d: -f1 <<<"$output")" "$lock.a
$lock.b"
	assert_said other-type lock="$lock.c" type=string kind=lock
	finish "$a"
	finish "$HOLDER"
	assert_equal "$($R GET "netflock:{$lock.c}")" x
}

@test "a reset never overlaps: the next one starts when the old command is dead" {
	local log=$BATS_TEST_TMPDIR/log
	background "$NETFLOCK" "$lock" bash -c 'trap "" TERM; : >"$0.up"; end=$((SECONDS + 30))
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

@test "--stop-timeout: so may one that ran too long" {
	local end
	terms 1100
	hold_patient -t "${TTL}ms" -T "$((TTL / 2))ms"
	wait_for_file "$HELD.term"
	end=$(lease_end)
	wait_until lease_ends_after $((end + 2 * TTL))
	: >"$HELD.go"
	finish
	assert_status 124
	assert_free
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

@test "--now frees at once, overlap and all" {
	background "$NETFLOCK" -t 60s "$lock" bash -c 'trap "" TERM; : >"$0"; sleep 600' "$BATS_TEST_TMPDIR/up"
	local old=$PID
	wait_for_file "$BATS_TEST_TMPDIR/up"
	try reset --now "$lock"
	assert_status 0
	assert_answered_only taken when=@free-though what=command 'time~5[0-9]s|60s|1m([1-5]s)?'
	try run -n "$lock" true
	assert_status 0
	finish "$old"
	assert_equal "$status" 76
}

@test "a renewal under way never undoes a reset" {
	terms 1500
	hold "$lock" $TERMS
	try reset "$lock"
	finish "$HOLDER"
	assert_status 76
	assert_free
}

@test "the holder's host is gone: free when its lease ends, and it says when" {
	terms 3000
	hold "$lock" $TERMS
	kill -STOP "$HOLDER"
	# The keeper goes on: stop all of them, as if the host were cut off.
	local tree
	tree=$(process_tree "$HOLDER")
	# shellcheck disable=SC2086  # a list of words
	kill -STOP $tree
	try reset "$lock"
	assert_status 0
	assert_answered_only taken when=@free-when-ended 'time~[0-9.]+m?s'
	background netflock "$lock" true
	finish
	assert_equal "$status" 0
	# shellcheck disable=SC2086
	kill -CONT $tree
	finish "$HOLDER"
}

@test "--token resets that holder only" {
	local token
	hold "$lock"
	token=$(netflock status --json "$lock" | "$TESTS/lib/tools/status_schema.py" 0.holders.0.token)
	try reset --token 0123 "$lock"
	assert_status 1
	assert_said_only not-held-by token=0123
	try reset --token "$token" "$lock"
	assert_status 0
	finish "$HOLDER"
	assert_status 76
	try reset --token 'a b' "$lock"
	assert_status 64
	assert_said_only bad-value option=--token kind=token value='a b' values=@token-form
}

@test "a cooling lock is free at once" {
	try run --min-hold 60s "$lock" true
	try reset "$lock"
	assert_status 0
	assert_answered_only kept-no-more holder~"$(me) pid [0-9]+ \(true\)"
	try run -n "$lock" true
	assert_status 0
}

@test "reset again while the command is being stopped: says so, and when it is free" {
	background "$NETFLOCK" "$lock" bash -c 'trap "" TERM; : >"$0"; while :; do sleep 0.1; done' "$BATS_TEST_TMPDIR/up"
	local old=$PID
	wait_for_file "$BATS_TEST_TMPDIR/up"
	try reset "$lock"
	assert_status 0
	try reset "$lock"
	assert_status 0
	assert_answered_only taken-before when=@free-when-ended what=command
	try status "$lock"
	assert_output_line "$lock: revoked"
	finish "$old"
	assert_equal "$status" 76
}

@test "a lock that was got anew in between is not touched" {
	# Between reset's look and its reset the lock changes hands: a server that hears "inspect" first, then waits.
	hold "$lock"
	local first=$HOLDER
	background netflock "$lock" sh -c ': >"$0"; until [ -e "$0.go" ]; do sleep 0.02; done' "$BATS_TEST_TMPDIR/up"
	local second=$PID
	wait_for_waiters 1
	# What reset would send: the first holder's id, after the second one got it.
	local id
	id=$(lock_text | lock_word 7)
	release_holder "$first"
	wait_for_file "$BATS_TEST_TMPDIR/up"
	run $R --eval "$HERE/build/lua/reset.lua" "netflock:{$lock}" , "$id" "" "" 0 ""
	assert_equal "${lines[0]}" ok
	assert_matches "${lines[1]}" "^0?$"
	try status -q "$lock"
	assert_status 0
	: >"$BATS_TEST_TMPDIR/up.go"
	finish "$second"
	assert_equal "$status" 0
}

# reset_begins N NAME...: it waits after its N-th look at a lock, until reset_goes_on, which has its status and $output.
reset_begins() {
	proxy "inspect:$1:hold=$BATS_TEST_TMPDIR/go"
	background "$NETFLOCK" reset -u "$PROXY" "${@:2}"
	RESET=$PID
	wait_until asked_at_least inspect "$1"
}
reset_goes_on() {
	: >"$BATS_TEST_TMPDIR/go"
	finish "$RESET"
	output=$(cat "$OUT")
	proxy_end
}

@test "who confirms between the look and the reset is stopped, and the text says so" {
	hold "$lock"
	# As if it were granted, and not confirmed yet; whoever is subscribed is alive.
	wait_until subscribed
	$R SETRANGE "netflock:{$lock}" 2 p >/dev/null
	reset_begins 1 "$lock"
	$R SETRANGE "netflock:{$lock}" 2 h >/dev/null
	reset_goes_on
	assert_status 0
	assert_answered_only taken when=@free-when-ended what=command
	finish "$HOLDER"
	assert_status 76
}

@test "a second lock that its holder gave back because it lost the first one was reset, too" {
	local up=$BATS_TEST_TMPDIR/up holder
	background "$NETFLOCK" --with "$lock.b" "$lock.a" -- bash -c \
		'trap "until [ -e $0.end ]; do sleep 0.01; done; exit" TERM; : >"$0"; while :; do sleep 0.01; done' "$up"
	holder=$PID
	wait_until test -e "$up"
	sleep "$(lasting 500)e-3" # or b might have got another holder since
	reset_begins 3 "$lock.a" "$lock.b" # both are read, and then b again
	: >"$up.end"
	finish "$holder"
	assert_status 76
	reset_goes_on
	assert_status 0
	assert_answered taken-along lock="$lock.b"
}

@test "--reason: whoever loses the lock is told who did it, and why" {
	hold "$lock"
	netflock reset --reason 'before the upgrade' "$lock" >/dev/null
	finish "$HOLDER"
	stderr=$(holder_stderr)
	assert_said lost-by-reset lock="$lock" who="$(me) (before the upgrade)"
	# So is who learns it by a renewal.
	terms 2000
	hold "$lock" $TERMS
	wait_until subscribed
	$R ACL SETUSER mute on nopass '~*' '+@all' resetchannels >/dev/null
	REDISCLI_AUTH=x netflock reset --user mute --reason why "$lock" >/dev/null
	finish "$HOLDER"
	stderr=$(holder_stderr)
	assert_said lost-by-reset lock="$lock" who="$(me) (why)"
	$R ACL DELUSER mute >/dev/null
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

@test "a script's lock that is kept for it: the script is stopped" {
	needs_kernel pidfd
	background bash -c '"$NETFLOCK" acquire --pid $$ "$0" >"$1"; while :; do sleep 0.1; done' "$lock" "$BATS_TEST_TMPDIR/token"
	wait_until test -s "$BATS_TEST_TMPDIR/token"
	try reset "$lock"
	assert_answered_only taken when=@free-when-ended what=script 'time~(2[0-9]|3[0-2])s'
	finish
	assert_status 143
	wait_until assert_free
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

@test "-w says when the last holder has released the lock, unless it is quiet" {
	local token holders=()
	for token in a b c; do
		hold "$lock" -s --token "$token"
		holders+=("$HOLDER")
	done
	hold "$lock.b"
	try reset -w 1m --token a "$lock"
	assert_equal "$status $stderr" '0 '
	assert_matches "${lines[*]:1}" "^$lock: released after [0-9.]+m?s$"
	try reset -w 1m "$lock"
	assert_equal "$status $stderr" '0 '
	assert_matches "${lines[*]:2}" "^$lock: free after [0-9.]+m?s$"
	try reset -q -w 1m "$lock.b"
	assert_status 0
	assert_silent
	for HOLDER in "${holders[@]}" "$HOLDER"; do finish "$HOLDER"; done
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

@test "-w: Ctrl-C ends the wait" {
	hold "$lock" -t 60s
	# The host is cut off.
	local tree
	tree=$(process_tree "$HOLDER")
	kill -STOP $tree
	pty "expect:$(answer taken)" 'send:\x03' -- "$NETFLOCK" reset -w 1m "$lock"
	assert_status 130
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

@test "no server: 69; no permission: 77; no name: 64" {
	try reset -u "unix://$SERVER_DIR/none" --connect-timeout 100ms x
	assert_status 69
	assert_stderr_lines 1
	$R ACL SETUSER looker on '>pw' '~*' '&*' '+@all' -publish -set >/dev/null
	hold "$lock"
	REDISCLI_AUTH=pw try reset --user looker "$lock"
	assert_status 77
	assert_stderr_lines 1
	release_holder
	assert_status 0
	$R ACL DELUSER looker >/dev/null
	try reset
	assert_status 64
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
	proxy "subscribe:1:until=$BATS_TEST_TMPDIR/go"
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

@test "--waiters with --token cancels only that waiter, and leaves the holder alone" {
	local pids=() token
	hold "$lock"
	for token in first bad last; do
		background "$NETFLOCK" --token "$token" "$lock" -- true
		pids+=("$PID")
		wait_for_waiters ${#pids[@]}
	done
	try reset --waiters --token nobody "$lock"
	assert_status 1
	assert_stderr "netflock: $lock: was not held or waited for by token 'nobody'"
	try reset --waiters --token bad "$lock"
	assert_status 0
	assert_answered_only sent waiters="1 waiter"
	finish "${pids[1]}"
	assert_status 75
	assert_equal "$(netflock status --json "$lock" | jq -r '.[0] | .state, .queue[].token' | xargs)" "held first last"
	release_holder
	for token in 0 2; do
		finish "${pids[token]}"
		assert_status 0
	done
}
