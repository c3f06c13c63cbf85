/* SPDX-License-Identifier: MIT */
#include "cmd/status/scope.h"

#include "cmd/health/view.h"
#include "cmd/status/status.h"

static bool
is_in_use(const struct view *v)
{
	return snapshot_state(v->lock) != SNAPSHOT_FREE;
}

static bool
is_job(const struct view *v)
{
	return v->is_job;
}

static bool
is_job_or_in_use(const struct view *v)
{
	return v->is_job || (is_in_use(v) && !v->lock->foreign);
}

static bool
has_health(const struct view *v)
{
	return v->health != VIEW_UNSCHEDULED;
}

static bool
fails_check(const struct view *v, const struct status_mode *mode)
{
	(void)mode;
	return v->health != VIEW_OK && v->health != VIEW_PAUSED;
}

static bool
fails_max_age(const struct view *v, const struct status_mode *mode)
{
	return v->health != VIEW_PAUSED &&
	       !view_succeeded_within(v, mode->max_age_ms);
}

static const struct scope locks = {
	.finds = is_in_use,
	.no_match = "no lock in use matches",
	.json = status_lock_json,
	.table = &status_lock_table,
	.row = status_lock_row,
	.empty = "no locks\n",
};

static const struct scope jobs = {
	.of_jobs = true,
	.finds = is_job_or_in_use,
	.no_match = "no job matches",
	.json = status_job_json,
	.table = &status_job_table,
	.row = status_job_row,
	.empty = "no jobs\n",
};

static const struct scope check = {
	.of_jobs = true,
	.finds = has_health,
	.no_match = "no scheduled job matches",
	.json = status_job_json,
	.fails = fails_check,
	.line = status_job_unhealthy,
};

static const struct scope max_age = {
	.of_jobs = true,
	.finds = is_job,
	.no_match = "no job matches",
	.json = status_job_json,
	.fails = fails_max_age,
	.line = status_job_stale,
};

const struct scope *
scope_of(const struct status_mode *mode)
{
	if (mode->check)
		return &check;
	if (mode->max_age_ms > 0)
		return &max_age;
	return mode->all || mode->prometheus ? &jobs : &locks;
}

bool
scope_is_check(const struct scope *s)
{
	return s->fails != NULL;
}
