/* SPDX-License-Identifier: MIT */
/*
 * The lock of a descriptor, with the semantics of flock(2).  It has three
 * parts: a marker on the description (marker.h), the lock on the server, and
 * flock(2) itself, which excludes the other programs of this host.
 *
 * Steps of use: marker_open(); fdlock_acquire(); start the keeper; then
 * fdlock_confirm() or fdlock_cancel().  Or marker_open() and fdlock_unlock().
 */
#ifndef FDLOCK_H
#define FDLOCK_H

#include <stdbool.h>

#include "base/result.h"
#include "run/descriptor/marker.h"

struct failure;
struct job;
struct options;

struct fdlock {
	struct marker marker;
	bool local;    /* flock(2) was taken for this lock */
	bool repeated; /* the description already had the lock */
};

/* Acquires the lock on the server, and returns what lock_acquire() does. */
typedef enum result fdlock_request(
    const struct options *o, struct job *job, struct failure *f);

/*
 * Acquire all parts of JOB->fdlock, or none; the result is as for REQUEST.  A
 * lock of the other mode is released first.  If "repeated" is set afterwards,
 * an earlier keeper has the lock, and nothing remains to be done.
 */
enum result fdlock_acquire(const struct options *o, struct job *job,
    fdlock_request *request, struct failure *f);
/* The keeper runs: leave the lock to it. */
void fdlock_confirm(struct fdlock *l);
/* Undo the local parts of fdlock_acquire(). */
void fdlock_cancel(struct fdlock *l);
/* Release the lock, if there is one, and wait for its keeper to do so. */
void fdlock_unlock(struct fdlock *l);

#endif
