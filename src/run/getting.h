/* SPDX-License-Identifier: MIT */
/*
 * The acquisition of a job's lock: the jitter, the wait and the signals that end
 * it, the fallback, and the exit status.  progress.h has its messages.
 */
#ifndef GETTING_H
#define GETTING_H

#include "lock/lock.h"

struct job;

/*
 * Get JOB's lock.  RESULT_OK: go on; but if JOB->acquired is 0, without it.
 * Otherwise *STATUS is the exit status; F->status is 0 if all has been said,
 * else F is still to be printed.  RESULT_INTERRUPTED: the queue has been left,
 * and the caller is to die of JOB->ended_by.
 */
enum result getting_acquire(struct job *job, int *status, struct failure *f);
/*
 * The same for all parts of JOB->fdlock.  JOB->acquired stays 0 if the
 * descriptor had the lock already.
 */
enum result getting_acquire_descriptor(struct job *job, int *status,
    struct failure *f);

/* Print F, followed by ADVICE, which may be "".  Returns the exit status. */
int getting_refuse(const struct job *job, const struct failure *f,
    const char *advice);

#endif
