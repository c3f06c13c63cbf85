/* SPDX-License-Identifier: MIT */
/*
 * Carry out the planner's steps: start the runs, or report why one does not
 * start.
 *
 * Steps of use: dispatch_begin(); for each attempt of the pass,
 * dispatch_begin_steps(), dispatch_step() for each job, on the active host
 * dispatch_await_claims(), and dispatch_needs_retry(); dispatch_end().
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
	int64_t began;	      /* the instant at which the clock was read */
	int64_t room_until;   /* the end of the wait for room */
	int64_t retry_until;  /* no attempt begins after this instant */
	struct seen *handled; /* the lines of the jobs that have had a step */
	bool checked_zones;
	struct dispatch_group without_room;

	/* Of the latest attempt: */
	struct failure failure;
	struct dispatch_group unanswered;
};

/* CLOCK has just been read. */
struct dispatch dispatch_begin(
    struct client *client, struct children *children, struct due_clock clock);
/* Call this when the client has made its requests. */
void dispatch_begin_steps(struct dispatch *d);
/* A job gets one step in a pass, apart from PLANNER_UNANSWERED. */
void dispatch_step(
    struct dispatch *d, const struct planner_job *j, struct planner_step step);
/* Wait until the awaited runs have started, or none gets further. */
void dispatch_await_claims(const struct dispatch *d);
/*
 * Whether the pass must make another attempt, because the server is unavailable
 * for a job that may be due (run/outage.h).  One longer attempt would delay the
 * jobs that need no server, and those on the sound nodes of a cluster.
 */
bool dispatch_needs_retry(const struct dispatch *d);
/* Print the failures of the pass.  OUTAGE: the previous one has logged one. */
void dispatch_end(struct dispatch *d, bool outage);

#endif
