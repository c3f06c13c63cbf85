/* SPDX-License-Identifier: MIT */
#include "run/workload/inference.h"

#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/deadline.h"
#include "base/proc.h"
#include "base/signal_names.h"
#include "run/workload/workload.h"

/* For "&", zsh leaves the input alone, but adds this to the nice value. */
#define ZSH_NICE 5

static enum traits_input
input_of(const struct workload *w, const struct traits *t)
{
	return traits_input(t->pid, getpid(), w->input);
}

/* netflock was a foreground command of the script, so it is the reference. */
static bool
newly_ignores(const struct traits *t, int number)
{
	struct sigaction own = { .sa_handler = SIG_DFL };

	sigaction(number, NULL, &own);
	return (t->ignored & SIGNAL_BIT(number)) != 0 &&
	       own.sa_handler != SIG_IGN;
}

/*
 * One sign suffices.  starter.c needs more, and a living parent to compare
 * with, because its answer decides what is killed.
 */
static bool
has_background_sign(const struct workload *w, const struct traits *t)
{
	int nicer = getpriority(PRIO_PROCESS, (id_t)t->pid) -
		    getpriority(PRIO_PROCESS, 0);

	return input_of(w, t) == TRAITS_NULL_READ || nicer == ZSH_NICE ||
	       newly_ignores(t, SIGINT) ||
	       (newly_ignores(t, SIGQUIT) && !traits_is_bash_or_zsh(t->pid));
}

/* A launcher that is no shell may read the first words of its daemon. */
static bool
is_read_by(const struct traits *child, const struct traits *parent)
{
	return (traits_is_shell(parent) || child->session == parent->session) &&
	       traits_is_captured(child->pid, parent->pid);
}

/* STEP is one of the children in IN, or stands for the main process. */
static void
add_children(struct inference *in, const struct workload *w,
    const struct inference_child *step)
{
	pid_t pid = step->process.pid;
	pid_t all[INFERENCE_CHILDREN], awaited[INFERENCE_CHILDREN];
	size_t count = proc_children(pid, all, INFERENCE_CHILDREN - in->count);
	size_t stages = proc_awaited_children(pid, awaited, count);
	struct traits parent, t;

	if (count == 0 || !traits_read(pid, &parent))
		return;
	for (size_t i = 0; i < count; i++) {
		struct inference_child *c = &in->children[in->count++];

		/* If the two lists differ, a step has just begun or ended. */
		c->step = i < stages && awaited[i] == all[i];
		if (i == 0 && proc_hides_fds(all[i])) /* as in $(sudo step) */
			c->step |= proc_reads_pipe(pid);
		c->waiter = step->waiter;
		tree_identify(all[i], &c->process);
		c->process.parent = pid; /* also if it is hidden or gone */
		if (!traits_read(all[i], &t))
			continue;
		if (c->step && c->waiter == 0 && has_background_sign(w, &t))
			c->waiter = pid;
		c->step |= moment_precedes(w->lineage.began, &c->process) &&
			   is_read_by(&t, &parent);
	}
}

void
inference_sample(struct inference *in, const struct workload *w)
{
	const struct inference_child root = { .process = w->observer.process };
	static struct inference now; /* more than some stacks have */

	now.count = 0;
	now.sampled = moment_at(deadline_now(), proc_newest());
	traits_read(root.process.pid, &now.main);
	add_children(&now, w, &root);
	for (size_t i = 0; i < now.count; i++)
		if (now.children[i].step)
			add_children(&now, w, &now.children[i]);
	/* A shell that runs may have forked a step, but not waited yet. */
	if (!now.main.asleep && in->sampled.ticks != 0)
		now.sampled = in->sampled;
	/* A process that has died meanwhile showed no step. */
	if (tree_runs(&root.process))
		*in = now;
}

static bool
may_have_awaited_other(const struct inference *in, pid_t waiter)
{
	for (size_t i = 0; i < in->count; i++)
		if (in->children[i].process.parent == waiter &&
		    !in->children[i].step &&
		    !tree_lives(&in->children[i].process))
			return true;
	return false;
}

/* Whether T, an orphan, looks like a foreground command of the script. */
static bool
is_foreground(const struct inference *in, const struct workload *w,
    const struct traits *t)
{
	if (t->session != in->main.session || has_background_sign(w, t) ||
	    newly_ignores(t, SIGHUP))
		return false;
	/* A subshell and timeout(1) wait, but a new daemon does not. */
	if ((t->forked || t->group != in->main.group) &&
	    proc_sleep_of(t->pid) != PROC_AWAITS_CHILD)
		return false;
	if (w->input == -1 || input_of(w, t) == TRAITS_INHERITED ||
	    proc_pipe(t->pid, STDIN_FILENO) != 0)
		return true;
	/* Without kcmp(2), its signals would have had to show the "&". */
	return !t->forked && (t->ignored & SIGNAL_BIT(SIGINT)) == 0;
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
has_new_step(const struct inference *in, const struct workload *w)
{
	static struct tree orphans; /* more than some stacks have */
	struct lineage recent = w->lineage;
	struct traits t;

	recent.began = in->sampled;
	tree_begin(&orphans, getpid());
	lineage_collect(&recent, &orphans, DEADLINE_NEVER, NULL, NULL);
	for (size_t i = 1; i < orphans.count; i++)
		if (tree_parent(&orphans, &orphans.known[i]) == NULL &&
		    traits_read(orphans.known[i].pid, &t) &&
		    is_foreground(in, w, &t) && !is_filter(&orphans, t.pid))
			return true;
	return false;
}

/* Whether one of SIGNALS to its process group can have stopped SCRIPT. */
static bool
can_stop(const struct traits *script, uint64_t signals)
{
	/* Under "ssh -t", this group also gets a HUP after a normal end. */
	if (script->group == script->session)
		signals &= ~SIGNAL_BIT(SIGHUP);
	return (signals & ~script->ignored) != 0 &&
	       !traits_is_interactive_shell(script);
}

bool
inference_is_interrupted(const struct inference *in, const struct workload *w,
    uint64_t group_signals)
{
	if (can_stop(&in->main, group_signals))
		return true;
	for (size_t i = 0; i < in->count; i++) {
		const struct inference_child *c = &in->children[i];

		if (c->step && tree_lives(&c->process) &&
		    !may_have_awaited_other(in, c->waiter))
			return true;
	}
	return traits_is_shell(&in->main) && has_new_step(in, w);
}
