/* SPDX-License-Identifier: MIT */
/*
 * The first half of a pass: visit the roster, wait for the active host if
 * necessary, and find this host's duty for each job.
 */
#ifndef CRONTAB_TURN_H
#define CRONTAB_TURN_H

#include "crontab/jobs/children.h"
#include "crontab/server/edit.h"

struct turn {
	enum turn_role {
		TURN_ACTIVE,
		TURN_STANDBY,
		TURN_ALONE /* without the roster, only the jobs' claims decide
			    */
	} role;
	bool defines;	/* all its own jobs must be defined */
	bool postponed; /* some job still waits for its counterpart */
	struct due_fleet fleet;
};

/* JOBS have their due times, and get their duties.  A shutdown ends the wait.
 */
struct turn turn_find(struct client *client, struct children *children,
    const struct crontab *file, struct edit_job *jobs);

#endif
