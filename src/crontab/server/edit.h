/* SPDX-License-Identifier: MIT */
/*
 * Bring the server up to date with a file that differs from its catalog: move
 * the state of jobs to their counterparts, store the new catalog, and drop what
 * that leaves out.  A pass may die at any point, and the next one repeats this.
 */
#ifndef CRONTAB_EDIT_H
#define CRONTAB_EDIT_H

#include "crontab/plan/planner.h"
#include "crontab/server/client.h"

enum edit_result {
	EDIT_DONE,
	EDIT_POSTPONED, /* in part: a counterpart is running or unreachable */
	EDIT_CONFLICT,	/* another host has changed the roster meanwhile */
	EDIT_FAILED
};

/* Sets the duties in P, unless the result is one of the last two. */
enum edit_result edit_apply(struct client *client, struct planner *p);

#endif
