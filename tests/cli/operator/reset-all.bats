#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=operator
# reset-all: asks, or needs --force; takes locks from those that had them when it was asked.

# Words for inner shells; what bats and common.bash set.
# shellcheck disable=SC2016,SC2030,SC2031,SC2154,SC2314,SC2034
load ../../lib/bats/common

setup() {
	common_setup
	$R FLUSHALL >/dev/null
}

on_terminal() { env TERM=xterm python3 -S "$TESTS/lib/tools/pty.py" "$@"; }
# N locks of a host that is gone: put_locks N PREFIX
put_locks() {
	"$TESTS/lib/tools/locks.py" --count "$1" "$2" id since 19800000 | $R --pipe >/dev/null
}
lock_state() { netflock status --json "$1" | jq -r '.[0].state'; }

@test "the preview, the question and the result count the waiters and name the locks that stay busy" {
	local outlook
	hold "$lock" --with other
	background "$NETFLOCK" --with other "$lock" true
	wait_for_waiters 1
	netflock acquire -t 1h lease
	put_locks 1 gone
	outlook="1 lock stays busy .no process to stop; .* --now.: lease\s+1 lock may stay busy .*--now.: gone00000\s+1 waiter will start; use --waiters"
	hold alone
	wait_until eval '! netflock status "$lock" alone | grep -q "not connected"'
	try reset-all --dry-run -q
	assert_output_matches "${outlook//\\s/[[:space:]]}"
	run on_terminal "expect:$outlook" 'expect:y/N' 'send:y\n' "expect:$outlook" -- "$NETFLOCK" reset-all
	assert_status 0
	wait_until eval '! netflock status -q "$lock" && ! netflock status -q alone'
	try reset-all --force --now
	assert_equal "$(lock_state lease) $(lock_state gone00000)" "free free"
}

@test "--waiters --now starts no waiter of a holder's other lock" {
	local name waiters=()
	hold "$lock" --with other
	for name in "$lock" other; do
		background "$NETFLOCK" "$name" true
		waiters+=("$PID")
		lock=$name wait_for_waiters 1
	done
	try reset-all --force --waiters --now
	for name in "${waiters[@]}"; do
		finish "$name"
		assert_status 75
	done
	finish "$HOLDER"
}

@test "the prefix is taken literally, and other prefixes are left alone" {
	put_locks 1 job
	try reset-all --force --prefix netfloc
	assert_answered_only reset-none
	try reset-all --force --prefix 'netfloc?'
	assert_status 64
	assert_equal "$(lock_state job00000)" held
}

@test "the question is asked again after Ctrl-Z and fg" {
	not_in_gvisor 'a terminal that takes Ctrl-Z out of the input'
	put_locks 2 job
	run on_terminal 'expect:[$#] ' "send:$NETFLOCK reset-all\n" 'expect:\[y/N\] ' 'send:\x1a' expect:Stopped 'expect:[$#] ' 'send:fg\n' \
		'expect:\[y/N\] ' 'send:y\n' 'expect:reset 2 of 2' 'expect:[$#] ' 'send:exit 0\n' -- bash --norc --noediting -i
	assert_status 0
}

# Start reset-all on a terminal and wait for its prompt about one lock.  It is confirmed when FILE exists.  Sets PID and OUT.
prompt_until() { # FILE
	background on_terminal "expect:$(answer reset-question locks="1 lock") " 'expect:go' 'send:y\n' -- \
		bash -c '(until [ -e "$1" ]; do sleep 0.02; done; echo go) & exec "$0" reset-all' "$NETFLOCK" "$1"
	wait_for_line "$OUT" 'y/N'
}

@test "a new holder that comes while the question stands keeps the lock, even with the old token" {
	hold "$lock" --token web1
	prompt_until "$BATS_TEST_TMPDIR/up"
	local asking=$PID asked=$OUT
	release_holder
	hold "$lock" --token web1
	: >"$BATS_TEST_TMPDIR/up"
	finish "$asking"
	assert_matches "$(<"$asked")" "$(answer reset-but count=0 locks="1 lock" others=1)"
	release_holder
	assert_status 0
}

@test "interrupted: says how far it got, dies of the signal, and can be run again" {
	put_locks 8000 job
	background "$NETFLOCK" reset-all --force
	wait_until test -s "$OUT"
	kill -TERM "$PID" # a background job ignores INT
	finish
	assert_equal "$status" 143
	assert_said_in "$ERR" interrupted 'count~[0-9]+' locks="8000 locks"
	local count
	count=$(sed -E 's/.*reset ([0-9]+) of.*/\1/' "$ERR")
	assert_between "$(grep -c 'taken from' "$OUT")" "$count" "$count"
	try reset-all --force -q
	assert_status 0
	assert_silent
	assert_equal "$($R EVAL "local n = 0 for _, k in ipairs(redis.call('KEYS', 'netflock:{*')) do
		if redis.call('GET', k):find('^2 h') then n = n + 1 end end return n" 0)" 0
}

# bats test_tags=long
@test "forty thousand locks: none is left out" {
	put_locks 40000 job
	# bats keeps so many lines too slowly.
	local out=$BATS_TEST_TMPDIR/all
	netflock reset-all --dry-run >"$out"
	assert_matches "$(tail -1 "$out")" "^$(answer would-reset count=40000 locks="40000 locks")$"
	assert_equal "$(wc -l <"$out")" 40002
}
