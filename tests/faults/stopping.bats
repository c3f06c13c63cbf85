#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor
# When the command must be stopped, or must not be started: suspended hosts, stopped commands, late starts.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2314,SC2251,SC2086
load ../lib/bats/common
load ../lib/bats/process

setup() {
	common_setup
	BEATS=$BATS_TEST_TMPDIR/beats
	UP=$BATS_TEST_TMPDIR/up
}

# The host sleeps for MS, as far as netflock's clock can tell.
suspend() {
	echo "$1" >"$BOOTSHIM.new"
	mv "$BOOTSHIM.new" "$BOOTSHIM"
}
suspendable() {
	needs_glibc
	case $(basename "$(dirname "$NETFLOCK")") in asan | tsan | tools) skip "the shim must be loaded before the sanitizer" ;; esac
	export BOOTSHIM=$BATS_TEST_TMPDIR/boot
	echo 0 >"$BOOTSHIM"
	background env LD_PRELOAD="$TOOLS/bootshim.so" "$NETFLOCK" "$@"
}

@test "a host that was suspended for less than the lease: nothing happens" {
	terms 6000
	suspendable $TERMS "$lock" -- env -u LD_PRELOAD sh -c 'until [ -e "$0" ]; do sleep 0.02; done' "$UP"
	wait_until held
	wait_for_renewal # the next request is seconds away
	suspend $((TTL / 3))
	wait_for_renewal
	: >"$UP"
	finish
	assert_status 0
	assert_equal "$(cat "$ERR")" ""
}

@test "a host that was suspended for longer than the lease: on waking up the command is killed first, 76" {
	suspendable "$lock" -- env -u LD_PRELOAD "$TOOLS/beat" -t "$BEATS"
	wait_until beats "$BEATS"
	wait_for_renewal
	began=$(now)
	suspend 31000
	finish
	assert_between $(($(now) - began)) 0 $((1000 + $(stall_ms))) "ms: no grace, whatever the command ignores"
	assert_status 76
	assert_said_in "$ERR" lost why=@overdue
}

@test "a host that wakes up when a renewal is overdue renews at once, before the command would have to stop" {
	# TERM is due a quarter of the ttl after waking up; one that slept on would come after a third.
	terms 9000
	suspendable $TERMS "$lock" -- env -u LD_PRELOAD "$TOOLS/beat" "$BEATS"
	wait_until beats "$BEATS"
	wait_for_renewal
	before=$(lease_end)
	began=$(now)
	suspend $((TTL * 5 / 9))
	wait_until lease_is_not "$before"
	assert_took $(($(now) - began)) 0 "$(stretch 1000)" "ms until it is renewed"
	kill -TERM "$PID"
	finish
	assert_status 143
	assert_equal "$(cat "$ERR")" ""
}

@test "a stopped command is continued, so that it can act on TERM" {
	local began
	began=$(now)
	try -T 1s -k 5s "$lock" -- bash -c 'trap "echo heard; exit 3" TERM; kill -STOP $$; echo on; sleep 600'
	assert_status 124
	assert_matches "$output" heard
	assert_took $(($(now) - began)) 1000 "$(stretch 4000)" "ms: it did not need KILL"
}

@test "front and keeper wake up after the lease: a command that ignores TERM is killed without a grace" {
	local keeper command
	terms 3000 1500 100
	background "$NETFLOCK" $TERMS "$lock" -- "$TOOLS/beat" -t "$BEATS"
	wait_until beats "$BEATS"
	keeper=$(keeper_of "$PID")
	command=$(command_of "$PID")
	kill -STOP "$PID" # first: it would continue the keeper
	wait_until is_stopped "$PID"
	kill -STOP "$keeper"
	wait_until is_stopped "$keeper"
	netflock "$lock" -- true # the lease has run out
	began=$(now)
	kill -CONT "$keeper"
	wait_until process_gone "$command"
	assert_between $(($(now) - began)) 0 $((700 + $(stall_ms))) "ms until it is dead"
	finish
	assert_status 76
}

@test "the host dawdles between the grant and the start: the command is not started, and the lock is given back" {
	local late
	# The fork of the keeper takes longer than the lease allows, or than it lasts; and the keeper is slow to begin.
	terms 1600 100 100
	for late in $((TERM_AT + 60)) $((TTL + 100)); do
		run --separate-stderr strace -f -qq -o /dev/null -e trace=clone,clone3,fork,timerfd_create \
			-e "inject=clone,clone3,fork:delay_enter=${late}000:when=1" -e inject=timerfd_create:delay_enter=100000:when=1 "$NETFLOCK" $TERMS "$lock" -- echo ran 3>&- 4>&-
		assert_status 69
		assert_output ""
		assert_said_only lock-not-run trouble=@late-to-start command=echo
		wait_until assert_free
	done
}

@test "the host dawdles until somebody else has the lock: the command is not started, and nothing is said of a lost lock" {
	terms 1600 100 100
	background strace -f -qq -o /dev/null -e trace=clone,clone3,fork -e "inject=clone,clone3,fork:delay_enter=$((2 * TTL))000:when=1" \
		"$NETFLOCK" $TERMS "$lock" -- echo ran
	wait_until held
	netflock "$lock" -- true
	finish
	assert_equal "$status" 69
	assert_equal "$(cat "$OUT")" ""
	stderr=$(cat "$ERR")
	assert_said_only lock-not-run trouble=@late-to-start command=echo
}

@test "the keeper dawdles before the start for longer than the lease: 69, nothing is started, and a script is left alone" {
	local way
	# Each process counts its calls anew: what is delayed is the last one before the start.
	terms 1500
	for way in "2 run $TERMS $lock -- echo ran" "1 acquire $TERMS --pid $$ $lock"; do
		run --separate-stderr strace -f -qq -o /dev/null -e trace=signalfd4 \
			-e "inject=signalfd4:delay_exit=$((TTL * 1334)):when=${way%% *}" "$NETFLOCK" ${way#* } 3>&- 4>&-
		assert_status 69
		assert_output ""
		netflock "$lock" -- true # it was given back, or ran out
	done
}

@test "a keeper that is killed before the start: nothing is started, and that is said" {
	slow_start
	background "${SLOW[@]}" "$NETFLOCK" "$lock" -- echo ran
	wait_for_file "$SLOW_REACHED"
	kill -KILL "$(keeper_of)"
	finish
	assert_status 70
	assert_equal "$(cat "$OUT")" "" stdout
	assert_said_in "$ERR" keeper-killed-early
	assert_free
}

@test "a command whose exec outlasts the lease does not run, 76" {
	local shell
	terms 1500 100 500
	shell=$(realpath "$(type -P sh)")
	run --separate-stderr strace -f -qq -o /dev/null -P "$shell" -e trace=execve -e "inject=execve:delay_enter=$((TTL * 2))000" \
		"$NETFLOCK" $TERMS "$lock" -- "$shell" -c 'echo ran' 3>&- 4>&-
	assert_status 76
	assert_equal "$output" "" stdout
	assert_free
}

# A debugger at its prompt: all threads of process $1 stand still until $DEBUGGER ends.
debug() {
	background python3 -c 'import ctypes, os, sys, time
ptrace = ctypes.CDLL(None, use_errno=True).ptrace
for thread in os.listdir(f"/proc/{sys.argv[1]}/task"):
    if ptrace(16, int(thread), None, None) != 0:  # PTRACE_ATTACH
        sys.exit(os.strerror(ctypes.get_errno()))
print("attached", flush=True)
time.sleep(100)' "$1"
	DEBUGGER=$PID
	wait_for_line "$OUT" attached
}

@test "a debugger that holds the keeper: all that was started is dead before the lease ends, and netflock ends, 76" {
	local front tree end
	terms 3000 1000
	background "$NETFLOCK" $TERMS "$lock" -- sh -c 'setsid "$TOOLS/beat" -t "$0" & wait' "$BEATS"
	front=$PID
	wait_until beats "$BEATS"
	wait_for_renewal
	tree=$(process_tree "$(command_of)")
	debug "$(keeper_of "$front")"
	end=$(holder_lease_end)
	wait_until processes_gone $tree
	finish "$front"
	assert_status 76
	kill "$DEBUGGER"
	assert_between $((end - $(last_beat "$BEATS"))) $((0 - $(stall_ms))) "$TTL" "ms from the last beat to the lease's end"
	wait_until assert_free 2>/dev/null
}

@test "a keeper that stalls while it kills: the front finishes that before the lease ends, and the loss is said once" {
	needs_ptrace
	local keeper tree tracer
	terms 6000 200
	background "$NETFLOCK" $TERMS "$lock" -- sh -c 'trap "" TERM; "$TOOLS/beat" -t "$0" & wait' "$BEATS"
	wait_until beats "$BEATS"
	keeper=$(keeper_of "$PID")
	tree=$(process_tree "$(command_of)")
	# Two processes get TERM and CONT, so the fifth signal is the first KILL.
	strace -qq -o "$BATS_TEST_TMPDIR/trace" -p "$keeper" -e trace=pidfd_send_signal \
		-e inject=pidfd_send_signal:delay_enter=600000000:when=5 3>&- 4>&- &
	tracer=$!
	wait_until is_traced "$keeper"
	server_stop_under_lease
	wait_until processes_gone $tree
	server_cont
	kill "$tracer" 2>/dev/null || :
	finish
	assert_status 76
	assert_beat_until_lease_end "$BEATS"
	assert_equal "$(grep -c SIGKILL, "$BATS_TEST_TMPDIR/trace")" 1 "KILLs that the keeper began to send"
	assert_equal "$(grep -vc 'cannot renew' "$ERR")" 1 "other lines in: $(<"$ERR"); how many"
	netflock "$lock" true
}

@test "the server is away until the lease ends: the command is told with TERM before it is killed" {
	terms 3000 1200 100
	background "$NETFLOCK" $TERMS "$lock" -- bash -c \
		'trap "echo heard; exit 3" TERM; : >"$0"; while :; do sleep 0.02; done' "$UP"
	wait_for_file "$UP"
	server_stop
	finish
	server_cont
	assert_status 76
	assert_equal "$(cat "$OUT")" heard "said: $(cat "$ERR"); stdout"
	# Renewals that the server reads now cost a lease at most.
	netflock "$lock" true
	assert_free
}

@test "a lock that is lost at the moment when the command ends: 76, and it is said" {
	needs_ptrace
	local keeper tracer
	hold "$lock" -t 1h
	wait_until holder_listens
	keeper=$(keeper_of "$HOLDER")
	# The keeper hears of the reset, and before it looks the command has ended.
	strace -qq -o "$BATS_TEST_TMPDIR/trace" -p "$keeper" -e trace=wait4 -e inject=wait4:delay_enter="$(lasting 700)000":when=1 3>&- 4>&- &
	tracer=$!
	wait_until is_traced "$keeper"
	netflock reset --now "$lock" >/dev/null
	release_holder
	wait "$tracer" || :
	assert_status 76
	assert_equal "$(holder_stderr | grep -c 'lock lost: ')" 1 "times said: $(holder_stderr)"
}
holder_listens() { $R PUBSUB CHANNELS "netflock:{$lock}:*" | grep -q .; }

# ------------------------------------------------------------------------------------ what cannot be killed keeps the lock

# In the background as a user who may start processes of another one, as by sudo, but not signal them: a beat that ignores TERM.
# He may search all directories: the program may be in one that is closed.
SUDO_BEAT='setpriv --reuid 0 --inh-caps -all --ambient-caps -all -- "$TOOLS/beat" -t "$BEATS"'
as_user() {
	needs_root
	[ -n "${SERVER_PORT:-}" ] || server_tcp
	: >"$BEATS"
	export BEATS lock
	background setpriv --reuid 65534 --inh-caps -all,+setuid,+dac_override --ambient-caps -all,+setuid,+dac_override -- env NETFLOCK_URL="$SERVER_TCP" "$@"
	wait_until beats "$BEATS"
}
# Under a netflock; $BEAT is its pid.
unkillable() {
	terms 3000 100
	as_user "$NETFLOCK" $TERMS "$@" "$lock" -- sh -c "exec $SUDO_BEAT"
	KEEPER=$(keeper_of)
	BEAT=$(command_of)
}
# For longer than a lease nobody else gets the lock, and it beats.
assert_kept() {
	for _ in 1 2 3 4; do wait_for_renewal; done
	try -n "$lock" -- true
	assert_status 75
	process_gone "$BEAT" && fail "the command is dead"
	return 0
}
end_beat() {
	kill -KILL "$BEAT"
	finish
	wait_until assert_free 2>/dev/null
	stderr=$(cat "$ERR")
}

@test "--max-runtime and a process that we may not kill (sudo): the lock is kept until it ends, and that is said once" {
	unkillable -T 1s
	wait_for_line "$ERR" "$(sentence kept_for_others)"
	assert_kept
	end_beat
	assert_status 124
	assert_said kept_for_others
	assert_said unkillable what=command
	assert_stderr_lines 3
}

@test "a process that we may not kill is warned of once, while the lock is safe, even if it starts late" {
	local go=$BATS_TEST_TMPDIR/go
	terms 3000 100
	as_user "$NETFLOCK" $TERMS "$lock" -- sh -c "echo >>'$BEATS'; until [ -e '$go' ]; do sleep 0.02; done; exec $SUDO_BEAT"
	BEAT=$(command_of)
	wait_for_renewal
	assert_equal "$(<"$ERR")" "" stderr
	: >"$go"
	wait_until file_said "$ERR" unkillable what=command
	assert_kept
	end_beat
	assert_status 137
	assert_said_only unkillable what=command
}

@test "a reset and a process that we may not kill: nobody gets the lock before it ends" {
	unkillable
	wait_until holder_listens
	netflock reset -q "$lock"
	wait_for_line "$ERR" "$(sentence kept_for_others)"
	assert_kept
	end_beat
	assert_status 76
	assert_said kept_for_others
}

@test "a script loses its lock, and a process of it that we may not kill goes on: so does the lock" {
	terms 3000 100
	as_user sh -c 'token=$("$NETFLOCK" acquire '"$TERMS"' --pid $$ "$lock") || exit; '"$SUDO_BEAT; exit"
	BEAT=$(keeper_of) # its only child
	wait_until holder_listens
	netflock reset -q "$lock"
	finish
	assert_status 143
	assert_kept
	kill -KILL "$BEAT"
	wait_until assert_free 2>/dev/null
}

@test "the front is killed, and a process that we may not kill goes on: so does the lock" {
	unkillable
	kill -KILL "$PID"
	assert_kept
	end_beat
	assert_status 137
	wait_until process_gone "$KEEPER"
}

@test "the keeper is killed, and a process that we may not kill goes on: the front keeps the lock" {
	unkillable
	kill -KILL "$KEEPER"
	assert_kept
	end_beat
	assert_status 70
	assert_said kept_for_others
}

@test "a process that we may not kill, and a server that is gone: it is said that the lock is over" {
	unkillable
	server_stop
	finish
	assert_status 76
	stderr=$(cat "$ERR")
	assert_said lost_for_others
	server_cont
	kill -KILL "$BEAT"
	netflock "$lock" -- true
}
