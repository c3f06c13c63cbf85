#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends
# --url several times: most of the servers decide, for netflock as for every program with Redlock.
# shellcheck disable=SC2154,SC2034,SC2086,SC2016,SC2153
load ../../lib/bats/common
load ../../lib/bats/examples
load ../../lib/bats/rights
load ../../lib/bats/several
load peers
load quorum

setup_file() { quorum_setup_file; }
teardown_file() { quorum_teardown_file; }
setup() { quorum_setup; }
teardown() { quorum_teardown; }

# ------------------------------------------------------------------------------------------------------ one at a time

@test "who wants it has it one after the other, beside programs with Redlock" {
	local i pids=()
	for i in {1..10}; do
		background "$NETFLOCK" "$lock" -- "$TOOLS/exclusive" "$BATS_TEST_TMPDIR/file" 20
		pids+=("$PID")
	done
	for i in {1..4}; do
		background python3 "$PEER_PY" redlock run "$lock" "$TOOLS/exclusive $BATS_TEST_TMPDIR/file 20"
		pids+=("$PID")
	done
	for i in "${pids[@]}"; do
		finish "$i"
		assert_status 0
	done
	assert_equal "$(cat "$BATS_TEST_TMPDIR"/background.*.out | sort | uniq -c | xargs)" "14 began 14 whole"
}

@test "redis-py's Lock on most servers keeps netflock out, on a few it does not" {
	local n pids=()
	for n in 1 2 3; do
		NETFLOCK_URL=unix://$NODES_DIR/$n/s peer_hold --ttl 30
		pids+=("$PEER")
	done
	try -n "$lock" -- true
	assert_status 75
	assert_equal "$(votes "")" 2 "servers that are free, since what they granted was given back"
	peer_end "${pids[0]}"
	try -n "$lock" -- true
	assert_status 0
	peer_end "${pids[1]}"
	assert_equal "$output" released
	peer_end "${pids[2]}"
	assert_equal "$output" released
}

@test "who waits is told when the lock is free, however seldom he asks, also after a connection of his has ended" {
	local n ended
	for ended in none pubsub normal; do
		hold "$lock" -t 10m
		background "$NETFLOCK" -t 10m --poll 10m "$lock" -- true
		wait_until somebody_is_told
		if [ "$ended" != none ]; then
			for n in {1..5}; do on "$n" CLIENT KILL TYPE "$ended"; done
		fi
		release_holder
		wait_until process_gone "$PID"
		finish
		assert_status 0
	done
}
somebody_is_told() {
	local n
	for n in {1..5}; do [ -z "$(on "$n" CLIENT LIST TYPE pubsub)" ] || return 0; done
	return 1
}

# ------------------------------------------------------------------------------------------------------ a few servers

@test "a few servers are killed or hang: the job goes on with one warning, and who waits gets the lock as soon as it ends" {
	local began pid waiters=()
	terms 2000
	hold "$lock" $TERMS
	for _ in 1 2 3; do
		background "$NETFLOCK" $TERMS "$lock" -- "$TOOLS/exclusive" "$BATS_TEST_TMPDIR/file" 1
		waiters+=("$PID")
	done
	nodes_kill 1
	nodes_stop 2
	wait_until holder_said servers-silent all=5
	began=$(now)
	# Two renewals more.
	wait_until passed "$began" $((2 * TTL))
	assert_equal "$(grep -c '' <<<"$(holder_stderr)")" 1 "lines of stderr"
	assert_equal "$(cat "$BATS_TEST_TMPDIR"/background.*.out)" "" "what ran beside the holder"
	began=$(now)
	release_holder
	assert_status 0
	wait_until grep -q whole "$BATS_TEST_TMPDIR"/background.*.out
	assert_took $(($(now) - began)) 0 "$(stretch 700)" "ms until the next one had run"
	for pid in "${waiters[@]}"; do
		finish "$pid"
		assert_status 0
	done
	assert_equal "$(cat "$BATS_TEST_TMPDIR"/background.*.out | sort | uniq -c | xargs)" "3 began 3 whole"
}
passed() { [ $(($(now) - $1)) -ge "$2" ]; }

# ------------------------------------------------------------------------------------------------------ a few servers

@test "a server that hangs costs nothing, whether it did before the run or does since" {
	local began
	nodes_stop 4
	began=$(now)
	hold "$lock"
	nodes_stop 5
	release_holder
	assert_status 0
	# It would be 2 s for one request, and 5 s for a connection.
	assert_took $(($(now) - began)) 0 "$(stretch 700)" "ms"
}

@test "the name of one server cannot be looked up: the lock is renewed on the others" {
	needs_preload
	terms 2000
	NETFLOCK_URL="unix://$NODES_DIR/1/s unix://$NODES_DIR/2/s redis://hangs"
	background env LD_PRELOAD="$TOOLS/nameshim.so" "$NETFLOCK" $TERMS "$lock" -- "$TOOLS/beat" "$BATS_TEST_TMPDIR/beats" $((2 * TTL))
	finish
	assert_status 0
	assert_equal "$(token 1)" ""
}

@test "what a server that hung still grants is taken back" {
	# It knows the scripts from then on.
	try "$lock" -- true
	wait_until node_is_alone 5
	nodes_stop 5
	try "$lock" -- true
	assert_status 0
	nodes_cont 5
	wait_until node_is_alone 5
	assert_equal "$(token 5)" ""
}
node_is_alone() { [ "$(on "$1" CLIENT LIST | grep -c '')" = 1 ]; }

@test "a holder survives a rolling restart without waiting for its next renewal, and without a warning" {
	local n mine began
	NETFLOCK_URL=$THREE
	hold "$lock" -t 5m
	mine=$(token 1)
	for n in 1 2 3; do
		nodes_restart "$n"
		began=$(now)
		wait_until has_token "$n" "$mine"
		assert_took $(($(now) - began)) 0 "$(stretch 500)" "ms until server $n had the key again"
	done
	try -n "$lock" -- true
	assert_status 75
	release_holder
	assert_equal "$status $(holder_stderr)" "0 "
}
has_token() { [ "$(token "$1")" = "$2" ]; }

# ------------------------------------------------------------------------------------------------------- most servers

@test "most servers are killed or hang: the command is dead before anybody else could get the lock" {
	local began how gone dead
	terms 2000
	for how in kill stop; do
		background "$NETFLOCK" $TERMS "$lock" -- "$TOOLS/exclusive" "$BATS_TEST_TMPDIR/file" 60000
		wait_for_line "$OUT" began
		began=$(now)
		nodes_$how 1 2 3
		gone=$("$TOOLS/boottime")
		dead=$(flock "$BATS_TEST_TMPDIR/file" "$TOOLS/boottime" 3>&- 4>&-)
		finish
		assert_status 76
		assert_between $(((dead - gone) / 1000000)) 0 $((LEASE + $(stall_ms))) "ms until the command was dead"
		assert_took $(($(now) - began)) 0 $((LEASE + $(stretch 300))) "ms until it was stopped"
		[ $how = stop ] || nodes_restart 1 2 3
		nodes_cont 1 2 3
		age 3600000 1 2 3
		try $TERMS "$lock" -- "$TOOLS/exclusive" "$BATS_TEST_TMPDIR/file" 1
		assert_equal "$status $output" $'0 began\nwhole'
	done
}

@test "servers that started too recently are not a busy lock: nothing runs, the status is 69, and a waiter gets the lock later" {
	local options
	NETFLOCK_URL=$THREE
	nodes_restart 1 2 3
	age 200000 1
	age 100000 2
	for options in -n '-n -E 0' "-w $(lasting 200)ms -E 0" '-n --if-unreachable run' "-n --fallback file:$BATS_TEST_TMPDIR"; do
		try -t 5m $options "$lock" -- echo ran
		assert_equal "$status $output" "69 " "with $options"
		# The second oldest server completes the majority.
		assert_said_only servers-young count=3 all=3 time~'[23]m[0-9]*s?'
	done
	try acquire -n -t 5m "$lock"
	assert_status 69
	assert_said_only servers-young-for-script
	# Another contender would take such a key for a holder's.
	assert_equal "$(calls 1 set) $(calls 2 set) $(calls 3 set)" "0 0 0" "keys that were stored"
	on 1 CONFIG RESETSTAT
	background "$NETFLOCK" -t 5m "$lock" -- echo ran
	wait_until called_at_least 1 evalsha 2
	age 300000 1 2
	finish
	assert_equal "$status $(cat "$OUT" "$ERR")" "0 ran"
}

# Neither a periodic renewal nor the I/O timeout falls into the test.
hold_long() { hold "$lock" -t 30m --io-timeout 5m; }

@test "a bare majority survives a restart if the last server is free when that one is back" {
	NETFLOCK_URL=$THREE
	on 3 SET "$lock" rival
	hold_long
	nodes_kill 2
	on 3 DEL "$lock"
	node_back 2
	wait_until votes_are "$(token 1)" 3
	release_holder
	assert_status 0
}

@test "a lost lock is also released on a server that has not answered yet" {
	local n renewals=()
	NETFLOCK_URL=$THREE
	try "$lock" -- true # loads the scripts
	wait_until node_is_alone 3
	nodes_stop 3
	for n in 1 2; do renewals[n]=$(calls "$n" pexpire); done
	hold_long
	# Between the two deletions, the holder's first renewal would need the vote of server 3.
	for n in 1 2; do wait_until called_at_least "$n" pexpire $((renewals[n] + 1)); done
	on 1 DEL "$lock"
	on 2 DEL "$lock"
	on 1 CLIENT KILL TYPE normal
	finish "$HOLDER"
	assert_status 76
	nodes_cont 3
	wait_until node_is_alone 3
	assert_equal "$(token 3)" ""
}

# ---------------------------------------------------------------------------------------------------------- operators

@test "the manual's file for several servers is one" {
	export NETFLOCK_CONFIG=$BATS_TEST_TMPDIR/conf
	README=$HERE/docs/guarantees.md readme_example quorum |
		sed -E "s|redis://a[^ ]*|unix://$NODES_DIR/1/s|; s|redis://b[^ ]*|unix://$NODES_DIR/2/s|; s|redis://c[^ ]*|unix://$NODES_DIR/3/s|" >"$NETFLOCK_CONFIG"
	unset NETFLOCK_URL
	hold "$lock"
	wait_until votes_are "$(token 1)" 3
	release_holder
	assert_equal "$status $(holder_stderr)" "0 "
}

@test "a node of a cluster among the servers is refused before anything runs, with the manual's rights and without a key left" {
	local words command
	mapfile -t words < <(rule nf-python)
	nodes_kill 5
	node_back 5 --cluster-enabled yes
	on 5 "${words[@]}"
	on 5 CLUSTER ADDSLOTS {0..16383}
	# A master waits 2 s before it accepts writes.
	wait_until serves_slots_later 5
	NETFLOCK_URL="unix://$NODES_DIR/1/s unix://$NODES_DIR/2/s unix://nf-python:PASSWORD@$NODES_DIR/5/s"
	# The others must not have decided long before it answers.
	on 1 CLIENT PAUSE "$(lasting 100)"
	for command in "$lock echo ran" "status $lock" "status --match $lock" "reset $lock"; do
		try $command
		assert_equal "$status $output" "78 " "netflock $command"
		assert_stderr_matches "^netflock: [^;]*/5/s' is a node of a Redis Cluster and cannot vote"
	done
	assert_equal "$(votes "")" 5 "servers without the key"
	nodes_kill 5
}
serves_slots_later() { age 1000 "$1" && on "$1" CLUSTER INFO | grep -q cluster_state:ok; }

@test "one server under two URLs is refused before anything runs" {
	nodes_kill 2
	try -u "unix://$NODES_DIR/1/s" -u "redis://$(address 1)" -u "unix://$NODES_DIR/2/s" "$lock" -- echo ran
	assert_equal "$status $output $(token 1)" "78  "
	assert_said_only servers-same one="$NODES_DIR/1/s" other="$(address 1)"
}

@test "the manual's rights for Python programs' locks are enough, and doctor says what happens without +info" {
	local n words
	mapfile -t words < <(rule nf-python)
	NETFLOCK_URL=
	for n in 1 2 3; do
		on $n "${words[@]}" >/dev/null
		on $n ACL LOG RESET >/dev/null
		NETFLOCK_URL+=" unix://nf-python:PASSWORD@$NODES_DIR/$n/s"
	done
	terms 3000
	hold "$lock" $TERMS
	try reset "$lock"
	assert_status 0
	finish "$HOLDER"
	assert_status 76
	try status "$lock"
	assert_status 0
	assert_equal "$(for n in 1 2 3; do on $n ACL LOG; done)" ""
	try doctor
	assert_equal "$(grep -c '^ok *run: ' <<<"$output")" 4 "servers, and all of them, where a lock can be taken"
	on 2 ACL SETUSER nf-python -info >/dev/null
	try doctor
	assert_status 0
	assert_output_line "warning +run: $(answer lacks-info user=nf-python grant=@grant rules=+info)"
	assert_equal "$(grep -c '^ok *run: ' <<<"$output")" 3
}

# ------------------------------------------------------------------------------------------------------- node-redlock

needs_redlock() { [ -d "$HERE/build/node" ] || fail "node-redlock is missing: 'sh bootstrap.sh suite' fetches it with npm"; }
node_redlock() { command node "$TESTS/cli/interop/redlock.js" "$@" 3>&- 4>&-; }

@test "node-redlock and netflock keep each other out on three servers and on five, and each has the lock when the other gives it back" {
	needs_redlock
	local theirs fifo=$BATS_TEST_TMPDIR/end
	mkfifo "$fifo"
	for NETFLOCK_URL in "$THREE" "$FIVE"; do
		hold "$lock"
		run node_redlock -n "$lock" echo ran
		assert_equal "$status $output" "75 "
		background node_redlock "$lock" sh -c 'echo held; read -r _ <"$0"' "$fifo"
		theirs=$PID
		release_holder
		wait_for_line "$OUT" held
		try -n "$lock" -- echo ran
		assert_status 75
		assert_said_only busy holder~"token [0-9a-f]+, its lease ends in .*"
		background "$NETFLOCK" -v "$lock" -- echo ran
		wait_until file_said "$ERR" waiting
		echo 1<>"$fifo" >&1
		finish "$theirs"
		assert_status 0
		finish
		assert_equal "$status $(cat "$OUT")" "0 ran"
	done
}
