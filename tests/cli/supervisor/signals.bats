# SPDX-License-Identifier: MIT
# suite: tier=quick area=supervisor
# shellcheck shell=bash disable=SC2016,SC2154,SC2086  # quotes for inner shells, lists of pids
load ../../lib/bats/common
load ../../lib/bats/process

# A command that writes down each signal that it gets, into $GOT, until $GO is there.
setup() {
	common_setup
	GOT=$BATS_TEST_TMPDIR/got
	GO=$BATS_TEST_TMPDIR/go
	export GOT GO RECORD
	# All but KILL, what stops or continues, and CHLD, which a shell hears of its own children.
	ALL="HUP INT QUIT ILL TRAP ABRT BUS FPE USR1 SEGV USR2 PIPE ALRM TERM STKFLT URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS RTMIN RTMAX"
	export ALL
	RECORD='for s in $ALL; do trap "echo $s >>$GOT" $s; done
		echo up >>$GOT; until [ -e $GO ]; do sleep 0.02; done'
}
got_lines() { [ "$(wc -l <"$GOT")" -ge "$1" ]; }
# In the background, but with INT and QUIT as a terminal would have them.
start() { background env --default-signal=INT,QUIT "$NETFLOCK" "$@"; }

@test "a signal sent to netflock reaches the command, each time, and nothing escalates" {
	local s n=1
	start "$lock" bash -c "$RECORD"
	wait_for_line "$GOT" up
	for s in $ALL TERM TERM TERM INT INT INT; do
		kill "-$s" "$PID"
		n=$((n + 1))
		wait_until got_lines "$n"
	done
	: >"$GO"
	finish
	assert_status 0
	assert_equal "$(tr '\n' ' ' <"$GOT")" "up $ALL TERM TERM TERM INT INT INT "
	assert_equal "$(cat "$ERR")" ""
	assert_free
}

@test "a job that is paused by TSTP pauses as a whole, with its lock, until CONT" {
	local front command
	terms 2000
	# In a group of its own, as a shell makes it: TSTP stops nobody whom no one could continue.
	background python3 -c 'import os, subprocess, sys; sys.exit(subprocess.Popen(sys.argv[1:], preexec_fn=os.setpgrp).wait())' \
		"$NETFLOCK" $TERMS "$lock" bash -c 'echo up >>$GOT; until [ -e $GO ]; do sleep 0.02; done'
	wait_for_line "$GOT" up
	front=$(keeper_of)
	command=$(command_of "$front")
	kill -TSTP "$front"
	wait_until is_stopped "$front"
	wait_until is_stopped "$command"
	for _ in 1 2 3 4; do wait_for_renewal; done
	kill -CONT "$front"
	wait_until is_running "$command"
	wait_until is_running "$front"
	: >"$GO"
	finish
	assert_status 0
}

@test "what netflock writes beyond the limit of a file's size disturbs nobody" {
	local full=$BATS_TEST_TMPDIR/full
	head -c 1024 /dev/zero >"$full"
	# Its stderr takes nothing more; the command would be told of a signal.
	limited() { bash -c 'ulimit -f 1; exec "$@" 2>>"$0"' "$full" "$NETFLOCK" "$@" 3>&- 4>&-; }
	run limited -v "$lock" -- bash -c "$RECORD"' & until grep -qs up $GOT; do sleep 0.01; done; : >$GO; wait; exit 3'
	assert_status 3
	assert_equal "$(cat "$GOT")" up
	run limited --no-such-option
	assert_status 64
	run -127 limited "$lock" -- /nonexistent
	assert_status 127
	hold "$lock"
	run limited -n "$lock" true
	assert_status 75
	background limited -v "$lock" -- sh -c 'exit 4'
	wait_for_waiters 1
	release_holder
	finish
	assert_status 4
	assert_equal "$(wc -c <"$full")" 1024
}

@test "output beyond the limit of a file's size is an error, not a death" {
	local words
	for words in "status --json" --version --help help "help acquire"; do
		run bash -c 'ulimit -f 0; exec "$@" >"$0"' "$BATS_TEST_TMPDIR/list" "$NETFLOCK" $words 3>&- 4>&-
		assert_status 71
		assert_matches "$output" "^$(sentence unwritable why='File too large')\$"
	done
}

@test "netflock help | head: who has seen enough may go" {
	mkfifo "$BATS_TEST_TMPDIR/pipe"
	# Nobody reads any more.
	run bash -c 'exec 9<>"$0" 8>"$0" 9<&-; exec "$@" >&8' "$BATS_TEST_TMPDIR/pipe" "$NETFLOCK" help 3>&- 4>&-
	assert_status 0
	assert_output ""
}

@test "when a forwarded TERM ends the command, its children are stopped before the lock is free" {
	# The child ignores TERM: it dies of KILL, a grace later.
	terms 3000 300
	start $TERMS "$lock" bash -c 'bash -c "trap \"echo child >>$GOT\" TERM; echo up >>$GOT; while :; do sleep 0.02; done" & wait'
	wait_for_line "$GOT" up
	local begin tree
	tree=$(process_tree "$PID")
	begin=$(now)
	kill -TERM "$PID"
	wait_for_line "$GOT" child
	netflock "$lock" true
	assert_between $(($(now) - begin)) $((KILL_AFTER - 20)) $((KILL_AFTER + $(stretch 600)))
	finish
	assert_status 143
	wait_until processes_gone $tree
}

@test "--wait-all holds the lock until the last child has ended, and passes signals on to them" {
	start --wait-all "$lock" -- sh -c 'setsid bash -c "$RECORD" & exit 7'
	wait_for_line "$GOT" up
	try -n "$lock" true
	assert_status 75
	kill -USR1 "$PID"
	wait_for_line "$GOT" USR1
	: >"$GO"
	finish
	assert_status 7
	assert_free
}

@test "--kill-all stops what the command leaves, politely first" {
	local begin ms
	ms=$(lasting 200)
	begin=$(now)
	start --kill-all --stop-timeout "${ms}ms" "$lock" -- bash -c 'setsid bash -c "$0" & until grep -s up $GOT; do sleep 0.01; done; exit 7' "$RECORD"
	finish
	assert_status 7
	grep -qx TERM "$GOT"
	assert_took $(($(now) - begin)) "$ms" $((ms + $(stretch 700)))
	assert_free
}

@test "TERM while it waits ends the wait and leaves the queue, and so does any other fatal signal" {
	local signal
	hold "$lock"
	for signal in TERM HUP INT QUIT USR1 ABRT; do
		start "$lock" true
		wait_for_waiters 1
		kill "-$signal" "$PID"
		finish
		assert_status $((128 + $(kill -l "$signal")))
		waiters_are 0 "$lock"
	done
	release_holder
	assert_free
}

is_no_shell() { ! grep -qx bash "/proc/$1/comm"; }

@test "signals while the lock is taken are passed on or end the wait, never lost" {
	local n bad=''
	for ((n = 0; n < 40; n++)); do
		start "$lock" sleep 600
		wait_until is_no_shell "$PID" # a TERM that bash's own child gets before it is another program can be lost
		pause $((RANDOM % 30)) # at no event: anywhere between its start and the command's
		# Before it takes signals TERM ends it at once; after that it must end as well.
		kill -TERM "$PID"
		finish
		[ "$status" = 143 ] || bad+=" $status"
	done
	assert_equal "$bad" ""
	wait_until assert_free
}

@test "a signal while the server answers leaves no lock behind" {
	local n
	for ((n = 0; n < 10; n++)); do
		run strace -o /dev/null -e inject=poll:signal=TERM:when=1 "$NETFLOCK" -t 10m "$lock.$n" -- sleep 600 3>&- 4>&-
		assert_status 143
	done
	PATIENCE=5 wait_until no_lock_left
}
no_lock_left() { ! netflock status | grep -q held; }

@test "a storm of signals does no harm" {
	start "$lock" bash -c "$RECORD"
	wait_for_line "$GOT" up
	bash -ec 'for _ in {1..2000}; do kill -USR1 "$0"; kill -TERM "$0"; done' "$PID" # bats would slow down each command
	: >"$GO"
	finish
	assert_status 0
	assert_free
}
