# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# shellcheck shell=bash disable=SC2016,SC2030,SC2031,SC2034,SC2086,SC2154  # quotes for inner shells
load ../../lib/bats/common
load ../../lib/bats/process

# How a python parent sees netflock end.
REPORT='import signal, subprocess, sys
for n in signal.SIGINT, signal.SIGQUIT: signal.signal(n, lambda *a: None)
p = subprocess.Popen(sys.argv[1:])
print("status", p.wait(), flush=True)'

# What bash starts in the background ignores Ctrl-C.
background_pty() { background env --default-signal=INT,QUIT python3 -S "$TESTS/lib/tools/pty.py" "$@"; }

SHELLS=("bash --norc --noediting -i" "zsh -f +Z -o nopromptsp -i" "dash -i")
PLAIN=(env "PS1=> " ENV= TERM=dumb)
in_shell() { pty "${@:2}" -- "${PLAIN[@]}" $1; } # SHELL STEP...

@test "Ctrl-C reaches the command once" {
	# A shell would take two that come close together for one.
	cat >"$BATS_TEST_TMPDIR/count.c" <<-'EOF'
		#include <signal.h>
		#include <unistd.h>
		static void caught(int n) { (void)n; if (write(1, "caught\n", 7) != 7) _exit(1); }
		int main(void)
		{
			char c;
			struct sigaction a = { .sa_handler = caught, .sa_flags = SA_RESTART };
			sigaction(SIGINT, &a, 0);
			sigaction(SIGQUIT, &a, 0);
			if (write(1, "ready\n", 6) != 6 || read(0, &c, 1) != 1)
				return 1;
			return write(1, "end\n", 4) != 4;
		}
	EOF
	cc -o "$BATS_TEST_TMPDIR/count" "$BATS_TEST_TMPDIR/count.c"
	# Until netflock knows that the command has started, it passes a signal on so as not to lose it.
	pty 'expect:(?s)ready.*started as|started as.*ready' 'send:\x03' expect:caught 'send:\x1c' expect:caught 'send:done\n' \
		expect:end -- "$NETFLOCK" -v "$lock" -- "$BATS_TEST_TMPDIR/count"
	assert_status 0
	assert_equal "$(grep -c caught <<<"$output")" 2
	assert_free
}

@test "Ctrl-Z, jobs, fg, Ctrl-Z, bg, fg: in bash, zsh, dash, as without netflock" {
	local shell prefix said=$BATS_TEST_TMPDIR/said
	for shell in "${SHELLS[@]}"; do
		for prefix in "" "$NETFLOCK $lock "; do
			in_shell "$shell" 'expect:^> ' "send:${prefix}sh -c \"echo r''eady; read x; echo e''nd; exit 4\"\n" 'expect:^ready' \
				'send:\x1a' 'expect:(Stopped|suspended).*\n' 'expect:^> ' 'send:jobs\n' 'expect:(Stopped|suspended).*\n' 'expect:^> ' \
				'send:fg\n' foreground:other 'send:\x1a' 'expect:(Stopped|suspended).*\n' 'expect:^> ' \
				"send:bg; until jobs >$said; grep 'tty input' $said || ! grep -E 'unning|continued' $said; do sleep 0.05; done; echo s''een\n" 'expect:^seen' \
				'expect:^> ' 'send:fg\n' foreground:other 'send:text\n' 'expect:^end' 'expect:^> ' "send:echo s''tatus \$?\n" 'expect:^status 4' 'send:exit 0\n'
			assert_status 0
		done
	done
	assert_free
}

@test "Ctrl-Z stops the job when its command stops: not if that ignores it, not before it has tidied up" {
	local file=$BATS_TEST_TMPDIR/job.py
	cat >"$file" <<-'EOF'
		import os, select, signal, sys, time
		def tidy(*_):
		    time.sleep(0.2)
		    os.write(1, b"tidied\n") # the signal may come within a print
		    signal.signal(signal.SIGTSTP, signal.SIG_DFL)
		    os.kill(os.getpid(), signal.SIGTSTP)
		signal.signal(signal.SIGTSTP, tidy if sys.argv[1] == "tidy" else signal.SIG_IGN)
		while os.getsid(os.getppid()) != os.getppid():
		    pass # the keeper does not know yet that we run
		print("ready", flush=True)
		while not select.select([0], [], [], 0.05)[0]:
		    pass # a handler waits for the end of a call that the signal came right before
		print("got", input(), flush=True)
	EOF
	in_shell "${SHELLS[0]}" 'expect:^> ' "send:$NETFLOCK $lock python3 $file ignore\n" 'expect:^ready' \
		'send:\x1a' 'expect:\^Z' 'send:text\n' 'expect:^got text' 'expect:^> ' 'send:exit 0\n'
	assert_status 0
	in_shell "${SHELLS[0]}" 'expect:^> ' "send:$NETFLOCK $lock python3 $file tidy\n" 'expect:^ready' \
		'send:\x1a' 'expect:tidied\n(.*\n)*.*Stopped' 'expect:^> ' 'send:fg\n' foreground:other 'send:text\n' 'expect:^got text' 'expect:^> ' 'send:exit 0\n'
	assert_status 0
	assert_free
}

# A job whose child has left the terminal, and is not stopped with it: by Ctrl-Z, or by STOP to the group if HOW is "STOP".
stopped_job() { # HOW STATUS
	local key='send:\x1a'
	[ "$1" != STOP ] || key='expect:.{0}'
	echo "rm -f beats; setsid $TOOLS/beat beats & until [ -s beats ]; do sleep 0.05; done; echo ready; read x" >"$BATS_TEST_TMPDIR/job"
	cd "$BATS_TEST_TMPDIR" || return
	# Until bash has reaped the job, its "wait" may still take it for stopped and return at once.
	background_pty 'expect:^> ' "send:$NETFLOCK $lock sh job\n" 'expect:^ready' "$key" 'expect:Stopped' 'expect:^> ' \
		'expect:netflock: .*command' "send:while kill -0 %1 2>/dev/null; do :; done; wait %1; echo s''tatus \$?\n" \
		"expect:^status $2" 'expect:^> ' 'send:exit 0\n' -- "${PLAIN[@]}" ${SHELLS[0]}
	wait_for_line "$OUT" '^ready'
	TREE=$(process_tree "$(the_front)")
	[ "$1" != STOP ] || kill -STOP -- "-$(the_front)"
	wait_until is_stopped "$(the_front)"
	wait_until at_prompt # its shell knows it, too
}
at_prompt() { [ "$(tail -n 1 "$OUT")" = "> " ]; }

@test "a stopped job whose keeper is killed: all of it is dead, the lock free, and the shell is told" {
	local how
	for how in Ctrl-Z STOP; do
		stopped_job "$how" 70
		kill -KILL "$(the_keeper)"
		wait_until processes_gone $TREE
		finish
		[ "$status" = 0 ] || cat "$OUT" "$ERR" >&2
		assert_status 0
		assert_free
	done
}

# bats test_tags=long
@test "a stopped job that loses its lock ends, and the shell is told" {
	stopped_job Ctrl-Z 76
	try reset "$lock"
	wait_until processes_gone $TREE
	finish
	[ "$status" = 0 ] || cat "$OUT" "$ERR" >&2
	assert_status 0
	assert_free
}

# bats test_tags=long
@test "warnings on a terminal with tostop, or stopped by Ctrl-S, do not cost the lock" {
	# In the background of its shell, with tostop: a write would stop it.
	terms 3000
	background_pty 'expect:[$#] ' 'send:stty tostop\n' 'expect:[$#] ' \
		"send:$NETFLOCK $TERMS $lock sh -c 'until [ -e $BATS_TEST_TMPDIR/go ]; do sleep 0.05; done; exit 0' & wait \$!; echo status \$?\n" \
		'expect:cannot renew' 'send:\x13' "expect:.{0}" -- bash --norc --noediting -i
	wait_until held
	wait_for_renewal
	server_stop
	wait_for_line "$OUT" 'cannot renew'
	server_cont
	for _ in 1 2 3; do wait_for_renewal; done
	: >"$BATS_TEST_TMPDIR/go"
	wait_until assert_free
	kill "$PID" 2>/dev/null || :
	finish
}

# bats test_tags=long
@test "Ctrl-S while it warns: the command is stopped in time, and the lock is kept if it may be" {
	terms 3000 100 200
	background_pty expect:ready 'send:\x13' "expect:renewed again" \
		-- "$NETFLOCK" -v $TERMS "$lock" -- sh -c 'echo ready; until [ -e "$0" ]; do sleep 0.05; done' "$BATS_TEST_TMPDIR/go"
	wait_for_line "$OUT" ready
	wait_for_renewal
	server_stop
	sleep $((RENEWAL + IO_TIMEOUT))e-3 # for a renewal that fails, and nobody sees it
	server_cont
	for _ in 1 2 3; do wait_for_renewal; done
	: >"$BATS_TEST_TMPDIR/go"
	wait_until assert_free
	kill "$PID" 2>/dev/null || :
	finish
}

@test "a hang-up of the terminal reaches the command of a netflock that leads the session" {
	local file=$BATS_TEST_TMPDIR/got
	pty expect:ready hangup -- "$NETFLOCK" "$lock" -- bash -c "trap 'echo HUP >$file; exit 6' HUP; echo ready; while :; do sleep 0.05; done"
	assert_equal "$(cat "$file")" HUP
	assert_status 6
	assert_free
}

# Ctrl-C after these words of the slow start: netflock dies of it, and nothing is left.
ends_by_ctrl_c() {
	background_pty "$@" 'send:\x03' 'expect:status -2' -- \
		python3 -c "$REPORT" "${SLOW[@]}" "$NETFLOCK" "$lock" -- sleep 600
	wait_for_line "$OUT" '\^C'
	: >"$SLOW_GO"
	finish
	[ "$status" = 0 ] || cat "$OUT" "$ERR" >&2
	assert_status 0
	assert_free
}

@test "Ctrl-C in the instant before the keeper is forked is not lost" {
	slow_start fork
	ends_by_ctrl_c expect:ready
}

@test "Ctrl-C in the instant between the last look and the command's start is not lost" {
	slow_start sigpending
	# Front and keeper have both looked.
	ends_by_ctrl_c expect:ready expect:ready
}

# bats test_tags=long
@test "Ctrl-C between the grant and the command's start is not lost when the front is slow to see it" {
	slow_start
	local front keeper
	background_pty expect:ready 'send:\x03' 'expect:status -2' -- \
		python3 -c "$REPORT" "${SLOW[@]}" "$NETFLOCK" "$lock" -- sleep 600
	wait_for_line "$OUT" ready
	front=$(pgrep -f "^$NETFLOCK $lock" | head -n 1)
	keeper=$(keeper_of "$front")
	kill -STOP "$front"
	wait_for_line "$OUT" '\^C'
	: >"$SLOW_GO"
	wait_until process_gone "$keeper" # which continues the front
	finish
	[ "$status" = 0 ] || cat "$OUT" "$ERR" >&2
	assert_status 0
	assert_free
}

# bats test_tags=long
@test "a terminal that is closed between the grant and the command's start: the command does not run on without it" {
	slow_start
	background_pty expect:ready hangup -- sh -c '"$@"; :' sh "${SLOW[@]}" "$NETFLOCK" "$lock" -- sleep 600
	finish
	assert_status 129
	: >"$SLOW_GO"
	wait_until assert_free 2>/dev/null
}

# Whether the command of FRONT has ended, and the front knows: the keeper has reaped it, and goes on; both sleep, and no signal is pending.
has_ended() {
	local keeper
	keeper=$(pgrep -P "$1") && ! pgrep -P "$keeper" -x sh >/dev/null && sleeps "$keeper" && sleeps "$1"
}
# sleeps PID: no signal is pending either.
sleeps() { grep -q '^State:.S' "/proc/$1/status" && grep -qE '^ShdPnd:.0*$' "/proc/$1/status"; }

@test "Ctrl-Z after the command's end stops the job, while the lock is given back or something is left" {
	local last front go=$BATS_TEST_TMPDIR/go
	echo "until [ -e $go ]; do sleep 0.05; done" >"$go.left"
	for last in "kill -STOP $(server_pid)" "bash $go.left &"; do
		rm -f "$go" "$go.typed"
		background_pty 'expect:[$#] ' "send:(until [ -e $go.typed ]; do sleep 0.05; done; echo r\"\"eady) &\n" \
			"send:$NETFLOCK -t 2m --io-timeout 12s --wait-all $lock sh -c 'echo u\"\"p; read x; $last'; echo status=\$?\n" \
			'expect:up\n' 'send:text\n' 'expect:ready\n' 'send:\x1a' 'expect:Stopped' 'expect:[$#] ' \
			'send:fg; echo resumed=$?\n' 'expect:^resumed=0' 'send:exit 0\n' -- bash --norc --noediting -i
		wait_for_line "$OUT" '^text'
		front=$(the_front)
		wait_until has_ended "$front"
		: >"$go.typed"
		# The keeper's exit continues the front, so it must not exit before fg: the shell would have no job left.
		wait_for_line "$OUT" Stopped
		wait_until is_running "$front"
		: >"$go"
		server_cont
		finish
		assert_status 0
		assert_free
	done
}

# bats test_tags=long
@test "Ctrl-Z between the grant and the command's start, until the lease is over: fg does not start it" {
	slow_start
	terms 1200
	background_pty 'expect:[$#] ' "send:${SLOW[*]} $NETFLOCK $TERMS $lock sh -c 'echo it runs'\n" \
		expect:^ready 'send:\x1a' expect:Stopped 'expect:[$#] ' \
		"send:: >$SLOW_GO; $NETFLOCK $lock sh -c 'echo other runs'; fg; echo status=\$?\n" \
		'expect:(^|\x1b\[K)other runs' 'expect:^status=(69|76)' 'send:exit 0\n' \
		-- bash --norc --noediting -i
	finish
	[ "$status" = 0 ] || cat "$OUT" "$ERR" >&2
	assert_status 0
	run ! grep -q '^it runs' "$OUT"
	assert_free
}

# bats test_tags=long
@test "Ctrl-Z between the grant and the command's start stops the job, and fg goes on" {
	slow_start
	background_pty 'expect:[$#] ' "send:${SLOW[*]} $NETFLOCK $lock sh -c 'echo it runs'\n" \
		expect:^ready 'send:\x1a' expect:Stopped 'expect:[$#] ' 'send:fg\n' 'expect:^it runs' 'send:exit 0\n' \
		-- bash --norc --noediting -i
	wait_for_line "$OUT" Stopped
	: >"$SLOW_GO"
	finish
	[ "$status" = 0 ] || cat "$OUT" "$ERR" >&2
	assert_status 0
	assert_free
}

# resets_prompt SHELL LOCKING: a job is started before that line and one after it.
resets_prompt() {
	cd "$BATS_TEST_TMPDIR" || return
	rm -f older younger
	background_pty "send:sleep 600 & echo \$! >older; sleep 0.02; $2; sleep 600 9>&- & echo \$! >younger\n" expect:never -- "${PLAIN[@]}" $1
	wait_until test -s younger
	wait_for_survey
	netflock reset -q -w "$PATIENCE" "$lock"
	process_gone "$(<younger)" || fail "$1: the younger job runs on"
	! process_gone "$(<older)" || fail "$1: the older job was stopped"
	kill -KILL "$(<older)"
	wait_until process_gone "$PID"
	finish
}

@test "a reset spares the jobs of an interactive shell that are older than the lock" {
	resets_prompt 'bash --norc -i' "exec 9>file; $NETFLOCK -k 50ms --name $lock 9"
}

# bats test_tags=long
@test "a reset stops the older processes of a script, even if they have their own groups" {
	cd "$BATS_TEST_TMPDIR"
	for shell in bash dash; do
		rm -f older locked
		background_pty expect:never -- $shell -c 'set -m; sleep 600 & echo $! >older; sleep 0.02
			"$NETFLOCK" acquire --pid $$ "$0" && : >locked; wait' "$lock"
		wait_for_file locked
		wait_for_survey
		netflock reset -q -w "$PATIENCE" "$lock"
		process_gone "$(<older)" || fail "$shell: the older process runs on"
		finish
	done
}
