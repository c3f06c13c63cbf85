/* SPDX-License-Identifier: MIT */
/*
 * The front: the process that cron knows, or its child (stand_in.h).  Once the
 * lock is held it forks the keeper.  From then on it only watches: it passes
 * signals on, prints what the keeper says, continues a keeper that was stopped,
 * and cleans up after one that died.
 *
 * For a script it does so in the background (background.h).  Then it passes no
 * signals on, and if a keeper dies it forks another one.
 */
#ifndef FRONT_H
#define FRONT_H

#include <stdint.h>

#include "base/failure.h"

struct job;

enum front_outcome {
	FRONT_ENDED,	   /* the command, by itself: wstatus */
	FRONT_NOT_STARTED, /* the failure is still to be told */
	FRONT_TIMED_OUT,   /* --max-runtime; the user knows the failure */
	FRONT_LOST,	   /* the lock; ditto */
	FRONT_FAILED	   /* netflock; the failure is still to be told */
};

struct front_result {
	enum front_outcome outcome;
	int wstatus; /* see wait(2) */
	int64_t started; /* the command, an instant; 0: never */
	int64_t ran_ms, renewals;
	struct failure failure;
};

/*
 * Map JOB->page, unless it exists.  A process that does so before it forks the
 * front can follow the keeper, too.  Returns 0, or -1 (errno).
 */
int front_share(struct job *job);

/*
 * Run JOB's command under its lock, which must be held, until both are over.
 * The lock is given back, or runs out by itself; the caller frees it.
 */
void front_run(struct job *job, struct front_result *result);

#endif
