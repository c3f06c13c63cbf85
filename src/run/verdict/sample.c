/* SPDX-License-Identifier: MIT */
#include "run/verdict/sample.h"

#include <sys/resource.h>
#include <unistd.h>

#include "base/deadline.h"
#include "base/proc.h"

static bool
read_process(struct sample_script w, pid_t pid, struct inference_process *p)
{
	struct traits t, own;

	if (!traits_read(pid, &t) || !traits_read(getpid(), &own))
		return false;
	*p = (struct inference_process){ .traits = t,
		.newly_ignored = t.ignored & ~own.ignored,
		.input = traits_input(pid, own.pid, w.input),
		.nicer = getpriority(PRIO_PROCESS, (id_t)pid) -
			 getpriority(PRIO_PROCESS, 0),
		.bash_or_zsh = traits_is_bash_or_zsh(pid),
		.waits = proc_sleep_of(pid) == PROC_AWAITS_CHILD,
		.reads_pipe = proc_pipe(pid, STDIN_FILENO) != 0,
		.null_input = w.input != -1 };
	return true;
}

/* PID is the main process, or a step with that WAITER. */
static void
add_children(
    struct sample *s, struct sample_script w, pid_t pid, pid_t waiter)
{
	pid_t all[SAMPLE_CHILDREN], awaited[SAMPLE_CHILDREN];
	size_t count = proc_children(pid, all, SAMPLE_CHILDREN - s->count);
	size_t stages = proc_awaited_children(pid, awaited, count);
	struct inference_process p;
	struct traits parent;

	if (count == 0 || !traits_read(pid, &parent))
		return;
	for (size_t i = 0; i < count; i++) {
		struct tree_process *process = &s->processes[s->count];
		struct inference_child *c = &s->children[s->count++];

		/* If the two lists differ, a step has just begun or ended. */
		*c = (struct inference_child){ .parent = pid,
			.waiter = waiter,
			.step = i < stages && awaited[i] == all[i] };
		if (i == 0 && proc_hides_fds(all[i])) /* as in $(sudo step) */
			c->step |= proc_reads_pipe(pid);
		tree_identify(all[i], process);
		if (!read_process(w, all[i], &p))
			continue;
		if (c->step && waiter == 0 && inference_has_background_sign(&p))
			c->waiter = pid;
		c->step |= moment_precedes(w.lineage->began, process) &&
			   inference_reads_to_end(&parent, &p.traits) &&
			   traits_is_captured(all[i], pid);
	}
}

void
sample_take(struct sample *s, struct sample_script w)
{
	const struct tree_process *script = w.process;
	static struct sample now; /* more than some stacks have */

	now.count = 0;
	now.taken = moment_at(deadline_now(), proc_newest());
	traits_read(script->pid, &now.main);
	add_children(&now, w, script->pid, 0);
	for (size_t i = 0; i < now.count; i++)
		if (now.children[i].step)
			add_children(&now, w, now.processes[i].pid,
			    now.children[i].waiter);
	/* A shell that runs may have forked a step, but not waited yet. */
	if (!now.main.asleep && s->taken.ticks != 0)
		now.taken = s->taken;
	/* A process that has died meanwhile showed no step. */
	if (tree_runs(script))
		*s = now;
}

/* For a filter, as in "exec > >(tee log)", its writer decides. */
static bool
is_filter(const struct tree *orphans, pid_t pid)
{
	uint64_t pipe = proc_pipe(pid, STDIN_FILENO);

	for (size_t i = 1; pipe != 0 && i < orphans->count; i++)
		if (proc_pipe(orphans->known[i].pid, STDOUT_FILENO) == pipe ||
		    proc_pipe(orphans->known[i].pid, STDERR_FILENO) == pipe)
			return true;
	return false;
}

static bool
has_new_step(const struct sample *s, struct sample_script w)
{
	static struct tree orphans; /* more than some stacks have */
	struct lineage recent = *w.lineage;
	struct inference_process p;

	recent.began = s->taken;
	tree_begin(&orphans, getpid());
	lineage_collect(&recent, &orphans, DEADLINE_NEVER, NULL, NULL);
	for (size_t i = 1; i < orphans.count; i++)
		if (tree_parent(&orphans, &orphans.known[i]) == NULL &&
		    read_process(w, orphans.known[i].pid, &p) &&
		    inference_is_foreground(&s->main, &p) &&
		    !is_filter(&orphans, p.traits.pid))
			return true;
	return false;
}

bool
sample_shows_interruption(
    struct sample *s, struct sample_script w, uint64_t group_signals)
{
	for (size_t i = 0; i < s->count; i++)
		s->children[i].alive = tree_lives(&s->processes[i]);
	return inference_can_stop(&s->main, group_signals) ||
	       inference_has_live_step(s->children, s->count) ||
	       (traits_is_shell(&s->main) && has_new_step(s, w));
}
