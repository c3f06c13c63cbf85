/* SPDX-License-Identifier: MIT */
#include "run/members/inference.h"

#include <signal.h>

#include "base/os/signal_names.h"

/* For "&", zsh leaves the input alone, but adds this to the nice value. */
#define ZSH_NICE 5

bool
inference_can_stop(const struct traits *script, uint64_t signals)
{
	/* Under "ssh -t", this group also gets a HUP after a normal end. */
	if (script->group == script->session)
		signals &= ~SIGNAL_BIT(SIGHUP);
	return (signals & ~script->ignored) != 0 &&
	       !traits_is_interactive_shell(script);
}

static bool
newly_ignores(const struct inference_process *p, int number)
{
	return (p->newly_ignored & SIGNAL_BIT(number)) != 0;
}

/*
 * One sign suffices.  starter.c needs more, and a living parent to compare
 * with, because its answer decides what is killed.
 */
bool
inference_has_background_sign(const struct inference_process *p)
{
	return p->input == TRAITS_NULL_READ || p->nicer == ZSH_NICE ||
	       newly_ignores(p, SIGINT) ||
	       (newly_ignores(p, SIGQUIT) && !p->bash_or_zsh);
}

static bool
may_have_awaited_other(
    const struct inference_child *children, size_t count, pid_t waiter)
{
	for (size_t i = 0; i < count; i++)
		if (children[i].parent == waiter && !children[i].step &&
		    !children[i].alive)
			return true;
	return false;
}

bool
inference_has_live_step(const struct inference_child *children, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (children[i].step && children[i].alive &&
		    !may_have_awaited_other(
			children, count, children[i].waiter))
			return true;
	return false;
}

bool
inference_is_foreground(
    const struct traits *script, const struct inference_process *p)
{
	const struct traits *t = &p->traits;

	if (t->session != script->session || inference_has_background_sign(p) ||
	    newly_ignores(p, SIGHUP))
		return false;
	/* A subshell and timeout(1) wait, but a new daemon does not. */
	if ((t->forked || t->group != script->group) && !p->waits)
		return false;
	if (!p->null_input || p->input == TRAITS_INHERITED || p->reads_pipe)
		return true;
	/* Without kcmp(2), its signals would have had to show the "&". */
	return !t->forked && (t->ignored & SIGNAL_BIT(SIGINT)) == 0;
}
