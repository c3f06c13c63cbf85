#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# acquire, renew, release, held: a lock for a script that runs already, with and without a keeper in the background.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	S=$BATS_TEST_TMPDIR/script
	export S lock
	NETFLOCK_RELEASED_MS=250 # 0.1 s, and what this shell needs to see it
}

# A script in the background, in $SHELL_ (sh): takes $lock as $ACQUIRE says, notes its token in $S.token, then does the body.
script() {
	printf '%s\n' 'token=$("$NETFLOCK" acquire '"$1"' --pid $$ "$lock") || exit' 'echo "$token" >"$S.new"; mv "$S.new" "$S.token"' "$2" >"$S.sh"
	background "${SHELL_:-sh}" "$S.sh"
	wait_until script_settled
	TOKEN=$(cat "$S.token") || fail "no token: $(cat "$ERR")"
}
script_settled() { [ -e "$S.token" ] || process_gone "$PID"; }
none_of_ours() { [ -z "$(ours)" ]; }
only_ours_is() { [ "$(ours)" = "$1" ]; }
is_held() { "$NETFLOCK" held -q "$lock" "$TOKEN" 3>&- 4>&-; }
subscribed() { [ -n "$($R PUBSUB CHANNELS "netflock:{$lock}:*")" ]; }
# Do "$@" with a netflock that has $S.c in front of the C library.
shimmed() {
	needs_glibc
	cc -shared -fPIC -I"$TESTS/lib/tools" -o "$S.so" "$S.c" -ldl
	export PLAIN="$NETFLOCK"
	printf '#!/bin/sh\nLD_PRELOAD=%s ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 exec "$PLAIN" "$@"\n' "$S.so" >"$S.netflock"
	chmod +x "$S.netflock"
	NETFLOCK=$S.netflock "$@"
}
# The script's body: stay until it is told to go.
STAY='until [ -e "$S.go" ]; do sleep 0.02; done'
let_go() { : >"$S.go"; }

# -------------------------------------------------------------------------------------------------------- with a keeper

@test "--pid: the lock is held in the name of the script while that runs, and is free when it ends" {
	terms 1200
	script "$TERMS" "$STAY; exit 3"
	wait_for_renewal
	is_held || fail "not held"
	try -n "$lock" -- true
	assert_status 75
	assert_said busy "holder~.* pid $PID for .* \($S.sh\)"
	let_go
	finish
	assert_status 3
	wait_until assert_free
	assert_equal "$(cat "$OUT" "$ERR")" ""
}

# An O_PATH descriptor only names its file.
open_files() {
	local fd
	for fd in "/proc/$1/fd/"*; do
		grep -qE '^flags:.01[0-7]{7}$' "${fd/\/fd\///fdinfo/}" || readlink "$fd"
	done
}

@test "the keeper: none of the script's descriptors, a session of its own, no terminal, the root directory, no child of the script" {
	local pid
	mkfifo "$S.pipe"
	# Whoever has the pipe's other end open keeps the reader waiting.
	background sh -c 'cat <"$S.pipe"; : >"$S.eof"'
	local reader=$PID
	printf '%s\n' 'exec 7>"$S.pipe" 12>"$S.pipe"' 'token=$("$NETFLOCK" acquire --pid $$ "$lock" 2>"$S.pipe") || exit' 'exec 7>&- 12>&-' \
		'cat /proc/$$/task/$$/children >"$S.children"' 'echo "$token" >"$S.token"' "$STAY" >"$S.sh"
	background bash "$S.sh"
	local script=$PID
	wait_for_line "$S.token" .
	TOKEN=$(cat "$S.token")
	wait_for_file "$S.eof"
	finish "$reader"
	is_held || fail "not held"
	assert_equal "$(tr -d ' ' <"$S.children" | wc -w)" 1 "children of the script: cat alone"
	[ "$(ours | wc -l)" = 2 ] || fail "$(ours)"
	for pid in $(ours); do
		# Of a process that must not be dumped only root sees that.
		if [ -r "/proc/$pid/fd" ] && ls "/proc/$pid/fd" >/dev/null 2>&1; then
			assert_equal "$(open_files "$pid" | grep -vxE '/dev/null|/proc|(socket|pipe):.*|anon_inode:.*')" "" "descriptors of $pid"
			assert_equal "$(readlink /proc/$pid/fd/[012] | sort -u)" /dev/null "standard streams of $pid"
			assert_equal "$(readlink /proc/$pid/cwd)" / "directory of $pid"
		fi
		assert_equal "$(sed 's/.*) //' /proc/$pid/stat | cut -d' ' -f4,5)" "$pid 0" "session and terminal of $pid"
	done
	let_go
	finish "$script"
	wait_until none_of_ours
}

@test "the keeper closes inherited descriptors of any number and keeps its own, also without close_range" {
	local prefix count
	mkfifo "$S.pipe"
	for prefix in "" '"$TOOLS/refuse" ENOSYS close_range --'; do
		# With 200 more, netflock's own descriptors are between inherited ones.
		for count in 0 200; do
			rm -f "$S.eof" "$S.token"
			background sh -c 'cat <"$S.pipe"; : >"$S.eof"'
			local reader=$PID
			background bash -c 'token=$(exec 900>"$S.pipe"
				for fd in $(seq 3 "$0"); do eval "exec $fd>&900"; done
				'"$prefix"' "$NETFLOCK" acquire --pid $$ "$lock") || exit
				echo "$token" >"$S.token"; exec sleep 1000' "$count"
			wait_for_line "$S.token" .
			TOKEN=$(<"$S.token")
			wait_for_file "$S.eof"
			is_held || fail "not held"
			"$NETFLOCK" reset -q -w "$(stretch 5000)ms" "$lock"
			finish "$PID"
			assert_status 143
			finish "$reader"
			wait_until none_of_ours
		done
	done
}

# The script's body: a worker in the foreground that ignores TERM; bash does not run its trap meanwhile.
WORK='trap "kill %1; exit 1" TERM; "$TOOLS/beat" -t "$S.beat"'
# The next holder notes when it starts; $WORKER is over by then.
next_one() {
	background netflock "$lock" -- "$TOOLS/boottime"
	NEXT=$PID NEXT_OUT=$OUT
	wait_for_waiters 1
}
assert_worker_was_dead() {
	finish "$NEXT"
	assert_status 0
	assert_between "$(last_beat "$S.beat")" 1 $(($(cat "$NEXT_OUT") / 1000000)) "last beat before the next one"
}

@test "a reset: what the script runs in the foreground is dead before the next one runs, whatever the shell" {
	local shell
	for shell in bash dash zsh; do
		rm -f "$S".*
		SHELL_=$shell script '-k 300ms' "$WORK"
		wait_until beats "$S.beat"
		wait_until subscribed
		next_one
		netflock reset -q "$lock"
		assert_worker_was_dead
		wait_until none_of_ours
	done
}

@test "a reset: a script to which orphans fall, and with them netflock's own processes, is stopped all the same" {
	local code='import ctypes, os, subprocess
ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)
print(subprocess.check_output([os.environ["NETFLOCK"], "acquire", "-k", "300ms", "--pid", str(os.getpid()), os.environ["lock"]], text=True), flush=True)
subprocess.call([os.environ["TOOLS"] + "/beat", "-t", os.environ["S"] + ".beat"])'
	background python3 -c "$code"
	wait_until beats "$S.beat"
	wait_until subscribed
	assert_equal "$(sed 's/.*) . //; s/ .*//' "/proc/$(the_front)/stat")" "$PID" "the front's parent"
	next_one
	netflock reset -q "$lock"
	assert_worker_was_dead
	wait_until none_of_ours
}

@test "the server is gone: all that the script has started is dead before the lease ends" {
	terms 2000 500 100
	script "$TERMS" '(setsid "$TOOLS/beat" -t "$S.beat") & wait'
	wait_until beats "$S.beat"
	server_stop_under_lease
	finish
	server_cont
	netflock "$lock" -- true # the lease is over
	assert_between "$(last_beat "$S.beat")" $((LEASE_END - TTL / 2)) $((LEASE_END + $(stall_ms))) "last beat"
}

@test "--on-lost warn: the script is left alone, held says so, and the keeper ends without giving the lock back" {
	script '--on-lost warn' "$STAY"
	wait_until subscribed
	netflock reset -q "$lock"
	wait_until none_of_ours
	try held "$lock" "$TOKEN"
	assert_status 1
	assert_said_only reset-token lock="$lock" who="$(id -un)@$(hostname)"
	held || fail "freed while the script runs"
	process_gone "$PID" && fail "the script was ended"
	let_go
	finish
	assert_status 0
	# It is too late to be ours, but nobody runs under it any more.
	try release "$lock" "$TOKEN"
	assert_status 1
	assert_free
}

@test "release, and the keeper does not hear of it: it learns by its next renewal, and the script goes on" {
	$R ACL SETUSER mute on nopass '~*' '&*' +@all -publish >/dev/null
	terms 1200
	script "$TERMS" "$STAY"
	try release --user mute --password-file <(echo x) "$lock" "$TOKEN"
	assert_status 0
	assert_free
	# Another one has it by then, under the same name even.
	TOKEN2=$(netflock acquire -t 30s --token "$TOKEN" "$lock")
	wait_until none_of_ours
	process_gone "$PID" && fail "the script was ended"
	try held "$lock" "$TOKEN2"
	assert_status 0
	let_go
	finish
	assert_status 0
	try release "$lock" "$TOKEN"
	assert_status 0
	$R ACL DELUSER mute >/dev/null
}

# The lock is kept for longer than a lease, until the script ends by itself.
goes_on() {
	for _ in 1 2 3 4; do wait_for_renewal; done
	is_held || fail "not held"
	let_go
	finish
	assert_status 0
	wait_until assert_free
}

@test "a keeper killed with -9: another one goes on, the script does not notice; the same for the process that watches it" {
	local keeper
	terms 1200
	script "$TERMS" "$STAY"
	for _ in 1 2; do
		keeper=$(the_keeper)
		kill -KILL "$keeper"
		wait_until another_keeper "$keeper"
		wait_for_renewal
	done
	kill -KILL "$(the_front)"
	goes_on
}
another_keeper() { [ -n "$(the_keeper)" ] && [ "$(the_keeper)" != "$1" ]; }

# start_idle COUNT: unrelated processes, which a search of the host has to examine.
start_idle() {
	IDLE=()
	for _ in $(seq "$1"); do
		background sleep 1000
		IDLE+=("$PID")
	done
}
end_idle() {
	kill "${IDLE[@]}"
	for PID in "${IDLE[@]}"; do finish "$PID"; done
}

@test "a slow search of the host for orphans does not delay KILL, for --pid and for a descriptor" {
	local form
	# While the worker has its file locked, the search takes 100 ms for each process, and counts them.
	cat >"$S.c" <<-'END'
		#include <fcntl.h>
		#include <stdlib.h>
		#include <sys/file.h>
		#include <sys/syscall.h>
		#include <unistd.h>

		pid_t
		getpgid(pid_t pid)
		{
			int fd = open(getenv("EXAMINED"), O_WRONLY | O_APPEND);

			if (flock(fd, LOCK_EX | LOCK_NB) == -1 && write(fd, "\n", 1) == 1)
				usleep(100000);
			close(fd);
			return syscall(SYS_getpgid, pid);
		}
	END
	export EXAMINED=$S.examined
	start_idle 30
	for form in 'acquire -k 500ms --pid $$ "$lock"' '-k 500ms --name "$lock" 9'; do
		: >"$EXAMINED"
		rm -f "$S.progress"
		shimmed background sh -c 'exec 9>"$S.file"; "$NETFLOCK" '"$form"' >/dev/null || exit
			flock "$EXAMINED" "$TOOLS/worker" ignore "$S.progress"; true'
		wait_until test -s "$S.progress"
		"$NETFLOCK" reset -q -w 1m "$lock"
		finish "$PID"
		assert_between "$(wc -l <"$EXAMINED")" 0 15 "processes examined before the worker was dead, with $form"
		wait_until none_of_ours
	done
	end_idle
}

@test "a keeper that cannot read at first whether the script has its token goes on" {
	cat >"$S.c" <<-'END'
		#define _GNU_SOURCE
		#include <dlfcn.h>
		#include <errno.h>
		#include <sys/socket.h>

		ssize_t
		recv(int fd, void *buf, size_t len, int flags)
		{
			static int refused;

			if (len == 1 && refused++ < 3) {
				errno = ENOMEM;
				return -1;
			}
			return ((ssize_t (*)(int, void *, size_t, int))dlsym(RTLD_NEXT, "recv"))(fd, buf, len, flags);
		}
	END
	terms 1200
	shimmed script "$TERMS" "$STAY"
	goes_on
}

# $S.c: nobody can fork while $CROWDED is there; $REFUSED: somebody tried.
no_room() {
	cat >"$S.c" <<-'END'
		#define _GNU_SOURCE
		#include <dlfcn.h>
		#include <errno.h>
		#include <fcntl.h>
		#include <stdlib.h>
		#include <unistd.h>

		pid_t
		fork(void)
		{
			if (access(getenv("CROWDED"), F_OK) != 0)
				return ((pid_t (*)(void))dlsym(RTLD_NEXT, "fork"))();
			close(open(getenv("REFUSED"), O_CREAT | O_WRONLY, 0600));
			errno = EAGAIN;
			return -1;
		}
	END
	export CROWDED="$S.crowded" REFUSED="$S.refused"
}

@test "a keeper killed when there is no room for another one: there is time until the lease ends" {
	local victim
	no_room
	terms 5000
	shimmed script "$TERMS" "$STAY"
	victim=$(the_keeper)
	: >"$CROWDED"
	kill -KILL "$victim"
	wait_for_file "$REFUSED"
	rm "$CROWDED"
	wait_until another_keeper "$victim"
	wait_for_renewal
	let_go
	finish
	assert_status 0
	wait_until assert_free
}

@test "a keeper that is stopped is continued, or replaced: the lease does not run out" {
	terms 1200
	script "$TERMS" "$STAY"
	for _ in 1 2; do
		kill -STOP "$(the_keeper)"
		wait_for_renewal
	done
	let_go
	finish
	assert_status 0
	wait_until assert_free
}

@test "--min-hold: kept after the script's end, and after its release" {
	script '--min-hold 1h' "$STAY"
	let_go
	finish
	wait_until none_of_ours
	try -n "$lock" -- true
	assert_status 75
	assert_said_only busy-with rival=@kept-for 'time~59m.*'
	netflock reset -q "$lock"
	TOKEN=$(netflock acquire -t 30s --min-hold 1h "$lock")
	try release "$lock" "$TOKEN"
	assert_status 0
	try -n "$lock" -- true
	assert_status 75
}

@test "the script is gone before it has the lock: it is given back" {
	hold "$lock"
	printf '%s\n' '"$NETFLOCK" acquire --pid $$ "$lock" >/dev/null &' "$STAY" >"$S.sh"
	background sh "$S.sh"
	wait_for_waiters 1
	let_go
	finish
	release_holder
	wait_until none_of_ours
	wait_until assert_free
}

@test "a token that cannot be written is worth nothing: 71, and the lock is given back" {
	local pid
	for pid in '' "--pid $$"; do
		run --separate-stderr sh -c '"$NETFLOCK" acquire -t 30s '"$pid"' "$lock" >/dev/full' 3>&- 4>&-
		assert_status 71
		assert_said_only token-unwritten why="No space left on device"
		wait_until assert_free
		run --separate-stderr sh -c '"$NETFLOCK" acquire -t 30s '"$pid"' "$lock" >&-' 3>&- 4>&-
		assert_status 71
		wait_until assert_free
	done
	wait_until none_of_ours
}

@test "Ctrl-C before the token is printed ends acquire, and the lock is given back" {
	local pid
	mkfifo "$BATS_TEST_TMPDIR/pipe"
	for pid in '' "--pid $$"; do
		# A shell goes on if its child does not die of the signal.  The pipe is full: the token waits in front of it.
		exec 7<>"$BATS_TEST_TMPDIR/pipe"
		head -c 65536 /dev/zero >&7
		background env --default-signal=INT sh -c 'exec "$NETFLOCK" acquire -t 30s '"$pid"' "$0" >&7' "$lock"
		wait_until held
		kill -INT "$PID"
		head -c 65536 <&7 >"$BATS_TEST_TMPDIR/zeros"
		finish
		exec 7>&-
		assert_status 130
		wait_until assert_free
	done
	wait_until none_of_ours
}

@test "Ctrl-C while the keeper takes its time to start ends acquire, and the lock is free" {
	slow_start
	background env --default-signal=INT "${SLOW[@]}" "$NETFLOCK" acquire --pid $$ "$lock"
	wait_for_file "$SLOW_REACHED"
	kill -INT "$PID"
	finish
	assert_status 130
	assert_equal "$(cat "$OUT")" ""
	wait_until assert_free
	: >"$SLOW_GO"
	wait_until none_of_ours
}

@test "a lock that is lost while the token is printed: 76, and the script is left alone" {
	mkfifo "$BATS_TEST_TMPDIR/pipe"
	exec 7<>"$BATS_TEST_TMPDIR/pipe"
	head -c 65536 /dev/zero >&7
	background sh -c 'exec "$NETFLOCK" acquire --pid "$1" "$0" >&7' "$lock" $$
	wait_until held
	netflock reset "$lock"
	wait_until assert_free
	wait_until only_ours_is "$PID"
	head -c 65536 <&7 >"$BATS_TEST_TMPDIR/zeros"
	exec 7>&-
	finish
	assert_status 76
	stderr=$(cat "$ERR")
	assert_said_only lost-printing
}

@test "few descriptors: the keeper is started and the token printed, or it is 71 and the lock is given back" {
	local most refused=0 kept=0
	[ -z "${VARIANT:-}" ] || skip "a sanitizer needs more than that"
	terms 1200
	for most in 6 8 11 13 16 18; do
		run --separate-stderr prlimit --nofile="$most:$most" "$NETFLOCK" acquire $TERMS --pid $$ "$lock" 3>&- 4>&-
		if [ "$status" = 0 ]; then
			kept=$((kept + 1))
			netflock release "$lock" "$output"
		else
			refused=$((refused + 1))
			assert_status 71
			assert_output ""
			assert_stderr_lines 1
		fi
		assert_free
		wait_until none_of_ours
	done
	[ "$kept" -gt 0 ] && [ "$refused" -gt 0 ] || fail "$kept $refused"
}

# -------------------------------------------------------------------------------------------------------- without a keeper

@test "acquire prints the token and nothing else, and without --pid nothing renews the lease" {
	terms 1100
	try acquire -t "${TTL}ms" "$lock"
	assert_status 0
	assert_output_matches '^[0-9a-f]{32}$'
	assert_stderr ""
	TOKEN=$output
	none_of_ours || fail "$(ours)"
	is_held || fail "not held"
	wait_until is_not_held
	try held -q "$lock" "$TOKEN"
	assert_status 1
	assert_silent
}
is_not_held() { ! is_held; }

@test "a busy lock gives 75 and no token" {
	hold "$lock"
	try acquire -t 30s -n "$lock"
	assert_status 75
	assert_output ""
	assert_said_only busy-for-script
	release_holder
}

@test "--fence prints the fence behind the token, and held --fence prints it only while the lock is held" {
	local fence
	try acquire -t 30s --fence "$lock"
	assert_output_matches '^[0-9a-f]{32} [0-9]+$'
	TOKEN=${output% *} fence=${output#* }
	try held --fence "$lock" "$TOKEN"
	assert_equal "$status $output" "0 $fence"
	netflock release "$lock" "$TOKEN"
	try held --fence "$lock" "$TOKEN"
	assert_equal "$status $output" "1 "
}

@test "--token: what is said of another attempt with the same token does not concern us" {
	local word
	terms 1200
	script "$TERMS --token job.1" "$STAY"
	wait_until subscribed
	for word in released revoked displaced; do
		$R PUBLISH "netflock:{$lock}:job.1" "$word" >/dev/null
		$R PUBLISH "netflock:{$lock}:job.1" "$word another" >/dev/null
	done
	wait_for_renewal
	wait_for_renewal
	is_held || fail "not held"
	assert_equal "$(ours | wc -l)" 2 processes
	let_go
	finish
	assert_status 0
	wait_until none_of_ours
}

@test "nested: a script under its own lock would wait for itself; with its token in NETFLOCK_CHAIN so would what it starts" {
	try "$lock" -- "$NETFLOCK" acquire -t 30s "$lock"
	assert_status 64
	assert_said itself-script
	TOKEN=$(netflock acquire -t 30s "$lock")
	NETFLOCK_CHAIN=$TOKEN try "$lock" -- true
	assert_status 64
	NETFLOCK_CHAIN=$TOKEN try held "$lock" another
	assert_status 1
	try -n "$lock" -- true
	assert_status 75
	netflock release "$lock" "$TOKEN"
}

@test "--pid of what is a thread, or the kernel's, is refused" {
	local thread
	hold "$lock"
	wait_until has_renewal_thread
	thread=$(renewal_thread)
	try acquire --pid "$thread" x
	assert_status 64
	assert_said_only thread-of-one lock=x pid="$thread"
	release_holder
	# A container shows no thread of the kernel: this shell looks like one.
	export STAT=$$/stat STAT_SHOWN=$S.stat
	echo "$$ (kthreadd) S 0 0 0 0 -1 2129984 0 0 0 0 0 0 0 0 20 0 1 0 19 0 0" >"$STAT_SHOWN"
	cat >"$S.c" <<-'EOF'
		#define _GNU_SOURCE
		#include <fcntl.h>
		#include <stdlib.h>
		#include <string.h>
		#include <sys/syscall.h>
		#include <unistd.h>
		int openat(int directory, const char *path, int flags, ...)
		{
			return (int)syscall(SYS_openat, directory, strcmp(path, getenv("STAT")) == 0 ? getenv("STAT_SHOWN") : path, flags, 0600);
		}
		int openat64(int directory, const char *path, int flags, ...) __attribute__((alias("openat")));
		#include "fortified.h"
		FORTIFIED(__openat64_2, openat);
	EOF
	shimmed try acquire --pid $$ x
	assert_status 64
	assert_said_only thread-of-kernel lock=x pid=$$
}
renewal_thread() {
	local keeper
	keeper=$(keeper_of "$HOLDER")
	for task in "/proc/$keeper/task/"*; do if [ "${task##*/}" != "$keeper" ]; then echo "${task##*/}"; fi; done
}
has_renewal_thread() { [ -n "$(renewal_thread)" ]; }

@test "--pid of another user's process is refused, unless nobody is to signal it" {
	needs_root
	as_nobody() { run --separate-stderr setpriv --reuid 65534 --clear-groups env NETFLOCK_URL=unix:///nonexistent/s "$NETFLOCK" "$@" 3>&- 4>&-; }
	as_nobody acquire --pid $$ x
	assert_status 64
	assert_said_only pid-of-another lock=x pid=$$
	as_nobody acquire --pid $$ --on-lost warn x
	assert_status 69
}

@test "--pid 1 --on-lost warn: a lock for a container's first process, which a reset leaves alone" {
	needs_namespaces
	# The first process is this shell; it waits for nobody but those it started.
	run --separate-stderr unshare --pid --fork --mount-proc sh -c '
		token=$("$NETFLOCK" acquire --pid $$ --on-lost warn "$lock") || exit
		"$NETFLOCK" held "$lock" "$token" && "$NETFLOCK" reset -q "$lock" || exit
		while "$NETFLOCK" held -q "$lock" "$token"; do sleep 0.02; done
		echo "$$ goes on"' 3>&- 4>&-
	assert_status 0
	assert_output "1 goes on"
	$R DEL "netflock:{$lock}"
}
