#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol,connection
# A slot that is moved from the node a to the node b, and stays half-moved for a while (rules.md: a moving slot).
# tests/protocols/resharding.py tries the scripts with every subset of moved keys.
# shellcheck disable=SC2154,SC2034,SC2016,SC2086  # $TERMS is a list of words
load ../lib/bats/common
load ../lib/bats/health
load ../lib/bats/several

setup_file() {
	local name
	common_setup_file
	for name in a b; do node "$name" --cluster-enabled yes; done
	# shellcheck disable=SC2046  # a list of words
	on a CLUSTER ADDSLOTS $(seq 16383)
	on b CLUSTER ADDSLOTS 0
	on a CLUSTER MEET 127.0.0.1 "$(port b)"
	for name in a b; do wait_until is_up "$name"; done
	NETFLOCK_URL=redis://$(address a)
}
is_up() { on "$1" CLUSTER INFO | grep -q cluster_state:ok; }
# Locks whose name begins with $lock, and keys that begin with $plain, are in $SLOT.  No earlier test has moved it.
setup() {
	common_setup
	lock="{$BATS_TEST_NUMBER.$BATS_TEST_TRY_NUMBER}"
	plain="{$lock}"
	SLOT=$(on a CLUSTER KEYSLOT "$plain")
}
teardown_file() {
	nodes_end
	common_teardown_file
}

ok() { assert_equal "$(on "$@")" OK "$*"; }
# begin_move FROM TO [KEY]...
begin_move() {
	local key
	ok "$2" CLUSTER SETSLOT "$SLOT" IMPORTING "$(on "$1" CLUSTER MYID)"
	ok "$1" CLUSTER SETSLOT "$SLOT" MIGRATING "$(on "$2" CLUSTER MYID)"
	for key in "${@:3}"; do ok "$1" MIGRATE 127.0.0.1 "$(port "$2")" "$key" 0 5000; done
}
# end_move FROM TO: fails, as redis-cli does, if a key is on both nodes.
end_move() {
	local key name
	for key in $(on "$1" CLUSTER GETKEYSINSLOT "$SLOT" 100); do ok "$1" MIGRATE 127.0.0.1 "$(port "$2")" "$key" 0 5000; done
	for name in "$2" "$1"; do ok "$name" CLUSTER SETSLOT "$SLOT" NODE "$(on "$2" CLUSTER MYID)"; done
}
key() { echo "netflock:{$lock$1}${2:-}"; }
server_ms() { on a TIME | { read -r s && read -r us && echo $((s * 1000 + us / 1000)); }; }
is_past() { [ "$(server_ms)" -gt "$1" ]; }
has_refused() { on "$1" INFO errorstats | grep -q TRYAGAIN; }
scripts_at() { on "$1" INFO commandstats | sed -n 's/^cmdstat_evalsha:calls=\([0-9]*\).*/\1/p'; }

@test "holders of every kind outlast their lease in a half-moved slot" {
	local holders=() pid before
	terms 1500
	start() {
		hold "$@" $TERMS
		holders+=("$HOLDER")
	}
	start "$lock.alone"
	start "$lock.shared" --shared
	start "$lock.slots" --slots 2
	start "$lock.first" --with "$lock.second"
	start "$plain" --protocol redis-py
	begin_move a b "$(key .alone)" "$(key .shared)" "$(key .slots :leases)" "$(key .second)" "$plain"
	before=$(scripts_at b)
	wait_until is_past $(($(server_ms) + TTL))
	assert_between $(($(scripts_at b) - ${before:-0})) 5 100 "scripts that the holders have sent"
	end_move a b
	try -n "$lock.shared" true
	assert_status 75
	for pid in "${holders[@]}"; do
		release_holder "$pid"
		assert_status 0
	done
}

@test "leases are renewed by their token in a half-moved slot" {
	local alone shared name
	alone=$(netflock acquire -t 1m --with "$lock.second" "$lock.first")
	shared=$(netflock acquire -t 1m --shared "$lock.shared")
	begin_move a b "$(key .second)" "$(key .shared :holders)"
	try renew -t 1h "$lock.first" "$alone"
	assert_status 0
	try renew -t 1h "$lock.shared" "$shared"
	assert_status 0
	end_move a b
	for name in first second shared; do
		try status --json "$lock.$name"
		assert_matches "$output" '"lease_ms": ?3[0-9]{6}\b' "$name"
	done
}

@test "a holder that missed its reset learns of it in a half-moved slot" {
	local record
	terms 1500
	hold "$lock" --shared $TERMS
	begin_move a b "$(key '')"
	record='local id, text = unpack(redis.call("HGETALL", KEYS[1])); return redis.call("HSET", KEYS[1], id, "2 r" .. text:sub(4))'
	on a EVAL "$record" 1 "$(key '' :holders)"
	finish "$HOLDER"
	assert_status 76
	assert_matches "$(holder_stderr)" "it was reset" stderr
	end_move a b
}

@test "in a half-moved slot no job runs twice, no command reports on half a lock, and the move can be finished" {
	local command words soon
	soon=$(lasting 150)ms
	netflock --once-per 1d "$lock" true
	netflock "$lock" true
	netflock acquire -t 30s --shared "$lock.shared" # a list of all locks needs its holders
	begin_move a b "$(key '')" "$(key .shared)"
	for words in "run -n --once-per 1d $lock true" "run -n $lock true" "status $lock" status "history $lock" "reset $lock" \
		"reset-all --force"; do
		read -r command words <<<"$words"
		try "$command" --connect-timeout "$soon" --io-timeout "$soon" $words
		assert_equal "$status" 69 "$command $words"
	done
	redis-cli --cluster fix "$(address a)" --cluster-yes
	try --once-per 1d "$lock" echo ran
	assert_status 75
	assert_output ""
}

@test "a lock is released in a half-moved slot, and its waiter gets it when the move is over" {
	local begin
	hold "$lock" -t 10m
	background "$NETFLOCK" "$lock" -- echo mine
	wait_until waiting_at a 1
	begin_move a b "$(key '' :queue)"
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
	end_move a b
	begin=$(server_ms)
	finish
	assert_equal "$status $(cat "$OUT")" "0 mine"
	assert_took $(($(server_ms) - begin)) 0 "$(stretch 3000)"
}

@test "a run that ends in a half-moved slot puts no key on both nodes, and its success is kept" {
	local holders=() name pid
	for name in summary lock; do try "$lock.$name" false; done
	for name in first summary lock; do
		hold "$lock.$name" -t 10m
		holders+=("$HOLDER")
	done
	begin_move a b "$(summary_key "$lock.summary")" "$(key .lock)"
	for pid in "${holders[@]}"; do
		release_holder "$pid"
		assert_status 0
	done
	end_move a b
	try status --max-age 1h "$lock".{first,summary,lock}
	assert_status 0
	for name in first summary lock; do netflock -n "$lock.$name" true; done
	assert_job 'success 0 2 0 0' "$lock.first"
	assert_job 'success 0 2 1 0' "$lock.summary"
	assert_job 'success 0 2 1 0' "$lock.lock"
}

@test "a scheduled run is released in a half-moved slot, and its claim and its result are kept" {
	local yearly=(--schedule @yearly)
	hold "$lock" "${yearly[@]}" -t 10m
	begin_move a b "$(key '')"
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
	end_move a b
	assert_equal "$(job .health)" ok
	try "${yearly[@]}" "$lock" echo ran
	assert_status 75
	assert_silent
	assert_equal "$(job .last_skip.reason)" claimed
}

@test "a scheduled run with attempts left waits for the end of a move to release, and its success is not repeated" {
	local yearly=(--schedule @yearly --attempts 2)
	hold "$lock" "${yearly[@]}" -t 10m
	begin_move a b "$(key '')"
	ok b CONFIG RESETSTAT
	echo 0 1<>"${HOLD_FILES[$HOLDER]}.fifo" >&1
	wait_until has_refused b
	end_move a b
	finish "$HOLDER"
	assert_status 0
	try "${yearly[@]}" "$lock" echo ran
	assert_status 75
	assert_silent
	assert_equal "$(job .last_skip.reason)" claimed
}

@test "a waiter that is still subscribed on the old node is woken when it is passed over" {
	local first
	hold "$lock" -t 10m
	background "$NETFLOCK" "$lock" true
	first=$PID
	wait_until waiting_at a 1
	begin_move a b
	end_move a b
	background "$NETFLOCK" "$lock" true
	PATIENCE=10 wait_until waiting_at b 2 # by itself it would ask after 30 s
	release_holder
	finish
	finish "$first"
	assert_status 0
}

@test "redis-py: a key that has not moved yet is not taken for free" {
	hold "$plain.here" --protocol redis-py
	begin_move a b
	try status --protocol redis-py "$plain.absent" "$plain.here"
	assert_output_line ".*[.]here: held"
	end_move a b
	release_holder
	assert_status 0
}

@test "python-redis-lock: a release on the old node keeps its signal" {
	hold "$plain" --protocol python-redis-lock
	on a LPUSH "lock-signal:$plain" 1
	begin_move a b
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)$(on a CLUSTER GETKEYSINSLOT "$SLOT" 9)" "lock-signal:$plain"
	end_move a b
}

@test "a crontab runs its other jobs while the slot of one moves, and defines that one afterwards" {
	local file=$BATS_TEST_TMPDIR/crontab
	printf '# netflock: %s\n%s\n' moving '0 0 29 2 * true' other '* * * * * echo ran' >"$file"
	SLOT=$(on a CLUSTER KEYSLOT shop/moving)
	begin_move a b
	# The first pass may come at the very end of a minute.
	for _ in 1 2; do netflock --crontab "$file" --connect-timeout "$(lasting 500)ms" shop; done >"$file.out"
	assert_equal "$(uniq "$file.out")" ran
	end_move a b
	netflock --crontab "$file" shop
	assert_equal "$(job .health shop/moving)" ok
}
