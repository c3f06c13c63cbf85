#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# Sentinels replace a master that goes on accepting writes (rules.md: the Sentinels confirm).
# The Sentinels are scripted, so that each test meets one exact moment.  tests/faults/drill has real ones under load.
# shellcheck disable=SC2154,SC2034,SC2016
load ../lib/bats/common
load ../lib/bats/several

setup_file() {
	common_setup_file
	node old
	node new
}
teardown_file() {
	nodes_end
	common_teardown_file
}
setup() {
	common_setup
	SENTINELS='' FAKES=()
	on old FLUSHALL >/dev/null
	on new FLUSHALL >/dev/null
}
teardown() {
	sentinels_end
	common_teardown
}

# The action of proxy.py that replies with these words.
array() {
	local word
	printf 'reply *%d' $#
	for word; do printf '\\r\\n$%d\\r\\n%s' ${#word} "$word"; done
}
# names NODE EPOCH [FAILOVER_STATE]: the reply to SENTINEL MASTER.
names() {
	array ip 127.0.0.1 port "$(port "$1")" config-epoch "$2" num-slaves 0 down-after-milliseconds "${DOWN_AFTER:-1000}" \
		flags "master${3:+,failover_in_progress}" ${3:+failover-state "$3"}
}
# scripted RULE...: one more Sentinel in $NETFLOCK_URL.
scripted() {
	background python3 "$TESTS/lib/tools/proxy.py" 127.0.0.1:0 "$@"
	FAKES+=("$PID")
	wait_for_line "$OUT" :
	SENTINELS+=,$(head -1 "$OUT")
	export NETFLOCK_URL=redis+sentinel://${SENTINELS#,}/db
}
sentinels_end() {
	local pid
	for pid in "${FAKES[@]}"; do
		kill "$pid"
		finish "$pid"
	done
	FAKES=()
}
at() { netflock -u "redis://$(address "$1")" "${@:2}"; }
# The run is expected to go to the node "new", where the lock is held.
assert_goes_to_new() {
	at new acquire -t 30s "$@" "$lock" >/dev/null
	try -n "$@" "$lock" -- echo ran
	assert_status 75
	assert_output ""
}
lease() { netflock "$@" "$lock" -- sh -c 'echo "$NETFLOCK_TTL_MS"'; }

@test "no lock is acquired while a Sentinel promotes a replica, with any protocol" {
	local protocol
	scripted "sentinel => $(names old 0 wait_promotion)"
	for protocol in netflock redis-py portalocker; do
		try -n --connect-timeout "$(stretch 300)ms" --protocol "$protocol" "$lock" -- echo ran
		assert_status 69
		assert_output ""
		assert_said_only no-master why="a failover is in progress"
	done
	assert_equal "$(on old DBSIZE)" 0 "keys on the old master"
}

@test "the only Sentinel that knows of the failover is heard, although it answers after a majority" {
	scripted "sentinel => $(names old 0)"
	scripted "sentinel => $(names old 0)"
	scripted "sentinel#1 => delay 20; $(names old 0 wait_promotion)" "sentinel => delay 20; $(names new 1)"
	assert_goes_to_new
}

@test "a Sentinel that falls silent while it promotes a replica does not let the others decide" {
	scripted "sentinel => $(names old 0)"
	scripted "sentinel => $(names old 0)"
	scripted "sentinel#1 => $(names old 0 wait_promotion)" "sentinel#2 => delay 400; $(names new 1)" "sentinel => $(names new 1)"
	assert_goes_to_new
}

@test "a Sentinel that falls silent just after the promotion does not let the others decide" {
	local address
	address=$(array 127.0.0.1 "$(port new)")
	scripted "sentinel => $(names old 0)"
	scripted "sentinel => $(names old 0)"
	# The others must answer first: only their majority ends the round before the address comes.
	scripted "sentinel master#1 => $(names old 0)" "sentinel master => delay 50; $(names old 1 reconf_slaves)" \
		"sentinel get#1 => delay 400; $address" "sentinel get => $address"
	assert_goes_to_new
}

@test "a grant does not count if the failover begins just before it" {
	scripted "sentinel#1 => $(names old 0)" "sentinel#2 => $(names old 0 wait_promotion)" "sentinel => $(names new 1)"
	assert_goes_to_new
	assert_equal "$(on old EXISTS "netflock:{$lock}")" 1 "grants of the old master"
}

@test "a grant of a Python lock does not count either" {
	scripted "sentinel#1 => $(names old 0)" "sentinel => $(names new 1)"
	assert_goes_to_new --protocol redis-py
	assert_equal "$(on old EXISTS "$lock")" 1 "grants of the old master"
}

@test "one Sentinel with the latest configuration outvotes two that have not heard of it" {
	scripted "sentinel => $(names old 0)"
	scripted "sentinel => $(names old 0)"
	scripted "sentinel => $(names new 1)"
	assert_goes_to_new
}

@test "a user who may only ask Sentinels for the address gets the lock, and a warning from doctor" {
	scripted "sentinel master => reply -NOPERM no permissions" "sentinel get => $(array 127.0.0.1 "$(port new)")"
	assert_goes_to_new
	try doctor
	assert_output_matches "warning +outage: [^;]*assumed[^;]*; [^;]*allow \+sentinel\|master"
}

@test "a release that the Sentinels do not confirm is repeated on the new master" {
	local token
	token=$(at old acquire -t 30s "$lock")
	on old MIGRATE 127.0.0.1 "$(port new)" "netflock:{$lock}" 0 10000 COPY >/dev/null
	# One question before the lookup of the token, one after it, and the third after the release.
	scripted "sentinel#3+ => $(names new 1)" "sentinel => $(names old 0)"
	try release "$lock" "$token"
	assert_status 0
	at new -n "$lock" -- true
}

# bats test_tags=long
@test "a promotion that never ends stops no job, and lets no new one begin" {
	local gate=$BATS_TEST_TMPDIR/gate
	# Two questions come before the command starts.
	scripted "sentinel#3+ => hold $gate; $(names old 0 wait_promotion)" "sentinel => $(names old 0)"
	hold "$lock" -t 10m
	: >"$gate"
	wait_until holder_said renewed
	try -n --connect-timeout "$(stretch 300)ms" other -- echo ran
	assert_status 69
	release_holder
	assert_status 0
	at old -n "$lock" -- true
}

@test "the default lease covers the Sentinels' failover time, and a configured one stays" {
	scripted "sentinel => $(DOWN_AFTER=30000 names old 0)"
	assert_equal "$(lease)" 44000
	assert_equal "$(lease --protocol redis-py)" 44000
	assert_equal "$(lease -t 30s)" 30000
	echo 'ttl = 30s' >"$BATS_TEST_TMPDIR/conf"
	assert_equal "$(lease --config "$BATS_TEST_TMPDIR/conf")" 30000
	hold "$lock"
	assert_matches "$(at old status --json "$lock")" '"ttl_ms": ?44000'
	release_holder
	# Nobody renews this one: its length is what the script relies on.
	netflock acquire -t 30s "$lock" >/dev/null
	assert_matches "$(at old status --json "$lock")" '"ttl_ms": ?30000'
}

# bats test_tags=long
@test "SENTINEL FAILOVER: a job that ends on the replaced master is not repeated, and its waiter goes on at the new one" {
	local first
	node a --repl-diskless-sync-delay 0
	node b --repl-diskless-sync-delay 0 --replicaof 127.0.0.1 "$(port a)"
	wait_until followed_by 1 a
	sentinel x a
	NETFLOCK_URL=redis+sentinel://$(address x)/db
	hold "$lock" --once-per 1d
	first=$HOLDER
	background "$NETFLOCK" "$lock" -- true
	wait_until waiting_at b 1
	wait_until failover_begins
	wait_until is_master b
	release_holder "$first"
	assert_status 0
	finish
	assert_status 0
	assert_equal "$(at b history --json "$lock" | grep -o '"fence"' | wc -l)" 2 "runs that the new master knows"
	try -n --once-per 1d "$lock" -- echo ran
	assert_status 75
}
failover_begins() { [ "$(on x SENTINEL FAILOVER db)" = OK ]; }
is_master() { on "$1" ROLE | grep -qx master; }
