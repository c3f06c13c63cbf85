/* SPDX-License-Identifier: MIT */
/*
 * The release of a job's lock, by the keeper or after a takeover.
 *
 * With "reports_late" in its policy, a run repeats its release for a minute
 * after its end, even beyond its lease, unless its lock is lost or a shutdown
 * has begun.  Otherwise the job would show as failed until its next due time.
 * If the run ended within its lease, a later holder cannot have overlapped with
 * it, and does not change its status.
 */
#ifndef RELEASE_H
#define RELEASE_H

#include "lock/lock.h"
#include "run/supervise/loop.h"

#define RELEASE_LINE (sizeof(((struct failure *)NULL)->text) + 16)

/*
 * The run whose command could not be started because of F.  Its output is that
 * message, or its last KEEP_OUTPUT bytes, in LINE.
 */
struct lock_run release_failed_start(const struct failure *f,
    char line[static RELEASE_LINE], size_t keep_output);

/* Carry out PLAN_COLLECT: set L->output.  Returns whether output was lost. */
bool release_collect(struct loop *l);
/* Pass the result to L->renewal, unless the release is to record it. */
void release_record_early(struct loop *l);

/*
 * Carry out PLAN_RELEASE, and return how the server had the lock.  L->why is
 * set if that was lost or may not be released; otherwise its status is 0.
 */
enum plan_lock release_lock(struct loop *l);

#endif
