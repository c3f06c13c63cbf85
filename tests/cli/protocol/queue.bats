#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=protocol
# Waiting for a lock: in order, each once, whoever dies meanwhile.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2046,SC2314,SC2251,SC2034,SC2086
load ../../lib/bats/common

# A waiter that appends its number to $LOG, in the background: its pid is in WAITER[N].  It stands in the queue when this returns.
queue_up() {
	local n=$1
	shift
	"$NETFLOCK" "$@" "$lock" -- sh -c "echo begin $n >>'$LOG'; echo end $n >>'$LOG'" \
		>"$BATS_TEST_TMPDIR/w$n.out" 2>"$BATS_TEST_TMPDIR/w$n.err" 3>&- 4>&- &
	WAITER[n]=$!
}
queue_length() { $R ZCARD "netflock:{$lock}:queue"; }
# N waiters, one after the other.
line_up() {
	local n before
	for n in $(seq 1 "$1"); do
		before=$(queue_length)
		queue_up "$n"
		wait_for_waiters "$((before + 1))"
	done
}
expect_runs() {
	local n
	for n; do printf 'begin %s\nend %s\n' "$n" "$n"; done
}
scripts_run() { $R INFO commandstats | awk -F '[=,]' '/^cmdstat_eval/ { n += $2 } END { print n + 0 }'; }

# The server knows the scripts: every call of one is one request.
setup_file() {
	local script
	common_setup_file
	for script in "$HERE"/build/lua/*.lua; do $R -x SCRIPT LOAD <"$script" >/dev/null; done
}

setup() {
	common_setup
	LOG=$BATS_TEST_TMPDIR/log
	: >"$LOG"
	WAITER=()
}

@test "fifty waiters run in the order of their arrival, each once, never two at a time" {
	local n
	hold "$lock"
	line_up 50
	release_holder
	for n in $(seq 1 50); do
		finish "${WAITER[n]}"
		assert_status 0
		assert_equal "$(cat "$BATS_TEST_TMPDIR/w$n.err")" ""
	done
	assert_equal "$(cat "$LOG")" "$(expect_runs $(seq 1 50))"
	assert_free
}

granted() { lock_text | grep -q '^2 p'; }

# rules.md: no idle lock
@test "a waiter that is stopped when it is granted the lock costs the others five seconds, and runs later" {
	local began
	hold "$lock"
	line_up 2
	kill -STOP "${WAITER[1]}"
	began=$(now)
	release_holder
	finish "${WAITER[2]}"
	assert_status 0
	assert_took $(($(now) - began)) 4500 $((5000 + $(stretch 1000))) ms
	kill -CONT "${WAITER[1]}"
	finish "${WAITER[1]}"
	assert_status 0
	assert_equal "$(cat "$LOG")" "$(expect_runs 2 1)"
	assert_free
}

@test "-w gives up exactly then, says who has it, and leaves the queue" {
	local began took plain
	hold "$lock" --reason "the nightly dump"
	# What a run costs that does not wait.
	began=$(now)
	try -n "$lock" -- true
	plain=$(($(now) - began))
	began=$(now)
	try -w 150ms "$lock" -- echo ran
	took=$(($(now) - began))
	assert_status 75
	assert_output ""
	assert_said_only gave-up "rival~held by .* pid $HOLDER for [0-9.ms]+ \(the nightly dump\)"
	assert_took "$took" 150 $((150 + plain + $(stretch 50))) ms
	assert_equal "$(queue_length)" 0
	release_holder
	assert_free
}

@test "the line that gives up names who has it then, not who had it when the wait began" {
	local first
	hold "$lock"
	first=$HOLDER
	background "$NETFLOCK" "$lock" -- sh -c 'echo in; exec sleep 600'
	local second=$PID out=$OUT
	wait_for_waiters 1
	background "$NETFLOCK" -w "$(lasting 1500)ms" "$lock" -- true
	wait_for_waiters 2
	release_holder "$first"
	wait_for_line "$out" in
	finish
	assert_status 75
	assert_said_in "$ERR" gave-up "rival~held by .* pid $second for .*"
	kill "$second"
	finish "$second"
}

@test "a waiter that gets TERM when it has been granted the lock gives it back at once" {
	local began
	hold "$lock"
	line_up 2
	kill -STOP "${WAITER[1]}"
	release_holder
	wait_until granted
	kill -TERM "${WAITER[1]}"
	began=$(now)
	kill -CONT "${WAITER[1]}"
	finish "${WAITER[2]}"
	assert_status 0
	assert_took $(($(now) - began)) 0 "$(stretch 500)" ms
	finish "${WAITER[1]}"
	assert_status 143
	assert_equal "$(cat "$LOG")" "$(expect_runs 2)"
	assert_free
}

# How many scripts a hand-over and the end of the next holder take.
hand_over() {
	hold "$lock"
	queue_up 1
	wait_for_waiters 1
	$R CONFIG RESETSTAT >/dev/null
	echo 0 1<>"${HOLD_FILES[$HOLDER]}.fifo" >&1
	finish "${WAITER[1]}"
	finish "$HOLDER"
	scripts_run
}

@test "handing the lock over takes two requests" {
	local scripts=0 i
	# The release that grants, and the confirmation; then the waiter's own release.  A renewal that falls into that time
	# can only add to it: so one of a few must show it.
	for ((i = 0; i < 5 && scripts != 3; i++)); do
		: >"$LOG"
		hand_over >"$BATS_TEST_TMPDIR/scripts"
		scripts=$(cat "$BATS_TEST_TMPDIR/scripts")
		assert_between "$scripts" 3 5 "scripts run"
		assert_equal "$(cat "$LOG")" "$(expect_runs 1)"
	done
	assert_equal "$scripts" 3 "scripts run"
}

@test "a lock that nobody wants takes two requests" {
	try "$lock" -- true # the scripts are known from now on
	$R CONFIG RESETSTAT >/dev/null
	try "$lock" -- true
	assert_silent
	assert_equal "$(scripts_run)" 2 "scripts run"
}

@test "--if-waiting skip: of those who come while the lock is held one waits, and the others are skipped" {
	local i pids=() skipped=0 file
	hold "$lock"
	for i in 1 2 3 4 5 6; do
		background "$NETFLOCK" --if-waiting skip "$lock" -- true
		pids+=("$PID")
	done
	wait_until others_gone "${pids[@]}"
	wait_for_waiters 1
	release_holder
	for i in "${pids[@]}"; do
		finish "$i"
		[ "$status" = 0 ] || { assert_status 75; skipped=$((skipped + 1)); }
	done
	assert_equal "$skipped" 5 skipped
	for file in "$BATS_TEST_TMPDIR"/background.*.err; do cat "$file"; done >"$BATS_TEST_TMPDIR/said"
	assert_equal "$(grep -cxE "$(sentence crowded)" "$BATS_TEST_TMPDIR/said")" 5
	assert_equal "$(grep -c '' "$BATS_TEST_TMPDIR/said")" 5
}
# All but one.
others_gone() {
	local pid left=0
	for pid; do process_gone "$pid" || left=$((left + 1)); done
	[ "$left" = 1 ]
}

@test "--replace: who holds the lock is stopped, told by whom, and the new one runs when he is dead" {
	hold "$lock"
	background "$NETFLOCK" --replace "$lock" -- echo ran
	finish "$HOLDER"
	assert_status 76
	finish
	assert_status 0
	assert_equal "$(cat "$OUT")" ran
	assert_equal "$(cat "$ERR")" ""
	stderr=$(holder_stderr)
	assert_said_only lost-by-reset who="$(id -un)@$(hostname) pid $PID (replaced)"
	# Nobody is in the way.
	try --replace "$lock" -- echo ran
	assert_status 0
	assert_output ran
	assert_stderr ""
}

@test "--replace: all locks of --with, and not one that is only kept" {
	hold "$lock.a"
	local a=$HOLDER
	hold "$lock.b"
	try --replace --with "$lock.b" "$lock.a" -- true
	assert_status 0
	finish "$a"
	assert_status 76
	finish "$HOLDER"
	assert_status 76
	try --min-hold 1h "$lock" -- true
	try --replace -w "$(lasting 100)ms" "$lock" -- true
	assert_status 75
	try -n --replace "$lock" -- true
	assert_status 64
}

@test "--replace with --slots: who has it longest is stopped, and nobody else" {
	local first second
	hold "$lock" --slots 2
	first=$HOLDER
	hold "$lock" --slots 2
	second=$HOLDER
	try --replace --slots 2 "$lock" -- true
	assert_status 0
	finish "$first"
	assert_status 76
	release_holder "$second"
	assert_status 0
	# Who wants it alone has to stop all of them.
	hold "$lock" --shared
	first=$HOLDER
	hold "$lock" --shared
	try --replace "$lock" -- true
	assert_status 0
	finish "$first"
	assert_status 76
	finish "$HOLDER"
	assert_status 76
}

@test "--replace with --slots: quick calls end with the newest ones running" {
	local calls=() first second n log=$BATS_TEST_TMPDIR/log
	hold "$lock" --slots 2 --on-lost warn --ttl 1h # it is slow to stop
	first=$HOLDER
	hold "$lock" --slots 2
	second=$HOLDER
	for n in 3 4 5; do
		background "$NETFLOCK" -v --replace --slots 2 "$lock" -- sh -c 'echo "$0" >>"$1"; exec sleep 1000' "$n" "$log"
		calls+=("$PID")
		wait_for_line "$ERR" 'waiting: '
	done
	finish "${calls[0]}"
	assert_status 75
	release_holder "$first"
	finish "$second"
	assert_status 76
	wait_for_line "$log" 4
	wait_for_line "$log" 5
	assert_equal "$(sort "$log" | xargs)" "4 5"
	for n in 1 2; do
		kill "${calls[n]}"
		finish "${calls[n]}"
		assert_status 143
	done
}

@test "--replace lets an earlier waiter without that option run to its end" {
	local plain log=$BATS_TEST_TMPDIR/log before
	hold "$lock"
	background "$NETFLOCK" "$lock" -- sh -c 'echo plain >>"$0"; until [ -e "$0.go" ]; do sleep 0.01; done' "$log"
	plain=$PID
	wait_for_waiters 1
	background "$NETFLOCK" --replace "$lock" -- sh -c 'echo newer >>"$0"' "$log"
	finish "$HOLDER"
	wait_for_line "$log" plain
	scripts() { $R INFO commandstats | awk -F '[=,]' '/^cmdstat_evalsha/ { print $2 }'; }
	has_looked() { [ "$(scripts)" -gt $((before + 6)) ]; }
	before=$(scripts)
	wait_until has_looked
	touch "$log.go"
	finish "$plain"
	assert_status 0
	finish
	assert_equal "$status $(xargs <"$log")" "0 plain newer"
}

@test "no message lets who waits sleep for longer than the others wait for him" {
	local began tree id
	terms 1500
	hold "$lock" $TERMS
	background "$NETFLOCK" "$lock" -- true
	wait_for_waiters 1
	id=$($R ZRANGE "netflock:{$lock}:queue" 0 0)
	tree=$(process_tree "$HOLDER")
	kill -KILL $tree
	$R PUBLISH "netflock:{$lock}:$id" "head 30000" >/dev/null
	began=$(now)
	finish
	assert_status 0
	assert_took $(($(now) - began)) 0 $((TTL + $(stretch 3000))) ms
	finish "$HOLDER"
}

@test "several names, and their queues are lost: who waits hears that the last one of them is free" {
	local began
	hold "$lock.b"
	background "$NETFLOCK" --with "$lock.b" "$lock.a" -- true
	wait_for_waiters 1 "$lock.b"
	$R DEL "netflock:{$lock.a}:queue" "netflock:{$lock.b}:queue" "netflock:{$lock.a}:waiters" "netflock:{$lock.b}:waiters" >/dev/null
	release_holder
	began=$(now)
	finish
	assert_status 0
	assert_took $(($(now) - began)) 0 "$(stretch 5000)" ms
}
