/* SPDX-License-Identifier: MIT */
/*
 * What the user is told about an acquisition: who holds the lock during the
 * wait, an outage of the server, and how the wait has ended.
 */
#ifndef PROGRESS_H
#define PROGRESS_H

#include "base/message.h"
#include "lock/lock.h"

struct job;
struct job_budget;

/* One wait.  The caller sets the first three members, and zeroes the rest. */
struct progress {
	const struct job *job;
	const struct job_budget *budget;
	bool answered; /* the server has, in an earlier lock_acquire() */

	char holder[256];  /* the one that was named last */
	int64_t repeat_at; /* when to name it again */
	bool in_outage;	   /* one that has been reported */
};

/* Warn of the drawbacks of LOCK's protocol. */
void progress_warn(const struct lock *lock);
/* The callbacks "waiting" and "outage" of lock_patience, for a progress. */
bool progress_waiting(void *progress, const struct lock_holder *holder);
void progress_outage(void *progress, const struct failure *f);

void progress_acquired(const struct job *job);
/* The wait has ended with RESULT and STATUS.  SKIP: that is routine. */
void progress_given_up(
    const struct job *job, enum result result, int status, bool skip);
/* Print WHY the command is not started. */
void progress_not_run(const struct job *job, enum message_event event,
    int status, const char *why);

#endif
