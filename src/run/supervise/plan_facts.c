/* SPDX-License-Identifier: MIT */
/* What can be read off a plan: the state of its lock, and its verdict. */
#include "run/supervise/plan.h"

#include <signal.h>
#include <sys/wait.h>

#include "base/error/status.h"

/* Longer than a failover with the servers' defaults. */
#define FAILOVER_TIME (60000 * DEADLINE_MS)

bool
plan_is_gone(enum plan_lock lock)
{
	return lock == PLAN_RESET || lock == PLAN_LOST;
}

bool
plan_is_worse(const struct plan *p, enum plan_lock lock)
{
	if (p->lock == PLAN_HELD)
		return lock != PLAN_HELD;
	return !plan_is_gone(p->lock) && plan_is_gone(lock);
}

bool
plan_is_outlived(const struct plan *p)
{
	return p->stage == PLAN_RUNNING && p->main_ending != ENDING_NONE;
}

bool
plan_is_handed_back(const struct plan *p)
{
	return p->stage == PLAN_RUNNING && p->release_at != 0;
}

bool
plan_keeper_failed(const struct plan *p)
{
	return p->cause == PLAN_KEEPER_DIED || p->cause == PLAN_KEEPER_STOPPED;
}

enum ending
plan_main_ending(const struct plan *p, struct ending_facts end)
{
	end.unwatched = !p->policy->foreground;
	end.advisory = p->policy->advisory;
	end.wait_all = p->policy->wait_all && p->release_at == 0;
	end.kill_all = p->policy->kill_all && p->release_at == 0;
	return ending_decide(&end);
}

enum ending
plan_interruption(const struct plan *p)
{
	return p->policy->wait_all || p->policy->kill_all ? ENDING_STOP_ALL
							  : ENDING_INTERRUPTED;
}

bool
plan_lingers(const struct plan *p)
{
	return p->stage == PLAN_LINGERING || p->returns_early;
}

/* What an interruption leaves is more likely to be work, and has no limit. */
bool
plan_limits_lingering(const struct plan *p)
{
	return p->policy->max_runtime > 0 && ending_is_own(p->main_ending) &&
	       p->cause == PLAN_NO_CAUSE;
}

bool
plan_has_lost(const struct plan *p)
{
	return p->lock != PLAN_HELD && p->result != PLAN_RESULT_FINAL;
}

int64_t
plan_persist_until(const struct plan *p, int64_t lease_end)
{
	int64_t until = p->ended + FAILOVER_TIME;

	if (p->policy->reports_late && p->shutdown_at == DEADLINE_NEVER)
		return until;
	if (plan_verdict(p).once || p->policy->movable)
		return deadline_min(until, lease_end);
	return 0;
}

/* The front follows take_over(), and the keeper the loss of its lease. */
enum ending
plan_last_ending(const struct plan *p, bool front)
{
	bool warn_only = p->policy->warn_only;

	if (p->stage >= PLAN_RELEASING || (warn_only && !p->policy->foreground))
		return ENDING_NORMAL;
	if (front)
		return plan_lingers(p) && !p->front ? ENDING_NORMAL
						    : ENDING_STOP_ALL;
	if (plan_is_handed_back(p) || p->stage == PLAN_LINGERING ||
	    ending_is_own(p->ending))
		return ENDING_NORMAL;
	return fate_spares_daemons(p->ending) ? p->ending : ENDING_STOP_ALL;
}

static void
judge_keeper_failure(const struct plan *p, struct plan_verdict *v)
{
	if (p->lock == PLAN_HELD && p->cause == PLAN_KEEPER_DIED)
		v->status = p->out_of_memory ? STATUS_OS : STATUS_INTERNAL;
	else
		v->status = p->ran ? STATUS_LOST : STATUS_UNAVAILABLE;
	if (p->started != 0 && p->policy->foreground)
		v->run_status = v->status;
	if (p->ran)
		v->outcome = PLAN_FAILED;
}

/*
 * cron ignores the exit status, so a message about it would be a new mail.  If
 * a plain line of --as-cron ends by itself with an ordinary failure, its status
 * is tolerated: the job has failed, but the pass adds no message and does not
 * fail.
 */
static bool
is_tolerated(const struct plan *p, const struct plan_verdict *v)
{
	bool ended_by_itself = v->outcome == PLAN_ENDED && !p->shut_down;
	bool not_run =
	    v->status == STATUS_NOEXEC || v->status == STATUS_NOTFOUND;
	bool killed = v->status > 128 && v->status < 128 + NSIG;

	return p->policy->tolerant && v->status > 0 && ended_by_itself &&
	       !not_run && !killed;
}

static void
judge_run(const struct plan *p, struct plan_verdict *v)
{
	/* netflock-files(7) has this status for the reset of a file lock. */
	bool terminated =
	    p->lock == PLAN_FILE_RESET && v->status == 128 + SIGTERM;

	v->outcome = p->cause == PLAN_TIMEOUT ? PLAN_TIMED_OUT : PLAN_ENDED;
	if (p->cause == PLAN_TIMEOUT)
		v->status = STATUS_TIMEOUT;
	v->run_status =
	    plan_has_lost(p) && v->status >= 0 ? STATUS_LOST : v->status;
	if (plan_has_lost(p) && !terminated) {
		v->outcome = PLAN_LOST_LOCK;
		v->status = STATUS_LOST;
	}
	v->tolerated = is_tolerated(p, v);
	v->once = p->policy->once && v->run_status == STATUS_OK;
}

struct plan_verdict
plan_verdict(const struct plan *p)
{
	int64_t ended = p->result != PLAN_RESULT_OPEN ? p->sent_at : p->ended;
	struct plan_verdict v = { .outcome = PLAN_NOT_STARTED,
		.status = ending_status(p->wstatus),
		.run_status = -1,
		.started = p->started,
		.ran_ms =
		    p->started != 0 ? (ended - p->started) / DEADLINE_MS : -1 };

	if (plan_keeper_failed(p))
		judge_keeper_failure(p, &v);
	else if (p->ran)
		judge_run(p, &v);
	if (v.outcome == PLAN_ENDED && WIFSIGNALED(p->wstatus))
		v.signal = WTERMSIG(p->wstatus);
	return v;
}
