/* SPDX-License-Identifier: MIT */
#include "run/verdict/family.h"

#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/deadline.h"
#include "run/verdict/moment.h"
#include "run/verdict/tree.h"

#define WRAPPERS_MAX 4
#define CACHE_TIME (20 * DEADLINE_MS)

static struct family_children
children_of(pid_t parent)
{
	struct family_children c = { .count = 0 };

	c.count = proc_children(parent, c.pids, FAMILY_YOUNGEST);
	c.stages = proc_pipeline(c.pids, c.count);
	return c;
}

static bool
read_process(pid_t pid, struct starter_process *p)
{
	p->traits.pid = pid;
	proc_name(pid, p->name);
	p->bash_or_zsh = traits_is_bash_or_zsh(pid);
	return traits_read(pid, &p->traits);
}

/* The closed streams of an exiting process would look like shared ones. */
static bool
read_child(pid_t parent, pid_t pid, struct starter_process *p)
{
	if (!read_process(pid, p))
		return false;
	p->input = traits_input(pid, parent, STDIN_FILENO);
	p->nohup = traits_is_nohup(&p->traits);
	p->redirected = traits_is_redirected(pid, parent);
	p->piped = p->redirected && proc_pipe(pid, STDOUT_FILENO) != 0;
	p->captured = traits_is_captured(pid, parent);
	return !proc_is_exiting(pid) && !proc_is_exiting(parent);
}

/* Returns false if a wrapper is between two commands. */
static bool
read_program(pid_t pid, struct starter_program *program)
{
	for (int depth = 0; depth <= WRAPPERS_MAX; depth++) {
		struct family_children c;
		struct traits t;

		if (!traits_read(pid, &t))
			return false;
		program->pid = pid;
		proc_name(pid, program->name);
		if (!t.forked && !starter_is_timeout(program->name))
			break;
		c = children_of(pid);
		if (c.count == 0)
			return t.asleep;
		pid = c.pids[c.stages - 1];
	}
	return true;
}

/* A shell does not wait for its log filter, as in "exec > >(tee log)". */
static pid_t
older_sibling(pid_t parent, const struct family_children *c)
{
	for (size_t i = c->stages; i < c->count; i++)
		if (!traits_is_captured(parent, c->pids[i]))
			return c->pids[i];
	return 0;
}

/* This file needs the right to trace PID, so it is often hidden. */
static pid_t
awaited_by(pid_t pid)
{
	pid_t awaited = 0;
#ifdef SYS_wait4
	char text[64], *arguments;

	proc_read(PROC_PATH("%d/syscall", pid), text, sizeof(text));
	if (strtol(text, &arguments, 10) == SYS_wait4)
		awaited = (pid_t)strtoull(arguments, NULL, 16);
#endif
	return awaited > 0 ? awaited : 0;
}

static bool
is_among(pid_t pid, const pid_t *pids, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (pids[i] == pid)
			return true;
	return false;
}

/* F has the parent already. */
static bool
read_subject(
    pid_t child, const struct family_children *c, struct starter_facts *f)
{
	pid_t parent = f->parent.traits.pid;

	if (!read_child(parent, child, &f->child))
		return false;
	/* A shell always waits for any child. */
	f->awaited = f->sleep == PROC_AWAITS_CHILD && c->count > 1 &&
			     !traits_is_shell(&f->parent.traits) &&
			     f->child.traits.session == child
			 ? awaited_by(parent)
			 : 0;
	return true;
}

static bool
read_all(pid_t parent, pid_t child, struct family_children *c,
    struct starter_facts *f)
{
	pid_t sibling;

	*f = (struct starter_facts){ .sleep = proc_sleep_of(parent) };
	*c = children_of(parent);
	if (!read_process(parent, &f->parent) || !read_subject(child, c, f))
		return false;
	f->unlisted = c->count == 0;
	if (f->unlisted)
		return true;
	f->youngest = is_among(child, c->pids, c->stages);
	sibling =
	    f->youngest ? older_sibling(parent, c) : c->pids[c->stages - 1];
	if (sibling != 0 && !read_child(parent, sibling, &f->sibling)) {
		if (!f->youngest)
			return false;
		f->sibling = (struct starter_process){ .traits.pid = sibling };
	}
	if (!f->youngest && !read_program(sibling, &f->program))
		return false;
	/* Between two steps, a background process is the youngest child. */
	return proc_sleep_of(parent) == f->sleep &&
	       children_of(parent).pids[0] == c->pids[0];
}

static bool
is_cached(const struct family_cache *cache, const struct tree_process *child)
{
	const struct family_children *c = &cache->youngest;

	return cache->facts.parent.traits.pid == child->parent &&
	       deadline_now() < cache->read_at + CACHE_TIME &&
	       !moment_precedes(moment_at(cache->read_at, 0), child) &&
	       !is_among(child->pid, c->pids, c->count);
}

bool
family_read(struct family_cache *cache, const struct tree_process *child,
    struct starter_facts *f)
{
	int64_t now = deadline_now();
	struct family_children c;

	if (is_cached(cache, child)) {
		*f = cache->facts;
		return read_subject(child->pid, &cache->youngest, f) &&
		       proc_sleep_of(child->parent) == f->sleep;
	}
	if (!read_all(child->parent, child->pid, &c, f))
		return false;
	if (c.count == FAMILY_YOUNGEST && !f->youngest)
		*cache = (struct family_cache){ now, c, *f };
	return true;
}
