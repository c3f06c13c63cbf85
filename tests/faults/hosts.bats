#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor
# Odd hosts: a /proc that hides others, or has no "children" files; no pidfd; pids that are used again at once.  On each of them
# the whole tree dies with netflock, and nobody else does.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2046,SC2086
load ../lib/bats/common
load ../lib/bats/process

setup() {
	common_setup
	# A command with a child, a daemon in its own session, and a grandchild whose parent is gone; nobody hears TERM.
	TREE='trap "" TERM; sleep 61 & setsid sleep 62 & (setsid sh -c "sleep 63 & sleep 64" &); echo up; while :; do sleep 65; done'
	# As many processes, but no daemon, which an interruption would spare.
	WORK='trap "" TERM; (sleep 61 &); sleep 62 & echo up; sh -c "sleep 63 & sleep 64 & sleep 65; true"; true'
}


# The hosts: each runs "$@" there.
no_children() { env LD_PRELOAD="$TOOLS/childlessshim.so" "$@"; }
pidfd_forbidden() { "$TOOLS/refuse" EPERM pidfd_open pidfd_send_signal -- "$@"; }
short_of_memory() { env LD_PRELOAD="$TOOLS/enomemshim.so" "$@"; }

# A namespace of pids whose first process is $SPACE and does SCRIPT: space SCRIPT.  space_ends: with all that is in it.
space() {
	exec_unmarked setpriv --pdeathsig KILL -- unshare --pid --fork --kill-child --mount-proc -- sh -c "$1" 3>&- 4>&- &
	UNSHARE=$!
	wait_until space_is_there
}
space_is_there() { SPACE=$(pgrep -P "$UNSHARE"); }
space_ends() {
	kill -KILL "$UNSHARE"
	wait "$UNSHARE" || :
}
among_strangers() { nsenter -t "$SPACE" -p -m --root --wd -- "$@"; }

# Beside it lives a process with a child, whom nobody may touch.
BESIDE='sh -c "sleep 71 & wait" & "$@"'

# Processes of this test by their words: alive REGEX.
alive() {
	local pid
	for pid in $(processes_left); do
		[[ ! $(tr '\0' ' ' <"/proc/$pid/cmdline") =~ $1 ]] || echo "$pid"
	done 2>/dev/null
}
alive_are() { [ "$(alive '^sleep' | wc -l)" = "$1" ]; }
is_alive() { [ -n "$(alive "$1")" ]; }
is_gone() { ! is_alive "$1"; }

# start HOST ARG...: netflock there, with the tree, when all of that runs.
start() {
	background "$1" sh -c "$BESIDE" sh "$NETFLOCK" "${@:2}" "$lock" -- sh -c "$TREE"
	wait_for_line "$OUT" up
	wait_until alive_are 6
}
only_the_other_lives() {
	wait_until alive_are 1
	wait_until assert_free
	kill $(alive '^sleep')
	wait_until no_process_left
}

survives() {
	local host=$1
	run --separate-stderr "$host" "$NETFLOCK" "$lock" -- sh -c 'echo ran; exit 3' 3>&- 4>&-
	assert_status 3
	assert_output ran
	assert_equal "$stderr" "" stderr
	start "$host"
	kill -KILL "$(the_keeper)"
	finish
	assert_status 70
	only_the_other_lives
	start "$host" --kill-all
	kill -KILL "$(the_front)"
	finish
	assert_status 137
	only_the_other_lives
	TREE=$WORK start "$host"
	kill -KILL "$(the_front)"
	finish
	assert_status 137
	only_the_other_lives
	start "$host" -k 300ms
	try reset "$lock"
	assert_status 0
	finish
	assert_status 76
	only_the_other_lives
}

@test "/proc hides the processes of others (hidepid=2), and netflock is run by a user" {
	needs_namespaces
	needs_root
	server_tcp # the socket is in a directory of ours
	export NETFLOCK_URL=$SERVER_TCP
	survives hidepid
}
@test "a kernel without the files that list a process's children" { needs_preload; survives no_children; }
@test "a container that forbids pidfd" { survives pidfd_forbidden; }

@test "no memory to look at a process, again and again" { needs_preload; survives short_of_memory; }

@test "pids that are used again at once, by strangers who come and go" {
	needs_namespaces
	local hit=$BATS_TEST_TMPDIR/hit
	# A line for each that did not end by itself.
	space "while echo 300 >/proc/sys/kernel/ns_last_pid; do sh -c 'true; /bin/true || exit 1' || echo hit >>$hit; done"
	survives among_strangers
	kill -0 "$SPACE"
	[ ! -e "$hit" ] || fail "$(wc -l <"$hit") strangers were hit"
	space_ends
}

# A reset while the keeper is held up at CALL (of the file PATH below /proc, if there is one).  It has found the command's child then,
# which dies, and whose number goes to a stranger with a child: neither may be hit.
number_changes_hands() {
	local call=$1 path=$2 child trace=$BATS_TEST_TMPDIR/trace tracer strangers front
	background among_strangers "$NETFLOCK" -k 300ms "$lock" -- sh -c 'sleep 81 & echo $!; wait; exec sleep 82'
	wait_for_line "$OUT" '[0-9]'
	child=$(cat "$OUT")
	strace -o "$trace" -p "$(the_keeper)" ${path:+-P "${path//PID/$child}"} -e "trace=$call" -e "inject=$call:delay_enter=600000000:when=1" 3>&- 4>&- &
	tracer=$!
	wait_until is_traced "$(the_keeper)"
	front=$(the_front)
	stop_process "$front" # it would preempt the keeper
	netflock reset -q "$lock"
	wait_for_line "$trace" "$call"
	kill -KILL "$(alive '^sleep 81')"
	wait_until is_alive '^sleep 82'
	among_strangers sh -c 'echo $(($1 - 1)) >/proc/sys/kernel/ns_last_pid; sh -c "sleep 83 & echo \$\$; wait" &' sh "$child" >"$BATS_TEST_TMPDIR/stranger" 3>&- 4>&-
	wait_for_line "$BATS_TEST_TMPDIR/stranger" "^$child\$"
	strangers=$(alive 'sleep 83')
	kill "$tracer"
	wait "$tracer" || :
	wait_until is_gone '^sleep 82'
	kill -CONT "$front" "$(($(ps -o ppid= -p "$front")))" # nsenter suspends itself with its child
	finish
	assert_status 76
	assert_equal "$(alive 'sleep 83')" "$strangers" "the stranger and his child: who lives"
}

@test "a process that is to be stopped dies, and its number is a stranger's: that one lives" {
	needs_namespaces
	needs_ptrace
	space 'exec sleep 1000'
	number_changes_hands pidfd_open
	space_ends
}

@test "a number becomes a stranger's while the tree is looked at: his children live" {
	needs_namespaces
	needs_ptrace
	space 'exec sleep 1000'
	number_changes_hands openat PID/task/PID/children
	space_ends
}
