/* SPDX-License-Identifier: MIT */
/*
 * The processes that run the jobs of a crontab.  Each one is the front of an
 * ordinary run, so this only starts and reaps them (design.md: a shutdown).
 *
 * Steps of use: fill "run" of a zeroed struct; children_open(); any number of
 * children_start() and children_wait(), until children_are_busy() is false;
 * children_finish().
 */
#ifndef CRONTAB_CHILDREN_H
#define CRONTAB_CHILDREN_H

#include "base/os/signals.h"
#include "base/text/strings.h"
#include "crontab/jobs/output.h"
#include "crontab/jobs/start.h"
#include "crontab/plan/planner.h"

/* The exit status of a pass in which a job has failed. */
#define CHILDREN_JOB_FAILED 1
/* A child exits with this in place of 0 if its status is tolerated. */
#define CHILDREN_JOB_TOLERATED 250

/* The locks of a child, which outlives the crontab that it was started from. */
struct children_run {
	struct strings locks; /* "shop/backup", and then those of --with */
	bool shared;
};

struct children {
	/* Called in the child.  Returns what the pass is to exit with. */
	int (*run)(const struct start *s);
	struct signals stops; /* its descriptor shows only what ends us */
	struct signals all;
	int ended_by; /* the signal that has begun the shutdown, or 0 */
	int status;   /* the highest so far */
	struct planner_tally tally;
	struct text results; /* for ROSTER_REPORT; the caller frees it */
	struct child *list;
	struct outputs outputs;
	int starts[2]; /* a pipe; a child writes its id once its command runs */
	const char *name; /* of the crontab */
};

/* Returns 0, or -1 (errno). */
int children_open(struct children *c, const struct crontab_call *call);
/* Start S, unless a shutdown has begun.  False: there is no room for it now. */
bool children_start(struct children *c, const struct start *s);
/* S will not start.  That counts as a failure of this host. */
void children_give_up(struct children *c, const struct start *s);
/* Return after a signal or news of a child, and by the instant UNTIL. */
void children_wait(struct children *c, int64_t until);
/* Reap children for MS.  Returns false, and sooner, at a shutdown. */
bool children_sleep(struct children *c, int64_t ms);
bool children_are_busy(const struct children *c);
/* The children so far use a server that the loop has left. */
void children_mark_former(struct children *c);
/* The next of those, or NULL.  *CURSOR begins as the member "list". */
const struct children_run *children_next_former(const struct child **cursor);
/* Wait until the output of the jobs is mailed or logged. */
void children_finish(struct children *c);
/* Await none of the starts so far. */
void children_reset_tally(struct children *c);
/* Raise the exit status to STATUS. */
void children_fail(struct children *c, int status);

#endif
