#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection early
# The network drops, rejects, loses or goes away: the server is on the left side of it, and the client on the right one.
# shellcheck disable=SC2153,SC2154,SC2030,SC2031,SC2016,SC2034,SC2314,SC2251,SC2086
load ../lib/bats/common
load ../lib/bats/several
load ../lib/bats/clock
load ../lib/bats/process
load sides

setup_file() {
	sides_begin
	[ -z "$WHY_NOT" ] || return 0
	side_up in_left 10.9.0.1/24 10.9.0.2/24
	side_up in_right 10.9.0.9/24
	# Names are the client's own affair, too.
	cp /etc/hosts "$BATS_FILE_TMPDIR/hosts"
	ask_for_names files dns
	local file
	for file in hosts resolv.conf nsswitch.conf; do
		[ -e "/etc/$file" ] || : >"/etc/$file"
		in_right mount --bind "$BATS_FILE_TMPDIR/$file" "$(realpath "/etc/$file")"
	done
	netflock_in "$IN_RIGHT" "$BATS_FILE_TMPDIR/netflock"
	export LOCAL=$NETFLOCK NETFLOCK=$BATS_FILE_TMPDIR/netflock
	SERVER_IN=$IN_LEFT
	# Without --bind: with it Redis 6 is never in protected mode.
	common_setup_file --port 6379 --protected-mode no
	export NEAR=$NETFLOCK_URL NETFLOCK_URL=redis://10.9.0.1
}
setup() {
	[ -z "$WHY_NOT" ] || skip "$WHY_NOT"
	common_setup
	terms 2000 200 200
	BEATS=$BATS_TEST_TMPDIR/beats
	network_whole
	printf '10.9.0.1 db\n' >"$BATS_FILE_TMPDIR/hosts"
	ask_for_names files dns
}
teardown() {
	[ -z "$WHY_NOT" ] || return 0
	network_whole
	# Whose farewell was lost is not known to have gone.
	$R CLIENT KILL TYPE normal SKIPME yes >/dev/null
	$R CLIENT KILL TYPE pubsub >/dev/null
	nodes_end
	$R CONFIG SET bind 0.0.0.0 >/dev/null
	common_teardown
}

# Questions for names are sent, and nobody answers (a packet that the filter drops on the way out is an error to its sender).
silent_names() { filter 'in udp sport 53 drop' 'in ip protocol icmp drop' "$@"; }

# A silent name server costs each lookup 6 s, which is more than the default connect timeout.
ask_for_names() {
	printf '%s\n' 'nameserver 10.9.0.1' 'options timeout:6 attempts:1' >"$BATS_FILE_TMPDIR/resolv.conf"
	echo "hosts: $*" >"$BATS_FILE_TMPDIR/nsswitch.conf"
}
slow_names() {
	ask_for_names dns files
	silent_names "$@"
}

renewing() { $R PUBSUB CHANNELS "netflock:{$lock}:*" | grep -q .; }
# A holder with a job that beats, TERM or not, and says what it says in $ERR.
beat() {
	background "$NETFLOCK" $TERMS "$@" "$lock" -- "$TOOLS/beat" -t "$BEATS"
	wait_until beats "$BEATS"
	wait_until renewing
}
# Somebody on the server's side of the cable who wants the lock, too.
waiter() {
	background "$LOCAL" -u "$NEAR" "$lock" -- "$TOOLS/beat" "$BEATS" 20
	wait_for_waiters 1
}
never_two_at_once() {
	run python3 "$TESTS/lib/tools/overlap.py" "$BEATS"
	assert_status 0
}

# ------------------------------------------------------------------------------------------------------- getting there

# fails MS MESSAGE [WORD=VALUE]... -- ARG...: 69, one line, nothing run, no later than that
fails() {
	local began
	take_message "${@:2}"
	began=$(now)
	try "${ARGS[@]}" "$lock" -- echo ran
	assert_took $(($(now) - began)) 0 $(($1 + $(stretch 700))) ms
	assert_status 69
	assert_output ""
	assert_said_only "${MESSAGE[@]}"
	lock_is_free
}

@test "the server does not answer the phone: 69 within the connect timeout" {
	filter 'out tcp dport 6379 drop'
	fails 600 unreachable server=@timed-out server="'10.9.0.1:6379'" -- --connect-timeout 600ms
}

@test "the name server does not answer: 69 within the connect timeout, and the name" {
	silent_names
	fails 700 unreachable "server~'db\.example.*" -- --connect-timeout 700ms -u redis://db.example
}

@test "a lookup takes longer than the default connect timeout: every form works, and silently" {
	local call pids=() pid minute
	minute=$(date +%M)
	cd "$BATS_TEST_TMPDIR"
	slow_names
	echo '* * * * * touch ran' >crontab
	for call in "$lock-1 true" "-n $lock-2 true" "-w 30 $lock-3 true" "--if-unreachable wait $lock-4 true" "-n 9" \
		"--schedule @yearly $lock-5 true" "--crontab crontab $lock-6" "--protocol redis-py $lock-7 true" "status" "doctor"; do
		NETFLOCK_URL=redis://db background sh -c "exec 9>file; '$NETFLOCK' $call"
		pids+=("$PID")
	done
	NETFLOCK_URL=redis://db try "$lock" -- ./missing
	assert_status 127
	for pid in "${pids[@]}"; do
		finish "$pid"
		assert_status 0
	done
	assert_equal "$(cat background.*.err)" ""
	# A job is not due in a minute before its first definition.
	[ -e ran ] || [ "$(date +%M)" != "$minute" ]
	try history "$lock"
	assert_output_matches 127
}

@test "a lookup takes longer than -w: 69 at that moment" {
	slow_names
	fails 5300 unreachable "server~'db:6379': name not resolved.*" -- -w 5300ms -u redis://db
}

@test "a call that gives up during a lookup leaves no orphan" {
	slow_names
	run python3 -c 'import ctypes, os, subprocess, sys
ctypes.CDLL(None).prctl(36, 1)  # PR_SET_CHILD_SUBREAPER
print(subprocess.call(sys.argv[1:], stderr=subprocess.DEVNULL), open(f"/proc/self/task/{os.getpid()}/children").read())' \
		"$NETFLOCK" -u redis://db --connect-timeout 200ms "$lock" -- true
	assert_output "69 "
}

@test "the name server does not answer, and no timeout is set: 69 soon after the resolver has given up" {
	silent_names
	fails 11000 unreachable "server~'db\.example:6379': temporary failure.*" -- -u redis://db.example
}

@test "the first of several addresses is dead: the next one is taken in time" {
	# Nearer to the client's own, and so the first ones that are tried.
	printf '10.9.0.8 db\n10.9.0.10 db\n10.9.0.1 db\n' >"$BATS_FILE_TMPDIR/hosts"
	filter 'out ip daddr { 10.9.0.8, 10.9.0.10 } tcp dport 6379 drop'
	try -u redis://db "$lock" -- echo ran
	assert_status 0
	assert_output ran
	assert_equal "$stderr" ""
	assert_free
}

@test "a server in protected mode lets nobody in from outside: 77, and what it says" {
	$R CONFIG SET protected-mode yes >/dev/null
	try --connect-timeout 2s "$lock" -- echo ran
	$R CONFIG SET protected-mode no >/dev/null
	assert_status 77
	assert_output ""
	assert_said_only lock-not-run trouble=@refuses 'why~DENIED .*'
	lock_is_free
}

# ---------------------------------------------------------------------------------------------------------- holding it

@test "a partition for longer than the lease: the command is dead before it ends, 76, and the next one runs then" {
	local cut job err
	beat
	job=$PID err=$ERR
	waiter
	partition
	cut=$("$TOOLS/boottime")
	finish "$job"
	assert_status 76
	# The last renewal was sent before the cut.
	assert_between $((($(grep "^$(head -1 "$BEATS" | cut -d' ' -f1) " "$BEATS" | tail -1 | cut -d' ' -f3) - cut) / 1000000)) "$RENEWAL" $((KILL_AT + 7 + $(lag))) "ms that it ran on"
	assert_said_in "$err" not-renewed trouble=@no-reply
	assert_said_in "$err" lost why=@overdue
	finish
	assert_status 0
	never_two_at_once
	network_whole
	wait_until assert_free
}

@test "a partition that heals before TERM is due: one warning, one all clear, the command's own status" {
	terms 6000 200 200
	hold "$lock" $TERMS
	wait_until renewing
	partition
	wait_until holder_said not-renewed
	network_whole
	wait_until holder_said renewed
	release_holder "$HOLDER" 5
	assert_status 5
	assert_equal "$(holder_stderr | wc -l)" 2 "lines: $(holder_stderr)"
	assert_free
}

@test "connections that only the client still has, while it holds: it is renewed over a new one" {
	terms 6000 200 200
	hold "$lock" $TERMS
	wait_until renewing
	partition
	$R CLIENT KILL TYPE normal SKIPME yes >/dev/null
	$R CLIENT KILL TYPE pubsub >/dev/null
	network_whole
	wait_for_renewal
	wait_until renewing
	release_holder
	assert_status 0
	assert_free
}

@test "a firewall resets the connections, and new ones for a while: the command does not notice" {
	terms 6000 200 200
	hold "$lock" $TERMS
	wait_until renewing
	filter 'out tcp dport 6379 reject with tcp reset'
	wait_until holder_said not-renewed
	network_whole
	wait_until holder_said renewed
	release_holder
	assert_status 0
	assert_free
}

@test "the name server hangs while the lock is held and the connection is cut: the command is dead in time" {
	local job
	beat -u redis://db
	job=$PID
	waiter
	: >"$BATS_FILE_TMPDIR/hosts"
	silent_names 'out tcp dport 6379 reject with tcp reset'
	finish "$job"
	assert_status 76
	finish
	assert_status 0
	never_two_at_once
	network_whole
}

@test "lookups take longer than the lease, and the connection is cut: the holder reconnects to the old address" {
	hold "$lock" -u redis://db $TERMS
	wait_until renewing
	slow_names
	$R CLIENT KILL TYPE normal >/dev/null
	let_pass $((2 * TTL))
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
}

# The file's server keeps 10.9.0.1, and a replica of it gets 10.9.0.2.
replica_beside() {
	local SERVER_IN=$IN_LEFT
	$R CONFIG SET bind 10.9.0.1 >/dev/null
	node second --replicaof 10.9.0.1 6379 --bind 10.9.0.2 --port 6379 --protected-mode no --repl-diskless-sync-delay 0
	wait_until follows_its_master second
}
second_has() { [ "$(on second EXISTS "$1")" = 1 ]; }
name_leads_to() { echo "${1:+$1 db}" >"$BATS_FILE_TMPDIR/hosts"; }

@test "the name moves to a copy, and the old server stays a master: holders and waiters follow before a lease is over" {
	local native key
	replica_beside
	hold "$lock" -u redis://db $TERMS --protocol redis-py
	key=$HOLDER
	hold "$lock" -u redis://db $TERMS
	native=$HOLDER
	background "$NETFLOCK" -u redis://db $TERMS "$lock" -- true
	wait_for_waiters 1
	wait_until second_has "$lock"
	on second REPLICAOF NO ONE >/dev/null
	name_leads_to 10.9.0.2
	wait_until listening_at second 2
	let_pass $((2 * TTL))
	try -u redis://db -n "$lock" -- true
	assert_status 75
	try -u redis://db -n --protocol redis-py "$lock" -- true
	assert_status 75
	for HOLDER in "$key" "$native"; do
		release_holder
		assert_status 0
		assert_equal "$(holder_stderr)" ""
	done
	finish "$PID"
	assert_status 0
}

@test "the name moves to another master, where no subscription can follow: a portalocker holder is stopped" {
	replica_beside
	hold "$lock" -u redis://db $TERMS --protocol portalocker
	on second REPLICAOF NO ONE >/dev/null
	name_leads_to 10.9.0.2
	finish "$HOLDER"
	assert_status 76
}

@test "the name moves to another master: an idle loop makes its next pass there" {
	has_roster() { [ "$($1 EXISTS "netflock:{$lock/}:freed:#roster")" = 1 ]; }
	local CLOCKSHIM=$BATS_TEST_TMPDIR/clock
	cd "$BATS_TEST_TMPDIR"
	replica_beside
	on second REPLICAOF NO ONE >/dev/null
	echo '@yearly true' >crontab
	step 0
	write_clock_wrapper shifted "$LOCAL" "$CLOCKSHIM"
	background $IN_RIGHT --wd="$PWD" ./shifted -u redis://db --crontab crontab --loop "$lock"
	wait_until has_roster "$R"
	name_leads_to 10.9.0.2
	let_pass 1500
	step 60000
	kill -WINCH "$PID"
	wait_until has_roster "on second"
	kill "$PID"
	finish
}

@test "the name leads to a replica, to a closed port, to a silent address or nowhere: the holder keeps its connection" {
	local address before
	replica_beside
	filter 'out ip daddr 10.9.0.77 drop'
	hold "$lock" -u redis://db $TERMS
	wait_until renewing
	before=$($R CLIENT LIST | grep name=netflock- | cut -d ' ' -f 1 | sort)
	for address in 10.9.0.2 10.9.0.9 10.9.0.77 ''; do
		name_leads_to "$address"
		let_pass $((TTL / 2))
	done
	assert_equal "$($R CLIENT LIST | grep name=netflock- | cut -d ' ' -f 1 | sort)" "$before"
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
}

# ---------------------------------------------------------------------------------------------------------- waiting

@test "the name leads to a promoted replica, and the old master hangs: the holder and the waiter follow the name" {
	replica_beside
	terms 4000 200 200
	hold "$lock" -u redis://db $TERMS
	background "$NETFLOCK" -u redis://db $TERMS "$lock" -- true
	wait_for_waiters 1
	on second REPLICAOF NO ONE >/dev/null
	printf '10.9.0.2 db\n' >"$BATS_FILE_TMPDIR/hosts"
	server_stop
	wait_until listening_at second 2 || { server_cont; return 1; }
	server_cont
	release_holder
	assert_status 0
	finish
	assert_status 0
}

@test "a partition while it waits: it keeps its place, and gets its turn when that heals" {
	local first out
	terms 2000
	background "$LOCAL" -u "$NEAR" $TERMS "$lock" -- sh -c 'until [ -e "$0" ]; do sleep 0.02; done' "$BATS_TEST_TMPDIR/go"
	local holder=$PID
	wait_until held
	background "$NETFLOCK" "$lock" -- echo first
	first=$PID out=$OUT
	wait_for_waiters 1
	background "$LOCAL" -u "$NEAR" "$lock" -- true
	wait_for_waiters 2
	partition
	# It asks again when the lease may end, and is not heard; then it is.
	wait_until somebody_was_not_heard
	network_whole
	: >"$BATS_TEST_TMPDIR/go"
	finish "$holder"
	finish "$first"
	assert_status 0
	assert_equal "$(cat "$out")" first
	finish
	assert_status 0
	assert_free
}
