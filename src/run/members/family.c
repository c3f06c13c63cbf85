/* SPDX-License-Identifier: MIT */
#include "run/members/family.h"

#include <string.h>

size_t
family_stages(const struct proctab *s, const struct proctab_process *parent)
{
	for (size_t i = 1; i < parent->child_count; i++) {
		const struct proctab_process *reader =
		    proctab_find(s, parent->children[i - 1]);
		const struct proctab_process *writer =
		    proctab_find(s, parent->children[i]);

		if (reader == NULL || writer == NULL ||
		    (!proctab_is_piped(writer->out, reader->in) &&
			!proctab_is_piped(writer->err, reader->in)))
			return i;
	}
	return parent->child_count;
}

/* A shell does not wait for its log filter, as in "exec > >(tee log)". */
pid_t
family_older_child(
    const struct proctab *s, const struct proctab_process *parent)
{
	for (size_t i = family_stages(s, parent); i < parent->child_count;
	     i++) {
		const struct proctab_process *p =
		    proctab_find(s, parent->children[i]);

		if (p == NULL || !p->filter)
			return parent->children[i];
	}
	return 0;
}

bool
family_is_wrapper(const struct proctab_process *p)
{
	return p->traits.forked || traits_is_timeout(&p->traits);
}

/* Returns false if it is unknown, or a wrapper is between two commands. */
static bool
find_program(
    const struct proctab *s, pid_t pid, struct starter_program *program)
{
	for (int depth = 0;; depth++) {
		const struct proctab_process *p = proctab_find(s, pid);

		if (p == NULL)
			return false;
		program->pid = pid;
		memcpy(program->name, p->traits.name, sizeof(program->name));
		if (!family_is_wrapper(p) || depth == FAMILY_WRAPPERS_MAX)
			return true;
		if (!p->listed)
			return false;
		if (p->child_count == 0)
			return p->traits.asleep &&
			       p->sleep != PROC_AWAITS_CHILD;
		pid = p->children[family_stages(s, p) - 1];
	}
}

static bool
is_redirected(struct proctab_stream own, struct proctab_stream parent)
{
	return own.kind >= PROCTAB_NULL && parent.kind >= PROCTAB_NULL &&
	       (own.kind == PROCTAB_NULL || own.id != parent.id);
}

static bool
gather_child(const struct proctab *s, const struct proctab_process *parent,
    pid_t pid, struct starter_process *child)
{
	const struct proctab_process *p = proctab_find(s, pid);

	*child = (struct starter_process){ .traits.pid = pid };
	if (p == NULL || !p->compared)
		return false;
	*child = (struct starter_process){ .traits = p->traits,
		.bash_or_zsh = p->bash_or_zsh,
		.input = p->input,
		.nohup = p->nohup,
		.hidden = p->out.kind == PROCTAB_HIDDEN ||
			  parent->out.kind == PROCTAB_HIDDEN,
		.redirected = is_redirected(p->out, parent->out),
		.captured = p->captured };
	child->piped = child->redirected && p->out.kind == PROCTAB_PIPE;
	/* ssh(1) closes its descriptors by itself. */
	child->closed_lock = p->closed_lock && !child->hidden &&
			     strcmp(p->traits.name, "ssh") != 0;
	return true;
}

/* Whether the youngest pipeline may go on with a stage that is unknown. */
static bool
is_pipeline_cut(const struct proctab *s, const struct proctab_process *parent,
    size_t stages)
{
	const struct proctab_process *first, *next;

	if (stages == parent->child_count)
		return false;
	first = proctab_find(s, parent->children[stages - 1]);
	next = proctab_find(s, parent->children[stages]);
	return first->in.kind == PROCTAB_PIPE &&
	       first->in.id != parent->in.id &&
	       (next == NULL || next->out.kind == PROCTAB_HIDDEN);
}

bool
family_gather(const struct proctab *s, pid_t parent_pid, pid_t child,
    struct starter_facts *f)
{
	const struct proctab_process *parent = proctab_find(s, parent_pid);
	size_t stages;
	pid_t first;

	*f = (struct starter_facts){ .sleep = PROC_AWAITS_UNKNOWN };
	if (parent == NULL || !parent->listed)
		return false;
	f->parent.traits = parent->traits;
	f->parent.bash_or_zsh = parent->bash_or_zsh;
	if (!gather_child(s, parent, child, &f->child) || parent->changed)
		return false;
	f->sleep = parent->sleep;
	f->unlisted = parent->child_count == 0;
	if (f->unlisted)
		return true;
	if (f->child.traits.session == child)
		f->awaited = parent->awaited;
	stages = family_stages(s, parent);
	for (size_t i = 0; i < stages; i++)
		f->youngest |= parent->children[i] == child;
	if (f->youngest) {
		gather_child(
		    s, parent, family_older_child(s, parent), &f->sibling);
		return true;
	}
	first = parent->children[stages - 1];
	return gather_child(s, parent, first, &f->sibling) &&
	       !is_pipeline_cut(s, parent, stages) &&
	       find_program(s, first, &f->program);
}
