/* SPDX-License-Identifier: MIT */
#include "run/workload/init.h"

#include <errno.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/os/proc.h"
#include "base/os/signal_names.h"
#include "run/members/traits.h"

/* These do not end a process. */
#define HARMLESS                                                           \
	(SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGCONT) | SIGNAL_BIT(SIGSTOP) | \
	    SIGNAL_BIT(SIGURG) | SIGNAL_BIT(SIGWINCH))

static bool
trace(long request, long thread, long options)
{
	return syscall(SYS_ptrace, request, thread, 0L, options) == 0;
}

/*
 * Neither test attaches.  Invalid options give EIO unless seccomp refuses the
 * call, and opening "mem" needs the same permission as tracing.  Process 1
 * itself always has that permission, so its result would say nothing.
 */
bool
init_is_stoppable(void)
{
	int fd;

	if (getpid() == 1 || !proc_in_container() ||
	    trace(PTRACE_SEIZE, 1, -1) || errno != EIO)
		return false;
	fd = proc_open("1/mem");
	return fd != -1 && close(fd) == 0;
}

static bool
would_end(int signal)
{
	struct traits t;

	if (signal == SIGKILL)
		return true;
	return signal != 0 && traits_read(1, &t) &&
	       (SIGNAL_BIT(signal) &
		   (HARMLESS | t.caught | t.ignored | t.blocked)) == 0;
}

/* Returns whether there was a thread that had not been suspended yet. */
static bool
suspend_threads(void)
{
	struct proc_listing threads;
	bool found = false;
	pid_t thread;

	if (!proc_list(&threads, "1/task"))
		return false;
	while ((thread = proc_next(&threads)) != -1)
		found |= trace(PTRACE_SEIZE, thread, PTRACE_O_EXITKILL) &&
			 trace(PTRACE_INTERRUPT, thread, 0);
	proc_end(&threads);
	return found;
}

/* The death of the host's own process 1 would be a kernel panic. */
bool
init_suspend(int signal)
{
	bool suspended = false;

	if (would_end(signal) && proc_exists("self/ns/pid") &&
	    proc_in_container())
		while (suspend_threads())
			suspended = true;
	return suspended;
}
