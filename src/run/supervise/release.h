/* SPDX-License-Identifier: MIT */
/* The release of a job's lock, by the keeper or after a takeover. */
#ifndef RELEASE_H
#define RELEASE_H

#include "run/supervise/loop.h"

/*
 * Carry out PLAN_RELEASE, and return how the server had the lock.  L->why is
 * set if that was lost or may not be released; otherwise its status is 0.
 */
enum plan_lock release_lock(struct loop *l);

#endif
