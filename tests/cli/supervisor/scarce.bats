#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor
# No descriptor, no thread, no /proc, no stack, no processor: what is promised holds, or nothing is started.
# shellcheck disable=SC2016,SC2154,SC2086  # quotes for inner shells, lists of options
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/realtime

setup() {
	common_setup
	UP=$BATS_TEST_TMPDIR/up
	export UP
}

@test "without a free descriptor the whole tree is killed all the same, or nothing is started" {
	local n started=0 refused=0
	terms 3000
	for n in 8 9 10 11 12 13 14 15 16 17 18 20; do
		rm -f "$UP" "$UP.pid"
		# Its child ignores TERM.
		background bash -c "ulimit -n $n && exec \"\$NETFLOCK\" $TERMS '$lock' -- \"\$@\"" - \
			bash -c '(trap "" TERM; echo $BASHPID >$UP.pid; echo up >$UP; while :; do sleep 1; done) & wait'
		wait_until settled
		if [ ! -e "$UP" ]; then
			finish
			assert_status 71
			refused=$((refused + 1))
		else
			started=$((started + 1))
			# Its record only: a lock that is deleted whole may be restored before we ask for it.
			lose_lock "$lock"
			netflock "$lock" true
			finish
			assert_status 76
			process_gone "$(cat "$UP.pid")"
		fi
		assert_free
	done
	assert_between $refused 1 11
	assert_between $started 1 11
}
settled() { [ -s "$UP" ] || process_gone "$PID"; }

@test "without a thread for the renewal the command goes on, and it is said once" {
	needs_glibc
	terms 1500 100 400
	background strace -f -qq -o /dev/null -e trace=clone3 -e inject=clone3:error=EAGAIN "$NETFLOCK" $TERMS "$lock" -- sleep $((8 * RENEWAL))e-3
	finish
	assert_status 0
	assert_said_in "$ERR" no-renewal 'why~[^;]+'
	assert_equal "$(grep -c '' "$ERR")" 1 "lines of stderr"
	assert_free
}

@test "without /proc it warns once, and the command runs" {
	needs_namespaces
	run --separate-stderr unshare --pid --fork -- "$NETFLOCK" "$lock" sh -c 'exit 3' 3>&- 4>&-
	assert_status 3
	assert_said_only no-proc
	assert_free
}

@test "a caller with children, whose next child starts a pid namespace, runs the command" {
	needs_namespaces
	run --separate-stderr sh -c 'sleep 600 >/dev/null 2>&1 & echo $! >"$0"; exec unshare --pid "$@"' "$UP" \
		"$NETFLOCK" "$lock" sh -c 'echo ran; exit 3' 3>&- 4>&-
	kill "$(<"$UP")" # fails unless the child was there throughout
	assert_status 3
	assert_output ran
	assert_free
}

@test "without /dev/null a standard stream that is closed is complained of" {
	run --separate-stderr strace -qq -o "$UP" -e trace=open,openat -P /dev/null -e inject=open,openat:error=ENOENT sh -c 'exec "$@" <&-' - \
		"$NETFLOCK" "$lock" true 3>&- 4>&-
	assert_status 71
	assert_said_only no-null why='No such file or directory'
}

# ---------------------------------------------------------------------------------------------------------- the stack

# Do ARG... with a stack of SIZE kB, of which a large environment would take its part.
# The kernel wastes a random part of it, up to 8 kB.  If randomization can be turned off, the worst case is tested each time.
with_stack() {
	local size=$1 fixed=() config=$BATS_TEST_TMPDIR/netflock.conf
	if setarch -R true 2>/dev/null; then size=$((size - 8)) fixed=(setarch -R); fi
	echo "url = $NETFLOCK_URL" >"$config"
	background bash -c 'ulimit -s "$0" && exec env -i PATH="$PATH" "$@"' "$size" NETFLOCK_CONFIG="$config" \
		"${fixed[@]}" "$NETFLOCK" "${@:2}"
}

@test "a small stack suffices to run, to wait, to lose the lock, to clean up, and for a script" {
	[ -z "${VARIANT:-}" ] || skip "a sanitizer needs more room than that"
	local size script
	terms 1500
	for size in 64 32; do
		hold "$lock"
		with_stack $size run $TERMS "$lock" -- sh -c 'sleep 61 & echo up; sleep 62'
		wait_for_waiters 1
		release_holder
		wait_for_line "$OUT" up
		wait_for_renewal
		kill -KILL "$(keeper_of)"
		finish
		assert_status 70
		with_stack $size run $TERMS "$lock" -- sh -c 'trap "" TERM; sleep 61 & echo up; while :; do sleep 1; done'
		wait_for_line "$OUT" up
		wait_for_renewal
		server_stop
		finish
		server_cont
		assert_status 76
		wait_until assert_free
		background sleep 600
		script=$PID
		with_stack $size acquire $TERMS --pid "$script" "$lock"
		finish
		assert_status 0
		with_stack $size reset "$lock"
		finish
		assert_status 0
		finish "$script"
		assert_status 143
		with_stack $size status
		finish
		assert_status 0
	done
}

@test "what looks up the server's name while the lock is held has room enough, however small a stack may be" {
	needs_glibc
	case $NETFLOCK in *asan* | *tsan*) skip "a sanitizer wants to be loaded first" ;; esac
	export UP_SHIM=$UP.shim
	# As large as some name service's library, in the renewal thread only.  A name is looked up after an attempt that failed.
	cat >"$UP.c" <<-'EOF'
		#define _GNU_SOURCE
		#include <dlfcn.h>
		#include <errno.h>
		#include <netdb.h>
		#include <stdlib.h>
		#include <string.h>
		#include <sys/syscall.h>
		#include <fcntl.h>
		#include <unistd.h>
		typedef int look_up(const char *, const char *, const struct addrinfo *, struct addrinfo **);
		static void __attribute__((noinline)) fill(void)
		{
			char room[300000];
			explicit_bzero(room, sizeof(room));
			close(creat(getenv("UP_SHIM"), 0600));
		}
		int getaddrinfo(const char *host, const char *port, const struct addrinfo *hints, struct addrinfo **found)
		{
			if (syscall(SYS_gettid) != getpid())
				fill();
			if (!(hints->ai_flags & AI_NUMERICHOST))
				host = "127.0.0.1";
			return ((look_up *)dlsym(RTLD_NEXT, "getaddrinfo"))(host, port, hints, found);
		}
		int connect(int fd, const struct sockaddr *address, socklen_t length)
		{
			if (syscall(SYS_gettid) == getpid() || access(getenv("UP_SHIM"), F_OK) == 0)
				return (int)syscall(SYS_connect, fd, address, length);
			errno = ECONNREFUSED;
			return -1;
		}
	EOF
	cc -shared -fPIC -o "$UP.so" "$UP.c"
	server_tcp
	terms 3000
	background bash -c 'ulimit -s 128 && LD_PRELOAD=$0 exec "$@"' "$UP.so" \
		"$NETFLOCK" --url "redis://db.invalid:$SERVER_PORT" $TERMS "$lock" -- sh -c 'until [ -e "$UP" ]; do sleep 0.02; done'
	wait_for_file "$UP_SHIM"
	wait_for_renewal
	: >"$UP"
	finish
	assert_status 0
}

# ------------------------------------------------------------------------------------------------------ the processor

@test "where ours cannot be above the real-time priority of the command, it is said" {
	run --separate-stderr strace -f -qq -o /dev/null -e trace=sched_getscheduler,sched_setscheduler \
		-e inject=sched_getscheduler:retval=1 -e inject=sched_setscheduler:error=EPERM "$NETFLOCK" "$lock" true 3>&- 4>&-
	assert_status 0
	assert_said_only no-precedence number=0
}

@test "under a real-time policy ours are one step above the command" {
	with_each_scheduler assert_one_step_above
}
assert_one_step_above() {
	background_realtime rr "$NETFLOCK" "$lock" -- sleep 600
	wait_until held
	wait_until command_sleeps
	assert_equal "$(scheduling_of "$PID")" "SCHED_RR 11" "the front"
	assert_equal "$(scheduling_of "$(keeper_of)")" "SCHED_RR 11" "the keeper"
	assert_equal "$(scheduling_of "$(command_of)")" "SCHED_RR 10" "the command"
	kill "$PID"
	finish
	assert_status 143
}
command_sleeps() { grep -qx sleep "/proc/$(command_of)/comm"; }

@test "a timer slack of the caller delays nothing, and is the command's" {
	slack() { sh -c 'echo 20000000000 >/proc/$$/timerslack_ns; exec "$@"' - "$NETFLOCK" "$@" 3>&- 4>&-; }
	local began
	hold "$lock"
	began=$(now)
	run slack -w 200ms "$lock" true
	assert_status 75
	assert_took $(($(now) - began)) 200 $((200 + $(stretch 1000))) ms
	release_holder
	run slack "$lock" cat /proc/self/timerslack_ns
	assert_output 20000000000
}
