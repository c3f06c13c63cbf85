/* SPDX-License-Identifier: MIT */
#include "run/workload/published.h"

#include <signal.h>
#include <unistd.h>

#include "base/os/kernel.h"
#include "run/workload/descriptors.h"
#include "run/workload/workload.h"

/* The processes that were found, parents first.  A walk finds any further. */
static struct {
	size_t count;
	pid_t pids[TREE_MAX];
} found;

static void
add_children(pid_t pid)
{
	struct proc_listing threads;
	pid_t thread;

	if (!proc_list(&threads, PROC_PATH("%d/task", pid)))
		return;
	while ((thread = proc_next(&threads)) != -1)
		found.count += proc_children(pid, thread,
		    found.pids + found.count, TREE_MAX - found.count);
	proc_end(&threads);
}

/* Process 1 has to be stopped last (design.md: process 1). */
static bool
is_exempt(const struct workload *w, pid_t pid)
{
	return pid <= 1 || pid == getpid() || pid == w->waiter.pid;
}

/* The list may be hours old, so its pids may have been reused. */
static void
add_tree(const struct workload *w, const struct tree *t, int signal)
{
	for (size_t i = 0; t != NULL && i < t->count; i++) {
		const struct tree_process *p = &t->known[i];
		bool spared =
		    !w->kind->adopted &&
		    (p->outside || p->membership == MEMBERSHIP_DISMISSED);

		if (is_exempt(w, p->pid) || spared || !tree_is_unchanged(p) ||
		    found.count == TREE_MAX)
			continue;
		lineage_tag(&w->lineage, p->pid);
		kill(p->pid, signal);
		found.pids[found.count++] = p->pid;
	}
}

static bool
is_published(const struct workload *w, pid_t pid)
{
	return tree_lookup(w->known, pid) != NULL ||
	       (w->likely != NULL && tree_lookup(w->likely, pid) != NULL);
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
kill_background_job(const struct workload *w)
{
	int freeze = kernel_is_gvisor() ? 0 : SIGSTOP;
	size_t published;

	add_tree(w, w->known, freeze);
	add_tree(w, w->likely, freeze);
	published = found.count;
	for (size_t i = 0; i < found.count; i++) {
		pid_t pid = found.pids[i];

		if (i >= published &&
		    (is_exempt(w, pid) || is_published(w, pid)))
			continue;
		lineage_tag(&w->lineage, pid);
		kill(pid, freeze);
		add_children(pid);
		kill(pid, SIGKILL);
	}
}

void
published_kill(struct workload *w)
{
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

/* A process that has exited has passed its children on to the keeper or us. */
bool
published_is_empty(const struct workload *w, pid_t sentry)
{
	found.count = 0;
	add_children(getpid());
	add_children(w->keeper);
	for (size_t i = 0; i < found.count; i++)
		if (found.pids[i] != w->keeper && found.pids[i] != sentry &&
		    !has_exited(found.pids[i]))
			return false;
	return found.count > 0;
}
