#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol,connection
# A real server refuses what a holder or a waiter asks: every kind of refusal, for a while and for good.  (What it answers to a
# newcomer is in tests/cli/connection/errors.bats, what becomes of passwords in tests/cli/connection/secrets.bats.)
# shellcheck disable=SC2153,SC2154,SC2030,SC2031,SC2016,SC2034,SC2314,SC2251,SC2086
load ../lib/bats/common
load ../lib/bats/process
load ../lib/bats/proxy

setup_file() {
	# What is mounted for it goes with it.
	! may_create_namespaces || SERVER_IN="unshare -m --"
	common_setup_file --lua-time-limit 50
	server_tcp
}
setup() {
	common_setup
	terms 2000 200 200
	BEATS=$BATS_TEST_TMPDIR/beats
	FULL=$SERVER_DIR/full
	unset REDISCLI_AUTH
}
teardown() {
	local name
	for name in $REFUSING; do "allow_$name"; done
	common_teardown
}

REFUSING=
# refuse NAME: from now on the server does; allow NAME: it does no longer.  REPLY_NAME is what it says.
refuse() {
	REFUSING=$1
	"refuse_$1"
}
allow() {
	"allow_$1"
	REFUSING=
}

REPLY_noreplicas=NOREPLICAS
refuse_noreplicas() { $R CONFIG SET min-replicas-to-write 1 >/dev/null; }
allow_noreplicas() { $R CONFIG SET min-replicas-to-write 0 >/dev/null; }

REPLY_readonly=READONLY
refuse_readonly() { $R REPLICAOF 127.0.0.1 1 >/dev/null; }
allow_readonly() { $R REPLICAOF NO ONE >/dev/null; }

REPLY_masterdown=MASTERDOWN
refuse_masterdown() { $R CONFIG SET replica-serve-stale-data no >/dev/null && refuse_readonly; }
allow_masterdown() { allow_readonly && $R CONFIG SET replica-serve-stale-data yes >/dev/null; }

REPLY_busy=BUSY
refuse_busy() {
	(exec $R EVAL 'while true do end' 0 >/dev/null 2>&1 3>&- 4>&-) &
	SCRIPT=$!
	wait_until server_is_busy
}
server_is_busy() { [[ $($R PING 2>&1) == *BUSY* ]]; }
allow_busy() {
	$R SCRIPT KILL >/dev/null
	wait "$SCRIPT" || :
}

REPLY_misconf=MISCONF
refuse_misconf() {
	$R CONFIG SET save "1000000 1000000" >/dev/null
	mkdir -p "$SERVER_DIR/dump.rdb/full"
	$R BGSAVE >/dev/null
	wait_until server_cannot_save
}
server_cannot_save() { $R INFO persistence | grep -q 'rdb_last_bgsave_status:err'; }
allow_misconf() {
	rm -rf "$SERVER_DIR/dump.rdb"
	$R CONFIG SET save "" >/dev/null
}

# Its disk is full.
REPLY_full=MISCONF
refuse_full() {
	needs_namespaces
	mkdir -p "$FULL"
	in_server mount -t tmpfs -o size=64k tmpfs "$FULL"
	in_server dd if=/dev/zero of="$FULL/ballast" bs=4k >/dev/null 2>&1 || :
	server_set dir "$FULL" save "1000000 1000000"
	$R BGSAVE >/dev/null
	wait_until server_cannot_save
}
in_server() { nsenter -t "$(server_pid)" -m --root -- "$@"; }
allow_full() {
	in_server rm -f "$FULL/ballast"
	$R BGSAVE >/dev/null
	wait_until server_can_save
	server_set dir "$SERVER_DIR" save ""
	in_server umount "$FULL"
}
server_can_save() { $R INFO persistence | grep -q 'rdb_last_bgsave_status:ok'; }

# What needs a user: the holder is "ops".
ops() {
	$R ACL SETUSER ops reset on '>pw' '~netflock:*' resetchannels '&netflock:*' +@all >/dev/null
	export REDISCLI_AUTH=pw
	R="env -u REDISCLI_AUTH $R" OPS="--user ops"
}
no_ops() {
	$R ACL DELUSER ops >/dev/null
}
REPLY_noperm=$(answer no-right)
refuse_noperm() { $R ACL SETUSER ops -evalsha -eval >/dev/null; }
allow_noperm() { $R ACL SETUSER ops +@all >/dev/null; }

cut_off() { $R CLIENT KILL TYPE normal SKIPME yes >/dev/null && $R CLIENT KILL TYPE pubsub >/dev/null; }

REPLY_deleted=WRONGPASS
refuse_deleted() { $R ACL DELUSER ops >/dev/null; }
allow_deleted() { ops; }

# Whoever is first takes the only place there is.
REPLY_crowd="max number of clients"
refuse_crowd() {
	mkfifo "$BATS_TEST_TMPDIR/crowd"
	# shellcheck disable=SC2094
	(exec $R <"$BATS_TEST_TMPDIR/crowd" >"$BATS_TEST_TMPDIR/crowd.out" 2>&1 3>&- 4>&-) &
	CROWD=$!
	exec {crowd}>"$BATS_TEST_TMPDIR/crowd"
	printf '%s\n' "CONFIG SET maxclients 1" "CLIENT KILL TYPE normal SKIPME yes" "CLIENT KILL TYPE pubsub" >&"$crowd"
}
allow_crowd() {
	echo "CONFIG SET maxclients 1000" >&"$crowd"
	exec {crowd}>&-
	wait "$CROWD"
}

renewing() { $R PUBSUB CHANNELS "netflock:{$lock}:*" | grep -q .; }

# For a while: one warning with the server's reason, one all clear, the command unharmed.
goes_on_after() {
	local reply=REPLY_$1
	terms 4000 200 200
	hold "$lock" $TERMS ${OPS:-}
	wait_until renewing
	refuse "$1"
	wait_until holder_said not-renewed "trouble~.*${!reply}.*"
	allow "$1"
	wait_until holder_said renewed
	release_holder "$HOLDER" 5
	assert_status 5
	assert_equal "$(times_said "${HOLD_FILES[$HOLDER]}.err" not-renewed)" 1 "warnings: $(holder_stderr)"
	! holder_said lost || fail "$(holder_stderr)"
	assert_free
}

# What was not released keeps others out until the lease ends, no longer.
runs_out() {
	env -u REDISCLI_AUTH "$NETFLOCK" -w $((TTL + $(stretch 1000)))ms "$lock" -- true
	assert_free
}

# For good: the command is dead before the lease ends, TERM or not, and 76 says why.
is_dead_in_time_after() {
	local reply=REPLY_$1 refused
	background "$NETFLOCK" $TERMS ${OPS:-} "$lock" -- "$TOOLS/beat" -t "$BEATS"
	wait_until beats "$BEATS"
	wait_until renewing
	refuse "$1"
	refused=$(boottime_ms)
	finish
	allow "$1"
	assert_status 76
	assert_said_in "$ERR" not-renewed "trouble~.*${!reply}.*"
	assert_said_in "$ERR" lost why=@overdue
	# The last renewal that was not refused was sent before that.
	assert_between $(($(last_beat "$BEATS") - refused)) 0 $((KILL_AT + 7 + $(lag))) "ms that it ran on"
	runs_out
}

@test "too few replicas for a while: the command goes on" {
	needs_min_replicas
	goes_on_after noreplicas
}
@test "too few replicas for good: the command is dead in time" {
	needs_min_replicas
	is_dead_in_time_after noreplicas
}
@test "the server becomes a replica for a while: the command goes on" { goes_on_after readonly; }
@test "the server becomes a replica without a master for a while: the command goes on" { goes_on_after masterdown; }
@test "the server is busy with a script for a while: the command goes on" { goes_on_after busy; }
@test "the server is busy with a script for good: the command is dead in time" { is_dead_in_time_after busy; }
@test "the server cannot save for a while: the command goes on" { goes_on_after misconf; }
@test "the disk is full for a while: the command goes on" { goes_on_after full; }
@test "the server has no room for our connection for a while: the command goes on" { goes_on_after crowd; }

@test "the rights are taken away for a while: the command goes on" {
	ops
	goes_on_after noperm
	no_ops
}
@test "the rights are taken away for good: the command is dead in time" {
	ops
	is_dead_in_time_after noperm
	no_ops
}
@test "the user is deleted: the command is dead in time" {
	ops
	is_dead_in_time_after deleted
	no_ops
}

@test "the server loads its data when the command has been running for a while: it goes on when that is done" {
	needs_setting loading-process-events-interval-bytes
	terms 12000 200 200
	hold "$lock" $TERMS
	wait_until renewing
	$R DEBUG POPULATE 200 x 100 >/dev/null
	$R SAVE >/dev/null
	relaunch_server "$SERVER_DIR" --key-load-delay 5000 --loading-process-events-interval-bytes 1024
	wait_until holder_said not-renewed
	wait_until holder_said renewed
	release_holder "$HOLDER" 5
	assert_status 5
	$R FLUSHALL >/dev/null
	rm -f "$SERVER_DIR/dump.rdb"
	$R CONFIG SET lua-time-limit 50 >/dev/null
}

@test "the scripts are flushed: neither holder nor waiter notices" {
	hold "$lock" $TERMS
	background "$NETFLOCK" "$lock" -- echo next
	wait_for_waiters 1
	$R SCRIPT FLUSH >/dev/null
	wait_for_renewal
	$R SCRIPT FLUSH >/dev/null
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
	$R SCRIPT FLUSH >/dev/null
	finish
	assert_status 0
	assert_equal "$(cat "$OUT")" next
	assert_equal "$(cat "$ERR")" ""
	assert_free
}

# The command ends while the server refuses: its own status, and one warning with the reason.
release_is_refused() {
	local reply=REPLY_$1
	hold "$lock" $TERMS ${OPS:-}
	wait_until renewing
	refuse "$1"
	release_holder "$HOLDER" 5
	allow "$1"
	assert_status 5
	assert_holder_said not-released "trouble~.*${!reply}.*"
	runs_out
}
@test "the command ends while there are too few replicas: its status, a warning, and the lock runs out" {
	needs_min_replicas
	release_is_refused noreplicas
}
@test "the command ends while the server is a replica: its status, a warning, and the lock runs out" { release_is_refused readonly; }
@test "the command ends while the server cannot save: its status, a warning, and the lock runs out" { release_is_refused misconf; }

@test "a newcomer while there are too few replicas: 69, and what the server says" {
	needs_min_replicas
	refuse noreplicas
	try --connect-timeout 300ms "$lock" -- echo ran
	allow noreplicas
	assert_status 69
	assert_output ""
	assert_said_only no-replicas
	assert_free
}

@test "a waiter while the server refuses everything for a while: it keeps its place" {
	hold "$lock"
	background "$NETFLOCK" -v "$lock" -- echo first
	local first=$PID out=$OUT
	wait_for_waiters 1
	refuse readonly
	# Whoever asks now is refused; the waiter lost its connections and has to.
	cut_off
	wait_for_line "$ERR" READONLY
	allow readonly
	wait_until both_listen
	release_holder
	finish "$first"
	assert_status 0
	assert_equal "$(cat "$out")" first
	assert_free
}

@test "a waiter whose connection ended while the server is full: it gets the lock, though such a server may refuse to tell it" {
	proxy 'subscribe#2+ => reply -OOM command not allowed when used memory > '\''maxmemory'\''.' # as Redis from 8.6 on
	hold "$lock" $TERMS
	background "$NETFLOCK" -u "$PROXY" "$lock" -- echo next
	local waiter=$PID out=$OUT
	wait_for_waiters 1
	$R CONFIG SET maxmemory 1 >/dev/null
	$R CLIENT KILL TYPE pubsub >/dev/null
	release_holder
	assert_status 0
	finish "$waiter"
	$R CONFIG SET maxmemory 0 >/dev/null
	assert_status 0
	assert_equal "$(cat "$out")" next
	proxy_end
	assert_free
}
both_listen() { [ "$($R PUBSUB CHANNELS "netflock:{$lock}:*" | wc -l)" = 2 ]; }
