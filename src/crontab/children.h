/* SPDX-License-Identifier: MIT */
/*
 * The processes that run the jobs of a crontab.  Each one is the front of an
 * ordinary run, so this only starts and reaps them (design.md: a shutdown).
 *
 * Steps of use: fill "run" of a zeroed struct; children_open(); any number of
 * children_start() and children_wait(); children_finish().
 */
#ifndef CRONTAB_CHILDREN_H
#define CRONTAB_CHILDREN_H

#include <sys/resource.h>

#include "crontab/start.h"
#include "run/workload/signals.h"

/* The exit status of a pass in which a job has failed. */
#define CHILDREN_JOB_FAILED 1

struct children {
	/* Called in the child.  Returns what the pass is to exit with. */
	int (*run)(const struct start *s);
	struct signals stops; /* its descriptor shows only what ends us */
	struct signals all;
	int ended_by; /* the signal that has begun the shutdown, or 0 */
	int status;   /* the highest so far */
	struct child *list;
	const char *name;   /* of the crontab */
	bool exposed;	    /* jobs may open our descriptors */
	struct rlimit core; /* if so, the limit that they get back */
};

/* Returns 0, or -1 (errno). */
int children_open(struct children *c, const struct crontab_call *call);
/* Start S, unless a shutdown has begun. */
void children_start(struct children *c, const struct start *s);
/* Return after a signal or the end of a child, and by the instant UNTIL. */
void children_wait(struct children *c, int64_t until);
/* Wait until no child is left. */
void children_finish(struct children *c);
/* Raise the exit status to STATUS. */
void children_fail(struct children *c, int status);

#endif
