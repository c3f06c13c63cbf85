# SPDX-License-Identifier: MIT
# shellcheck shell=sh disable=SC2034  # snippets read $STAYING
# Functions for the snippets of ../flock.bash, in dash and bash.  A snippet begins in an empty directory, and locks the file f
# unless it says otherwise.  "$OTHER COMMAND..." runs a command as the other party, which may have another flock or host.

# Wait until a "stay NAME" runs, and set $STAYING to its pid.
started() { read -r STAYING <>"$SYNC/started"; }
leave() { echo >"$SYNC/$1"; }

await() { until "$@"; do sleep 0.01; done; }
is_gone() { ! grep -qs '^State:.[^ZX]' "/proc/$1/status"; }
# Wait until somebody waits for f, in the kernel or on the server.
queued() { await is_awaited "$(stat -c %i f)"; }
queued_locally() { await is_awaited_locally "$(stat -c %i f)"; }
is_awaited_locally() { grep -qe "-> FLOCK .*:$1 " /proc/locks || has_hidden_waiter "$1"; }
# In a PID namespace, /proc/locks omits a lock and its waiters once the process that took it has exited, as "flock 9" does.
# A waiter then shows only as a flock that stays asleep, which is the last background command or its child.
has_hidden_waiter() {
	[ "$PARTIES" != hosts ] && ! is_in_initial_pid_namespace && ! grep -q "FLOCK .*:$1 " /proc/locks || return
	for candidate in $! $(pgrep -P $!); do
		snapshot=$(scheduling_of "$candidate")
		case $snapshot in
		*flock*sleeping*) sleep 0.05 && [ "$(scheduling_of "$candidate")" = "$snapshot" ] && return ;;
		esac
	done
	return 1
}
scheduling_of() { grep -sE '^(Name|State|voluntary_ctxt_switches):' "/proc/$1/status"; }
is_in_initial_pid_namespace() { [ "$(readlink /proc/self/ns/pid)" = 'pid:[4026531836]' ]; }
is_awaited() { is_awaited_locally "$1" || [ "$($R ZCARD "netflock:{$PWD/f}:queue")" != 0 ]; }

# Run a command here, and on the other host if there is one.
on_each_host() {
	"$@"
	[ "$PARTIES" != hosts ] || $OTHER "$@"
}

# state LABEL [FILE]: print how the other party finds the lock.
state() {
	$OTHER flock -nx -E 42 "${2:-f}" true
	case $? in
	0) echo "$1: free" ;;
	42) $OTHER flock -ns -E 42 "${2:-f}" true && echo "$1: shared" || echo "$1: exclusive" ;;
	*) echo "$1: error" ;;
	esac
}
# The same after the last close of a descriptor, which reaches another host a moment later.
state_after_close() {
	[ "$PARTIES" != hosts ] || $OTHER flock "${2:-f}" true
	state "$@"
}
# The same if FILE was last closed by the command or its child, not by flock.  The keeper must notice that first, and util-linux
# cannot ping it (netflock-flock.1, COMPATIBILITY).
state_after_command_closed() {
	[ "$PARTIES" != ours-theirs ] || $OTHER flock f true
	state_after_close "$1"
}

# Run flock, and print its arguments and status.
try() {
	flock "$@"
	echo "$*: $?"
}
# The same for a call whose message has different words in the two programs.
refused() {
	flock "$@" 2>"$SYNC/message"
	echo "$*: $?"
	grep -q '^flock: .' "$SYNC/message" || echo "no message"
}
# signal NAME PID: send it to a child, and print its status.  The shells' own reports differ.
signal() {
	kill -s "$1" "$2"
	wait "$2"
	echo "$1: $?"
} 2>/dev/null
