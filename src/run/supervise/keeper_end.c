/* SPDX-License-Identifier: MIT */
/*
 * The end of a job's main process: the keeper gathers the facts for
 * interrupt_decide(), and carries out the decision.
 */
#include <signal.h>

#include "run/supervise/interrupt.h"
#include "run/job.h"
#include "run/supervise/keeper_inner.h"

/* How long a daemon that a signal handler starts may take to call setsid(2). */
#define DETACH_TIME (200 * DEADLINE_MS)

/* Whether the main process is one whose parent has reported its status. */
static bool
is_reported(const struct workload *w)
{
	return w->kind->adopted ||
	       (w->wstatus != -1 &&
		   w->known->leader == w->observer.process.pid);
}

static enum interrupt_action
decide(const struct keeper *k)
{
	const struct workload *w = k->work;
	struct interrupt_facts facts = {
		.wstatus =
		    is_reported(w) ? w->wstatus : observer_status(&w->observer),
		.received = atomic_load(&k->page->received),
		.forwarded = atomic_load(&k->page->forwarded),
		.unwatched = !w->kind->foreground,
		.wait_all = k->job->wait_all,
		.kill_all = k->job->kill_all,
	};
	enum interrupt_action action;

	/* It has closed the descriptor, or never relied on the lock. */
	if (facts.wstatus == OBSERVER_RUNNING || !atomic_load(&k->page->begun))
		return INTERRUPT_LEAVE;
	/* flock has no handlers, so only a signal keeps it from reporting. */
	if (w->waiter.pid != 0 && w->wstatus == -1 && !tree_runs(&w->waiter))
		facts.received |= INTERRUPT_BIT(SIGTERM);
	action = interrupt_decide(&facts);
	/* An inference is a reason to keep the lock, but not to kill. */
	if (action == INTERRUPT_LEAVE && facts.wstatus == -1 &&
	    observer_step_survives(&w->observer))
		return INTERRUPT_WAIT;
	return action;
}

static void
carry_out(struct keeper *k, enum interrupt_action action)
{
	struct workload *w = k->work;

	if (action == INTERRUPT_LEAVE) {
		if (!w->empty)
			keeper_say(k, MESSAGE_NOTE,
			    "the command ended and left processes behind; they "
			    "run without the lock");
		k->stage = ENDED;
		return;
	}
	workload_begin_stop(w);
	w->spare_daemons = action == INTERRUPT_STOP_SESSION ||
			   action == INTERRUPT_WAIT_SESSION;
	w->kind->reap(w);
	if (w->empty) {
		k->stage = ENDED;
	} else if (action == INTERRUPT_STOP_ALL ||
		   action == INTERRUPT_STOP_SESSION) {
		keeper_say(k, MESSAGE_NOTE,
		    "stopping the processes that the %s left behind",
		    w->kind->noun);
		k->stop_at = DEADLINE_NEVER; /* the status is settled */
		k->stop_rest_at =
		    deadline_now() + (w->spare_daemons ? DETACH_TIME : 0);
	}
}

void
keeper_end(struct keeper *k)
{
	const struct workload *w = k->work;
	enum interrupt_action action;

	k->stage = DRAINING;
	if (k->job->link != -1)
		keeper_hear_link(k);
	if (k->stage == ENDED || (w->empty && w->kind->adopted))
		return;
	action = decide(k);
	if (!w->kind->foreground || action == INTERRUPT_STOP_ALL) {
		carry_out(k, action);
		return;
	}
	/*
	 * A signal to the process group can end the command before the front
	 * has read its own copy, which is pending by now.  SIGCHLD wakes it.
	 */
	atomic_store(&k->page->sync, KEEPER_SYNC_REQUESTED);
	signals_tell_parent(k->page->front, SIGCHLD);
}

void
keeper_end_if_synced(struct keeper *k)
{
	int done = KEEPER_SYNC_DONE;

	if (k->stage == DRAINING &&
	    atomic_compare_exchange_strong(
		&k->page->sync, &done, KEEPER_SYNC_NONE))
		carry_out(k, decide(k));
}
