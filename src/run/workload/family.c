/* SPDX-License-Identifier: MIT */
#include "run/workload/family.h"

#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define CHILDREN_MAX 16
#define WRAPPERS_MAX 4

/* The youngest come first.  Of them, "stages" are in the youngest pipeline. */
struct children {
	pid_t pids[CHILDREN_MAX];
	size_t count, stages;
};

static struct children
children_of(pid_t parent)
{
	struct children c = { .count = 0 };

	c.count = proc_children(parent, c.pids, CHILDREN_MAX);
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
	return true;
}

/* Returns false if a wrapper is between two commands. */
static bool
read_program(pid_t pid, struct starter_program *program)
{
	for (int depth = 0; depth <= WRAPPERS_MAX; depth++) {
		struct children c;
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
older_sibling(pid_t parent, const struct children *c)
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

bool
family_read(pid_t parent, pid_t child, struct starter_facts *f)
{
	struct children c;
	pid_t sibling;

	*f = (struct starter_facts){ .sleep = proc_sleep_of(parent) };
	c = children_of(parent);
	if (!read_process(parent, &f->parent) ||
	    !read_child(parent, child, &f->child))
		return false;
	/* A shell always waits for any child. */
	if (f->sleep == PROC_AWAITS_CHILD && c.count > 1 &&
	    !traits_is_shell(&f->parent.traits) &&
	    f->child.traits.session == child)
		f->awaited = awaited_by(parent);
	f->unlisted = c.count == 0;
	if (f->unlisted)
		return true;
	for (size_t i = 0; i < c.stages; i++)
		f->youngest |= c.pids[i] == child;
	sibling =
	    f->youngest ? older_sibling(parent, &c) : c.pids[c.stages - 1];
	if (sibling != 0)
		read_child(parent, sibling, &f->sibling);
	if (!f->youngest && !read_program(sibling, &f->program))
		return false;
	/* Between two steps, a background process is the youngest child. */
	return proc_sleep_of(parent) == f->sleep &&
	       children_of(parent).pids[0] == c.pids[0];
}
