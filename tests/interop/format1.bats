#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=protocol,releases
# Locks that netflock 0.1 has stored, or still uses (docs/install.md).
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../cli/common
load ../cli/examples
load released

setup() {
	common_setup
	$R FLUSHALL
	use_release a1bdf3a
}

format() { $R TYPE "netflock:{${1:-$lock}}" | sed 's/hash/1/; s/string/2/'; }
state() { netflock status --json "${1:-$lock}" | jq -r '.[0].state'; }
connected() { netflock status --json "$lock" | jq -e '.[0].holders | all(.connected)'; }

@test "a job that last ran under 0.1 runs with its history intact, and 0.1 then refuses" {
	old netflock --reason $'"ü" \\ %s\n\377' "$lock" -- true
	old try --shared "$lock" -c 'exit 3'
	old hold "$lock"
	old netflock reset "$lock"
	assert_exits 76 "$HOLDER"
	assert_same_json history "$lock"
	assert_same_json status "$lock"
	before=$(old netflock history --json "$lock")
	assert_equal "$(jq length <<<"$before")" 3
	hold "$lock"
	old try "$lock" -- echo overlap
	assert_status 78
	assert_output ""
	release_holder
	assert_status 0
	assert_json_kept "$before" "$(netflock history --json "$lock" | jq '.[1:]')"
}

assert_uses_migrated_lock() { # COMMIT
	old netflock --once-per 1d "$lock" -- true
	old try "$lock" -- false
	try --once-per 1d "$lock" -- true
	assert_status 75
	use_release "$1"
	assert_same_json history "$lock"
	old try --once-per 1d "$lock" -- true
	assert_status 75
	old netflock -n "$lock" -- true
}

# bats test_tags=long
@test "1.0.0 uses a migrated lock, and its --once-per success survives a later failure" {
	assert_uses_migrated_lock 02ab648
}

# bats test_tags=long
@test "1.4.0 uses a migrated lock, and its --once-per success survives a later failure" {
	assert_uses_migrated_lock 2378856f
}

# bats test_tags=long
@test "1.5.0 uses a migrated lock, and its --once-per success survives a later failure" {
	assert_uses_migrated_lock 0f13ed68
}

@test "1.6.0 uses a migrated lock, and its --once-per success survives a later failure" {
	assert_uses_migrated_lock 0d2e9024
}

@test "--min-hold is kept, and reset ends it before or after the migration" {
	old netflock --min-hold 1h "$lock" -- true
	netflock reset "$lock"
	old netflock -n --min-hold 1h "$lock" -- true
	try -n "$lock" -- true
	assert_status 75
	assert_equal "$(format) $(state)" "2 cooling"
	assert_between "$(netflock status --json "$lock" | jq '.[0].holders[0].lease_ms')" 3400000 3600000
	netflock reset "$lock"
	netflock -n "$lock" -- true
}

@test "--min-hold keeps its slots and no others" {
	for side in old old new; do $side netflock -n --slots 3 --min-hold 1h "$lock" -- true; done
	try -n --slots 3 "$lock" -- true
	assert_status 75
	netflock reset "$lock"
	netflock -n "$lock" -- true
	assert_equal "$(netflock history --json "$lock" | jq length)" 4
}

@test "a held lock is busy, and status shows what 0.1 shows" {
	old hold "$lock" --with other --reason why
	wait_until connected
	old take_turn old
	wait_for_waiters 1
	try -n "$lock" -- true
	assert_status 75
	assert_stderr_matches "pid $HOLDER"
	try -w "$(lasting 300)ms" "$lock" -- true
	assert_status 75
	assert_same_json status "$lock" other
	assert_equal "$(netflock status --names | sort | xargs)" "other $lock"
	release_holder
	assert_status 0
	assert_exits 0 "$PID"
}

@test "waiters keep their order, and those of 0.1 behind a new one refuse" {
	local pids=()
	old hold "$lock"
	for side in old old new new old new; do
		$side take_turn $side${#pids[@]}
		pids+=("$PID")
		wait_for_waiters ${#pids[@]}
	done
	[ ! -e "$TURNS" ]
	release_holder
	assert_exits 0 "${pids[@]:0:4}" "${pids[5]}"
	assert_exits 78 "${pids[4]}"
	assert_turns old0 old1 new2 new3 new5
	assert_free
}

@test "a refused waiter of 0.1 does not stay in the queues of its other locks" {
	old hold "$lock"
	take_turn new
	first=$PID
	wait_for_waiters 1
	old take_turn old --with other
	wait_for_waiters 2
	release_holder
	assert_exits 0 "$first"
	assert_exits 78 "$PID"
	assert_equal "$(state other)" free
}

@test "an unresponsive waiter of 0.1 keeps its turn for five seconds, and then loses it" {
	old netflock acquire -t 1h "$lock"
	old take_turn old
	wait_for_waiters 1
	kill -STOP "$PID"
	began=$(now)
	netflock reset --now "$lock"
	netflock "$lock" -- true
	[ $(($(now) - began)) -ge 4950 ]
	kill -CONT "$PID"
	assert_exits 78 "$PID"
}

@test "clients that arrive together migrate once" {
	local pids=()
	old netflock "$lock" -- true
	for _ in {1..6}; do
		take_turn new
		pids+=("$PID")
	done
	assert_exits 0 "${pids[@]}"
	assert_turns new new new new new new
	assert_equal "$(netflock history --json "$lock" | jq length)" 7
}

@test "a waiter gets an abandoned lock when its lease has ended" {
	terms 1500
	fence=$(old netflock acquire --fence -t ${TTL}ms "$lock" | grep -oE '\b[0-9]{16}\b')
	try "$lock" -c 'echo $NETFLOCK_FENCE'
	assert_status 0
	[ $((output / 1000 - fence / 1000)) -ge "$TTL" ]
}

@test "--with waits for all shared holders, and mixes the formats" {
	old netflock free -- true
	old hold busy --shared
	first=$HOLDER
	old hold busy --shared
	take_turn new --with free --with busy
	wait_for_waiters 1 busy
	release_holder "$first"
	try -n busy -- true
	assert_status 75
	[ ! -e "$TURNS" ]
	release_holder
	assert_exits 0 "$PID"
	assert_equal "$(format free) $(format busy)" "2 2"
}

@test "a command under 0.1 does not wait for its own lock" {
	current=$NETFLOCK
	old try "$lock" -- "$current" "$lock" -- true
	assert_status 64
	old netflock acquire -t 1h --shared "$lock"
	old try --shared "$lock" -- "$current" -w 5 "$lock" -- true
	assert_status 64
}

@test "a run that --once-per skips does not replace a holder of 0.1" {
	old netflock --once-per 1d "$lock" -- true
	old netflock --once-per 1d other -- true
	old hold "$lock"
	for names in "$lock" "--with $lock other"; do
		try --replace --once-per 1d $names -- true
		assert_status 75
		assert_stderr_matches skipped
	done
	release_holder
	assert_status 0
}

@test "a waiter of 0.1 keeps its turn on a free lock while it waits for another" {
	old hold other
	old take_turn old --with other
	first=$PID
	wait_for_waiters 1
	take_turn new
	wait_for_waiters 2
	release_holder
	assert_exits 0 "$first" "$PID"
	assert_turns old new
}

@test "reset names only what it frees when one lock of a --min-hold is migrated" {
	old netflock --min-hold 1h --with b --with c a -- true
	try -n a -- true
	assert_equal "$(netflock status --json a b | jq -c 'map(.holders[0].names)')" '[["a"],["b","c"]]'
	netflock reset a
	assert_equal "$(state a) $(old state b) $(old state c)" "free cooling cooling"
	netflock reset b
	netflock -n --with b --with c a -- true
}

@test "reset and --replace stop a holder of 0.1" {
	old hold "$lock" --with other
	netflock reset --wait 1m other
	assert_exits 76 "$HOLDER"
	old hold "$lock" -n
	netflock --replace "$lock" -- true
	assert_exits 76 "$HOLDER"
	assert_equal "$(netflock history --json "$lock" | jq -c 'map(.reset)')" '[false,true,true]'
}

@test "a reset lock stays busy until its holder has stopped, unless --now is given" {
	old netflock acquire -t 1h --with other "$lock"
	netflock reset "$lock"
	assert_equal "$(state) $(state other)" "revoked revoked"
	try -n "$lock" -- true
	assert_status 75
	netflock reset --now "$lock"
	netflock -n --with other "$lock" -- true
}

@test "reset --waiters cancels new waiters, and reports those of 0.1" {
	old hold "$lock"
	old take_turn old
	first=$PID
	take_turn new
	wait_for_waiters 2
	try reset --waiters "$lock"
	assert_status 69
	assert_said_only cannot-cancel
	assert_exits 75 "$PID"
	assert_exits 76 "$HOLDER"
	assert_exits 0 "$first"
}

@test "reset --waiters --token cancels only that waiter of a lock of 0.1" {
	old hold "$lock"
	take_turn good
	first=$PID
	wait_for_waiters 1
	background "$NETFLOCK" --token bad "$lock" -- true
	wait_for_waiters 2
	try reset --waiters --token bad "$lock"
	assert_status 0
	assert_exits 75 "$PID"
	release_holder
	assert_exits 0 "$first"
}

@test "a script keeps its token when the program is upgraded under it" {
	background sleep 1000
	for keeper in "" "--pid $PID"; do
		token=$(old netflock acquire -n $keeper --min-hold 1h "$lock")
		netflock renew -t 2h "$lock" "$token"
		assert_between "$(old netflock status --json "$lock" | jq '.[0].holders[0].lease_ms')" 7000000 7200000
		netflock held "$lock" "$token"
		netflock release "$lock" "$token"
		assert_equal "$(old state)" cooling
		netflock reset "$lock"
	done
	wait_until no_connection_left
	kill -USR1 "$PID"
	assert_exits $((128 + $(kill -l USR1))) "$PID"
}

@test "a holder stops when the server loses its lock and 0.1 takes it" {
	old netflock acquire -t 1h other
	terms 3000
	hold "$lock" $TERMS
	$R RENAME "netflock:{other}" "netflock:{$lock}"
	assert_exits 76 "$HOLDER"
	assert_equal "$(format) $(state)" "1 held"
}

@test "the documented additions to the ACL lines of 0.1 suffice for both formats" {
	create_released_users man/netflock.1
	create_users "$(README=$HERE/docs/install.md readme_example acl)"
	exercise_users old
	$R FLUSHALL
	exercise_users new
}

@test "every subcommand keeps the options of 0.1" {
	# 0.1 lists each option with its group, and then the groups of each subcommand.
	before=$(old netflock --dump-options | awk -F '\t' '
		$1 == "option" { members[$4] = members[$4] $2 "," }
		$1 == "command" {
			split($3, groups, ";")
			for (g in groups) for (n = split(members[groups[g]], names, ",") - 1; n > 0; n--) print $2, names[n]
		}' | sort -u)
	grep -x 'run --once-per' <<<"$before"
	assert_equal "$(options | cut -d' ' -f1,2 | sort -u | comm -13 - <(echo "$before"))" ""
}
