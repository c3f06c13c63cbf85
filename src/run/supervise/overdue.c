/* SPDX-License-Identifier: MIT */
#include "run/supervise/overdue.h"

static int64_t
after(int64_t at, int64_t time)
{
	return at == DEADLINE_NEVER ? at : at + time;
}

static int64_t
later(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

int64_t
overdue_limit_at(const struct plan *front, const struct plan_event *event)
{
	const struct plan *k = &event->keeper;
	int64_t limit = k->policy->max_runtime;

	if (k->stage == PLAN_STARTING)
		return limit > 0 ? front->started + limit : DEADLINE_NEVER;
	return k->cause == PLAN_NO_CAUSE ? k->due : DEADLINE_NEVER;
}

/* When the keeper owes the job KILL, other than for the end of the lease. */
static int64_t
kill_due_at(const struct plan *front, const struct plan_event *e)
{
	const struct plan *k = &e->keeper;
	int64_t at = k->kill_at;
	int64_t stop_at =
	    k->stage == PLAN_STARTING ? overdue_limit_at(front, e) : k->due;

	if (k->stage >= PLAN_KILLING)
		return k->due;
	if (plan_is_worse(k, front->lock))
		at = deadline_min(at, front->kill_at);
	at = deadline_min(at, after(stop_at, k->policy->stop_timeout));
	return deadline_min(
	    at, after(front->shutdown_at, k->policy->shutdown_grace));
}

/* When the end of the job needs the release, or KILL for what is left. */
static int64_t
end_due_at(const struct plan *front, const struct plan_event *e)
{
	enum ending ending;

	if (front->returned || e->keeper.stage >= PLAN_RELEASING)
		return 0;
	if (!e->ended || (e->keeper.stage == PLAN_LINGERING && !e->empty))
		return DEADLINE_NEVER;
	ending = plan_main_ending(front, e->end);
	if (e->empty ||
	    (ending == ENDING_NORMAL && e->keeper.cause == PLAN_NO_CAUSE))
		return front->ended + PLAN_PATIENCE; /* it reads its signals */
	if (ending == ENDING_INTERRUPTED || ending == ENDING_STOP_ALL)
		return front->ended + front->policy->stop_timeout;
	return DEADLINE_NEVER;
}

/*
 * The end of the lease does not wait for a slow keeper to begin killing.  It
 * stops nothing of a job that lingers.
 */
static int64_t
lease_due_at(const struct plan_event *e)
{
	const struct plan *k = &e->keeper;

	if (k->policy->warn_only || k->stage >= PLAN_KILLING ||
	    k->stage == PLAN_LINGERING)
		return DEADLINE_NEVER;
	return e->lease.end - (e->lease.end - e->lease.kill_at) / 2;
}

/* Often enough to learn of a stop before its KILL is due. */
static int64_t
look_interval(const struct plan_policy *policy)
{
	int64_t grace =
	    deadline_min(policy->terms.kill_after, policy->stop_timeout);

	return deadline_min(later(grace, PLAN_PATIENCE), PLAN_KEEPER_TIME);
}

/* The front could kill no faster than a keeper that is only slow. */
struct overdue_times
overdue_times(const struct plan *front, const struct plan_event *e, int64_t now)
{
	const struct plan_policy *policy = front->policy;
	const struct plan *k = &e->keeper;
	/* A keeper is blocked if two looks this far apart have found it so. */
	int64_t apart =
	    deadline_min(policy->terms.slack / 2, PLAN_PATIENCE) / 2;
	int64_t blocked = e->blocked_at != 0 ? e->blocked_at : DEADLINE_NEVER;
	int64_t hung = after(blocked, PLAN_KEEPER_TIME);
	int64_t kill_at =
	    k->stage < PLAN_RELEASING ? kill_due_at(front, e) : DEADLINE_NEVER;
	/* A new keeper would begin the grace of that loss anew. */
	bool missed_loss = plan_is_gone(front->lock) &&
			   !plan_is_gone(k->lock) && !policy->warn_only;
	bool may_replace = !policy->foreground && !front->replaced_hung &&
			   e->ended && k->stage < PLAN_KILLING &&
			   !front->returned && !missed_loss;
	struct overdue_times t = {
		.take_over_at = deadline_min(lease_due_at(e),
		    deadline_min(after(later(blocked, kill_at), apart),
			may_replace ? DEADLINE_NEVER
				    : later(hung, end_due_at(front, e)))),
		.replace_at = may_replace ? hung : DEADLINE_NEVER,
		.look_at = now < kill_at ? deadline_min(kill_at,
					       now + look_interval(policy))
					 : now + 2 * apart,
	};

	/* One that will start nothing any more has time to report why. */
	if (k->stage == PLAN_STARTING && !e->executing)
		t.take_over_at =
		    later(t.take_over_at, front->since + PLAN_KEEPER_TIME);
	return t;
}
