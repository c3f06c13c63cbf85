#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor,backends
# netflock called as "flock", where util-linux 2.38 is no reference: the server, the configuration, resets, later options and
# the known differences.  flock.bash explains the format of "compare".
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154  # words for inner shells; what bats and common.bash set
load ../../lib/bats/common
load ../../lib/bats/process
load flock

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	FILE=$(pwd -P)/f
}

try_flock() { run --separate-stderr "$OURS/flock" "$@" 3>&- 4>&-; }
assert_flock_said() { BEGINS='flock: ' assert_said "$@" "lock=$FILE"; }

# assert_failure STATUS REGEX: one message, and no output from the command.
assert_failure() {
	assert_status "$1"
	assert_output ''
	assert_stderr_matches "^flock: .*$2"
	assert_stderr_lines 1
}

@test "an unreachable server gives a message, and never the status of a conflict" {
	echo 'connect-timeout = 50ms' >conf
	local NETFLOCK_URL=unix://$PWD/nobody NETFLOCK_CONFIG=conf
	try_flock f echo ran
	assert_failure 69 'cannot connect'
	try_flock -n 9 9>f
	assert_failure 69 'cannot connect'
	try_flock -n -E 0 f echo ran
	assert_failure 69 'cannot connect'
	try_flock -n -E 69 f echo ran
	assert_failure 70 'cannot connect'
	try_flock -w .007 -E 69 9 9>f
	assert_failure 70 'cannot connect'
}

@test "a failure leaves the descriptor locked on this host, and a lock that another host holds does not" {
	echo 'connect-timeout = 50ms' >conf
	exec 9>f
	NETFLOCK_URL=unix://$PWD/nobody NETFLOCK_CONFIG=conf try_flock 9
	assert_status 69
	run -1 "$THEIRS/flock" -n f true
	try_flock -u 9
	hold "$FILE" 9>&-
	try_flock -n 9
	assert_status 1
	"$THEIRS/flock" -n f true
	exec 9>&-
	release_holder
}

@test "a signal while another host holds the lock leaves the descriptor unlocked" {
	hold "$FILE"
	exec 9>f
	background "$OURS/flock" 9
	wait_for_waiters 1 "$FILE"
	kill "$PID"
	finish "$PID"
	assert_status 143
	"$THEIRS/flock" -n f true
	exec 9>&-
	release_holder
}

@test "the configuration file does not change the meaning of the command line" {
	printf '%s\n' 'nonblock = yes' 'shared = yes' 'conflict-exit-code = 3' 'min-hold = 1h' 'close = yes' >conf
	printf '%s\n' 'wait = 1ms' 'slots = 2' 'max-runtime = 1ms' 'once-per = 1d' >conf2
	export CONFIGS="$PWD/conf $PWD/conf2"
	compare ours <<-'EOF'
		for NETFLOCK_CONFIG in $CONFIGS; do
			flock f -c 'stay holder &'; started
			try -n f echo ran
			try -sn f echo ran
			flock f echo waiter runs & queued
			leave holder; wait
		done
		---
		-n f echo ran: 1
		-sn f echo ran: 1
		holder ends
		waiter runs
		-n f echo ran: 1
		-sn f echo ran: 1
		holder ends
		waiter runs
	EOF
}

@test "the options for byte ranges are refused" {
	local option
	for option in --fcntl --start=0 '--start 0' --length=1 '--length 1'; do
		# shellcheck disable=SC2086  # one or two words
		try_flock $option f echo ran
		assert_failure 64 "'${option% *}' is not supported: .*byte-range"
	done
	[ ! -e f ]
}

@test "--fd runs a command under the lock of a descriptor, which stays locked" {
	compare ours <<-'EOF'
		exec 9<>f
		flock -n --fd 9 echo '1 2 3'
		state afterwards
		flock --fd 9 -c 'flock -n --fd 9 true; echo "inherited: $?"'
		flock --close --fd=9 --command 'flock -n --fd 9 true 2>/dev/null; echo "closed: $?"'
		try -n --fd 8 echo ran 8<f
		flock -u --fd 9 flock -n f echo unlocked
		refused --fd 9
		refused --fd x true
		---
		1 2 3
		afterwards: exclusive
		inherited: 0
		closed: 65
		-n --fd 8 echo ran: 1
		unlocked
		--fd 9: 64
		--fd x true: 64
	EOF
}

is_subscribed() { [ -n "$($R PUBSUB CHANNELS "netflock:{$FILE}:*")" ]; }

# reset_job OPTION: reset the lock of a command that has a child, and a grandchild in another session.  Both have closed the
# descriptor.  All must have ended when the next holder runs.  Sets $status and $stderr.
reset_job() {
	cat >job <<-'EOF'
		sleep 600 3>&- &
		echo $$ $! >>pids
		setsid sh -c 'sleep 600 & echo $$ $! >>pids; : >up; wait' 3>&- &
		wait # in the inner shell
	EOF
	background "$OURS/flock" "$1" f sh job
	wait_for_file up
	wait_until is_subscribed
	try reset "$FILE"
	assert_status 0
	try_flock f sh -c 'for pid in $(cat pids); do grep -s "^State:.[^ZX]" /proc/$pid/status; done; wc -w <pids'
	assert_output 4
	finish
	stderr=$(cat "$ERR")
}

@test "a reset stops the command and its descendants, with status 76 and a message" {
	reset_job -x
	assert_status 76
	assert_flock_said lost why=@was-reset-by
}

@test "a reset stops the command and its descendants with -o" {
	reset_job -o
	assert_status 76
	assert_flock_said lost why=@was-reset-by
}

@test "a reset stops the command and its descendants with -F, where the status is the command's" {
	reset_job -F
	assert_status 143
}

@test "a reset stops a daemon that has outlived the command, also while it has an fcntl lock on the file" {
	local daemon
	"$OURS/flock" f setsid -f python3 -c 'import fcntl, os, signal
file = open("f", "w")
fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
print(os.getpid(), flush=True)
signal.pause()' >pid 3>&- 4>&-
	wait_for_line pid .
	daemon=$(<pid)
	wait_until is_subscribed
	try reset "$FILE"
	try_flock f sh -c "[ ! -e /proc/$daemon/exe ]"
	assert_status 0
}

@test "a daemon that the command starts late can take an fcntl lock, even with the descriptor under another number" {
	mkfifo go
	background "$OURS/flock" f bash -c ': >up; read -r _ <go; exec 20<&3 3<&-; setsid -f sleep 600'
	wait_for_file up
	wait_for_survey
	echo >go
	finish
	python3 -c 'import fcntl; fcntl.lockf(open("f", "w"), fcntl.LOCK_EX | fcntl.LOCK_NB)'
	try -n "$FILE" true
	assert_status 75
	kill "$(named sleep)"
}

@test "the end of the command reads no descriptor of a younger program" {
	local call tracer
	needs_ptrace
	mkfifo go
	background "$OURS/flock" f sh -c ': >up; read -r _ <go'
	call=$PID
	wait_for_file up
	wait_for_survey
	background sleep 600
	strace -qq -o trace -p "$(the_keeper)" -e trace=%file 3>&- 4>&- &
	tracer=$!
	wait_until is_traced "$(the_keeper)"
	echo >go
	wait "$call" "$tracer"
	grep -q 'fdinfo' trace
	run -1 grep "\"$PID/fd" trace
	kill "$PID"
}

# flock runs as nobody with the right to change its user, so /proc hides the daemon's descriptors from the keeper.
@test "a daemon that /proc hides keeps the lock on the server" {
	needs_root
	server_tcp
	mkfifo -m 666 go
	NETFLOCK_URL=$SERVER_TCP setpriv --reuid 65534 --regid 65534 --clear-groups --inh-caps +setuid --ambient-caps +setuid \
		bash -c 'exec -a flock /proc/self/fd/7 /proc/self/fd/8 setpriv --reuid 1 setsid -f head -n 1 /proc/self/fd/6' \
		6<>go 7<"$NETFLOCK" 8<"$(touch f; echo f)" >/dev/null 3>&- 4>&-
	try -n "$FILE" true
	assert_status 75
	echo >go
	try "$FILE" true
	assert_status 0
}

# The front is stopped first, because it would continue the keeper.
@test "with -o, killing flock frees the file without the keeper's help" {
	local keeper front
	background "$OURS/flock" -o f sh -c 'echo $$ >pid; exec sleep 1000'
	wait_for_line pid .
	keeper=$(the_keeper)
	front=$(($(ps -o ppid= -p "$keeper")))
	kill -STOP "$front"
	wait_until is_stopped "$front"
	kill -STOP "$keeper"
	wait_until is_stopped "$keeper"
	kill -KILL "$PID"
	finish
	run "$THEIRS/flock" -n f true
	kill -CONT "$front" "$keeper"
	assert_status 0
	try_flock f kill "$(<pid)"
	assert_status 0
}

@test "with -o, a flock that /proc hides from its keeper holds the lock until the command ends" {
	needs_namespaces
	needs_root
	server_tcp
	mkfifo -m 666 go
	NETFLOCK_URL=$SERVER_TCP background hidepid \
		bash -c 'exec -a flock /proc/self/fd/7 -o /proc/self/fd/8 sh -c "echo up; read line <&6"' \
		6<>go 7<"$NETFLOCK" 8<"$(touch f; echo f)"
	wait_for_line "$OUT" up
	try -n "$FILE" true
	assert_status 75
	echo >go
	finish
	assert_status 0
	assert_free "$FILE"
}

@test "flock prints nothing on a terminal while it waits" {
	hold "$FILE"
	TERM=xterm background python3 "$TESTS/lib/tools/pty.py" expect:ran -- "$OURS/flock" f echo ran
	local silent=$PID screen=$OUT
	wait_for_waiters 1 "$FILE"
	# netflock itself begins later, so flock would have shown the wait by the time that netflock does.
	TERM=xterm pty expect:waiting signal:TERM -- "$NETFLOCK" "$FILE" true
	assert_status 143
	release_holder
	finish "$silent"
	assert_status 0
	assert_equal "$(tr -d '\r' <"$screen")" ran
}

@test "unlike util-linux's, it refuses a pipe and a negative timeout" {
	try_flock 9 9< <(:)
	assert_failure 65 pipe
	try_flock -w -1 f echo ran
	assert_failure 64 'invalid timeout'
}

@test "unlike util-linux's, it does not let a reader pass a writer that waits on another host" {
	hold "$FILE" -s
	background "$NETFLOCK" "$FILE" true
	wait_for_waiters 1 "$FILE"
	try_flock -sn f echo ran
	assert_status 1
	release_holder
	finish
}

@test "unlike with util-linux's, removing the file does not free the lock while the job runs" {
	compare ours <<-'EOF'
		for option in -x -o -F; do
			flock $option f sh -c 'rm f; exec stay command' & started
			try -n f echo ran
			leave command; wait
		done
		flock f sh -c 'rm f; exec stay command' & started
		signal KILL $!
		try -n f echo ran
		leave command; await is_gone $STAYING
		exec 9>f; flock 9
		rm f
		try -n f echo ran
		---
		-n f echo ran: 1
		command ends
		-n f echo ran: 1
		command ends
		-n f echo ran: 1
		command ends
		KILL: 137
		-n f echo ran: 1
		command ends
		-n f echo ran: 1
	EOF
}

@test "a deleted file stays locked for a subshell or a command after the outer shell has closed it, and while a shell moves it" {
	local job
	for job in '{ (flock 9; rm f; : >up; read -r _ <gate) & until [ -e up ]; do sleep 0.01; done; } 9>f; : >ready; wait' \
		'{ flock -F --fd 9 sh -c "rm f; : >up; read -r _ <gate" & until [ -e up ]; do sleep 0.01; done; } 9>f; : >ready; wait' \
		'exec 9>f; flock 9; rm f; : >ready; until [ -e done ]; do : 9>&-; done; read -r _ <gate'; do
		rm -f up ready gate "done"
		mkfifo gate
		PATH=$OURS:$PATH background dash -c "$job"
		wait_for_file ready
		# Each of these calls makes the keeper look at its job.
		for _ in $(seq 40); do
			try -n "$FILE" true
			assert_status 75
		done
		: >"done"
		echo >gate
		finish "$PID"
		"$NETFLOCK" "$FILE" true
	done
}
