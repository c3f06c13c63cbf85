/* SPDX-License-Identifier: MIT */
/*
 * When the front stops waiting for the keeper, and a preempted keeper for the
 * front (design.md: a hung keeper).  Either may hang while nothing is due.
 */
#include "run/supervise/plan.h"

static int64_t
later(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

/*
 * The slack can be shorter than PLAN_PATIENCE.  Half of it after TERM is due, a
 * supervisor has seen the loss.  Half of it after KILL is due, it has finished
 * killing, or has renewed the lease for the survivors.
 */
static int64_t
late_for(const struct plan_policy *policy, const struct plan_lease *lease,
    int64_t signal_at)
{
	if (policy->warn_only)
		return DEADLINE_NEVER;
	return signal_at + (lease->end - lease->kill_at) / 2;
}

static int64_t
lease_deadline(const struct plan_event *e)
{
	const struct plan *k = &e->keeper;
	bool term_is_past =
	    plan_is_gone(k->lock) || k->stage == PLAN_OUTLASTING;

	return late_for(k->policy, &e->lease,
	    term_is_past ? e->lease.kill_at : e->lease.term_at);
}

/* Whether the keeper has yet to act on a loss or a reset that stops the job. */
static bool
has_missed_loss(const struct plan *front, const struct plan *k)
{
	bool goes_on = k->policy->warn_only && plan_is_gone(front->lock);

	if (k->stage == PLAN_OFFERED && k->lock != PLAN_HELD)
		return true;
	return plan_is_worse(k, front->lock) && !goes_on;
}

int64_t
plan_time_to_terminate(const struct plan *k)
{
	bool is_urgent = k->cause != PLAN_INTERRUPTED || k->lock != PLAN_HELD;

	return is_urgent ? PLAN_PATIENCE : PLAN_KEEPER_TIME;
}

/*
 * A keeper that is searching the host for more processes to signal does not
 * hang, and the front could search no faster.  But it would miss a loss.
 */
static int64_t
hangs_since(const struct plan *front, const struct plan_event *e)
{
	if (has_missed_loss(front, &e->keeper))
		return e->keeper_due;
	return later(e->keeper_due, e->keeper_progress);
}

/* When the keeper has to send the next signal of a stop. */
static int64_t
stop_due_at(const struct plan *front, const struct plan_event *e)
{
	const struct plan *k = &e->keeper;
	int64_t limit = k->policy->max_runtime;

	if (has_missed_loss(front, k) || k->stage == PLAN_KILLING)
		return 0;
	if (k->terminating)
		return hangs_since(front, e) + plan_time_to_terminate(k);
	if (k->stage == PLAN_STARTING)
		return limit > 0 ? front->since + limit : DEADLINE_NEVER;
	if (k->stage == PLAN_STOPPING)
		return k->kill_at;
	return k->cause == PLAN_NO_CAUSE ? k->due : DEADLINE_NEVER;
}

/*
 * From when on the end of the job, or a shutdown, needs the keeper.  The lock
 * is safe then, and only the keeper can tell new daemons from steps, so it gets
 * more time.
 */
static int64_t
verdict_due_at(const struct plan *front, const struct plan_event *e)
{
	if (e->keeper.stage > PLAN_RUNNING || e->main_exited || front->returned)
		return 0;
	return front->shutdown_at;
}

int64_t
plan_overdue_at(const struct plan *front, const struct plan_event *event)
{
	const struct plan *k = &event->keeper;
	int64_t hung = hangs_since(front, event), stop, verdict;

	if (k->stage >= PLAN_RELEASING)
		return hung + PLAN_KEEPER_TIME;
	/* It will start nothing any more, but has time to report why. */
	if (k->stage == PLAN_STARTING && !event->executing)
		return later(
		    lease_deadline(event), front->since + PLAN_KEEPER_TIME);
	stop = later(stop_due_at(front, event), hung + PLAN_PATIENCE);
	verdict = later(verdict_due_at(front, event), hung + PLAN_KEEPER_TIME);
	return deadline_min(lease_deadline(event), deadline_min(stop, verdict));
}

int64_t
plan_front_overdue_at(const struct plan_policy *policy,
    const struct plan_lease *lease, int64_t progress)
{
	return later(
	    late_for(policy, lease, lease->kill_at), progress + PLAN_PATIENCE);
}
