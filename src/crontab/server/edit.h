/* SPDX-License-Identifier: MIT */
/*
 * Bring the server up to date with a file that differs from its catalog: move
 * the state of jobs to their counterparts, store the new catalog, and drop what
 * that leaves out.  A pass may die at any point, and the next one repeats this.
 */
#ifndef CRONTAB_EDIT_H
#define CRONTAB_EDIT_H

#include "crontab/server/client.h"

/* What a pass knows of one job of the file. */
struct edit_job {
	struct due due; /* its time is -1 if the job has no schedule */
	enum due_duty duty;
	bool overlaps; /* several runs may go on at once */
	bool blocked;  /* an earlier run of its counterpart keeps it out */
};

enum edit_result {
	EDIT_DONE,
	EDIT_POSTPONED, /* in part: a counterpart is running or unreachable */
	EDIT_CONFLICT,	/* another host has changed the roster meanwhile */
	EDIT_FAILED
};

/* Sets the duties in JOBS, unless the result is one of the last two. */
enum edit_result edit_apply(struct client *client, const struct crontab *file,
    struct edit_job *jobs, bool active);

#endif
