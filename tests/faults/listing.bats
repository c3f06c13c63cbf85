#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection,operator
# A listing during a reshard is complete, or fails (redis/topology/reshard.h).
# It scans the masters a, b and c in this order. While b is stopped, keys move behind it. The master d has no slot.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031
load ../lib/bats/common

setup_file() {
	local name epoch=0
	common_setup_file
	for name in a b c d; do
		node "$name" --cluster-enabled yes
		on "$name" CLUSTER SET-CONFIG-EPOCH $((++epoch))
	done
	on a CLUSTER ADDSLOTS 0
	on b CLUSTER ADDSLOTS 1
	on c CLUSTER ADDSLOTS {2..16383}
	for name in a b c; do on "$name" CLUSTER MEET 127.0.0.1 "$(port d)"; done
	for name in a b c d; do wait_until is_up "$name"; done
	NETFLOCK_URL=redis://$(address a)
}
is_up() { [ "$(on "$1" CLUSTER INFO | grep -cE '^cluster_(state:ok|known_nodes:4)')" = 2 ]; }
setup() {
	local name
	common_setup
	for name in a b c d; do on "$name" FLUSHALL; done
	wait_until nodes_agree
	netflock --schedule @yearly good true
	choose_slot
}
teardown() {
	kill -CONT "$(node_pid b)"
	common_teardown
}
teardown_file() {
	nodes_end
	common_teardown_file
}

layout() { on "$1" CLUSTER NODES | cut -d ' ' -f 1,7,9- | sort; }
nodes_agree() { [ "$(layout a)" = "$(layout b)" ] && [ "$(layout b)" = "$(layout c)" ]; }
# $lock is a failed job in $SLOT, which c has.
choose_slot() {
	lock=job.$BATS_TEST_NUMBER.$BATS_TEST_TRY_NUMBER.$((++CHOSEN))
	SLOT=$(on a CLUSTER KEYSLOT "$lock")
	try --schedule @yearly "$lock" false
	assert_equal "$(on c EXISTS "netflock:{$lock}")" 1
}
ok() { assert_equal "$(on "$@")" OK "$*"; }
move_keys() { # TO
	local key
	ok "$1" CLUSTER SETSLOT "$SLOT" IMPORTING "$(on c CLUSTER MYID)"
	ok c CLUSTER SETSLOT "$SLOT" MIGRATING "$(on "$1" CLUSTER MYID)"
	for key in $(on c CLUSTER GETKEYSINSLOT "$SLOT" 100); do ok c MIGRATE 127.0.0.1 "$(port "$1")" "$key" 0 5000; done
}
end_move() { # TO
	local name
	for name in "$1" c; do ok "$name" CLUSTER SETSLOT "$SLOT" NODE "$(on "$1" CLUSTER MYID)"; done
}
scans() { on "$1" INFO commandstats | sed -n 's/^cmdstat_scan:calls=\([0-9]*\).*/\1/p'; }
has_scanned() { [ "$(scans "$1")" -ge "${2:-1}" ] 2>/dev/null; }

# Start netflock with these words, and return when it has scanned a and waits for b.
begin_listing() {
	ok a CONFIG RESETSTAT
	kill -STOP "$(node_pid b)"
	background "$NETFLOCK" "$@" --io-timeout 60s
	wait_until has_scanned a
}
assert_listed_once() { # STATUS
	kill -CONT "$(node_pid b)"
	finish
	assert_status "$1"
	# The summary of reset-all names a lock again if it stays busy.
	assert_equal "$(grep -vE '^[0-9]+ locks? stays? busy' "$OUT" | grep -cF "$lock")" 1 "lines about $lock"
}

@test "--check finds a failed job whose slot moves to a node that it has scanned" {
	# The second time, that node has the highest epoch already.
	for _ in 1 2; do
		choose_slot
		begin_listing status --check
		move_keys a
		end_move a
		assert_listed_once 1
		wait_until nodes_agree
	done
}

@test "so do the other listings, with any protocol" {
	local words
	for words in status 'status --json' history 'reset-all --dry-run' 'status --protocol redis-py --match=job.*'; do
		choose_slot
		netflock acquire -t 1h "$lock"
		netflock acquire -t 1h --protocol redis-py "$lock"
		# shellcheck disable=SC2086  # a list of words
		begin_listing $words
		move_keys a
		end_move a
		assert_listed_once 0
	done
}

@test "it finds keys that have moved while their slot has not, also on a node that has no slot yet" {
	local to
	for to in a d; do
		choose_slot
		begin_listing status --check
		ok "$to" CONFIG RESETSTAT
		move_keys "$to"
		kill -CONT "$(node_pid b)"
		wait_until has_scanned "$to"
		end_move "$to"
		assert_listed_once 1
		wait_until nodes_agree
	done
}

@test "a move that does not end fails the listing, also if the node has many pages of keys" {
	on c EVAL 'for i = 1, 20000 do redis.call("SET", KEYS[1] .. i, "") end' 1 '{good}'
	ok a CLUSTER SETSLOT "$SLOT" IMPORTING "$(on c CLUSTER MYID)"
	ok c CLUSTER SETSLOT "$SLOT" MIGRATING "$(on a CLUSTER MYID)"
	try status --prometheus --connect-timeout "$(lasting 300)ms" --io-timeout "$(lasting 300)ms"
	assert_status 69
	assert_output ""
	move_keys a
	end_move a
}

has_epoch_of() { [ "$(layout "$1" | grep "$(on "$2" CLUSTER MYID)")" = "$(layout "$2" | grep "$(on "$2" CLUSTER MYID)")" ]; }

@test "it fails if keys can have moved too often" {
	local pair
	begin_listing status --prometheus
	for pair in {,,,,}{a.c,c.a}; do
		on "${pair%.*}" CLUSTER BUMPEPOCH
		ok "${pair%.*}" CLUSTER MEET 127.0.0.1 "$(port "${pair#*.}")" # sends the epoch at once
		wait_until has_epoch_of "${pair#*.}" "${pair%.*}"
	done
	kill -CONT "$(node_pid b)"
	finish
	output=$(<"$OUT") stderr=$(<"$ERR")
	assert_status 69
	assert_output ""
	assert_said_only slots-keep-moving
}

@test "patterns pause, resume and retire the jobs of another node" {
	netflock --pause 1h 'job.*'
	netflock status --check
	try --schedule @yearly --attempts 2 -E 9 "$lock" false
	assert_status 9
	netflock --resume 'job.*'
	try status --check
	assert_status 1
	netflock reset --retire 'job.*'
	assert_equal "$(netflock status --all --names)" good
}
