/* SPDX-License-Identifier: MIT */
#include "run/workload/script.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/os/proc.h"
#include "base/os/syscalls.h"
#include "base/os/task.h"
#include "run/workload/platform.h"
#include "run/workload/workload.h"

/* If a call fails so often that is no accident. */
#define LINK_TRIES 100
/* In /proc/PID/stat; the kernel's PF_KTHREAD. */
#define KERNEL_THREAD 0x200000

static int
not_found(struct failure *f, pid_t pid, int error)
{
	if (!observer_has_pidfds())
		return failure_set(f, STATUS_OS,
		    PLATFORM_NO_PIDFD "; " PLATFORM_USE_COMMAND);
	if (error == ESRCH)
		return failure_set(
		    f, STATUS_USAGE, "--pid %d: no such process", (int)pid);
	if (error == ENOENT || error == EINVAL)	/* newer kernels, older ones */
		return failure_set(f, STATUS_USAGE,
		    "--pid %d: a thread; give the ID of its process",
		    (int)pid);
	if (error == EPERM)
		return failure_set(f, STATUS_USAGE,
		    "--pid %d: another user's process", (int)pid);
	return failure_set(f, STATUS_OS, "cannot watch process %d: %s",
	    (int)pid, strerror(error));
}

int
script_find(struct workload *w, pid_t pid, bool signalled, struct failure *f)
{
	int64_t flags = proc_stat(pid, PROC_FLAGS);

	w->kind = &script_kind;
	w->pid = pid;
	w->event_fd = w->pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
	if (w->pidfd == -1 || (signalled && syscall(SYS_pidfd_send_signal,
	    w->pidfd, 0, NULL, 0) == -1))
		return not_found(f, pid, errno);
	if (flags != -1 && (flags & KERNEL_THREAD))	/* no signal stops it */
		return failure_set(f, STATUS_USAGE,
		    "--pid %d: a kernel thread, not a script", (int)pid);
	w->known = task_share(sizeof(*w->known));
	if (w->known == NULL)
		return not_found(f, pid, errno);
	if (!tree_begin(w->known, pid))
		return not_found(f, pid, EIO);
	observer_begin(&w->observer, &w->known->known[0], w->pidfd);
	return 0;
}

/*
 * A subshell that asks for the lock is older than it, and still does the work.
 * Returns whether PID is the script, or descends from it.
 */
static bool
add_callers(struct workload *w, pid_t pid)
{
	struct tree_process p;

	if (pid == w->pid)
		return true;
	if (pid <= 0 || !tree_identify(pid, &p) || !add_callers(w, p.parent))
		return false;
	p.has_lock = true;
	tree_add(w->known, &p);
	return true;
}

void
script_tag(struct workload *w)
{
	add_callers(w, getppid());
	lineage_begin(&w->lineage, &w->observer.process);
	if (tree_lives(&w->observer.process))
		lineage_tag(&w->lineage, w->pid);
}

int
script_told(int link)
{
	char byte;
	ssize_t n = -1;

	for (int i = 0; i < LINK_TRIES && n == -1; i++) {
		n = recv(link, &byte, 1, MSG_DONTWAIT | MSG_PEEK);
		if (n == -1 && errno == ECONNRESET)
			n = 0;
		if (n == -1 && errno == EAGAIN)
			break;
	}
	return (int)n;
}

/* This reads all of /proc, so a mere count does it only if it has to. */
static void
search(struct workload *w, int signal, tree_found *found, void *arg)
{
	if (signal != 0 || w->known->count == 1 ||
	    fate_spares_daemons(w->ending))
		workload_find_orphans(w, w->known, signal, found, arg);
}

static void
reap(struct workload *w)
{
	if (!w->ended && observer_has_exited(&w->observer))
		w->ended = true;
	w->empty = w->ended;	/* as far as is known, if /proc shows nothing */
	if (w->ended)
		w->empty = workload_signal_all(w, 0) == 0;
}

const struct workload_kind script_kind = {
	.noun = "script",
	.search = search,
	.reap = reap,
};
