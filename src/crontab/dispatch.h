/* SPDX-License-Identifier: MIT */
/*
 * Carry out the planner's steps: start the runs, or report why one does not
 * start.
 *
 * Steps of use: dispatch_begin(); dispatch_step() for each job;
 * dispatch_report(); on the active host, dispatch_await_claims().
 */
#ifndef CRONTAB_DISPATCH_H
#define CRONTAB_DISPATCH_H

#include "crontab/jobs/children.h"
#include "crontab/plan/planner.h"
#include "crontab/server/client.h"

/* The jobs that one message is about. */
struct dispatch_group {
	const char *first;
	size_t count;
};

struct dispatch {
	struct client *client;
	struct children *children;
	int64_t began;	    /* the instant at which the clock was read */
	int64_t room_until; /* the end of the wait for room */
	bool checked_zones;
	struct dispatch_group without_room, unanswered;
};

/* CLOCK has just been read. */
struct dispatch dispatch_begin(
    struct client *client, struct children *children, struct due_clock clock);
void dispatch_step(
    struct dispatch *d, const struct planner_job *j, struct planner_step step);
/* Print the failures of the pass.  OUTAGE: the previous one has logged one. */
void dispatch_report(const struct dispatch *d, bool outage);
/* Wait until the awaited runs have started, or none gets further. */
void dispatch_await_claims(const struct dispatch *d);

#endif
