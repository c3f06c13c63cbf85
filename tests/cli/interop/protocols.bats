#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends
# for each PROTOCOL: redis-py python-redis-lock redilock
# What must hold between netflock and a Python program, whatever library that uses.  tests/run runs this file once for each
# of them; by hand: PROTOCOL=redilock bats tests/cli/interop/protocols.bats
# What holds between two netflocks is in tests/cli/contract.
# shellcheck disable=SC2154,SC2034,SC2086,SC2016,SC2153
load ../../lib/bats/common
load peers

# ------------------------------------------------------------------------------------------------------ one at a time

@test "Python has the lock: netflock is told so, or waits, and gets it when that one has ended" {
	local released
	peer_hold --ttl 30
	try $AS -n "$lock" -- true
	assert_status 75
	assert_said busy
	wait_here
	released=$(now)
	peer_end
	assert_equal "$status $output" "0 released"
	finish
	assert_status 0
	assert_took $(($(cat "$OUT") - released)) 0 "$(stretch 500)" "ms until netflock had it"
	assert_nothing_left
}

@test "netflock has the lock: Python is told so, or waits, and gets it when the command has ended" {
	local released
	hold "$lock" $AS
	peer hold --ttl 30 --wait 0
	assert_status 75
	peer_wait --ttl 30
	released=$(now)
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
	wait_until peer_has
	assert_took $(($(now) - released)) 0 "$(stretch 500)" "ms until Python had it"
	peer_end
	assert_equal "$status $output" "0 released"
	assert_nothing_left
}

# --------------------------------------------------------------------------------------------------- deaths and losses

@test "a Python program is killed: netflock gets the lock soon after its ttl is over" {
	local ends
	peer_hold --ttl 2
	wait_here
	kill -KILL "$PEER"
	finish "$PEER"
	ends=$(($(now) + $($R PTTL "$KEY")))
	finish
	assert_status 0
	assert_took $(($(cat "$OUT") - ends)) -50 "$(stretch 500)" "ms until netflock had it"
	assert_nothing_left
}

@test "somebody there takes the lock away: Python gets it, the command is stopped, and netflock says 76" {
	terms 2400
	hold "$lock" $AS $TERMS
	peer_wait --ttl 30
	reset_there
	wait_until peer_has
	finish "$HOLDER"
	assert_status 76
	peer_end
	assert_equal "$status $output" "0 released"
	assert_nothing_left
}

# redis-py and redilock have no word for it.
reset_there() {
	case $PROTOCOL in
	python-redis-lock) peer reset ;;
	*) $R DEL "$KEY" ;;
	esac
}

# Only the waiters of python-redis-lock block in BLPOP.
are_blocked() { [ "$PROTOCOL" != python-redis-lock ] || [ "$($R CLIENT LIST | grep -c ' flags=b')" = "$1" ]; }

@test "who waits here and is told to end, just when the lock is free, does not keep those there from getting it" {
	local here holder
	peer_hold --ttl 60
	wait_here
	here=$PID holder=$PEER
	wait_until are_blocked 1 # first, so that it is the one to consume the signal
	peer_wait --ttl 60
	wait_until are_blocked 2
	kill -STOP "$here"
	peer_end "$holder"
	kill -TERM "$here"
	kill -CONT "$here"
	finish "$here"
	wait_until peer_has
	peer_end
	assert_equal "$status $output" "0 released"
	assert_nothing_left
}

# ------------------------------------------------------------------------------------------- looking, and taking it away

@test "each side sees who has the lock" {
	try status $AS "$lock"
	assert_output "$lock: free"
	peer_hold --ttl 30
	try status $AS "$lock"
	assert_output_line "$lock: held"
	[[ $output == *"token $(peer_token)"* ]] || fail "stdout: $output" "has no: $(peer_token)"
	peer_end
	hold "$lock" $AS
	[ "$PROTOCOL" = redilock ] || assert_equal "$(python locked)" yes
	release_holder
	[ "$PROTOCOL" = redilock ] || assert_equal "$(python locked)" no
}

@test "a reset here takes the lock from Python, or from netflock, and who waits there has it at once" {
	local verb holder began
	for verb in reset "reset-all --force --match"; do
		peer_hold --ttl 60
		holder=$PEER
		peer_wait --ttl 60
		began=$(now)
		try $verb "$lock" $AS
		assert_status 0
		wait_until peer_has
		assert_took $(($(now) - began)) 0 "$(stretch 1000)" "ms until the next one had it"
		peer_end "$holder"
		assert_equal "$status $output" "76 lost"
		peer_end
		assert_equal "$status $output" "0 released"
	done
	hold "$lock" $AS
	peer_wait --ttl 60
	try reset $AS "$lock"
	wait_until peer_has
	finish "$HOLDER"
	assert_status 76
	peer_end
	assert_equal "$status $output" "0 released"
	assert_nothing_left
}

# ---------------------------------------------------------------------------------------------------------- contention

@test "two netflocks and two Python programs, and one who soon gives up: never two at once, nobody starves, no wake-up is lost" {
	local i pids=()
	for i in 1 2; do
		background python3 "$PEER_PY" "$PROTOCOL" soak "$lock" --hold 20 --ttl 60
		pids+=("$PID")
		background soak_here "netflock$i"
		pids+=("$PID")
	done
	background soak_here impatient -w 30ms
	pids+=("$PID")
	sleep 20
	wait_until all_had_it || fail "$(journal | cut -d' ' -f1 | sort | uniq -c)"
	$R SET "enough:$lock" 1
	for i in "${pids[@]}"; do
		finish "$i"
		assert_status 0
	done
	journal | awk -v longest="$(stretch 1000)" '
		$2 != 1 { print "two at once: " $0; bad = 1 }
		NR > 1 && $3 - last > longest { print "nobody for " $3 - last " ms before " $0; bad = 1 }
		{ last = $3 }
		END { exit bad }' >&2
	$R DEL "journal:$lock" "guard:$lock" "enough:$lock"
	assert_nothing_left
}
journal() { $R LRANGE "journal:$lock" 0 -1; }
all_had_it() { [ "$(journal | grep -v impatient | cut -d' ' -f1 | sort | uniq -c | awk '$1 >= 3' | grep -c '')" = 4 ]; }
# As peer.py soak: WHO [OPTION]...
soak_here() {
	while [ "$($R EXISTS "enough:$lock")" = 0 ]; do
		"$NETFLOCK" $AS -E 0 "${@:2}" "$lock" -- sh -c '
			$R EVAL "local found, t = redis.call(\"INCR\", KEYS[1]), redis.call(\"TIME\")
				return redis.call(\"RPUSH\", KEYS[2], ARGV[1] .. \" \" .. found .. \" \" .. t[1] * 1000 + math.floor(t[2] / 1000))" \
				2 "guard:$1" "journal:$1" "$0"
			sleep 0.02
			$R DECR "guard:$1"' "$1" "$lock" || [ $? = 69 ] || return # 30 ms may be over before the server has answered
		pause $((40 + RANDOM % 160))
	done
}

# Nobody has it, and what is left of signals runs out by itself.
assert_nothing_left() {
	local key
	for key in $($R KEYS "*$lock*"); do
		assert_equal "$key" "lock-signal:$lock"
		[ "$($R PTTL "$key")" != -1 ] || fail "$key has no end"
	done
}
