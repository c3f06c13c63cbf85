#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=protocol,releases
# This version and the last release share their locks. The released program gives the expected values.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../../lib/bats/common
load released

setup() {
	common_setup
	$R FLUSHALL
	use_release
	cd "$BATS_TEST_TMPDIR" || return
}

PROTOCOLS="python-redis-lock redis-py redilock portalocker"

# The released client_user.py loads the released Lua scripts.
python_turn() {
	PYTHONPATH=$RELEASED/contrib background /usr/bin/python3 -B "$RELEASED/tests/cli/interop/client_user.py" "$lock" "$1" once
}
turn_by() { if [ "$1" = python ]; then python_turn "$2"; else "$1" take_turn "$2"; fi; }

@test "a path with a link excludes the same NAME in both directions" {
	ln -s . link
	for sides in "old new" "new old"; do
		read -r first second <<<"$sides"
		$first hold "$PWD/link/sync"
		$second try -n "$PWD/link/sync" true
		assert_status 75
		$second take_turn "$second" --with "$PWD/link/sync"
		wait_for_waiters 1 "$PWD/link/sync"
		release_holder
		finish "$PID"
		assert_status 0
	done
}

@test "history, --once-per, --min-hold, slots and tokens open in both directions" {
	for sides in "old new" "new old"; do
		read -r writer reader <<<"$sides"
		$R FLUSHALL
		$writer netflock --once-per 1d --reason why daily -- true
		$writer try daily -- false
		$writer netflock --min-hold 1h kept -- true
		token=$($writer netflock acquire -t 1h --slots 2 --with other slots)
		assert_same_json history
		assert_same_json status daily kept slots other
		for args in "--once-per 1d daily" kept slots other; do
			$reader try -n $args -- true
			assert_status 75
		done
		assert_equal "$($reader netflock -n --slots 2 slots -c 'echo $NETFLOCK_SLOT')" 1
		$reader netflock renew -t 2h slots "$token"
		$reader netflock release slots "$token"
		$writer netflock -n other -- true
	done
}

@test "both programs and the old Python client get one lock in order of arrival" {
	local pids=() labels=()
	old hold "$lock"
	# Each kind of client hands over to each other kind.
	for side in new python old python new old new; do
		labels+=("$side${#pids[@]}")
		turn_by $side "${labels[-1]}"
		pids+=("$PID")
		wait_for_waiters ${#pids[@]}
	done
	[ ! -e "$TURNS" ]
	release_holder
	assert_exits 0 "${pids[@]}"
	assert_turns "${labels[@]}"
	assert_free
}

@test "they do not overlap when they all arrive together" {
	local pids=() labels=()
	for side in {,,,,,,,}{python,old,new}; do
		turn_by $side turn
		pids+=("$PID") labels+=(turn)
	done
	assert_exits 0 "${pids[@]}"
	assert_turns "${labels[@]}"
}

@test "each program excludes the other with every protocol and with files, and resets its lock" {
	for option in $(printf -- '--protocol=%s ' netflock $PROTOCOLS) "--url=file:$PWD"; do
		for sides in "old new" "new old"; do
			read -r first second <<<"$sides"
			$first hold "$lock" "$option"
			$second try -n "$option" "$lock" -- true
			assert_status 75
			release_holder
			assert_status 0
		done
	done
	for sides in "old new" "new old"; do
		read -r first second <<<"$sides"
		$first hold "$lock"
		$second netflock reset "$lock"
		assert_exits 76 "$HOLDER"
	done
}

@test "every subcommand keeps its options, and no lock name has become a subcommand" {
	old options | grep -x 'run --timeout value'
	assert_equal "$(comm -23 <(old options) <(options))" ""
	assert_equal "$(subcommands | sort)" "$(old subcommands | sort)"
}

@test "each program detects that it is nested in the other" {
	current=$NETFLOCK
	try "$lock" -- "$OLD" "$lock" -- true
	assert_status 64
	old try "$lock" -- "$current" "$lock" -- true
	assert_status 64
}

@test "a waiter of the released program runs only after the last worker of an interrupted job" {
	background "$NETFLOCK" "$lock" -c '"$TOOLS/worker" clean progress; true'
	wait_until test -s progress
	job=$PID
	background "$OLD" "$lock" -- "$TOOLS/boottime"
	wait_for_waiters 1
	kill "$job"
	assert_exits 0 "$PID"
	assert_exits 143 "$job"
	assert_between "$(tail -n 1 progress)" 1 "$(<"$OUT")" "the worker's last progress"
}

@test "status shows the same holder and waiter" {
	netflock "$lock" -- true
	token=$(netflock acquire -t 1h --reason why "$lock")
	take_turn waiter
	wait_for_waiters 1
	assert_same_json status
	netflock release "$lock" "$token"
	assert_exits 0 "$PID"
}

@test "reset --waiters --token cancels only that waiter if all of them run the old program" {
	local pids=() token
	old hold "$lock"
	for token in first bad last; do
		background "$RELEASED/build/netflock" --token "$token" "$lock" -- true
		pids+=("$PID")
		wait_for_waiters ${#pids[@]}
	done
	netflock reset --waiters --token bad --reason why "$lock"
	assert_exits 75 "${pids[1]}"
	assert_matches "$(cat "$BATS_TEST_TMPDIR"/background.2.err)" '\(why\) after'
	release_holder
	assert_exits 0 "${pids[0]}"
	assert_exits 0 "${pids[2]}"
}

@test "with the documented ACL lines, a call waits for a holder that is replacing its interpreter" {
	create_released_users
	install <(echo '#!./shell') job
	old netflock "$lock" true
	old hold "$lock"
	background as_user nf-run "$lock" ./job
	wait_for_waiters 1
	ln -s /bin/sh shell
	release_holder
	assert_exits 0 "$PID"
}

# With the documented users: queue behind a holder, inspect the lock, and take it over with each kind of reset.
exercise_users() {
	local reset lock
	for reset in reset reset-all; do
		lock=acl-$reset
		netflock "$lock" -- true
		hold "$lock"
		background as_user nf-run --slots 2 "$lock" -- true
		wait_for_waiters 1
		assert_equal "$(as_user nf-status status --json | jq -c 'map([.state, .waiters])')" '[["held",1]]'
		assert_equal "$(as_user nf-history history --json "$lock" | jq -c 'map(.status)')" '[null,0]'
		if [ $reset = reset ]; then as_user nf-reset reset "$lock"; else as_user nf-reset-all reset-all --force; fi
		assert_exits 76 "$HOLDER"
		assert_exits 0 "$PID"
	done
}

@test "the documented ACL lines suffice" {
	create_released_users
	exercise_users
	as_user nf-run --once-per 1d --min-hold 1m --with other daily -- true
	token=$(as_user nf-run acquire --pid $$ "$lock")
	for command in renew held release; do as_user nf-run $command "$lock" "$token"; done
	for protocol in $PROTOCOLS; do
		user=nf-python
		[ "$protocol" != portalocker ] || user=nf-portalocker
		terms 3000
		REDISCLI_AUTH=PASSWORD hold "$lock" $TERMS --user $user --protocol "$protocol"
		background as_user $user --protocol "$protocol" "$lock" -- true
		as_user $user status -q --protocol "$protocol" "$lock"
		as_user $user reset --protocol "$protocol" "$lock"
		assert_exits 76 "$HOLDER"
		assert_exits 0 "$PID"
	done
}
