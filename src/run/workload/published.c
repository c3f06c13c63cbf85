/* SPDX-License-Identifier: MIT */
#include "run/workload/published.h"

#include <errno.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/descriptors.h"
#include "base/os/kernel.h"
#include "run/workload/workload.h"

/* The front has deadlines to keep, so a longer search is resumed later. */
#define SEARCH_TIME (20 * DEADLINE_MS)

/* The processes that were found, parents first.  A walk finds any further. */
static struct {
	size_t count;
	pid_t pids[TREE_MAX];
} found;

/* Returns false if PID is gone or hidden. */
static bool
add_children(pid_t pid)
{
	struct proc_listing threads;
	pid_t thread;

	if (!proc_list(&threads, PROC_PATH("%d/task", pid)))
		return false;
	while ((thread = proc_next(&threads)) != -1)
		found.count += proc_children(pid, thread,
		    found.pids + found.count, TREE_MAX - found.count);
	return proc_end(&threads);
}

/* Process 1 has to be stopped last (design.md: process 1). */
static bool
is_exempt(const struct workload *w, pid_t pid)
{
	return pid <= 1 || pid == getpid() || pid == w->waiter.pid;
}

/* A former holder of a descriptor is outside, whatever its membership. */
static enum fate
fate_at(
    enum ending ending, const struct workload *w, const struct tree_process *p)
{
	return fate_of(ending, workload_job(w),
	    p->outside ? MEMBERSHIP_LEFT : tree_membership(p));
}

/* The list may be hours old, so its pids may have been reused. */
static void
add_tree(const struct workload *w, const struct tree *t, int signal)
{
	for (size_t i = 0; t != NULL && i < t->count; i++) {
		const struct tree_process *p = &t->known[i];

		if (is_exempt(w, p->pid) ||
		    fate_at(ENDING_STOP_ALL, w, p) != FATE_STOP ||
		    !tree_is_unchanged(p) || found.count == TREE_MAX)
			continue;
		lineage_tag(&w->lineage, p->pid);
		kill(p->pid, signal);
		found.pids[found.count++] = p->pid;
	}
}

/* The keeper's entry for PID; or NULL. */
static const struct tree_process *
entry_of(const struct workload *w, pid_t pid)
{
	const struct tree_process *p = tree_lookup(w->known, pid);

	return p != NULL || w->likely == NULL ? p : tree_lookup(w->likely, pid);
}

/* All descendants of the front belong to the command, or are ours. */
static void
kill_descendants(void)
{
	found.count = 0;
	add_children(getpid());
	for (size_t i = 0; i < found.count; i++) {
		add_children(found.pids[i]);
		kill(found.pids[i], SIGKILL);
	}
}

/*
 * The orphans of a background job are not ours, so a parent is only frozen
 * until its children are known.  gVisor would hang up a group with a frozen
 * process.
 */
static void
kill_background_job(struct workload *w)
{
	int64_t began = deadline_now();
	int freeze = kernel_is_gvisor() ? 0 : SIGSTOP;
	size_t published;

	add_tree(w, w->known, freeze);
	add_tree(w, w->likely, freeze);
	published = found.count;
	for (size_t i = 0; i < found.count; i++) {
		pid_t pid = found.pids[i];

		if (i >= published &&
		    (is_exempt(w, pid) || entry_of(w, pid) != NULL))
			continue;
		lineage_tag(&w->lineage, pid);
		kill(pid, freeze);
		add_children(pid);
		if (pid == w->observer.process.pid &&
		    !observer_has_exited(&w->observer))
			lineage_walked(&w->lineage, began, true);
		kill(pid, SIGKILL);
	}
}

void
published_kill(struct workload *w)
{
	if (!tree_visible())
		return;
	found.count = 0;
	if (!w->kind->adopted) {
		kill_background_job(w);
		return;
	}
	add_tree(w, w->known, SIGKILL);
	kill_descendants();
	kill_descendants(); /* those that have changed parents meanwhile */
}

static bool
has_exited(pid_t pid)
{
	struct observer o;
	bool exited;

	observer_begin(&o, &(struct tree_process){ .pid = pid }, -1);
	exited = observer_has_exited(&o);
	descriptors_close(&o.pidfd);
	return exited;
}

struct search {
	const struct workload *work;
	struct published_scope scope;
	bool empty;
};

/* Whether PID, which no walk has found, may have been started by the job. */
static bool
may_be_new(const struct search *s, pid_t pid)
{
	const struct lineage *l = &s->work->lineage;

	return s->work->kind->adopted ||
	       (lineage_is_related(l, pid) &&
		   (s->scope.open || getsid(pid) == l->root.session));
}

static bool
may_keep_lock(const struct search *s, pid_t pid)
{
	const struct tree_process *p = entry_of(s->work, pid);
	enum ending ending = s->scope.ending;

	if (p == NULL)
		return may_be_new(s, pid);
	if (s->scope.open && p->has_lock)
		ending = ENDING_NONE;
	return fate_at(ending, s->work, p) != FATE_LEAVE ||
	       !tree_is_unchanged(p);
}

/* A scan_visit. */
static bool
examine(void *arg, pid_t pid)
{
	struct search *s = arg;
	bool is_ours = is_exempt(s->work, pid) || pid == s->work->keeper ||
		       pid == s->scope.sentry;

	if (!is_ours && may_keep_lock(s, pid) && !has_exited(pid))
		s->empty = false;
	return s->empty;
}

static bool
is_childless(void)
{
	siginfo_t child;

	return waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) == -1 &&
	       errno == ECHILD;
}

/* A process that has exited has passed its children on to the keeper or us. */
static bool
command_is_empty(struct search *s)
{
	pid_t keeper = s->work->keeper;

	found.count = 0;
	if (keeper != 0 && !add_children(keeper) && !has_exited(keeper))
		return false;
	if (!add_children(getpid()) || found.count == 0)
		return is_childless();
	for (size_t i = 0; i < found.count && s->empty; i++)
		examine(s, found.pids[i]);
	return s->empty;
}

static bool
background_job_is_empty(struct search *s)
{
	static struct scan scan;

	return tree_visible() &&
	       scan_run(&scan, deadline_now() + SEARCH_TIME, examine, s) &&
	       s->empty;
}

bool
published_is_empty(const struct workload *w, struct published_scope scope)
{
	struct search s = { .work = w, .scope = scope, .empty = true };

	if (!w->kind->adopted)
		return background_job_is_empty(&s);
	for (int i = 0; i < 2; i++) /* design.md: two empty walks */
		if (!command_is_empty(&s))
			return false;
	return true;
}
