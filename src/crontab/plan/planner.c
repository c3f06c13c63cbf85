/* SPDX-License-Identifier: MIT */
#include "crontab/plan/planner.h"

#include "crontab/parse/name.h"
#include "crontab/plan/host.h"

void
planner_find_due_times(
    struct planner *p, struct due_clock clock, const char *host)
{
	uint64_t seed = name_hash(host);

	for (size_t i = 0; i < p->file->count; i++) {
		const struct crontab_job *job = p->file->jobs[i];
		struct schedule schedule = crontab_schedule(job);

		p->jobs[i] = (struct planner_job){ .job = job,
			.due = due_find(&schedule, &job->settings->terms, clock,
			    name_hash(job->name) + seed),
			.duty = DUE_NONE };
	}
}

struct roster_request
planner_visit(const struct planner *p)
{
	struct roster_request q = { .operation = ROSTER_VISIT,
		.ms = host_ttl_ms(p->file),
		.latest_due = -1,
		.latest_retryable = -1 };

	for (size_t i = 0; i < p->file->count; i++) {
		const struct due *d = &p->jobs[i].due;

		if (due_is_timely(d) && d->time > q.latest_due)
			q.latest_due = d->time;
		if (d->terms->attempts > 1 && d->time > q.latest_retryable)
			q.latest_retryable = d->time;
	}
	return q;
}

bool
planner_needs_active_host(const struct planner *p, const struct roster *r)
{
	for (size_t i = 0; i < p->file->count; i++)
		if (due_needs_active_host(&p->jobs[i].due, r))
			return true;
	return false;
}

void
planner_set_role(struct planner *p, enum role_kind role, const struct roster *r)
{
	p->role = role;
	p->paused = r->pause.current;
	p->fleet.progress = r->progress;
	p->fleet.progress.dispatched &= role_is_claimed(r, p->minute);
	/* Only the roster knows which old failures are final. */
	if (role == ROLE_ISOLATED)
		p->fleet.progress.retry_from = INT64_MAX;
}

/*
 * With a variable of its own, a standby is never in sync.  It has nothing to do
 * if the active host runs the same commands at the same times, and needs no
 * help.
 */
static bool
is_idle_standby(const struct planner *p, const struct roster *r,
    const struct roster_host *self)
{
	const struct roster_host *active = roster_find(r, r->active);
	bool same_content = active != NULL && active->content == self->content;

	if (p->role != ROLE_STANDBY || !same_content || r->needs_names ||
	    r->has_extras)
		return false;
	for (size_t i = 0; i < p->file->count; i++)
		if (due_needs_answer(&p->jobs[i].due, DUE_BACKUP, &p->fleet))
			return false;
	return true;
}

bool
planner_assign_duties(
    struct planner *p, const struct roster *r, const struct roster_host *self)
{
	enum due_duty duty;

	if (p->role == ROLE_ISOLATED || r->in_sync)
		duty = p->role == ROLE_STANDBY ? DUE_BACKUP : DUE_OWN;
	else if (is_idle_standby(p, r, self))
		duty = DUE_NONE;
	else
		return false;
	for (size_t i = 0; i < p->file->count; i++)
		p->jobs[i].duty = duty;
	return true;
}

/*
 * The times that are watched must be those of the host that starts the job.  So
 * a standby defines only the jobs that the active host has neither by name nor
 * as counterparts, and runs store no definition.
 */
static enum roster_action
choose_action(const struct planner *p, const struct planner_job *j)
{
	if (j->duty != DUE_OWN)
		return ROSTER_ASK;
	/* Without a name, a dropped job may be another one's counterpart. */
	if (p->role == ROLE_ISOLATED)
		return j->job->named ? ROSTER_KEEP : ROSTER_ASK;
	return j->job->has_bad_line || p->file->incomplete ? ROSTER_AMEND
							   : ROSTER_REPLACE;
}

struct roster_job
planner_request(const struct planner *p, const struct planner_job *j)
{
	bool defines = p->defines && j->duty == DUE_OWN && j->due.time != -1;

	if (!defines && !due_needs_answer(&j->due, j->duty, &p->fleet))
		return (struct roster_job){ .state = ROSTER_DONE };
	return (struct roster_job){ .name = j->job->name,
		.action = choose_action(p, j),
		.schedule = j->job->schedule.data,
		.zone = j->job->zone,
		.due_ms = j->due.time,
		.grace_ms = j->due.terms->grace_ms,
		.attempts = j->due.terms->attempts,
		.state = ROSTER_UNKNOWN };
}

bool
planner_edit_was_late(const struct planner *p, int64_t now)
{
	int64_t last_full_minute = now - now % DUE_MINUTE - DUE_MINUTE;

	if (p->role != ROLE_ACTIVE || !p->defines || p->paused ||
	    last_full_minute <= p->minute)
		return false;
	for (size_t i = 0; i < p->file->count; i++) {
		const struct schedule s = crontab_schedule(p->jobs[i].job);

		if (s.text.len > 0 &&
		    schedule_latest(&s, last_full_minute) > p->minute)
			return true;
	}
	return false;
}

static bool
is_excluded(const struct planner *p, const struct planner_job *j)
{
	return j->has_rival && j->state != ROSTER_PAUSED &&
	       due_decide(&j->due, j->duty, &p->fleet, j->state) != DUE_NOTHING;
}

/* Add what only a former server knows (crontab/reload.h). */
static enum roster_state
known_state(const struct planner *p, const struct planner_job *j)
{
	if (j->state == ROSTER_UNCLAIMED && j->due.phase == DUE_GRACE &&
	    j->due.time <= p->former_minute)
		return ROSTER_DONE;
	return is_excluded(p, j) ? ROSTER_OPEN : j->state;
}

static bool
is_last_pass(const struct planner *p, const struct planner_job *j)
{
	const struct schedule schedule = crontab_schedule(j->job);

	return due_is_timely(&j->due) &&
	       due_expires(&j->due, &schedule, p->minute);
}

static struct planner_step
start_step(const struct planner *p, const struct planner_job *j,
    enum planner_action action)
{
	bool unclaimed = j->state == ROSTER_UNCLAIMED;
	bool first_attempt = unclaimed || j->state == ROSTER_UNKNOWN;

	return (struct planner_step){ .action = action,
		.first_attempt = first_attempt,
		.awaited = unclaimed && j->due.delay_ms == 0,
		.last_chance =
		    first_attempt && j->duty == DUE_OWN && is_last_pass(p, j),
		.checks_zones = true };
}

/* The job is another host's, or waits for its counterpart. */
static struct planner_step
step_without_duty(const struct planner *p, const struct planner_job *j)
{
	bool blocked = j->blocked && !p->paused;

	if (j->transfer_failed && due_is_timely(&j->due))
		return (struct planner_step){ .action = PLANNER_UNANSWERED };
	return (struct planner_step){ .action = blocked ? PLANNER_BLOCKED
							: PLANNER_NOTHING,
		.last_chance = blocked && is_last_pass(p, j),
		.checks_zones = j->due.phase == DUE_FIRST };
}

struct planner_step
planner_step(const struct planner *p, const struct planner_job *j)
{
	if (j->duty == DUE_NONE)
		return step_without_duty(p, j);
	if (j->due.phase == DUE_FIRST && is_excluded(p, j))
		return (struct planner_step){ .action = PLANNER_EXCLUDED };
	switch (due_decide(&j->due, j->duty, &p->fleet, known_state(p, j))) {
	case DUE_START:
		return start_step(p, j, PLANNER_START);
	case DUE_YIELD:
		return start_step(p, j, PLANNER_YIELD);
	case DUE_UNASKED:
		return (struct planner_step){ .action = PLANNER_UNANSWERED };
	default:
		return (struct planner_step){ .action = PLANNER_NOTHING };
	}
}

struct roster_progress
planner_progress(const struct planner *p, const struct planner_tally *tally)
{
	struct roster_progress progress = { .dispatched = true,
		.leftovers = tally->pending > 0 || tally->failed > 0,
		.start_from = p->minute + 1,
		.retry_from = p->minute + 1 };
	bool all_started = !progress.leftovers && tally->skipped == 0;

	for (size_t i = 0; i < p->file->count; i++) {
		const struct planner_job *j = &p->jobs[i];
		enum roster_state state = known_state(p, j);

		if (j->duty != DUE_OWN)
			state = ROSTER_UNCLAIMED; /* it is postponed */
		else if (all_started && planner_step(p, j).awaited)
			state = ROSTER_OPEN;
		due_limit_progress(&j->due, state, &progress);
	}
	return progress;
}
