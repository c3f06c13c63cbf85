# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034
# What the tests of processes and signals share.

# The processes below a netflock in the background ($PID, or the one given).
keeper_of() {
	local children
	mapfile -t -d ' ' children <"/proc/${1:-$PID}/task/${1:-$PID}/children" || return
	[ ${#children[@]} = 0 ] || echo "${children[0]}"
}
command_of() { keeper_of "$(keeper_of "${1:-$PID}")"; }
# All processes of netflock that this test has, wherever they are; the keeper and the front if there is one of each.
ours() { processes_left netflock lock-keeper; }
named() { processes_left "$1"; }
the_keeper() { named lock-keeper; }
no_keeper() { no_process_left lock-keeper; }
the_front() { named netflock; }
state_of() {
	local line
	read -r line <"/proc/$1/stat" || return
	line=${line##*) }
	echo "${line%% *}"
}
# kill(2) returns before the threads stop, and one that waits in flock(2) can still acquire its lock until then.
is_stopped() {
	local thread
	for thread in "/proc/$1/task/"*; do process_is_in_state "${thread#/proc/}" T || return; done
}
stop_process() { kill -STOP "$1" && wait_until is_stopped "$1"; }
is_traced() { ! grep -q '^TracerPid:[[:space:]]*0$' "/proc/$1/status"; }
is_running() { ! process_is_in_state "$1" T; }

# The end of the lease of the only holder, as the server counts it (ms since the epoch, or "").
lease_end() {
	local header
	read_lock_header "$lock"
	[[ ! $header =~ ^2\ [hpr]\ [0-9]+\ ([0-9]+)\  ]] || echo "${BASH_REMATCH[1]}"
}
boottime_ms() { echo $(($("$TOOLS/boottime") / 1000000)); }
# When the ttl ends for its holder, in ms of CLOCK_BOOTTIME: the server's margin must excuse no lateness.
holder_lease_end() { echo $(($("$TOOLS/boottime" "$(lease_end)") / 1000000 - TTL / 12)); }
lease_is_not() { [ "$(lease_end)" != "$1" ]; }
# Wait for a renewal: the next one is ttl/3 away.
wait_for_renewal() { wait_until lease_is_not "$(lease_end)"; }
held() { [ -n "$(lease_end)" ]; }
subscriptions_are() { [ "$($R CLIENT LIST TYPE pubsub | grep -c '^id=')" = "$1" ]; }
scripts_run() { $R INFO commandstats | awk -F '[=,]' '/^cmdstat_eval/ { n += $2 } END { print n + 0 }'; }
scripts_run_are() { [ "$(scripts_run)" -ge "$1" ]; }
# Wait until the server has run N scripts more: a renewal of a lease that is long enough changes nothing else.
wait_for_scripts() { wait_until scripts_run_are $(($(scripts_run) + $1)); }

# server_evict_until CMD...: the server evicts keys that expire, as a full cache does, until CMD succeeds.
server_evict_until() {
	$R CONFIG SET maxmemory-policy volatile-lru >/dev/null
	$R CONFIG SET maxmemory 1 >/dev/null
	wait_until "$@"
	$R CONFIG SET maxmemory 0 >/dev/null
	$R CONFIG SET maxmemory-policy noeviction >/dev/null
}

# Stop the server; $LEASE_END is when the lease ends that the holder has then, in ms of CLOCK_BOOTTIME.
server_stop_under_lease() {
	local began pause
	pause=$(stretch 250) # no renewal comes between; it is over before the server goes on
	[ "$pause" -le $((TTL / 2)) ] || pause=$((TTL / 2))
	until
		began=$(now)
		$R CLIENT PAUSE "$pause" WRITE >/dev/null
		LEASE_END=$(holder_lease_end)
		server_stop
		[ $(($(now) - began)) -lt "$pause" ]
	do server_cont; done
}
# The last beat in FILE lies before that, and not long before.
assert_beat_until_lease_end() {
	assert_between "$(last_beat "$1")" $((LEASE_END - TTL + TERM_AT - $(stretch 100))) $((LEASE_END + $(stall_ms))) "last beat, and when it was due; ms"
}

# The last beat in FILE, in ms of CLOCK_BOOTTIME; a line that was being written is none.
last_beat() { echo $(($(grep -E '^[^ ]+ [^ ]+ [0-9]{6,}$' "$1" | tail -n 1 | cut -d' ' -f3) / 1000000)); }
beats() { [ -s "$1" ]; }

# Run a python program given on stdin; what it starts must not hold bats' descriptors.
script() { python3 /dev/fd/9 "$@" 9<&0 </dev/null 3>&- 4>&-; }
pty() { run --separate-stderr python3 -S "$TESTS/lib/tools/pty.py" "$@" 3>&- 4>&-; }

# ${SLOW[@]} before netflock: it says "ready" on stderr at CALL, makes $SLOW_REACHED, and waits until $SLOW_GO is there.  By default
# that is just before the keeper starts the command.
slow_start() {
	needs_glibc
	case $NETFLOCK in *asan* | *tsan*) skip "a sanitizer wants to be loaded first" ;; esac
	cat >"$BATS_TEST_TMPDIR/slow.c" <<-'EOF'
		#define _GNU_SOURCE
		#include <dlfcn.h>
		#include <fcntl.h>
		#include <signal.h>
		#include <stdlib.h>
		#include <string.h>
		#include <sys/prctl.h>
		#include <sys/signalfd.h>
		#include <sys/syscall.h>
		#include <sys/timerfd.h>
		#include <unistd.h>
		#include "fortified.h"
		static void reach(const char *call)
		{
			const char *go = getenv("SLOW_GO");
			if (strcmp(getenv("SLOW_AT"), call) != 0 || access(go, F_OK) == 0)
				return;
			if (write(2, "ready\n", 6) != 6 || close(creat(getenv("SLOW_REACHED"), 0600)) == -1)
				_exit(1);
			while (access(go, F_OK) != 0)
				usleep(1000);
		}
		int timerfd_create(int clock, int flags)
		{
			char name[16] = "";
			prctl(PR_GET_NAME, name);
			if (strcmp(name, "lock-keeper") == 0)
				reach("timerfd_create");
			return (int)syscall(SYS_timerfd_create, clock, flags);
		}
		pid_t fork(void)
		{
			reach("fork");
			return ((pid_t (*)(void))dlsym(RTLD_NEXT, "fork"))();
		}
		ssize_t read(int fd, void *buffer, size_t size)
		{
			ssize_t n = syscall(SYS_read, fd, buffer, size);
			/* The keeper hears whether the command has started. */
			if (size == sizeof(int) && n == 0)
				reach("read");
			/* The front hears of Ctrl-Z.  So does the keeper, if it had no session of its own yet: that one goes on. */
			if (n == sizeof(struct signalfd_siginfo) && *(uint32_t *)buffer == SIGTSTP && getsid(0) != getpid())
				reach("Ctrl-Z");
			return n;
		}
		FORTIFIED(__read_chk, read);
		int sigpending(sigset_t *set)
		{
			int r = (int)syscall(SYS_rt_sigpending, set, 8);
			reach("sigpending");
			return r;
		}
	EOF
	cc -shared -fPIC -I"$TESTS/lib/tools" -o "$BATS_TEST_TMPDIR/slow.so" "$BATS_TEST_TMPDIR/slow.c"
	export SLOW_GO=$BATS_TEST_TMPDIR/go SLOW_REACHED=$BATS_TEST_TMPDIR/reached SLOW_AT=${1:-timerfd_create}
	SLOW=(env "LD_PRELOAD=$BATS_TEST_TMPDIR/slow.so")
}

# Until each keeper of this test has walked its job twice, which shows in the bytes that its main thread has read.
# Without the privilege to see those, count how often it went to sleep, and allow for two wake-ups by signals.
wait_for_survey() {
	local keeper count
	for keeper in $(the_keeper); do
		if count_bytes_read "$keeper" 2>/dev/null; then
			for _ in 1 2; do wait_for_increase count_bytes_read "$keeper" 100; done
		else
			for _ in 1 2 3 4; do wait_for_increase count_sleeps "$keeper" 0; done
		fi
	done
}
# wait_for_increase COUNTER PID AMOUNT: until the process is asleep, and the counter has grown by more than AMOUNT.
wait_for_increase() { "$1" "$2" && wait_until counter_exceeds "$1" "$2" $((count + $3)); }
counter_exceeds() { is_asleep "$2" && "$1" "$2" && [ "$count" -gt "$3" ]; }
# The counters set the caller's $count.  They are polled for seconds, so they start no process.
count_bytes_read() { read -r _ count <"/proc/$1/task/$1/io"; }
count_sleeps() { read_status_field count "$1" voluntary_ctxt_switches; }
# read_status_field VARIABLE PID FIELD
read_status_field() {
	local rows row
	mapfile -t rows <"/proc/$2/status" || return
	for row in "${rows[@]}"; do
		[[ $row == "$3":* ]] || continue
		printf -v "$1" %s "${row#*:?}"
		return 0
	done
	return 1
}
is_asleep() { process_is_in_state "$1" S; }

# Run a command while the keeper and the front are stopped.
unseen() {
	local front keeper
	keeper=$(the_keeper)
	read -r front < <(ps -o ppid= -p "$keeper")
	kill -STOP "$front"
	wait_until is_stopped "$front"
	kill -STOP "$keeper"
	wait_until is_stopped "$keeper"
	"$@"
	kill -CONT "$keeper" "$front"
}

# A job that prints the pid of a process which has detached, but does not leave the job.
DETACHING_JOB='nohup sleep 600 >/dev/null 2>&1 5>&- & echo $!; wait'
! is_gvisor || DETACHING_JOB=${DETACHING_JOB/nohup/setsid} # gVisor does not show nohup
# leave_detached COMMAND...: run that job under COMMAND, and interrupt it.  Sets $SURVIVOR and $status.
leave_detached() {
	background env --default-signal "$@" sh -c "$DETACHING_JOB"
	wait_for_line "$OUT" .
	SURVIVOR=$(<"$OUT")
	wait_for_survey
	kill "-${SIGNAL:-TERM}" "$PID"
	wait_until process_gone "$PID"
	finish
}

# hidepid COMMAND...: run it as nobody, with a /proc that hides other users and processes that are not dumpable.
hidepid() {
	unshare -m -- sh -c 'mount -t proc -o hidepid=2 proc /proc && exec setpriv --reuid 65534 --regid 65534 --clear-groups -- "$@"' sh "$@"
}
