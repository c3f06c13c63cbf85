/* SPDX-License-Identifier: MIT */
#include "replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/time/deadline.h"

#define SESSION 50
#define SECOND (1000 * DEADLINE_MS)

struct replay
replay_begin(const char *const *scene)
{
	return (struct replay){ .line = scene,
		.notes.job = { .running = true, .wstatus = -1 },
		.notes.output = 1,
		.job = { .now = 100 * SECOND,
		    .main = REPLAY_MAIN,
		    .session = SESSION,
		    .group = SESSION,
		    .state = TREE_SEEN,
		    .wstatus = -1 } };
}

/* PARENT is NULL for the main process, and for an orphan. */
static struct replay_process *
start_process(
    struct replay *r, const char *name, const struct replay_process *parent)
{
	const struct proctab_process job = { .traits = { .session = SESSION,
						 .group = SESSION },
		.in.kind = PROCTAB_NULL,
		.out = { PROCTAB_FILE, 1 },
		.holder = r->notes.job.descriptor };
	const struct proctab_process *from =
	    parent != NULL ? &parent->facts : &job;
	pid_t pid = REPLAY_MAIN + (pid_t)r->count;
	struct replay_process *p;

	if (r->count == REPLAY_PROCESSES)
		abort();
	p = &r->all[r->count++];
	p->node = (struct tree_process){ .pid = pid,
		.home = SESSION,
		.started = moment_at(r->job.now - SECOND / 2, 0).ticks };
	p->facts =
	    (struct proctab_process){ .traits = { .pid = pid,
					  .session = from->traits.session,
					  .group = from->traits.group,
					  .ignored = from->traits.ignored,
					  .foreground = -1,
					  .stack = pid },
		    .in = from->in,
		    .out = from->out,
		    .err = job.out,
		    .nohup = from->nohup,
		    .job_input = from->job_input,
		    .holder = from->holder,
		    .examined = true,
		    .compared = true,
		    .listed = true };
	snprintf(p->facts.traits.name, PROC_NAME_SIZE, "%s", name);
	return p;
}

static struct replay_process *
read_process(struct replay *r, char *line, struct replay_process *parent)
{
	char *rest, *word = strtok_r(line, " ", &rest);
	struct replay_process *p = words_find(r, word);

	if (p == NULL)
		p = start_process(r, word, parent);
	p->present = p->facts.traits.asleep = true;
	p->verdict = p->outside = -1;
	p->facts.sleep = PROC_AWAITS_OTHER;
	p->facts.child_count = 0;
	p->facts.awaited = 0;
	while ((word = strtok_r(NULL, " ", &rest)) != NULL)
		words_describe(r, p, word);
	p->node.parent = parent != NULL ? parent->node.pid : 1;
	p->node.session = p->facts.traits.session;
	if (parent != NULL) {
		pid_t *children = parent->facts.children;

		memmove(children + 1, children,
		    parent->facts.child_count++ * sizeof(*children));
		children[0] = p->node.pid;
		p->facts.closed_lock = parent->facts.holder && !p->facts.holder;
		p->node.home = parent->node.home;
	}
	if (p->facts.holder)
		p->node.home = p->node.session;
	return p;
}

bool
replay_next(struct replay *r, struct proctab *s)
{
	struct replay_process *above[REPLAY_PROCESSES] = { NULL };
	char line[128], *rest, *word;

	if (*r->line == NULL)
		return false;
	r->job.now += SECOND;
	snprintf(line, sizeof(line), "%s", *r->line++);
	strtok_r(line, " ", &rest);
	while ((word = strtok_r(NULL, " ", &rest)) != NULL)
		words_describe_job(r, word);
	for (size_t i = 0; i < r->count; i++)
		r->all[i].present = false;
	for (; *r->line != NULL && **r->line != '-'; r->line++) {
		size_t depth = strspn(*r->line, " ") / 2;

		snprintf(line, sizeof(line), "%s", *r->line);
		above[depth + 1] = read_process(r, line, above[depth]);
	}
	s->job = r->job;
	s->count = 0;
	for (size_t i = 0; i < r->count; i++)
		if (r->all[i].present) {
			struct proctab_process *p = &s->processes[s->count++];

			*p = r->all[i].facts;
			/* "sleep#2" is another process of that program. */
			p->traits.name[strcspn(p->traits.name, "#")] = '\0';
		}
	return true;
}

void
replay_judge(struct replay *r, struct proctab *s)
{
	static struct tree t;

	memset(&t.slots[REPLAY_MAIN], 0, REPLAY_PROCESSES * sizeof(*t.slots));
	s->first = t.count = 1;
	for (size_t i = 0; i < r->count; i++)
		if (r->all[i].present)
			tree_add(&t, &r->all[i].node);
	s->end = t.count;
	job_notes_begin(&r->notes, s);
	verdict_judge(&r->notes, &t, s);
	job_notes_confirm(&r->notes, s, true);
	for (size_t i = 1; i < t.count; i++)
		r->all[t.known[i].pid - REPLAY_MAIN].node = t.known[i];
}
