#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=protocol
# Locks that several hold at a time (-s, --slots), and several locks at a time (--with).
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2046,SC2086,SC2153
load ../../lib/bats/common

setup() {
	common_setup
	terms 1500 200 150 # renewals every 500 ms, so that a lock that the server forgot comes back soon
	BEATS=$BATS_TEST_TMPDIR/beats
	LOG=$BATS_TEST_TMPDIR/log
	mkdir "$BEATS"
	: >"$LOG"
}

status_of() { "$NETFLOCK" status "$1" 3>&- 4>&- | sed -n '1s/^[^:]*: //p'; }
state_is() { [ "$(status_of "$1")" = "$2" ]; }
# One value of status --json.
json() { "$NETFLOCK" status --json "$1" 3>&- 4>&- | jq -cr ".[0].$2"; }

# A job in the background that beats for MS: job MS LIMIT NAME [OTHER]...  Its pid is $PID.
job() {
	local ms=$1 limit=$2 name=$3 names other options=()
	shift 3
	case $limit in 0) options=(-s) ;; 1) ;; *) options=(--slots "$limit") ;; esac
	names=$(IFS=+ && echo "$name${*:++$*}")
	for other; do options+=(--with "$other"); done
	background "$NETFLOCK" $OPTIONS "${options[@]}" "$name" -- "$TOOLS/beat" "$BEATS/$limit:$names" "$ms"
}
assert_limits_kept() {
	run python3 "$TESTS/lib/tools/limits.py" "$@" "$BEATS"
	assert_status 0
}

# ------------------------------------------------------------------------------------------------- several at a time

@test "NETFLOCK_SLOT: each of N holders has a number of its own, from 0 on, which the next one takes over" {
	needs_ptrace
	local i
	for i in 1 2 3; do
		hold "$lock" --slots 3 -t 1200ms
		eval "local h$i=$HOLDER"
		assert_equal "$(slot_of "$HOLDER")" $((i - 1))
	done
	background "$NETFLOCK" --slots 3 "$lock" -- sh -c 'echo "$NETFLOCK_SLOT"'
	wait_for_waiters 1
	release_holder "$h2"
	finish
	assert_equal "$(cat "$OUT")" 1
	assert_equal "$(netflock --slots 3 "$lock" -- sh -c 'echo "$NETFLOCK_SLOT"')" 1
	release_holder "$h1"
	release_holder "$h3"
	# Who is alone has the first; readers, of whom there is any number, have none.
	assert_equal "$(netflock "$lock" -- sh -c 'echo "$NETFLOCK_SLOT"')" 0
	assert_equal "$(NETFLOCK_SLOT=7 netflock -s "$lock" -- sh -c 'echo "${NETFLOCK_SLOT-none}"')" none
}
# Of the command below netflock's pid $1.
slot_of() {
	local pid
	for pid in $(process_tree "$1"); do
		tr '\0' '\n' <"/proc/$pid/environ" | sed -n 's/^NETFLOCK_SLOT=//p'
	done | tail -n 1
}

@test "readers hold the lock together, a writer is told of one and how many more" {
	hold "$lock" -s
	hold "$lock" --shared
	hold "$lock" -x -s
	try -n "$lock" true
	assert_status 75
	assert_said busy 'holder~[^ ]+ pid [0-9]+ for .*\) and 2 more'
	try -n -s "$lock" true
	assert_status 0
	assert_silent
	assert_equal "$(status_of "$lock")" "shared 3"
	assert_equal "$(json "$lock" state)" shared
	assert_equal "$(json "$lock" limit) $(json "$lock" holder_count)" "0 3"
	assert_equal "$(netflock status "$lock" | grep -c '^  holder')" 3
	for pid in "${!HOLD_FILES[@]}"; do release_holder "$pid"; done
	assert_free
}

@test "at most N hold a lock with N slots, and the least number counts" {
	local first
	hold "$lock" --slots 3
	first=$HOLDER
	hold "$lock" --slots 4
	assert_equal "$(status_of "$lock")" "slots 2/3"
	try -n --slots 2 "$lock" true
	assert_status 75
	try -n "$lock" true
	assert_status 75
	hold "$lock" -s
	assert_equal "$(status_of "$lock")" "slots 3/3"
	assert_equal "$(json "$lock" state) $(json "$lock" limit)" "slots 3"
	try -n -s "$lock" true
	assert_status 75
	assert_said_only busy holder=@and-more more=2
	release_holder "$first"
	assert_equal "$(status_of "$lock")" "slots 2/4"
	try -n -s "$lock" true
	assert_status 0
	for pid in "${!HOLD_FILES[@]}"; do [ "$pid" = "$first" ] || release_holder "$pid"; done
	assert_free
}

@test "three readers whose server forgot everything go on together; a writer waits for the last of them" {
	local n pids=()
	OPTIONS=$TERMS
	for n in 1 2 3; do
		job 2500 0 "$lock"
		pids+=("$PID")
	done
	wait_until state_is "$lock" "shared 3"
	job 20 1 "$lock"
	wait_for_waiters 1
	server_restart_empty
	wait_until state_is "$lock" "shared 3"
	for n in 0 1 2; do
		finish "${pids[n]}"
		assert_status 0
	done
	finish
	assert_status 0
	assert_free
	assert_limits_kept --together 3
}

# -------------------------------------------------------------------------------------------- several locks at a time

@test "all locks or none: the one that keeps us out is named, the others stay free" {
	hold "$lock.b"
	try -n --with "$lock.b" --with "$lock.c" "$lock.a" true
	assert_status 75
	assert_said_only busy-with lock="$lock.a" rival=@holds-other other="$lock.b" 'holder~[^ ]+ pid [0-9]+ for .*'
	try -w "$(lasting 100)ms" --with "$lock.a" "$lock.b" true
	assert_status 75
	assert_said gave-up lock="$lock.b" 'time~[0-9.]+m?s' 'rival~held by .*'
	assert_free "$lock.a"
	assert_free "$lock.c"
	release_holder
	try --with "$lock.b" --with "$lock.c" "$lock.a" -- sh -c 'echo "$NETFLOCK_NAME"; "$0" status --names' "$NETFLOCK"
	assert_status 0
	assert_output_line "$lock.a"
	for name in a b c; do
		assert_equal "$(grep -cx "$lock.$name" <<<"$output")" $([ $name = a ] && echo 2 || echo 1) "how often $name"
		assert_free "$lock.$name"
	done
}

@test "who waits for several locks is told which one keeps it out, and keeps its place in all of them" {
	hold "$lock.b"
	background "$NETFLOCK" -v --with "$lock.b" "$lock.a" -- true
	wait_for_waiters 1 "$lock.a"
	wait_for_waiters 1 "$lock.b"
	try -n "$lock.a" true
	assert_status 75
	assert_said_only busy-with lock="$lock.a" rival=@no-holder ahead=1
	try -n --with "$lock.a" "$lock.c" true
	assert_said_only busy-with lock="$lock.c" rival=@no-holder-other other="$lock.a" ahead=1
	wait_for_line "$ERR" "$(sentence waits-for-other lock="$lock.a" other="$lock.b")"
	assert_equal "$(json "$lock.b" 'queue[0].names')" "[\"$lock.a\",\"$lock.b\"]"
	netflock status "$lock.b" | grep -qxE " +with +$lock.a" || fail "$(netflock status "$lock.b")"
	release_holder
	finish
	assert_status 0
	assert_free "$lock.a"
	assert_free "$lock.b"
}

@test "fifty processes that name locks in any order and any mode, some of them killed: no deadlock, no overlap" {
	local n name limits=(1 1 0 2 1 0 1 3) pids=()
	local sets=('a b' 'b a' 'c a' 'b c d' 'd' 'd b a' 'c d' 'a' 'd c b a' 'b d')
	OPTIONS=
	for n in {0..49}; do
		job 20 "${limits[n % 8]}" ${sets[n % 10]}
		pids+=("$PID")
		if ((n % 5 == 4)); then kill -KILL "${pids[n - n % 7 % 5]}" 2>/dev/null || :; fi
	done
	for n in {0..49}; do
		finish "${pids[n]}"
		[ "$status" = 137 ] || assert_status 0
	done
	for name in a b c d; do wait_until assert_free $name; done
	assert_limits_kept --together 1
}

@test "a reset of one name is a reset of all names of its holder, and says so" {
	hold "$lock.a" --with "$lock.b"
	try reset "$lock.b"
	assert_status 0
	assert_answered_only taken-with lock="$lock.b" 'holder~[^ ]+ pid [0-9]+ .*' others="$lock.a" when=@free-when-ended what=command
	finish "$HOLDER"
	assert_status 76
	wait_until assert_free "$lock.a"
	hold "$lock.a" --with "$lock.b"
	# The second one is free already when its turn comes: it was taken all the same.
	try reset --now "$lock.a" "$lock.b"
	assert_status 0
	assert_answered taken-along lock="$lock.b"
	finish "$HOLDER"
	assert_status 76
	hold "$lock.a" --with "$lock.b"
	try reset-all --force --now --match "$lock.*"
	assert_status 0
	assert_answered reset-all count=2 locks="2 locks"
	finish "$HOLDER"
	assert_status 76
}

@test "a reset of several names leaves alone who got one of them because its holder lost it" {
	local holder waiter
	hold "$lock.a" --with "$lock.b"
	holder=$HOLDER
	background "$NETFLOCK" "$lock.b" -- sh -c "until [ -e '$LOG.end' ]; do sleep 0.01; done"
	waiter=$PID
	wait_for_waiters 1 "$lock.b"
	try reset --now "$lock.a" "$lock.b"
	assert_status 0
	assert_answered taken-along lock="$lock.b"
	finish "$holder"
	assert_status 76
	: >"$LOG.end"
	finish "$waiter"
	assert_status 0
}

@test "a lock lost in one of its names is lost, and the name is said" {
	background "$NETFLOCK" $TERMS --with "$lock.b" "$lock.a" -- "$TOOLS/beat" "$BEATS/1:$lock.a+$lock.b"
	wait_for_file "$BEATS/1:$lock.a+$lock.b"
	# Between two renewals the server forgets it, and somebody has it.
	lose_lock "$lock.b" 8000000000000000
	finish
	assert_status 76
	assert_said_in "$ERR" lost lock="$lock.a" why=@another-lost other="$lock.b" why=@robbed what=command
	wait_until assert_free "$lock.a"
}

@test "names with blanks, newlines and other bytes are locks like others, and escaped" {
	local odd=$'x y\n\xff'
	try --with "$odd" "$lock" -- "$NETFLOCK" status "$lock"
	assert_status 0
	assert_output_matches '  with     x y\\x0a\\xff'
	hold "$odd"
	try -n --with "$odd" "$lock" true
	assert_status 75
	assert_said_only busy-with rival=@holds-other other='x y\x0a\xff'
	release_holder
}

@test "a hundred locks are taken, renewed and given back like one" {
	try $TERMS $(seq -f "--with $lock.%g" 99) "$lock" -- "$TOOLS/beat" "$BEATS/1:$lock" $((TTL + 100))
	assert_status 0
	assert_silent
	assert_free "$lock.99"
}
