/* SPDX-License-Identifier: MIT */
/*
 * --replace: the holders are stopped as by "reset", and the call queues like
 * any other.  While it waits, it stops older calls with --replace that acquire
 * the lock first, and gives way to newer ones that leave it no room.  It keeps
 * inspecting the lock for that, because a holder that is already stopping hides
 * who is next.  Waiters without --replace go first, and are not stopped.
 *
 * The clocks of different hosts cannot be compared, so the order of the queue
 * decides which call is newer.  Without a queue, each holder states its own
 * age.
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
