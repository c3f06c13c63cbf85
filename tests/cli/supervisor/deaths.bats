# SPDX-License-Identifier: MIT
# suite: tier=quick area=supervisor
# shellcheck shell=bash disable=SC2016,SC2154,SC2030,SC2031,SC2034,SC2086  # quotes for inner shells; bats' subshells are meant
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	UP=$BATS_TEST_TMPDIR/up
	export UP
	terms 1500 200 150
	# A command with a child, a daemon in its own session, and a grandchild whose parent is gone.
	TREE='sleep 61 & setsid sleep 62 & (setsid sh -c "sleep 63 & sleep 64" & ) ; echo up >>$UP; wait; sleep 65'
	# The same without detached processes, which an interruption would spare.
	WORK='(sleep 61 &); sleep 62 & sh -c "sleep 63 & sleep 64" & echo up >>$UP; wait; sleep 65'
}

# Start a tree under the lock and set FRONT, KEEPER, COMMAND and BELOW (the command and all below it).
start() {
	background "$NETFLOCK" "$@"
	FRONT=$PID
	wait_for_line "$UP" up
	wait_until tree_has 5
	KEEPER=$(keeper_of "$FRONT")
	COMMAND=$(keeper_of "$KEEPER")
	BELOW=$(process_tree "$KEEPER" | tail -n +2)
}
tree_has() { [ "$(process_tree "$FRONT" | wc -l)" -gt "$1" ]; }
# All of $BELOW is dead and the lock free within MS of $BEGIN.
below_gone_within() {
	wait_until processes_gone $BELOW
	wait_until assert_free 2>/dev/null
	assert_between $(($(now) - BEGIN)) 0 "$(stretch "$1")" "ms until the tree is dead and the lock free"
}

@test "front killed: the whole tree is dead and the next waiter runs at once" {
	start "$lock" sh -c "$WORK"
	background netflock "$lock" sh -c 'echo "$(($(date +%s%N) / 1000000))"'
	wait_for_waiters 1
	BEGIN=$(now)
	kill -KILL "$FRONT"
	finish "$PID"
	assert_status 0
	assert_took $(($(cat "$OUT") - BEGIN)) 0 "$(stretch 200)"
	below_gone_within 1000
	finish "$FRONT"
	assert_status 137
}

@test "keeper killed: the whole tree is dead, the lock free, and it says so with 70" {
	start "$lock" sh -c "$TREE"
	background netflock "$lock" sh -c 'echo "$(($(date +%s%N) / 1000000))"'
	wait_for_waiters 1
	BEGIN=$(now)
	kill -KILL "$KEEPER"
	finish "$PID"
	assert_took $(($(cat "$OUT") - BEGIN)) 0 "$(stretch 200)"
	finish "$FRONT"
	assert_status 70
	below_gone_within 1000
	stderr=$(cat "$BATS_TEST_TMPDIR/background.1.err")
	assert_said_only keeper-killed
	assert_equal "$(netflock history --json "$lock" | jq -c 'map(.status)')" '[0,70]' history
	assert_matches "$(netflock history "$lock")" '[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9]{2}:.* 70 '
}

@test "front and keeper killed: the command itself is dead" {
	start "$lock" sh -c "$TREE"
	# Both are stopped first, or either could kill the command before it dies.
	stop_process "$FRONT"
	stop_process "$KEEPER"
	kill -KILL "$FRONT" "$KEEPER"
	wait_until process_gone "$COMMAND"
	kill -KILL $BELOW 2>/dev/null || :
}

@test "command killed: its status, the whole tree is dead, and the lock is free" {
	start "$lock" sh -c "$WORK"
	kill -KILL "$COMMAND"
	finish "$FRONT"
	assert_status 137
	assert_free
	processes_gone $BELOW
}

@test "keeper stopped once: it is continued at once and nothing is lost" {
	start $TERMS "$lock" sh -c "$WORK"
	kill -STOP "$KEEPER"
	for _ in 1 2 3 4; do wait_for_renewal; done
	is_running "$KEEPER"
	kill -TERM "$FRONT"
	finish "$FRONT"
	assert_status 143
	assert_free
}

@test "front and keeper stopped beyond the lease: on waking up the command is killed first, 76" {
	start $TERMS "$lock" sh -c "$TREE"
	kill -STOP "$FRONT" # first: it would continue the keeper
	wait_until is_stopped "$FRONT"
	kill -STOP "$KEEPER"
	wait_until is_stopped "$KEEPER"
	netflock "$lock" true # the lease has run out
	BEGIN=$(now)
	kill -CONT "$KEEPER"
	wait_until processes_gone $BELOW
	assert_between $(($(now) - BEGIN)) 0 "$(stretch 250)"
	finish "$FRONT"
	assert_status 76
}

@test "server paused beyond the lease: the last beat lies before the lease's end, whatever the command does" {
	local how
	netflock "$lock" true # on a new server, the first lease counts from before its wait for forgotten holders
	for how in "" -t; do
		: >"$UP.beat"
		background "$NETFLOCK" $TERMS "$lock" "$TOOLS/beat" $how "$UP.beat" # -t: ignores TERM
		wait_until beats "$UP.beat"
		server_stop_under_lease
		finish
		server_cont
		assert_status 76
		assert_beat_until_lease_end "$UP.beat"
		# Renewals that the server reads now cost a lease at most.
		netflock "$lock" true
		assert_free
	done
}

# COUNT processes that ignore TERM, and by and by it is known how large that tree is.
crowd() {
	background "$NETFLOCK" $TERMS "$lock" "$TOOLS/crowd" "$UP.crowd" "$1"
	wait_for_line "$OUT" up
	for _ in 1 2; do wait_for_renewal; done
}

@test "server away: of a thousand processes that ignore TERM the last one is dead before the lease ends" {
	local dead
	terms 5000 200 500 # on a busy host, their stop takes up to half of that
	crowd 1000
	server_stop_under_lease
	dead=$(flock "$UP.crowd" "$TOOLS/boottime" 3>&- 4>&-)
	finish
	server_cont
	assert_status 76
	assert_between $((LEASE_END - dead / 1000000)) $((-$(stall_ms))) "$TTL" "ms from the last one's death to the lease's end"
}

@test "a command that takes too long to find for its lease: when renewals fail the ttl that would do is named" {
	needs_ptrace
	local keeper tracer
	terms 1100 100 300
	background "$NETFLOCK" $TERMS "$lock" sh -c 'echo up; exec sleep 6000'
	wait_for_line "$OUT" up
	keeper=$(keeper_of "$PID")
	strace -qq -o /dev/null -p "$keeper" -e trace=readlinkat -e "inject=readlinkat:delay_enter=$((TTL * 1000 / 16))" 3>&- 4>&- &
	tracer=$!
	wait_until is_traced "$keeper"
	for _ in 1 2; do wait_for_renewal; done
	$R REPLICAOF 127.0.0.1 1 >/dev/null # it refuses at once: that leaves the time to say so
	finish
	wait "$tracer" || :
	$R REPLICAOF NO ONE >/dev/null
	assert_status 76
	assert_said_in "$ERR" not-renewed
	assert_said_in "$ERR" too-large
}

@test "server paused for less than the lease: nothing happens" {
	terms 3000 500 300
	start $TERMS "$lock" sh -c "$WORK"
	wait_for_renewal
	server_stop
	wait_until file_said "$BATS_TEST_TMPDIR/background.1.err" not-renewed
	server_cont
	wait_until file_said "$BATS_TEST_TMPDIR/background.1.err" renewed
	kill -TERM "$FRONT"
	finish "$FRONT"
	assert_status 143
	assert_free
}

@test "a command that goes on forking is dead before the lock is free" {
	local file=$BATS_TEST_TMPDIR/bomb
	# Each child forks the next one and ends; some stay.
	cat >"$file.c" <<-'EOF'
		#include <signal.h>
		#include <stdio.h>
		#include <time.h>
		#include <unistd.h>
		int main(int argc, char **argv)
		{
			int n = 0;
			time_t end = time(NULL) + 60; /* whoever fails to kill it */
			signal(SIGTERM, SIG_IGN);
			signal(SIGCHLD, SIG_IGN);
			fclose(fopen(argv[argc - 1], "w"));
			(void)!fork(); /* two lines of them: one walk does not find both */
			for (; time(NULL) < end; n++) {
				pid_t pid = fork();
				if (pid > 0)
					_exit(0);
				if (n % 64 == 0)
					setsid();
			}
			return 0;
		}
	EOF
	cc -o "$file" "$file.c"
	local n
	for n in 1 2 3; do
		rm -f "$UP"
		background "$NETFLOCK" --wait-all "$lock" flock "$file.work" "$file" "$UP"
		wait_for_file "$UP"
		BEGIN=$(now)
		kill -KILL "$PID"
		wait_until assert_free
		assert_between $(($(now) - BEGIN)) 0 "$(stretch 1500)"
		flock -n "$file.work" true
	done
}

@test "a command that forks faster than its keeper can follow keeps the lock until it is dead" {
	local chain='$SIG{TERM} = "IGNORE"; for (1 .. 300) { exit if fork; select undef, undef, undef, 0.002 }'
	local option keeper tracer
	cd "$BATS_TEST_TMPDIR"
	ASAN_OPTIONS+=:detect_leaks=0 # which does not work under ptrace
	for option in --wait-all ''; do
		rm -f up go forked
		mkfifo go
		# The file "work" is locked while a process of the chain lives.
		background "$NETFLOCK" -k 10ms $option "$lock" sh -c 'exec 8>work; flock 8; : >up; cat go; perl -e "$0"; : >forked; exec sleep 600' "$chain"
		wait_for_file up
		keeper=$(keeper_of)
		# Each list of children is out of date when the keeper uses it.
		strace -qq -o /dev/null -p "$keeper" -P "/proc/$keeper/task/$keeper/children" -e inject=close:delay_exit=20000 3>&- 4>&- &
		tracer=$!
		wait_until is_traced "$keeper"
		: >go
		wait_for_file forked
		kill -KILL "$PID"
		netflock "$lock" flock -n work true
		wait "$tracer"
	done
}

# Where netflock has children already, another process is the front.
keeper_behind() { pgrep -P "$(pgrep -P "$1" -x netflock)" lock-keeper; }

@test "children that a shell had before it became netflock are never killed, nor theirs" {
	local old
	background sh -c 'sh -c "sleep 66 & echo \$! >$UP.2; exec sleep 67" & echo $! >$UP.1
		exec "$NETFLOCK" "$0" sh -c "sleep 600 & echo \$! >$UP; wait"' "$lock"
	wait_for_line "$UP" .
	wait_for_line "$UP.2" .
	kill -KILL "$(keeper_behind "$PID")"
	finish
	assert_status 70
	process_gone "$(<"$UP")"
	assert_free
	for old in "$(cat "$UP.1")" "$(cat "$UP.2")"; do
		is_running "$old"
		kill "$old"
	done
}

# In bash, netflock with "2> >(sed ...)" has that sed as its child: $SED has what it wrote.  It has the pid $PID.
logged() {
	SED=$UP.sed
	background bash -c 'exec "$NETFLOCK" "$@" 2> >(exec sed "s/^/log: /; \$a end" >"$0")' "$SED" "$@"
}

@test "bash with 2> >(sed): the pid that the caller knows passes signals on, stops with the command, and has its status" {
	local command
	# In a group of its own, as a shell makes it: TSTP stops nobody whom no one could continue.
	set -m
	logged "$lock" bash -c 'trap "exit 7" TERM; echo $$ >"$0"; while :; do sleep 0.02; done' "$UP"
	set +m
	wait_for_line "$UP" '[0-9]'
	command=$(cat "$UP")
	kill -TSTP "$PID"
	wait_until is_stopped "$command"
	wait_until is_stopped "$PID"
	kill -CONT "$PID"
	wait_until is_running "$command"
	kill -TERM "$PID"
	finish
	assert_status 7
	assert_free
}

@test "an orphan that falls to netflock is reaped while the command runs" {
	background sh -c '(until [ -e $UP.go ]; do sleep 0.02; done) & echo $! >$UP.1
		exec "$NETFLOCK" "$0" sh -c "echo up >$UP; exec sleep 600"' "$lock"
	wait_for_line "$UP" up
	: >"$UP.go"
	wait_until test ! -e "/proc/$(cat "$UP.1")"
	kill "$PID"
	finish
	assert_status 143
}

# A pipe that is full, as descriptor 8.
full_pipe() {
	mkfifo "$UP.fifo"
	exec 8<>"$UP.fifo"
	python3 -c 'import os; os.set_blocking(8, False)
try:
    while True: os.write(8, b"x" * 4096)
except BlockingIOError: os.set_blocking(8, True)' 8>&8
}

@test "a full stderr that nobody reads does not keep the command alive" {
	full_pipe
	"$NETFLOCK" -v $TERMS "$lock" "$TOOLS/beat" "$UP.beat" 2>&8 3>&- 4>&- 8>&- &
	PID=$!
	wait_until beats "$UP.beat"
	server_stop_under_lease
	finish
	server_cont
	assert_status 76
	assert_beat_until_lease_end "$UP.beat"
	exec 8>&-
	netflock "$lock" true # what the server did not hear costs a lease at most
	assert_free
}
