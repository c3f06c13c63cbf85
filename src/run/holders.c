/* SPDX-License-Identifier: MIT */
#include "run/holders.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/deadline.h"
#include "base/failure.h"
#include "base/message.h"
#include "base/proc.h"
#include "run/local.h"
#include "run/marker.h"
#include "run/procfs.h"
#include "run/script.h"
#include "run/tree.h"
#include "run/workload.h"

/*
 * Closing an inotify descriptor takes the kernel about 10 ms, so a lock is only
 * polled at first.  Most locks are released by then.
 */
#define WATCH_AFTER (100 * DEADLINE_MS)
#define POLL_EARLY (2 * DEADLINE_MS)
/* A user has only 128 inotify instances by default. */
#define POLL_UNWATCHED (50 * DEADLINE_MS)
/* The kernel reports a close just before it removes the marker. */
#define RECHECK_FIRST (1 * DEADLINE_MS)
#define RECHECK_LIMIT (1000 * DEADLINE_MS)

/* Shared by the caller, the front and the keeper. */
struct holders {
	struct tree command;
	/* Known holders and their descendants, which are searched first. */
	struct tree likely;
	/* At first the oldest known holder; then where a search was cut. */
	pid_t search_from;
	const struct marker *marker;
	bool remote; /* a test of the marker can hang */
	_Atomic int wstatus;
	int64_t watch_at; /* when to turn to inotify; 0: not begun */
	struct backoff recheck;
};

/* Whether P is neither flock nor a process of its command. */
static bool
is_other(const struct workload *w, const struct tree_process *p)
{
	return !tree_has(w->known, p) &&
	       (p->pid != w->waiter.pid || p->started != w->waiter.started);
}

/* P was identified before this test, so its pid cannot have been reused. */
static bool
is_target(const struct workload *w, const struct tree_process *p)
{
	return is_other(w, p) && marker_is_in(w->holders->marker, p->pid);
}

/*
 * The descriptor is still open, but no holder is visible.  /proc hides those of
 * another user and those that are not dumpable, such as a netflock that waits
 * for a second lock.  So the hidden descendants of holders are killed, except
 * session leaders, which are daemons or the keepers of other locks.
 */
static void
kill_hidden(const struct workload *w, tree_found *found, void *arg)
{
	const struct tree *likely = &w->holders->likely;

	for (size_t i = 1; i < likely->count; i++) {
		const struct tree_process *p = &likely->known[i];
		struct procfs_listing fds;
		char path[32];

		snprintf(path, sizeof(path), "%d/fd", (int)p->pid);
		if (procfs_list(&fds, path))
			procfs_end(&fds);
		else if (errno == EACCES && is_other(w, p) &&
			 getsid(p->pid) != p->pid)
			found(arg, p);
	}
}

/* Returns whether PID is a holder that was not known as a likely one. */
static bool
discover(struct holders *h, pid_t pid, struct tree_process *p)
{
	if (!marker_is_in(h->marker, pid) || !tree_identify(pid, p) ||
	    tree_has(&h->likely, p))
		return false;
	tree_add(&h->likely, p);
	return true;
}

static bool
may_search(const struct workload *w, int signal)
{
	if (signal != SIGKILL && deadline_now() >= w->search_until)
		return false;
	/* KILL must not wait for a file server. */
	return (signal == SIGKILL && w->holders->remote) ||
	       marker_exists(w->holders->marker);
}

struct host_search {
	struct workload *work;
	int signal;
	tree_found *found;
	void *arg;
	int count;
};

/* Search the pids from FIRST to LAST.  Returns false if it ended early. */
static bool
search_pids(struct host_search *s, pid_t first, pid_t last)
{
	struct holders *h = s->work->holders;
	struct procfs_listing all;
	struct tree_process p;
	pid_t pid;

	if (!may_search(s->work, s->signal) || !procfs_list(&all, "."))
		return false;
	while ((pid = procfs_next(&all)) != -1) {
		if (pid < first || pid > last)
			continue;
		if (!may_search(s->work, s->signal)) {
			h->search_from = pid;
			break;
		}
		if (discover(h, pid, &p) && is_target(s->work, &p)) {
			s->found(s->arg, &p);
			s->count++;
		}
	}
	procfs_end(&all);
	return pid == -1;
}

/* Read every descriptor of the host, which can take long. */
static int
search_host(struct workload *w, int signal, tree_found *found, void *arg)
{
	struct host_search s = { w, signal, found, arg, 0 };
	pid_t from = w->holders->search_from;

	if (search_pids(&s, from, INT_MAX))
		search_pids(&s, 1, from - 1);
	return s.count;
}

static int
search(struct workload *w, int signal, tree_found *found, void *arg)
{
	struct tree *likely = &w->holders->likely;
	int count = 0;

	/* No freeze is needed: the child of a holder can always be found. */
	if (w->ended || signal == SIGSTOP)
		return 0;
	tree_walk(likely, NULL, NULL);
	for (size_t i = 1; i < likely->count; i++) {
		if (!is_target(w, &likely->known[i]))
			continue;
		found(arg, &likely->known[i]);
		count++;
	}
	count += search_host(w, signal, found, arg);
	if (count > 0 || w->known->count > 1 ||
	    !marker_exists(w->holders->marker))
		return count;
	w->unseen = true;
	if (signal == SIGKILL)
		kill_hidden(w, found, arg);
	return 0;
}

/* Returns the time until the marker must be tested again. */
static int64_t
watch(struct workload *w, int64_t now)
{
	struct holders *h = w->holders;
	char events[4096];

	if (h->watch_at == 0)
		h->watch_at = now + WATCH_AFTER;
	if (now < h->watch_at)
		return POLL_EARLY;
	if (w->event_fd == -1) {
		w->event_fd = marker_watch(h->marker);
		backoff_reset(&h->recheck);
	}
	if (w->event_fd == -1)
		return POLL_UNWATCHED;
	if (read(w->event_fd, events, sizeof(events)) > 0)
		backoff_reset(&h->recheck);
	return backoff_next(&h->recheck);
}

static void
reap(struct workload *w)
{
	int64_t now = deadline_now();

	w->ended = w->ended || !marker_exists(w->holders->marker);
	w->reap_at = w->ended ? DEADLINE_NEVER : now + watch(w, now);
	w->wstatus = atomic_load(&w->holders->wstatus);
	w->empty = w->ended; /* the result if /proc shows nothing */
	if (w->ended)
		w->empty = workload_signal_all(w, 0) == 0;
}

/* A repeated call must not report success any more. */
static void
lost(const struct workload *w)
{
	marker_advance(w->holders->marker, MARKER_LOST);
}

static const struct workload_kind holders_kind = {
	.noun = "job",
	.begin = script_begin,
	.tree = script_tree,
	.search = search,
	.lost = lost,
	.reap = reap,
};

int
holders_prepare(
    struct workload *w, const struct marker *marker, struct failure *f)
{
	struct holders *h = mmap(NULL, sizeof(*h), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (h == MAP_FAILED)
		return failure_set(f, STATUS_OS, "cannot prepare to fork: %s",
		    strerror(errno));
	h->command.count = h->likely.count = 1; /* they have no root */
	h->marker = marker;
	atomic_init(&h->wstatus, -1);
	h->recheck = backoff_start(RECHECK_FIRST, RECHECK_LIMIT);
	w->kind = &holders_kind;
	w->holders = h;
	w->known = &h->command;
	w->reap_at = 0;
	return 0;
}

void
holders_begin(struct workload *w, const char *name)
{
	struct holders *h = w->holders;
	struct tree_process p;
	int64_t pid = getppid();

	h->remote = local_is_emulated(h->marker->fd);
	h->search_from = getpid();
	while (pid > 0 && discover(h, (pid_t)pid, &p)) {
		h->search_from = p.pid;
		pid = proc_stat(p.pid, PROC_PARENT);
	}
	if (!tree_visible())
		message_say(MESSAGE_WARNING, name,
		    "/proc belongs to another PID namespace: if the lock is "
		    "lost, the job cannot be stopped");
}

int
holders_add_command(struct workload *w, pid_t pid, struct failure *f)
{
	struct tree_process command;

	if (!tree_identify(pid, &command) ||
	    (pid != getpid() && !tree_identify(getpid(), &w->waiter)))
		return failure_set(f, STATUS_OS, "cannot watch process %d: %s",
		    (int)pid, strerror(EIO));
	tree_add(w->known, &command);
	return 0;
}

void
holders_report(struct workload *w, int wstatus)
{
	atomic_store(&w->holders->wstatus, wstatus);
}
