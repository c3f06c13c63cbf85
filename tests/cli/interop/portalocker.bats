#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends
# --protocol portalocker, next to Python programs: Debian's portalocker is "2", what 4.0 and later send is "4" (subscriber.py).
# shellcheck disable=SC2154,SC2034,SC2086,SC2016,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/rights
PROTOCOL=portalocker
load peers
PEER_PY=$HERE/tests/cli/interop/subscriber.py

python() { python3 "$PEER_PY" "$1" "$2" "$lock" "${@:3}" 3>&- 4>&-; }

# One of GENERATION in the background ($PEER) that wants the lock; peer_has: it has it by now; python_end: it gives it back.
python_begin() { PROTOCOL=$1 peer_begin "${@:2}"; }
python_hold() { PROTOCOL=$1 peer_hold "${@:2}"; }
python_end() {
	peer_end
	assert_equal "$status $output" "0 released"
}

subscribers() { $R PUBSUB NUMSUB "$lock" | tail -n 1; }
subscribers_are() { [ "$(subscribers)" = "$1" ]; }
# Whoever waits asks.
asked() { $R INFO commandstats | awk -F '[=,]' '/^cmdstat_publish/ { print $2 }'; }
asked_more() { [ "$(asked)" -gt "$1" ]; }
until_asked() { wait_until asked_more "$(asked)"; }
connections() { $R CLIENT LIST TYPE pubsub | sed -nE 's/^id=([0-9]+) .*/\1/p'; }

# ------------------------------------------------------------------------------------------------------ one at a time

@test "Python has the lock: netflock is told so, or waits, and gets it soon after it is free" {
	local generation released
	for generation in 2 4; do
		python_hold $generation
		try $AS -n "$lock" -- true
		assert_status 75
		background "$NETFLOCK" $AS "$lock" -- sh -c 'echo $(($(date +%s%N) / 1000000))'
		until_asked
		released=$(now)
		python_end
		finish
		assert_status 0
		assert_took $(($(cat "$OUT") - released)) 0 "$(stretch 700)" "ms until netflock had it"
	done
	wait_until subscribers_are 0
}

@test "netflock has the lock: Python is told so, or waits, and gets it when the command has ended" {
	local generation
	for generation in 2 4; do
		hold "$lock" $AS
		run python $generation hold --wait 0
		assert_status 75
		python_begin $generation
		until_asked
		release_holder
		assert_status 0
		assert_equal "$(holder_stderr)" ""
		wait_until peer_has
		python_end
	done
}

@test "readers share the lock with each other, whoever they are, and with nobody else" {
	hold "$lock" $AS --shared
	python_hold 4 --shared
	try $AS -n --shared "$lock" -- true
	assert_status 0
	try $AS -n "$lock" -- true
	assert_status 75
	run python 4 hold --wait 1
	assert_status 75
	run python 2 hold --wait 0
	assert_status 75
	release_holder
	python_end
	hold "$lock" $AS
	run python 4 hold --shared --wait 0
	assert_status 75
	release_holder
	assert_status 0
}

@test "who wants the lock alone gets it though readers keep coming" {
	python_hold 4 --shared
	background "$NETFLOCK" $AS "$lock" -- true
	wait_until subscribers_are 3
	try $AS -n --shared "$lock" -- true
	assert_status 75
	run python 4 hold --shared --wait 0
	assert_status 75
	python_end
	finish
	assert_status 0
}

@test "netflock and Python want the lock at the same time, again and again: never two have it, and each gets it" {
	local out=() pids=() i acquired=0
	for i in 1 2; do
		background sh -c 'while [ "$($R EXISTS "enough:$0")" = 0 ]; do "$NETFLOCK" '"$AS"' -w 3s -E 0 "$0" -- sh -c "
			found=\$(\$R INCR guard:\$0); \$R RPUSH journal:\$0 \$found; sleep 0.01; \$R DECR guard:\$0" "$0" || exit; done' "$lock"
		pids+=("$PID")
	done
	background python 2 soak --hold 10
	pids+=("$PID") out+=("$OUT")
	background python 4 soak --hold 10
	pids+=("$PID") out+=("$OUT")
	sleep 20
	wait_until journal_has 30
	$R SET "enough:$lock" 1 >/dev/null
	for i in "${pids[@]}"; do
		finish "$i"
		assert_status 0
	done
	assert_equal "$($R LRANGE "journal:$lock" 0 -1 | sort -u)" 1 "how many had it"
	assert_equal "$(cat "${out[@]}" | grep -c 'ACQUIRED .* OVERLAPS 0$')" 2 "pythons that had it alone"
	$R DEL "enough:$lock" "journal:$lock" "guard:$lock" >/dev/null
}
journal_has() { [ "$($R LLEN "journal:$lock")" -ge "$1" ]; }

# --------------------------------------------------------------------------------------------------- deaths and losses

@test "a command that is stopped keeps the lock, and others get their answers" {
	hold "$lock" $AS
	kill -STOP "$(command_of "$HOLDER")"
	run python 4 hold --wait 2
	assert_status 75
	try status $AS "$lock"
	assert_output_line ' +token +[0-9a-f]{32}'
	kill -CONT "$(command_of "$HOLDER")"
	release_holder
	assert_status 0
}

@test "whatever comes on the channel, who has the lock keeps it" {
	local text
	hold "$lock" $AS
	for text in hello '' '[]' '{}' '{"response_channel": 123}' '{"response_channel": ""}' "{\"response_channel\": \"$lock\"}" \
		"$(head -c 70000 /dev/zero | tr '\0' x)"; do
		$R PUBLISH "$lock" "$text" >/dev/null
	done
	try $AS -n "$lock" -- true
	assert_status 75
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
}

# ---------------------------------------------------------------------------------------------------------- operators

@test "status tells who has the lock, as far as he says so" {
	hold "$lock" $AS --reason backup
	try status $AS "$lock"
	assert_status 0
	assert_output_line "  holder   .* pid $HOLDER"
	assert_output_line ' +reason +backup'
	release_holder
	python_hold 4
	try status $AS
	assert_output_line "$lock +held +[0-9a-f]{32} .*"
	python_end
	python_hold 2
	try status $AS "$lock"
	assert_output_line ' +command +portalocker before 4.0'
	python_end
	try status $AS --quiet "$lock"
	assert_status 1
}

@test "status shows the address of a Python holder, even of a stopped one, if the user may list it" {
	local generation address
	$R ACL SETUSER unlisted on '>pw' '~*' '&*' +@all -client
	for generation in 2 4; do
		python_hold $generation
		address=$($R CLIENT LIST TYPE pubsub | sed -nE "s/.* addr=([^ ]*) .* name=$lock-lock.*/\1/p")
		try status $AS "$lock"
		assert_output_line " +address +$address"
		kill -STOP "$PEER"
		try status $AS "$lock"
		kill -CONT "$PEER"
		assert_output_line " +address +$address"
		NETFLOCK_URL=unix://unlisted:pw@$SERVER_DIR/s try status $AS "$lock"
		assert_status 0
		assert_output_line "$lock: held"
		python_end
	done
}

@test "a reset stops netflock's command, and ends a Python program's subscription, which redis-py 6 and later makes anew" {
	local generation old version
	version=$(python3 -c 'import redis; print(redis.VERSION[0])')
	hold "$lock" $AS
	try reset $AS "$lock"
	assert_status 0
	finish "$HOLDER"
	assert_status 76
	assert_holder_said lost-by-reset
	for generation in 2 4; do
		python_hold $generation
		old=$(connections)
		try reset $AS "$lock"
		assert_status 0
		assert_equal "$(connections | grep -cxF "$old")" 0 "connections that it still has"
		[ "$version" -lt 6 ] || wait_until subscribers_are 1
		try $AS -n "$lock" -- true
		assert_status $((version < 6 ? 0 : 75))
		# Its main thread hears of it when it does something.
		peer_end
	done
}

@test "reset -w does not claim that a Python program has ended" {
	local generation
	for generation in 2 4; do
		python_hold $generation
		try reset $AS -w 1m "$lock"
		assert_status 75
		assert_said_only cannot-wait
		peer_end
	done
	python_hold 4
	try reset-all $AS --force --match "$lock" -w 1m
	assert_status 75
	assert_said cannot-wait
	peer_end
}

@test "reset -w does not take a holder that stops answering for one that has ended" {
	local tree
	background "$NETFLOCK" $AS --stop-timeout 1m "$lock" -- sh -c 'trap "echo TERM" TERM; echo up; while :; do sleep 0.01; done'
	HOLDER=$PID
	local told=$OUT
	wait_for_line "$told" up
	background "$NETFLOCK" reset $AS -w "$(lasting 2000)ms" "$lock"
	wait_for_line "$told" TERM
	tree=$(process_tree "$HOLDER")
	kill -STOP $tree || :
	finish
	assert_status 75
	kill -KILL $tree || :
	finish "$HOLDER"
}

@test "--replace leaves a Python program alone, and stops nobody beside it" {
	local generation who
	for generation in 2 4; do
		python_hold $generation
		who='portalocker before 4.0'
		[ $generation = 2 ] || who='.*'
		try $AS --replace -w 10s "$lock" -- true
		assert_status 69
		assert_stderr_lines 1
		assert_stderr_matches "held by a program \($who\), which is not netflock: stop it yourself"
		python_end
	done
	python_hold 4 --shared
	hold "$lock" $AS --shared
	try $AS --replace -w 10s "$lock" -- true
	assert_status 69
	release_holder
	assert_status 0
	python_end
}

@test "somebody has subscribed who is no portalocker: he keeps the lock, and reset says so and goes on to the next lock" {
	background sh -c 'exec $R SUBSCRIBE "$0"' "$lock"
	wait_until subscribers_are 1
	try $AS -n "$lock" -- true
	assert_status 75
	try status $AS "$lock"
	assert_output_line ' +command +1 without an answer'
	hold "$lock-2" $AS
	try reset $AS "$lock" "$lock-2"
	assert_status 75
	kill "$PID"
	finish
	finish "$HOLDER"
	assert_status 76
}

@test "the manual's rights for locks of portalocker are enough, and none is needless" {
	local words right user="--user nf-portalocker --password-file $BATS_TEST_TMPDIR/password"
	mapfile -t words < <(rule nf-portalocker)
	echo PASSWORD >"$BATS_TEST_TMPDIR/password"
	chmod 600 "$BATS_TEST_TMPDIR/password"
	$R "${words[@]}" >/dev/null
	$R ACL LOG RESET >/dev/null
	a_life
	assert_equal "$($R ACL LOG)" ""
	# +wait is needed only behind Sentinels.
	for right in $(rule nf-portalocker | grep '^[+~&]' | grep -vx +wait); do
		mapfile -t words < <(rule nf-portalocker | grep -vxF -e "$right")
		$R "${words[@]}" >/dev/null
		$R SCRIPT FLUSH >/dev/null
		$R ACL LOG RESET >/dev/null
		a_life 2>/dev/null || :
		[ -n "$($R ACL LOG)" ] || fail "needless: $right"
	done
	$R ACL DELUSER nf-portalocker >/dev/null
}
# Who has the lock, waits for it, looks at it, and takes it away, with and without --now.
a_life() {
	local now
	for now in '' --now; do
		background "$NETFLOCK" $AS $user "$lock" -- sh -c 'echo up; exec sleep 1000'
		wait_until runs_or_gone
		netflock $AS $user -n "$lock" -- true || :
		netflock status $AS $user >&2 || :
		netflock reset $AS $user $now "$lock" >&2 || kill "$PID" || :
		finish
	done
}
# Who is reset before he has the lock begins anew, and gets it.
runs_or_gone() { [ -s "$OUT" ] || process_gone "$PID"; }
