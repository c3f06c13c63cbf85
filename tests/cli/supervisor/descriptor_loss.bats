#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# "netflock FD": on a loss the holders of the descriptor and their descendants are stopped before the lock passes on, and no
# others are.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $TERMS is a list of words
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/descriptor

setup_file() {
	common_setup_file
	server_tcp # for other users
}
setup() {
	common_setup
	use_file
}

AS_NOBODY="setpriv --reuid 65534 --regid 65534 --clear-groups"
# nobody_runs SCRIPT: in the background, with $FILE as descriptor 9. $0 is netflock, whose folder may be closed to that user.
nobody_runs() { NETFLOCK_URL=$SERVER_TCP background $AS_NOBODY sh -c "$1" /proc/self/fd/7 7<"$NETFLOCK" 9<"$FILE"; }

# start_sleep COMMAND: COMMAND starts a sleep in the background of $SH, and prints its pid.
start_sleep() {
	in_shell "$1"
	CHILD=$output
	wait_until runs_sleep "$CHILD"
}

# $HOLDERS have a copy of the descriptor of $SH, or descend from a process that has. $OTHERS are daemons that have closed it, or
# have only opened the same file.
start_processes() {
	HOLDERS=$SH OTHERS=
	start_sleep '(trap "" TERM; exec sleep 1000) & echo $!'
	HOLDERS+=" $CHILD"
	start_sleep '(setsid sleep 1000 20>&9 9>&- & echo $!)'
	HOLDERS+=" $CHILD"
	start_sleep '(trap "" TERM; exec sleep 1000) 9>&- & echo $!'
	HOLDERS+=" $CHILD"
	start_sleep 'setsid sleep 1000 9>&- & echo $!'
	OTHERS+=" $CHILD"
	start_sleep '(setsid sleep 1000 9>>"$FILE" & echo $!)'
	OTHERS+=" $CHILD"
	background sh -c 'exec sleep 1000 9>>"$FILE"'
	OTHERS+=" $PID"
}

# The waiter prints which of these processes run when it has the lock.
start_waiter() {
	background "$NETFLOCK" "$lock" -- "${PRINT_RUNNING[@]}" "$@"
	wait_for_waiters 1
}
assert_waiter_saw() {
	finish
	assert_status 0
	assert_equal "$(xargs <"$OUT")" "$*" "processes that ran beside the next holder"
}
end_others() {
	local pid
	wait_until no_keeper
	for pid in $OTHERS; do
		! process_gone "$pid" || fail "process $pid was stopped, but is no holder"
	done
	kill $OTHERS
}

@test "reset stops exactly the holders, before the next one starts" {
	lock_shell -k 200ms
	start_processes
	start_waiter $HOLDERS $OTHERS
	try reset "$lock"
	assert_status 0
	assert_waiter_saw $OTHERS
	end_others
	finish "$SH"
	assert_status 143
}

# The process resets the lock as soon as it has detached, so the next survey usually comes too late.  Hence the repetitions.
DETACH_AND_RESET='setsid sh -c "echo \$\$ >\"$FILE.pid\"; \"$NETFLOCK\" reset -q \"$FILE\"; exec sleep 1000"'

@test "reset stops a step that has detached since the last survey" {
	for step in "$DETACH_AND_RESET 9>&-" "$DETACH_AND_RESET 9>&- | cat" "echo \$(exec $DETACH_AND_RESET 9>&-)"; do
		lock_shell -k 200ms
		wait_for_survey
		send "$step"
		finish "$SH"
		wait_until no_keeper
		process_gone "$(<"$FILE.pid")" || fail "this runs on without the lock: $step"
	done
}

# A daemon detaches a child of its own, and the shell a step.  Then the lease ends, and the keeper gets signal $1.
detach_and_outlast_lease() {
	echo >"$FILE.go"
	wait_for_line "$FILE.child" .
	send 'setsid sh -c "echo \$\$ >\"$FILE.pid\"; exec sleep 1000" 9>&-'
	wait_for_line "$FILE.pid" .
	wait_until lock_is_free
	kill "-$1" "$(the_keeper)"
}

@test "after the lease, the keeper or the front stops a detached child that no survey has seen, unless it is a daemon's" {
	mkfifo "$FILE.go"
	for signal in 0 KILL; do
		rm -f "$FILE.child" "$FILE.pid"
		terms 1500
		lock_shell $TERMS
		spawn 'setsid sh -c "read -r _ <\"$FILE.go\"; setsid sleep 1000 & echo \$! >\"$FILE.child\"; wait" 9>&-'
		wait_until grep -qx sh "/proc/$CHILD/comm"
		wait_for_survey
		unseen detach_and_outlast_lease $signal
		finish "$SH"
		wait_until none_of_ours
		process_gone "$(<"$FILE.pid")" || fail "signal $signal: the step runs on without the lock"
		OTHERS="$CHILD $(<"$FILE.child")"
		end_others
	done
}

# $CHILD is an orphan that a survey has seen with the descriptor, as it can see any child before its redirections.
start_seen_orphan() {
	mkfifo "$FILE.orphan" "$FILE.close"
	send '( (read -r _ <"$FILE.close"; exec sleep 1000 9>&-) & echo $! >"$FILE.pid"; read -r _ <"$FILE.orphan" )'
	wait_for_line "$FILE.pid" .
	CHILD=$(<"$FILE.pid")
	wait_for_survey
	echo >"$FILE.orphan"
	receive
}
let_orphan_close() {
	echo >"$FILE.close"
	wait_until runs_sleep "$CHILD"
}

@test "reset stops the shell's orphan, even if that had the descriptor at first" {
	lock_shell -k 200ms
	start_seen_orphan
	let_orphan_close
	wait_for_survey
	start_waiter "$CHILD"
	netflock reset -q "$lock"
	assert_waiter_saw
}

@test "reset leaves a shell alone that has handed the descriptor to a child, and what that shell starts" {
	local holder
	lock_shell -k 200ms
	start_sleep 'sleep 1000 & echo $!'
	holder=$CHILD
	in_shell 'exec 9>&-'
	start_sleep 'sleep 1000 & echo $!'
	OTHERS=$CHILD
	start_sleep '(sleep 1000 & echo $!)'
	OTHERS+=" $CHILD"
	start_waiter "$holder" "$SH" $OTHERS
	netflock reset -q "$lock"
	assert_waiter_saw "$SH" $OTHERS
	end_others
	close_shell
}

@test "when the server stops, exactly the holders are dead before the lease ends" {
	local beats=$BATS_TEST_TMPDIR/beats
	open_shell
	start_processes
	spawn "'$TOOLS/beat' -t '$beats'"
	wait_until beats "$beats"
	terms 2000
	in_shell "netflock $TERMS 9"
	assert_status 0
	server_stop_under_lease
	wait_until processes_gone $HOLDERS "$CHILD"
	# There is no exact lower bound: the longer a search of /proc takes, the earlier netflock begins.
	assert_between "$(last_beat "$beats")" $((LEASE_END - TTL)) $((LEASE_END + $(stall_ms))) "last beat; ms"
	server_cont
	end_others
}

@test "reset --token stops the holders of one shared lock, and not those of the other" {
	local first
	lock_shell -s --token first -k 500ms
	in_shell 'trap "" TERM' # or the search could end before it reaches the other shell
	first=$SH
	lock_shell -s --token second
	try reset --token first "$lock"
	assert_status 0
	wait_until process_gone "$first"
	wait_until one_keeper
	in_shell 'netflock held "$FILE" second'
	assert_status 0
	close_shell
}
one_keeper() { [ "$(the_keeper | wc -l)" = 1 ]; }

@test "a holder of another user cannot be stopped, and keeps the lock until it ends" {
	needs_root
	terms 1200
	open_shell
	in_shell "$AS_NOBODY \"\$NETFLOCK\" --url $SERVER_TCP $TERMS 9"
	assert_status 0
	try reset "$lock"
	assert_status 0
	try -w "$((TTL + RENEWAL))ms" "$lock" true
	assert_status 75
	start_waiter "$SH"
	close_shell
	assert_waiter_saw
}

start_agent() {
	echo >"$BATS_TEST_TMPDIR/go"
	finish
}

@test "a hidden holder that outlasts a reset is named, and --now frees the lock" {
	needs_root
	local agent
	mkfifo "$BATS_TEST_TMPDIR/go"
	# Like ssh-agent, it makes itself undumpable.
	export AGENT='import ctypes, os, time; ctypes.CDLL(None).prctl(4, 0, 0, 0, 0); print(os.getpid(), flush=True); time.sleep(600)'
	nobody_runs '"$0" -k 100ms 9 && read -r _ <&6 && setsid -f /usr/bin/python3 -c "$AGENT" | head -n 1' 6<>"$BATS_TEST_TMPDIR/go"
	wait_until eval '! no_keeper'
	wait_for_survey
	unseen start_agent
	agent="a hidden process, perhaps .*$(<"$OUT") \(python3\)"
	netflock reset -q "$lock"
	wait_until eval 'netflock status "$lock" | grep -qE "kept for $agent"'
	try -n "$lock" true
	assert_stderr_matches "reset, but still held by .*, kept for $agent.*reset --now"
	try reset -w 50ms "$lock"
	assert_stderr_matches "still held after .*, for $agent.*--now"
	try status "$lock"
	assert_output_matches "reset by root@.*to free .*reset --now"
	netflock reset -q --now "$lock"
	assert_free
	wait_until no_keeper
	kill "$(<"$OUT")"
}

# netflock is not dumpable, so /proc hides its descriptors from its own user.
@test "without root, a reset also stops a netflock that waits for a second lock and has the descriptor" {
	needs_root
	local script waiter
	hold second
	nobody_runs '"$0" -k 100ms 9 || exit; "$0" second true & echo $!; wait'
	script=$PID
	wait_for_waiters 1 second
	wait_until test -s "$OUT"
	waiter=$(<"$OUT")
	start_waiter "$script" "$waiter"
	try reset "$lock"
	assert_status 0
	assert_waiter_saw
	release_holder
}

@test "a repeated call fails after a loss, and --unlock then saves the script from KILL" {
	local go=$BATS_TEST_TMPDIR/go
	mkfifo "$go"
	background bash -c 'exec 8<>"$0" 9>"$FILE"
		"$NETFLOCK" -t 10m -k 2m 9 || exit
		trap "lost=1" TERM
		echo locked
		until [ -n "$lost" ]; do read -r -t 0.05 <&8; done
		trap "" TERM
		"$NETFLOCK" -q -n 9
		echo "again: $?"
		"$NETFLOCK" --unlock 9
		echo unlocked
		read -r <&8' "$go"
	wait_for_line "$OUT" locked
	try reset --now "$lock"
	assert_status 0
	wait_for_line "$OUT" unlocked
	wait_until none_of_ours
	echo 1<>"$go"
	finish
	assert_status 0
	assert_equal "$(xargs <"$OUT")" "locked again: 75 unlocked"
}

@test "a file that cannot be opened a second time is refused" {
	needs_root
	chmod 600 "$FILE"
	script_of "$AS_NOBODY \"\$NETFLOCK\" --url $SERVER_TCP 9 9>\"\$FILE\""
	assert_status 77
	assert_stderr_matches ": cannot reopen the file of descriptor 9 to watch it: [Pp]ermission denied\$"
	assert_free
}

@test "after kill -9 of the keeper or the front, the lock is renewed, and a reset stops the holders" {
	local victim pid
	for victim in the_keeper the_front; do
		terms 1500
		lock_shell $TERMS
		wait_for_renewal
		pid=$($victim)
		kill -KILL "$pid"
		wait_until process_gone "$pid"
		wait_for_renewal
		wait_for_renewal
		in_shell true
		start_waiter "$SH"
		try reset "$lock"
		assert_status 0
		assert_waiter_saw
		wait_until no_process_left
	done
}

@test "--on-lost warn leaves the holders alone, and a repeated call then acquires the lock anew" {
	lock_shell --on-lost warn
	try reset --now "$lock"
	assert_status 0
	wait_until none_of_ours
	hold "$lock"
	in_shell 'netflock -n 9'
	assert_status 75
	release_holder
	in_shell 'netflock -n 9'
	assert_status 0
	lock_is_held
	close_shell
}
none_of_ours() { [ -z "$(ours)" ]; }

# The search for holders could still find a trap's command, and end it with TERM.
export UNLOCK='trap "" TERM; "$NETFLOCK" --unlock 9'

@test "an unlock in a trap that our own TERM has run saves no step" {
	local step
	for step in 'sh -c "$STEP"' '(sh -c "$STEP" &); sleep 1000' 'sh -c "$STEP" 9>&-'; do
		rm -f "$FILE.pid"
		STEP='trap "" TERM; echo $$ >"$FILE.pid"; exec sleep 1000' background bash -c \
			'exec 9>>"$FILE"; "$NETFLOCK" --stop-timeout 700ms 9; trap "$UNLOCK" EXIT; '"$step; true"
		wait_until test -s "$FILE.pid"
		start_waiter "$(<"$FILE.pid")"
		netflock reset -q "$lock"
		assert_waiter_saw
		wait_until no_process_left
	done
}

@test "nor one that a step starts as an orphan after that unlock" {
	mkfifo "$FILE.go"
	export STEP='trap "" TERM; : >"$FILE.up"; read -r _ <"$FILE.go"; sleep 1000 & echo $! >"$FILE.pid"'
	background bash -c 'exec 9>>"$FILE"; "$NETFLOCK" --stop-timeout 10m 9; trap "$UNLOCK" EXIT; sh -c "$STEP"; true'
	wait_for_file "$FILE.up"
	netflock reset -q "$lock"
	wait_until flock -n "$FILE" true
	wait_for_survey
	echo >"$FILE.go"
	wait_until test -s "$FILE.pid"
	try -w "$(lasting 500)ms" "$lock" true
	assert_status 75
	kill -KILL "$(<"$FILE.pid")"
	netflock "$lock" true
}

@test "a script that unlocks after that TERM goes on, with what it starts then" {
	lock_shell --stop-timeout 10m
	in_shell 'trap ": >$FILE.term" TERM'
	netflock reset -q "$lock"
	wait_for_file "$FILE.term"
	in_shell "$UNLOCK; trap : TERM"
	spawn 'sleep 1000'
	netflock -w "$PATIENCE" "$lock" true
	wait_until no_keeper
	kill "$CHILD"
	close_shell
}
