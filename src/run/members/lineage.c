/* SPDX-License-Identifier: MIT */
#include "run/members/lineage.h"

#include <sys/resource.h>
#include <unistd.h>

#include "base/os/title.h"
#include "base/time/deadline.h"

/* The start time and the pid are below this bit. */
#define TAG_BASE (UINT64_C(1) << 62)

void
lineage_begin(struct lineage *l, const struct tree_process *root)
{
	*l = (struct lineage){
		.tag = TAG_BASE |
		       (root->started << MOMENT_PID_BITS) % TAG_BASE |
		       (uint64_t)root->pid,
		.began = moment_at(deadline_now(), getpid()),
		.pids = moment_now(),
		.daemons = UINT64_MAX,
		.root = *root,
	};
}

static bool
set_limit(pid_t pid, rlim_t value)
{
	struct rlimit limit;

	if (prlimit(pid, RLIMIT_LOCKS, NULL, &limit) == -1 ||
	    limit.rlim_max != RLIM_INFINITY)
		return false;
	limit.rlim_cur = value;
	return prlimit(pid, RLIMIT_LOCKS, &limit, NULL) == 0;
}

bool
lineage_can_tag(void)
{
	struct rlimit limit;

	return prlimit(0, RLIMIT_LOCKS, NULL, &limit) == 0 &&
	       set_limit(0, limit.rlim_cur);
}

void
lineage_tag(const struct lineage *l, pid_t pid)
{
	if (l->tag != 0)
		set_limit(pid, l->tag);
}

static bool
has_limit(pid_t pid, rlim_t value)
{
	struct rlimit limit;

	return prlimit(pid, RLIMIT_LOCKS, NULL, &limit) == 0 &&
	       limit.rlim_cur == value;
}

void
lineage_tag_if_free(const struct lineage *l, pid_t pid)
{
	if (l->tag != 0 && has_limit(pid, RLIM_INFINITY))
		lineage_tag(l, pid);
}

uint64_t
lineage_own_tag(void)
{
	struct rlimit limit = { .rlim_cur = RLIM_INFINITY };

	prlimit(0, RLIMIT_LOCKS, NULL, &limit);
	return limit.rlim_cur != RLIM_INFINITY ? limit.rlim_cur : 0;
}

void
lineage_leave(void)
{
	set_limit(0, RLIM_INFINITY);
}

void
lineage_walked(struct lineage *l, int64_t began, bool complete)
{
	if (complete)
		l->daemons = moment_at(began, 0).ticks;
	else
		l->incomplete = moment_at(deadline_now(), 0).ticks;
}

void
lineage_interrupted(struct lineage *l, struct moment at)
{
	if (at.ticks < l->daemons)
		return;
	if (l->unsure_from == 0)
		l->unsure_from = l->daemons;
	l->unsure_to = at.ticks;
}

void
lineage_follow(struct lineage *l, const struct lineage *published)
{
	if (published->daemons == 0)
		return;
	l->daemons = published->daemons;
	l->incomplete = published->incomplete;
	l->unsure_from = published->unsure_from;
	l->unsure_to = published->unsure_to;
}

bool
lineage_was_orphan(const struct lineage *l, const struct tree_process *p)
{
	bool unsure =
	    p->started >= l->unsure_from && p->started <= l->unsure_to;

	return p->started < l->daemons && !unsure;
}

bool
lineage_is_related(const struct lineage *l, pid_t pid)
{
	return pid > 0 &&
	       (getpgid(pid) == l->root.pid || getsid(pid) == l->root.pid ||
		   has_limit(pid, l->tag));
}

/*
 * The root's process group also has sentries and the later stages of the root's
 * pipeline, and its number may have been reused.
 */
static bool
is_stranger(const struct lineage *l, const struct tree_process *p)
{
	struct tree_process leader;

	if (has_limit(p->pid, l->tag))
		return false;
	tree_identify(l->root.pid, &leader);
	return leader.started > l->root.started || title_is_sentry(p->pid) ||
	       (p->parent == l->root.parent && getsid(p->parent) == p->session);
}

/* A process whose parent is related is left to the walk from that parent. */
bool
lineage_is_orphan(const struct lineage *l, const struct tree_process *p)
{
	return l->tag != 0 && p->started != 0 && moment_precedes(l->began, p) &&
	       lineage_is_related(l, p->pid) &&
	       !lineage_is_related(l, p->parent) &&
	       (p->session == l->root.session || !lineage_was_orphan(l, p)) &&
	       !is_stranger(l, p);
}

struct collection {
	const struct lineage *lineage;
	struct tree *tree;
	tree_found *found;
	void *arg;
	bool only_new;	      /* the search has begun at the first new pid */
	struct moment latest; /* the last result of moment_now() */
};

static bool
is_past_new_pids(struct collection *c, pid_t pid)
{
	if (pid <= c->latest.newest)
		return false;
	c->latest = moment_now();
	return moment_pids_rise(c->lineage->pids, c->latest) &&
	       pid > c->latest.newest;
}

/* A scan_visit. */
static bool
collect(void *arg, pid_t pid)
{
	struct collection *c = arg;
	const struct lineage *l = c->lineage;
	struct tree_process p;

	if (c->only_new && is_past_new_pids(c, pid))
		return false;
	if (!lineage_is_related(l, pid) || !tree_identify(pid, &p) ||
	    tree_find(c->tree, &p) != NULL || !lineage_is_orphan(l, &p))
		return true;
	if (p.started > l->incomplete)
		p.home = l->root.session;
	tree_graft(c->tree, &p, c->found, c->arg);
	return true;
}

bool
lineage_collect(struct lineage *l, struct tree *t, int64_t until,
    tree_found *found, void *arg)
{
	struct collection c = {
		.lineage = l, .tree = t, .found = found, .arg = arg
	};

	if (l->tag == 0)
		return true;
	c.only_new = l->scan.next == 0 && l->began.newest <= l->pids.newest &&
		     moment_pids_rise(l->pids, moment_now());
	if (c.only_new)
		l->scan.next = l->began.newest;
	return scan_run(&l->scan, until, collect, &c);
}
