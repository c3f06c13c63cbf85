/* SPDX-License-Identifier: MIT */
/* The release of a job's lock, by the keeper or after a takeover. */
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

/*
 * Carry out PLAN_RELEASE, and return how the server had the lock.  L->why is
 * set if that was lost or may not be released; otherwise its status is 0.
 */
enum plan_lock release_lock(struct loop *l);

#endif
