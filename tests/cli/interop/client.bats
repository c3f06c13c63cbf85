#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol
# contrib/client.py, which follows protocol.md, uses the same locks as netflock.
# shellcheck disable=SC2154,SC2034,SC2016,SC2030,SC2031,SC2086
load ../../lib/bats/common

setup() {
	common_setup
	export TURNS=$BATS_TEST_TMPDIR/turns PYTHONPATH=$HERE/contrib${PYTHONPATH:+:$PYTHONPATH} PYTHONDONTWRITEBYTECODE=1
	terms 3600000 # With this lease, only a message can wake a waiter.
}

# by_python LABEL MODE [OPTION=MS]... and by_netflock LABEL MODE do the same work in the background: see client_user.py.
by_python() {
	background /usr/bin/python3 "$TESTS/cli/interop/client_user.py" "$lock" "$1" "$2" \
		ttl=$TTL grace=$KILL_AFTER timeout=$IO_TIMEOUT "${@:3}"
}
by_netflock() {
	local loop=()
	[ "$2" != again ] || loop=(sh -ec 'until [ -e "$TURNS.end" ]; do "$@"; done' -)
	background "${loop[@]}" "$NETFLOCK" $TERMS "$lock" -- sh -c 'exec >>"$TURNS"
		flock -n 1 || echo 0 OVERLAP
		echo "$NETFLOCK_FENCE $0"
		[ "$1" != hang ] || exec sleep 1000
		sleep 0.02' "$1" "$2"
}
python_holds() {
	by_python holder "$@"
	wait_for_line "$TURNS" holder
}

ends_with() { # STATUS PID...
	local pid
	for pid in "${@:2}"; do
		wait_until process_gone "$pid"
		finish "$pid"
		stderr=$(cat "$BATS_TEST_TMPDIR"/background.*.err)
		assert_status "$1"
	done
}
assert_exclusive() {
	! grep -B1 -A1 OVERLAP "$TURNS" || fail "two holders worked at the same time"
	sort -cnu "$TURNS" || fail "the fences do not rise"
}
assert_turns() {
	assert_exclusive
	assert_equal "$(cut -d' ' -f2 "$TURNS" | xargs)" "$*" turns
}
both_worked_after() {
	awk -v label="$1" 'on { n[$2]++ } $2 == label { on = 1 } END { exit n["python"] < 8 || n["netflock"] < 8 }' "$TURNS"
}
lease_end() { lock_text | lock_word 4; }
lease_ends_after() { [ "$(lease_end)" -gt "$1" ]; }
subscribers_are() { [ "$($R PUBSUB NUMSUB "netflock:{$lock}" | tail -1)" = "$1" ]; }

@test "Python and netflock take turns while holders and waiters of both are killed" {
	local side workers=() victims
	for side in python netflock python netflock; do
		by_$side $side again
		workers+=("$PID")
	done
	for side in python netflock; do
		terms 3000
		if [ $side = python ]; then by_python dead-python hold; else by_netflock dead-netflock hang; fi
		victims=$PID
		wait_for_line "$TURNS" dead-$side
		by_python never once
		victims+=" $PID"
		by_netflock never once
		wait_for_waiters 6
		kill -KILL $PID $victims
		ends_with 137 $PID $victims
		wait_until both_worked_after dead-$side
	done
	touch "$TURNS.end"
	ends_with 0 "${workers[@]}"
	assert_exclusive
	assert_free
}

@test "a waiter keeps its place and does not pass the holder when the server loses its data" {
	local order
	hold "$lock" $TERMS
	by_python waiter once
	wait_for_waiters 1
	order=$($R ZRANGE "netflock:{$lock}:queue" 0 0 WITHSCORES)
	process_tree $HOLDER | xargs kill -STOP
	server_restart_empty
	wait_for_waiters 1
	assert_equal "$($R ZRANGE "netflock:{$lock}:queue" 0 0 WITHSCORES)" "$order"
	process_tree $HOLDER | xargs kill -CONT
	wait_until lock_is_held
	release_holder
	ends_with 0 $PID
	assert_turns waiter
}

@test "the lease is renewed beyond its ttl, also after the connections break" {
	terms 3000
	python_holds hold
	local first=$PID
	$R CLIENT KILL TYPE normal
	$R CLIENT KILL TYPE pubsub
	wait_until subscribers_are 1
	by_netflock waiter once
	wait_until lease_ends_after $(($(lease_end) + TTL))
	touch "$TURNS.end"
	ends_with 0 $first $PID
	assert_turns holder waiter
}

@test "a holder restores its lock when it is recalled" {
	python_holds hold
	$R FLUSHDB
	try -n $TERMS "$lock" -- true
	assert_status 75
	kill -KILL "$PID"
	finish
}

@test "netflock status shows the client, and netflock reset stops it" {
	USER=ann python_holds hold
	try status "$lock"
	assert_output_matches "ann@.*$PID.*client_user.py"
	try reset "$lock"
	ends_with 1 $PID
	assert_stderr_matches "LockLost: revoked"
	assert_free
}

@test "without a message, the next renewal finds that the lock is lost" {
	terms 3000
	python_holds hold
	lose_lock "$lock" $(($(lock_fence) + 1))
	ends_with 1 $PID
	assert_stderr "LockLost: the server answered lost"
}

@test "when the server stops, the work ends before the lease does" {
	local ends
	terms 4000 1500
	python_holds hold
	# The server sends no further reply, so this is the last lease that the client can know.
	ends=$(printf '%s\n' MULTI "GET netflock:{$lock}" "CLIENT PAUSE 3600000" EXEC | $R | tr -d '\0' | grep '^2 ' | lock_word 4)
	server_stop
	flock -w $((2 * TTL / 1000)) "$TURNS" true || :
	local left=$((ends - $(now)))
	server_restart_empty
	assert_between $left 1 $TTL "rest of the lease"
	ends_with 1 $PID
	assert_stderr "LockLost: the lease was not renewed in time"
}

@test "work that hangs is killed before the next holder begins" {
	terms 3000
	python_holds hang
	local first=$PID
	by_netflock waiter once
	ends_with 0 $PID
	assert_turns holder waiter
	ends_with 137 $first
}

@test "the process is not killed after it has released the lock" {
	terms 3000
	by_python holder linger
	ends_with 0 $PID
}

@test "work that did not notice the loss does not end as a success" {
	python_holds blind
	lose_lock "$lock" $(($(lock_fence) + 1))
	touch "$TURNS.end"
	ends_with 1 $PID
	assert_stderr "LockLost: the lock was lost before the work ended"
}

@test "an exception releases the lock, and a waiter that gives up leaves the queue" {
	by_python failed raise
	ends_with 3 $PID
	hold "$lock" -n
	by_python never once wait=100
	ends_with 1 $PID
	assert_stderr "LockError: the time to wait is over"
	waiters_are 0 "$lock"
	release_holder
	assert_turns failed
}

@test "a lock of another edition is refused and not changed" {
	$R SET "netflock:{$lock}" "3 something else"
	by_python never once
	ends_with 1 $PID
	assert_stderr_matches "^LockError: the server answered foreign"
	assert_equal "$(lock_text)" "3 something else"
	[ ! -e "$TURNS" ]
}

@test "the example at the top of client.py runs" {
	lock=import
	run /usr/bin/python3 -c 'import client, os, textwrap
example = client.__doc__.split("\n\n")[1].replace("redis://locks.example.com", os.environ["NETFLOCK_URL"])
exec(textwrap.dedent(example), {"Lock": client.Lock, "rows": ["row"], "store": print})'
	assert_status 0
	assert_output "row $(lock_fence)"
	assert_free
}
