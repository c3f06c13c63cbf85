/* SPDX-License-Identifier: MIT */
/*
 * The verdict on a job.  view_of() is the only place that derives it, and is a
 * pure function of a snapshot.  Tables, details, JSON, metrics and checks print
 * the view, and so agree.
 */
#ifndef VIEW_H
#define VIEW_H

#include "cmd/health/sources.h"
#include "lock/snapshot.h"

/* If several apply, the job has the last of them. */
enum view_health {
	VIEW_UNSCHEDULED, /* nothing is expected of it */
	VIEW_OK,
	VIEW_FAILED, /* by its status, or because runs have piled up */
	VIEW_OVERDUE,
	VIEW_PAUSED,
	VIEW_BROKEN
};

/* Why a job is broken. */
enum view_defect {
	VIEW_SOUND,
	VIEW_LOCK_DAMAGED, /* see lock->bad_key */
	VIEW_KEY_DAMAGED,  /* see lock->damaged */
	VIEW_SCHEDULE_UNREADABLE,
	VIEW_CLAIM_AHEAD,
	VIEW_ZONES_DIFFER /* see schedule/zones.lua */
};

/* The attempt that has the last claim. */
enum view_attempt {
	VIEW_ATTEMPT_OVER, /* or there is none */
	VIEW_ATTEMPT_RUNS,
	VIEW_ATTEMPT_STOPS /* it was reset, so it will fail */
};

struct view {
	const struct snapshot *lock;
	bool is_job; /* as opposed to a script's lock, or an unknown name */
	enum view_health health;
	enum view_defect defect;
	/*
	 * The two alarms.  Both can be raised.  A pause silences them, but a
	 * defect always raises "failed".
	 */
	bool overdue, failed;
	int64_t status; /* of the attempt that decides; -1: it vanished */
	/* The last success or failure, whichever is later; or NULL. */
	const struct snapshot_event *last_run;
	/* The newest holder that keeps the lock after a failure; or NULL. */
	const struct snapshot_holder *kept;
	enum view_attempt attempt;
	struct job_source source; /* unknown, unless the caller sets it */
};

/* LOCK outlives the view. */
struct view view_of(const struct snapshot *lock);
/* Whether the server has neither a lock nor a job of this name. */
bool view_is_unknown(const struct view *v);
/* Whether the job is known to have succeeded in the last MS. */
bool view_succeeded_within(const struct view *v, int64_t ms);
/* The status of the last run if that has failed, and otherwise 0. */
int64_t view_last_failure(const struct view *v);

#endif
