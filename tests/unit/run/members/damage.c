/* SPDX-License-Identifier: MIT */
/* The ways in which the reader can fail to learn a fact. */
#include "replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

size_t
damage_random(size_t limit)
{
	static unsigned short state[3];
	static bool seeded;

	if (!seeded) {
		const char *text = getenv("TEST_SEED");
		unsigned long seed = text != NULL ? strtoul(text, NULL, 10) : 1;

		state[1] = (unsigned short)seed;
		state[2] = (unsigned short)(seed >> 16);
		seeded = true;
	}
	return ((size_t)nrand48(state) >> 8) % limit;
}

/* What only its own user can read of P, and what is compared with that. */
static void
hide(struct proctab *s, struct proctab_process *p)
{
	p->in = p->out = p->err =
	    (struct proctab_stream){ .kind = PROCTAB_HIDDEN };
	p->input = p->job_input = TRAITS_UNKNOWN;
	p->captured = p->bash_or_zsh = false;
	p->sleep = PROC_AWAITS_UNKNOWN;
	p->traits.stack = 0;
	for (size_t i = 0; i < p->child_count; i++) {
		struct proctab_process *child =
		    &s->processes[proctab_place(s, p->children[i])];

		child->input = TRAITS_UNKNOWN;
		child->captured = child->closed_lock = false;
	}
}

static const char *
damage_process(struct replay *r, struct proctab *s, struct proctab_process *p)
{
	switch (damage_random(11)) {
	case 0:
		/* After an interruption, it can also be gone before the walk.
		 */
		if (r->job.state == TREE_GONE && damage_random(2) == 0)
			r->all[p->traits.pid - REPLAY_MAIN].present = false;
		*p = s->processes[--s->count];
		return "has vanished";
	case 1:
		p->traits.exiting = true;
		return "exits";
	case 2:
		s->count = (size_t)(p - s->processes);
		return "and the rest are beyond the deadline";
	case 3:
		if (r->hidden != 0)
			return "stays as it is";
		r->hidden = p->traits.stack;
		return "and its forks are hidden from now on";
	case 4:
		if (p->in.kind == PROCTAB_NULL)
			p->input = p->job_input = TRAITS_UNKNOWN;
		return "has no kcmp";
	case 5:
		p->sleep = PROC_AWAITS_UNKNOWN;
		return "has no wchan";
	case 6:
		p->awaited = p->awaited != 0 ? -1 : 0;
		return "has no syscall file";
	case 7:
		p->child_count = 0;
		return "has no list of children";
	case 8:
		p->compared = p->captured = false;
		return "was not compared with its parent";
	case 9:
		p->changed = true;
		return "has a changing family";
	default:
		s->job.state = TREE_UNSURE;
		s->job.wstatus = -1;
		return "is in a job whose state is unknown";
	}
}

void
damage_as_gvisor(struct replay *r, struct proctab *s, char *log, size_t size)
{
	(void)r;
	snprintf(log, size, " [all is as gVisor shows it]");
	s->job.newest = 0;
	for (size_t i = 0; i < s->count; i++) {
		struct proctab_process *p = &s->processes[i];

		p->traits.ignored = p->traits.caught = p->traits.blocked = 0;
		p->traits.stack = p->traits.foreground = p->awaited = 0;
		p->traits.forked = p->closed_lock = false;
		p->traits.opaque = true;
		p->sleep = PROC_AWAITS_UNKNOWN;
	}
}

void
damage_snapshot(struct replay *r, struct proctab *s, char *log, size_t size)
{
	snprintf(log + strlen(log), size - strlen(log), " --");
	for (size_t n = damage_random(4); n > 0 && s->count > 0; n--) {
		struct proctab_process *p =
		    &s->processes[damage_random(s->count)];
		struct traits victim = p->traits;

		snprintf(log + strlen(log), size - strlen(log), " [%s %s]",
		    victim.name, damage_process(r, s, p));
	}
	for (size_t i = 0; r->hidden != 0 && i < s->count; i++)
		if (s->processes[i].traits.stack == r->hidden)
			hide(s, &s->processes[i]);
}
