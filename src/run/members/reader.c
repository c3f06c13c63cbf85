/* SPDX-License-Identifier: MIT */
#include "run/members/reader.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/os/signal_names.h"
#include "base/os/title.h"
#include "run/members/family.h"

/* A process, its parent, and the children of that and of its wrappers. */
#define FAMILY_MAX (2 + (1 + FAMILY_WRAPPERS_MAX) * PROCTAB_YOUNGEST)

/* These are more than some stacks have. */
static struct proctab snapshot;
static struct streams_pipes pipes;

struct proctab *
reader_begin(void)
{
	snapshot.count = snapshot.first = snapshot.end = pipes.count = 0;
	return &snapshot;
}

bool
reader_has_room(void)
{
	return snapshot.count + FAMILY_MAX <= PROCTAB_MAX;
}

/*
 * Many servers handle SIGHUP, which undoes nohup.  But bash and zsh leave the
 * path of the command that they have started in the variable "_".  Returns
 * false if the environment is empty, or cannot be read.
 */
static bool
read_nohup(struct proctab_process *p)
{
	static char text[32768];
	ssize_t len;

	p->nohup = (p->traits.ignored & SIGNAL_BIT(SIGHUP)) != 0;
	if (p->nohup)
		return true;
	len = proc_read(
	    PROC_PATH("%d/environ", p->traits.pid), text, sizeof(text));
	for (ssize_t at = 0; at < len; at += (ssize_t)strlen(text + at) + 1)
		if (strncmp(text + at, "_=/", 3) == 0)
			p->nohup =
			    strcmp(strrchr(text + at, '/'), "/nohup") == 0;
	return len > 0;
}

/* Exiting removes the environment first, and then the streams. */
static bool
read_process(pid_t pid, struct proctab_process *p)
{
	bool whole;

	if (!traits_read(pid, &p->traits))
		return false;
	whole = read_nohup(p);
	if (!streams_read(pid, STDIN_FILENO, &p->in) ||
	    !streams_read(pid, STDOUT_FILENO, &p->out) ||
	    !streams_read(pid, STDERR_FILENO, &p->err))
		return false;
	if (!whole || p->err.kind < PROCTAB_NULL)
		p->traits.exiting = traits_is_exiting(pid);
	return true;
}

/* The entry of PID, which is read if it is new; or NULL. */
static struct proctab_process *
entry_of(pid_t pid)
{
	size_t place = proctab_place(&snapshot, pid);
	struct proctab_process *p = snapshot.processes + place;

	if (place < snapshot.count)
		return p;
	if (place == PROCTAB_MAX)
		return NULL;
	*p = (struct proctab_process){ .examined = false };
	if (!read_process(pid, p))
		return NULL;
	snapshot.count++;
	return p;
}

void
reader_add(pid_t pid)
{
	entry_of(pid);
}

void
reader_examine(const struct reader *r, pid_t pid)
{
	struct proctab_process *p = entry_of(pid);

	if (p == NULL)
		return;
	p->examined = true;
	p->job_input = streams_compare(p, r->input);
	p->leaderless = r->finds_leaders && getpgid(p->traits.group) == -1;
	if ((p->traits.forked || p->traits.opaque) && p->traits.group == pid) {
		p->command = title_of_keeper(pid);
		p->keeper = p->command != -1;
	}
}

bool
reader_is_bash_or_zsh(pid_t pid)
{
	char path[256];
	const char *name;

	proc_link(PROC_PATH("%d/exe", pid), path, sizeof(path));
	name = strrchr(path, '/');
	return name != NULL && (strncmp(name, "/bash", strlen("/bash")) == 0 ||
				   strncmp(name, "/zsh", strlen("/zsh")) == 0);
}

static bool
is_holder(const struct reader *r, pid_t pid)
{
	return r->is_holder != NULL && r->is_holder(r->arg, pid);
}

static void
read_child(const struct reader *r, struct proctab_process *parent, pid_t pid)
{
	const struct streams_reference input = { parent->traits.pid,
		STDIN_FILENO, parent->in };
	struct proctab_process *p = entry_of(pid);

	if (p == NULL || p->compared)
		return;
	p->bash_or_zsh = reader_is_bash_or_zsh(pid);
	p->input = streams_compare(p, input);
	p->closed_lock = parent->holder && !is_holder(r, pid);
	p->compared = streams_read_capture(&pipes, p, parent, &p->captured) &&
		      streams_read_capture(&pipes, parent, p, &p->filter);
}

/* This file needs the right to trace PID, so it is often hidden. */
static pid_t
read_awaited(pid_t pid)
{
	pid_t awaited = 0;
	char text[64], *arguments;
	long number;

	proc_read(PROC_PATH("%d/syscall", pid), text, sizeof(text));
	number = strtol(text, &arguments, 10);
	if (arguments == text || number < 0)
		return -1;
#ifdef SYS_wait4
	if (number == SYS_wait4)
		awaited = (pid_t)strtoull(arguments, NULL, 16);
#endif
	return awaited > 0 ? awaited : 0;
}

/* Between two steps, a background process is the youngest child. */
static bool
has_changed(const struct proctab_process *p)
{
	pid_t youngest = 0;

	if (proc_sleep_of(p->traits.pid) != p->sleep)
		return true;
	proc_children(p->traits.pid, &youngest, 1);
	return youngest != p->children[0];
}

/*
 * The kernel lists all children to show the youngest, so this is done once for
 * all of them.  DEPTH counts the wrappers above.
 */
static void
read_parent(const struct reader *r, struct proctab_process *p, int depth)
{
	pid_t pid = p->traits.pid;
	struct proctab_process *first;
	size_t stages;

	p->listed = true;
	p->holder = is_holder(r, pid);
	p->bash_or_zsh = reader_is_bash_or_zsh(pid);
	p->sleep = proc_sleep_of(pid);
	p->child_count = proc_children(pid, p->children, PROCTAB_YOUNGEST);
	p->pipes.listed = false; /* those children may be newer */
	/* dash redirects its own streams for each step. */
	p->changed = !read_process(pid, p);
	/* A shell always waits for any child. */
	if (p->sleep == PROC_AWAITS_CHILD && p->child_count > 1 &&
	    !traits_is_shell(&p->traits))
		p->awaited = read_awaited(pid);
	for (size_t i = 0; i < p->child_count; i++) {
		read_child(r, p, p->children[i]);
		if (family_older_child(&snapshot, p) == p->children[i])
			break;
	}
	p->changed |= has_changed(p);
	stages = family_stages(&snapshot, p);
	first = stages > 0 ? entry_of(p->children[stages - 1]) : NULL;
	if (first != NULL && family_is_wrapper(first) && !first->listed &&
	    depth < FAMILY_WRAPPERS_MAX)
		read_parent(r, first, depth + 1);
}

void
reader_add_family(const struct reader *r, pid_t parent, pid_t child)
{
	struct proctab_process *p = entry_of(parent);

	if (p == NULL)
		return;
	if (!p->listed)
		read_parent(r, p, 0);
	read_child(r, p, child);
}
