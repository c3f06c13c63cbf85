/* SPDX-License-Identifier: MIT */
#include "run/members/sample.h"

#include <sys/resource.h>
#include <unistd.h>

#include "base/time/deadline.h"
#include "run/members/family.h"

static bool
read_process(const struct sample *s, const struct proctab *snapshot, pid_t pid,
    struct inference_process *p)
{
	const struct proctab_process *facts;
	struct traits own;

	reader_examine(&s->reader, pid);
	facts = proctab_find(snapshot, pid);
	if (facts == NULL || !traits_read(getpid(), &own))
		return false;
	*p = (struct inference_process){ .traits = facts->traits,
		.newly_ignored = facts->traits.ignored & ~own.ignored,
		.input = facts->job_input,
		.nicer = getpriority(PRIO_PROCESS, (id_t)pid) -
			 getpriority(PRIO_PROCESS, 0),
		.bash_or_zsh = reader_is_bash_or_zsh(pid),
		.waits = proc_sleep_of(pid) == PROC_AWAITS_CHILD,
		.reads_pipe = facts->in.kind == PROCTAB_PIPE,
		.null_input = s->reader.input.fd != -1 };
	return true;
}

/* PID is the main process, or a step with that WAITER. */
static void
add_children(
    const struct sample *s, struct sample_steps *now, pid_t pid, pid_t waiter)
{
	const struct proctab *snapshot = reader_begin();
	pid_t all[SAMPLE_CHILDREN];
	size_t count = proc_children(pid, all, SAMPLE_CHILDREN - now->count);

	for (size_t i = 0; i < count; i++)
		reader_add_family(&s->reader, pid, all[i]);
	for (size_t i = 0; i < count; i++) {
		struct tree_process *process = &now->processes[now->count];
		struct inference_child *c = &now->children[now->count++];
		struct inference_process p;
		struct starter_facts f;
		bool known = family_gather(snapshot, pid, all[i], &f);

		*c = (struct inference_child){ .parent = pid,
			.waiter = waiter,
			.step = known && starter_may_be_blocked(&f) };
		tree_identify(all[i], process);
		if (c->step && waiter == 0 &&
		    read_process(s, snapshot, all[i], &p) &&
		    inference_has_background_sign(&p))
			c->waiter = pid;
		c->step |= moment_precedes(s->lineage->began, process) &&
			   starter_reads_to_end(&f);
	}
}

void
sample_take(struct sample *s)
{
	static struct sample_steps now; /* more than some stacks have */

	now.count = 0;
	now.taken = moment_at(deadline_now(), proc_newest());
	traits_read(s->script->pid, &now.main);
	add_children(s, &now, s->script->pid, 0);
	for (size_t i = 0; i < now.count; i++)
		if (now.children[i].step)
			add_children(s, &now, now.processes[i].pid,
			    now.children[i].waiter);
	/* A shell that runs may have forked a step, but not waited yet. */
	if (!now.main.asleep && s->last.taken.ticks != 0)
		now.taken = s->last.taken;
	/* A process that has died meanwhile showed no step. */
	if (tree_state_of(s->script) == TREE_SEEN)
		s->last = now;
}

/* For a filter, as in "exec > >(tee log)", its writer decides. */
static bool
is_filter(const struct proctab *orphans, pid_t pid)
{
	const struct proctab_process *p = proctab_find(orphans, pid);

	for (size_t i = 0; i < orphans->count; i++)
		if (proctab_is_piped(p->in, orphans->processes[i].out) ||
		    proctab_is_piped(p->in, orphans->processes[i].err))
			return true;
	return false;
}

static bool
has_new_step(const struct sample *s)
{
	static struct tree orphans; /* more than some stacks have */
	const struct proctab *snapshot = reader_begin();
	struct lineage recent = *s->lineage;
	struct inference_process p;

	recent.began = s->last.taken;
	tree_begin(&orphans, getpid());
	lineage_collect(&recent, &orphans, DEADLINE_NEVER, NULL, NULL);
	/* The youngest come first, in case they do not all fit. */
	for (size_t i = orphans.count - 1; i > 0; i--)
		reader_add(orphans.known[i].pid);
	for (size_t i = 1; i < orphans.count; i++)
		if (tree_parent(&orphans, &orphans.known[i]) == NULL &&
		    read_process(s, snapshot, orphans.known[i].pid, &p) &&
		    inference_is_foreground(&s->last.main, &p) &&
		    !is_filter(snapshot, p.traits.pid))
			return true;
	return false;
}

bool
sample_shows_interruption(struct sample *s, uint64_t group_signals)
{
	struct sample_steps *last = &s->last;

	for (size_t i = 0; i < last->count; i++)
		last->children[i].alive = tree_lives(&last->processes[i]);
	return inference_can_stop(&last->main, group_signals) ||
	       inference_has_live_step(last->children, last->count) ||
	       (traits_is_shell(&last->main) && has_new_step(s));
}
