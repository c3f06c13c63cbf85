/* SPDX-License-Identifier: MIT */
/*
 * --replace: the holders are stopped as by "reset", and the call queues like
 * any other.  While it waits, it stops older calls with --replace that acquire
 * the lock first, and gives way to newer ones (rules.md: the newest replaces).
 */
#ifndef REPLACE_H
#define REPLACE_H

#include "lock/lock.h"

struct job;

/*
 * Make room in JOB's locks; AGAIN: it is queued already.  RESULT_RETRY: ask for
 * them again; RESULT_INTERRUPTED; RESULT_SENT_HOME or RESULT_FAILED with F set.
 */
enum result replace_holders(const struct job *job, bool again,
    struct failure *f);

#endif
