/* SPDX-License-Identifier: MIT */
#include "run/workload/workload.h"

#include <errno.h>
#include <signal.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/deadline.h"
#include "base/proc.h"

/* How often we walk, at most, until all can be seen. */
#define WALKS 5

int
workload_main_status(const struct workload *w)
{
	bool reported = w->kind->adopted ||
	    (w->wstatus != -1 && w->known->leader == w->observer.process.pid);

	return reported ? w->wstatus : observer_status(&w->observer);
}

/*
 * Before SIGNAL is sent, since the name ends with the process.  Returns whether
 * PID is new in the record; it stays there only if the caller counts it.
 */
static bool
prepare_record(const struct workload *w, pid_t pid, int signal)
{
	struct workload_stopped *r = w->record;
	struct workload_name *entry;
	ssize_t len;

	if (r == NULL || r->count == WORKLOAD_STOPPED_MAX || signal == 0 ||
	    signal == SIGSTOP || signal == SIGCONT)
		return false;
	for (entry = r->all; entry < r->all + r->count; entry++)
		if (entry->pid == pid)
			return false;
	entry->pid = pid;
	len = proc_read(PROC_PATH("%d/comm", pid), entry->name,
	    sizeof(entry->name));
	entry->name[len > 0 ? len - 1 : 0] = '\0'; /* the newline */
	return true;
}

int
workload_signal(const struct workload *w, int signal)
{
	bool new = w->pid > 0 && !w->ended && prepare_record(w, w->pid, signal);
	int result = 0;

	if (w->pidfd != -1)
		result = (int)syscall(SYS_pidfd_send_signal, w->pidfd, signal,
		    NULL, 0);
	else if (w->pid > 0 && !w->ended)	/* not reaped: its pid */
		result = kill(w->pid, signal);
	if (new && result == 0)
		w->record->count++;
	return result == -1 ? errno : 0;
}

/*
 * By pidfd, so that the process checked is the process signalled.  Where there
 * is none (before Linux 5.3, forbidden, no descriptor left) by its number.
 */
static int
signal_checked(const struct tree_process *p, int signal)
{
	int fd = (int)syscall(SYS_pidfd_open, p->pid, 0);
	int error = fd == -1 ? errno : 0;

	if (error != ESRCH && !tree_lives(p))
		error = ESRCH;
	if (error == 0 &&
	    syscall(SYS_pidfd_send_signal, fd, signal, NULL, 0) == -1)
		error = errno;
	if (fd != -1)
		close(fd);
	if (error != 0 && error != ESRCH)
		error = kill(p->pid, signal) == -1 ? errno : 0;
	return error;
}

/* One signal on its way to all processes. */
struct round {
	struct workload *work;
	int signal;
	bool reached;	/* the command, or the script, has got it */
};

static bool
is_spared(const struct workload *w, const struct tree_process *p)
{
	return w->spare_daemons && tree_is_daemon(p);
}

/* A tree_found. */
static void
deliver(void *arg, const struct tree_process *p)
{
	struct round *r = arg;
	bool new;
	int error;

	if (is_spared(r->work, p))
		return;
	r->reached |= p->pid == r->work->pid;
	new = prepare_record(r->work, p->pid, r->signal);
	if (r->signal == 0)
		error = kill(p->pid, 0) == -1 ? errno : 0;
	else
		error = signal_checked(p, r->signal);
	r->work->denied += error == EPERM;
	if (new && error == 0)
		r->work->record->count++;
}

/* A tree_found. */
static void
tag(void *lineage, const struct tree_process *p)
{
	if (!tree_is_daemon(p))
		lineage_tag(lineage, p->pid);
}

bool
workload_walk(struct workload *w, struct tree *t, int signal)
{
	return tree_walk(t, signal != 0 ? tag : NULL, &w->lineage);
}

/* design.md: known processes first */
void
workload_find_orphans(struct workload *w, struct tree *t, int signal,
    tree_found *found, void *arg)
{
	bool complete = signal == 0 || signal == SIGKILL;

	if (w->stopping)
		lineage_collect(&w->lineage, t,
		    complete ? DEADLINE_NEVER : w->search_until, found, arg);
}

/*
 * Returns whether anything could be seen.  A process that is signalled may end,
 * and what it has started may then be out of reach: so we try to see all first.
 */
static bool
walk(struct tree *t, bool at_once, struct round *r)
{
	bool seen = false;

	for (int i = 0; i < WALKS && (!seen || t->incomplete); i++) {
		r->work->denied = 0;
		seen = at_once ? tree_walk(t, deliver, r)
			       : workload_walk(r->work, t, r->signal);
	}
	return seen;
}

int
workload_signal_all(struct workload *w, int signal)
{
	/*
	 * Nobody is to have the time to fork.  But where orphans are not
	 * adopted by us, a process that ends takes what it has started out of
	 * our sight: then all must be found before the first one is signalled.
	 */
	bool at_once = signal == SIGSTOP ||
	    (signal == SIGKILL && w->kind->adopted);
	struct round r = { w, signal, false };
	struct tree *t;
	int left = 0;

	tree_spend();
	t = w->kind->adopted ? w->kind->tree(w) : w->known;
	w->unseen = t == NULL || !walk(t, at_once, &r);
	if (w->unseen) {	/* PID can be reached, and nobody else */
		workload_signal(w, signal);
		return w->empty ? 0 : 1;
	}
	/* The root is not among those that a walk finds: a script, or we. */
	if (w->pid != 0 && t->known[0].pid == w->pid && !w->ended) {
		r.reached = true;
		left++;
		w->denied += workload_signal(w, signal) == EPERM;
	}
	for (size_t i = 1; i < t->count; i++) {
		left += !is_spared(w, &t->known[i]);
		if (!at_once)
			deliver(&r, &t->known[i]);
	}
	w->unseen = t->incomplete;
	if (w->unseen && !r.reached)
		workload_signal(w, signal);
	if (w->kind->search != NULL)
		left += w->kind->search(w, signal, deliver, &r);
	if (w->waiter.pid != 0 && signal != 0)
		signal_checked(&w->waiter, SIGCONT);
	tree_reserve();		/* for the next walk */
	return left + (w->unseen ? 1 : 0);
}

void
workload_begin_stop(struct workload *w, bool spare_daemons)
{
	if (!w->kind->adopted && !w->stopping && tree_runs(&w->observer.process))
		lineage_walked(&w->lineage);
	w->stopping = true;
	w->spare_daemons = spare_daemons;
}

void
workload_terminate(struct workload *w, int signal, int64_t kill_at)
{
	w->search_until = kill_at;
	workload_signal_all(w, signal);
	w->search_until = 0;
	/* A process that is stopped does nothing before it gets this. */
	workload_signal_all(w, SIGCONT);
}

/* What is not adopted by us must not fork any more when the killing begins. */
static void
freeze(struct workload *w, int64_t end)
{
	int before = 0, now;

	while ((now = workload_signal_all(w, SIGSTOP)) > before &&
	    deadline_now() < end)
		before = now;
}

int
workload_kill(struct workload *w, int64_t until)
{
	int left = 0;

	w->search_until = 0;
	if (!w->kind->adopted)
		freeze(w, until);
	for (int walks = 0; walks < 2 && left == 0; walks++) {
		left = workload_signal_all(w, SIGKILL);
		if (left == 0 || left != w->denied)
			w->kind->reap(w);
	}
	return left;
}

/* ------------------------------------------------------------------ */
/* Surveys */

#define APART_LEAST (10 * DEADLINE_MS)
#define APART_MOST (1000 * DEADLINE_MS)
/* Orphans that do not become our children must have been seen in time. */
#define APART_MOST_UNADOPTED (200 * DEADLINE_MS)
/* Surveys take at most this fraction of a processor. */
#define SHARE 50
/* In the tree "known": its parent was seen to wait for it. */
#define ROLE_STEP 1

/* Unlike the time that passes, this does not grow on a busy host. */
static int64_t
processor_time(void)
{
	struct timespec t = { 0, 0 };

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (int64_t)t.tv_sec * 1000 * DEADLINE_MS + t.tv_nsec;
}

/* Note what can no longer be learned once the main process has died. */
static void
observe(struct workload *w)
{
	struct tree_process *step;
	bool runs;

	workload_signal_all(w, 0);
	if (w->kind->adopted || w->stopping)
		return;
	/* An orphaned step in its own session looks like a daemon. */
	runs = observer_sample(&w->observer);
	for (size_t i = 0; i < OBSERVER_STEPS; i++)
		if ((step = tree_find(w->known, &w->observer.steps[i])) != NULL)
			step->role = ROLE_STEP;
	if (runs || w->holders != NULL)
		tree_forget_daemons(w->known);
	if (runs)
		lineage_walked(&w->lineage);
}

/* Surveys come more often while the job is young, and when TERM comes near. */
void
workload_survey(struct workload *w, struct workload_survey *s,
    struct deadline_cell *lease)
{
	int64_t woken = deadline_now(), used = processor_time();
	int64_t now, left, apart, soon;

	/* A search is costly: rehearse it only if a renewal is overdue. */
	w->search_until =
	    woken < deadline_cell_renew_at(lease) + lease->terms.io
		? 0
		: deadline_cell_term_at(lease);
	observe(w);
	now = deadline_now();
	used = SHARE * (processor_time() - used);
	deadline_cell_rehearsed(lease, woken - s->at, now - woken);
	left = deadline_cell_term_at(lease) - now;
	soon = left / 4 > now - s->at + APART_LEAST ? left / 2
	       : left > APART_LEAST		    ? left
						    : APART_LEAST;
	apart = deadline_min(now - s->began,
	    w->kind->adopted ? APART_MOST : APART_MOST_UNADOPTED);
	s->at = now + deadline_min(soon, apart > used ? apart : used);
}
