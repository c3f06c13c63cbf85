/* SPDX-License-Identifier: MIT */
/*
 * The planner turns the jobs of a file and the server's answers into the
 * requests and steps of one pass.  It does no I/O.
 *
 * The pass fills struct planner as it learns the facts, and calls the functions
 * in the order in which they stand here.
 */
#ifndef CRONTAB_PLANNER_H
#define CRONTAB_PLANNER_H

#include "crontab/parse/crontab.h"
#include "crontab/plan/due.h"
#include "crontab/plan/role.h"

struct planner_job {
	const struct crontab_job *job;
	struct due due; /* its time is -1 if the job has no schedule */
	enum due_duty duty;
	bool blocked;		 /* a run of its counterpart keeps it out */
	bool transfer_failed;	 /* the server has not answered for that */
	enum roster_state state; /* DONE if the server was not asked */
	bool has_rival;		 /* a run on the former server excludes it */
};

struct planner {
	const struct crontab *file;
	struct planner_job *jobs; /* one for each job of the file */
	int64_t minute;
	int64_t former_minute; /* the last that used another server */
	enum role_kind role;   /* active, standby or isolated */
	struct due_fleet fleet;
	bool paused;
	bool defines; /* after an edit, all own jobs must be defined */
};

/* What the pass does for one job. */
struct planner_step {
	enum planner_action {
		PLANNER_NOTHING,
		PLANNER_START, /* after the delay of its due time */
		PLANNER_YIELD, /* start after DUE_YIELD_MS */
		/* Report that it is due and does not start, because of: */
		PLANNER_UNANSWERED, /* the server */
		PLANNER_BLOCKED,    /* its counterpart */
		PLANNER_EXCLUDED    /* its rival */
	} action;
	bool first_attempt;
	bool awaited;	   /* the standbys wait until it has made its claim */
	bool last_chance;  /* no later pass will make up for the due time */
	bool checks_zones; /* a host in another time zone deserves a warning */
};

/* Those of the awaited starts whose command has not run. */
struct planner_tally {
	size_t pending, skipped, failed;
};

/* Initialize the jobs.  The name of the HOST decides their jitter. */
void planner_find_due_times(
    struct planner *p, struct due_clock clock, const char *host);
struct roster_request planner_visit(const struct planner *p);
/* Whether a standby must wait for the active host, and else take over. */
bool planner_needs_active_host(const struct planner *p, const struct roster *r);
/* Record the ROLE, and what R says of the minute. */
void planner_set_role(
    struct planner *p, enum role_kind role, const struct roster *r);
/*
 * Set all duties, unless only the catalog can tell them: then this returns
 * false.  SELF is this host.
 */
bool planner_assign_duties(
    struct planner *p, const struct roster *r, const struct roster_host *self);
/* What to ask about J.  The state of the result is DONE if there is nothing. */
struct roster_job planner_request(
    const struct planner *p, const struct planner_job *j);
/* Whether an edit until NOW has outlasted a later minute with a due job. */
bool planner_edit_was_late(const struct planner *p, int64_t now);
struct planner_step planner_step(
    const struct planner *p, const struct planner_job *j);
/* What the active host publishes after its steps. */
struct roster_progress planner_progress(
    const struct planner *p, const struct planner_tally *tally);

#endif
