/* SPDX-License-Identifier: MIT */
#include "run/workload/workload.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/backoff.h"
#include "lock/lock.h"
#include "run/workload/tree.h"

/* How often we walk, at most, until all can be seen. */
#define WALKS 5
/* Many take their time to die: as long as they get fewer nothing is wrong. */
#define PATIENCE_MS 2000
/* For such a short time nobody asks the server to keep the lock. */
#define LEAST_MS 20
/* In the tree "known": its parent was seen to wait for it. */
#define ROLE_STEP 1

int
workload_status(int wstatus)
{
	return wstatus == -1 ? -1 : WIFSIGNALED(wstatus)
		? 128 + WTERMSIG(wstatus) : WEXITSTATUS(wstatus);
}

int
workload_signal(const struct workload *w, int signal)
{
	int result = 0;

	if (w->pidfd != -1)
		result = (int)syscall(SYS_pidfd_send_signal, w->pidfd, signal,
		    NULL, 0);
	else if (w->pid > 0 && !w->ended)	/* not reaped: its pid */
		result = kill(w->pid, signal);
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

	if (is_spared(r->work, p))
		return;
	r->reached |= p->pid == r->work->pid;
	if (r->signal == 0)
		r->work->denied += kill(p->pid, 0) == -1 && errno == EPERM;
	else
		r->work->denied += signal_checked(p, r->signal) == EPERM;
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
	t = w->kind->tree(w);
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
workload_survey(struct workload *w)
{
	bool runs;

	workload_signal_all(w, 0);
	if (w->kind->adopted || w->stopping)
		return;
	/* A step in its own session looks like a daemon once its parent dies. */
	runs = observer_sample(&w->observer);
	for (size_t i = 0; i < OBSERVER_STEPS; i++)
		tree_assign(w->known, &w->observer.steps[i], ROLE_STEP);
	if (runs || w->holders != NULL)
		tree_forget_daemons(w->known);
	if (runs)
		lineage_walked(&w->lineage);
}

void
workload_begin_stop(struct workload *w)
{
	if (!w->kind->adopted && !w->stopping && tree_runs(&w->observer.process))
		lineage_walked(&w->lineage);
	w->stopping = true;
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

/*
 * KILL and reap until two walks in a row find nothing alive, for at most
 * TIMEOUT_MS, or until only those are left that we may not signal.  Returns how
 * many are left.
 */
static int
kill_all(struct workload *w, int timeout_ms)
{
	int64_t end = deadline_after_ms(timeout_ms);
	struct backoff backoff = backoff_start(100000, 5 * DEADLINE_MS);
	int empty = 0, left;

	workload_begin_stop(w);
	if (!w->kind->adopted)
		freeze(w, end);
	for (;;) {
		left = workload_signal_all(w, SIGKILL);
		if (left > 0 && left == w->denied)
			return left;
		w->kind->reap(w);
		empty = left == 0 ? empty + 1 : 0;
		if (empty == 2)
			return 0;
		if (left == 0)
			continue;
		if (deadline_now() >= end)
			return left;
		nanosleep(&(struct timespec){ 0, (long)backoff_next(&backoff) },
		    NULL);
	}
}

bool
workload_kill(struct workload *w, const struct deadline_cell *lease)
{
	int64_t left = deadline_cell_end(lease) - deadline_now();
	int64_t time = deadline_min(left / 2 / DEADLINE_MS, PATIENCE_MS);

	return kill_all(w, time > LEAST_MS ? (int)time : LEAST_MS) == 0;
}

/* Returns whether the lock is still ours, as far as we know. */
static bool
renew(struct workload_lock *l, bool first)
{
	const struct deadline_terms *terms = &l->lock->want.terms;
	int64_t end = deadline_cell_end(l->lease), now = deadline_now();
	struct lock_outcome out;
	enum result result;

	/* The first time at once: the server may know better than we do. */
	if (!first && now < deadline_cell_renew_at(l->lease))
		return true;
	result = lock_renew(l->lock, now + terms->io, true, &out);
	if (result != RESULT_OK)
		l->failure = out.failure;
	switch (result) {
	case RESULT_OK:
		deadline_cell_move(l->lease, l->lock->lease_end);
		return true;
	case RESULT_LOST:
		return false;
	default:
		return deadline_now() < end;
	}
}

/* STUCK: they have had their time to die.  KEPT: the lock is, for them. */
static void
tell(const struct workload *w, const struct workload_lock *l, int left,
    bool stuck, bool kept)
{
	const char *many = left == 1 ? "" : "es", *whose = w->kind->noun;
	const char *lock = l->lock == NULL ? ""
	    : kept ? "; the lock is kept until they have ended"
		   : "; the lock cannot be kept for them: ";
	char what[160], text[512];

	if (w->unseen)
		snprintf(what, sizeof(what), "cannot find all processes in "
		    "/proc: processes of the %s may survive", whose);
	else if (!stuck)
		snprintf(what, sizeof(what), "%d process%s of the %s did not "
		    "die in time", left, many, whose);
	else
		snprintf(what, sizeof(what), "%d process%s of the %s cannot be "
		    "killed (%s)", left, many, whose, w->denied > 0
			? "owned by another user: stop them as that user; next "
			    "time, put sudo before netflock"
			: "blocked in the kernel: check for a failed disk or "
			    "NFS mount");
	snprintf(text, sizeof(text), "%s%s%.300s", what, lock,
	    l->lock == NULL || kept ? "" : l->failure.text);
	l->say(l->arg, text);
}

bool
workload_outlast(struct workload *w, struct workload_lock *l)
{
	const struct timespec pause = { 0, 50000000 };
	bool kept = l->lock != NULL, said = false;
	int64_t stuck_at = 0;
	int left, fewest = INT_MAX;

	while ((left = kill_all(w, 0)) > 0) {
		bool stuck, first = fewest == INT_MAX;

		if (left < fewest)
			stuck_at = deadline_after_ms(PATIENCE_MS);
		fewest = left < fewest ? left : fewest;
		stuck = left == w->denied || deadline_now() >= stuck_at;
		if (kept && !renew(l, first)) {
			kept = said = false;
			continue;	/* are there any still? */
		}
		/* If others may have the lock now, this is said at once. */
		if (!said && (stuck || (!kept && l->lock != NULL))) {
			tell(w, l, left, stuck, kept);
			said = true;
		}
		if (stuck && !kept)
			break;
		nanosleep(&pause, NULL);
	}
	return kept || l->lock == NULL;
}
