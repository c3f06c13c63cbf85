/* SPDX-License-Identifier: MIT */
/*
 * The lock of a descriptor, with the semantics of flock(2).  It has three
 * parts: a marker on the description (marker.h), the lock on the server, and
 * flock(2) itself, which excludes the other programs of this host.  For flock's
 * FILE the marker is deferred (witness.h).
 *
 * NFS and SMB emulate flock(2) with a byte-range lock of the whole file, which
 * would conflict with the marker.  There the marker takes its place, and
 * conflicts with the locks of other programs.
 *
 * Steps of use: marker_open(); fdlock_acquire(); start the keeper; then
 * fdlock_confirm() or fdlock_cancel().  Or marker_open() and fdlock_unlock().
 * fdlock_fall_back() may follow any step, or stand alone.
 */
#ifndef FDLOCK_H
#define FDLOCK_H

#include "base/error/result.h"
#include "run/descriptor/marker.h"
#include "run/descriptor/witness.h"

struct failure;
struct job;
struct job_budget;

struct fdlock {
	int fd; /* filled by the caller */
	struct marker marker;
	struct witness witness;
	bool emulated;	 /* the marker takes the place of flock(2) */
	bool local;	 /* flock(2) was taken for this lock */
	bool downgraded; /* ... in place of an exclusive one */
	bool repeated;	 /* the description already had the lock */
};

/* Acquires the lock on the server, and returns what lock_acquire() does. */
typedef enum result fdlock_request(
    struct job *job, const struct job_budget *budget, struct failure *f);

/*
 * Acquire all parts of JOB->fdlock; the result is as for REQUEST.  A lock of
 * the other mode is released first.  If "repeated" is set afterwards, an
 * earlier keeper has the lock, and nothing remains to be done.  After BUSY
 * or CROWDED nothing is locked; otherwise flock(2) may be left.
 */
enum result fdlock_acquire(
    struct job *job, fdlock_request *request, struct failure *f);
/* The keeper runs: leave the lock to it. */
void fdlock_confirm(struct fdlock *l);
/* Remove the marker, and with LOCAL_TOO the flock(2) of fdlock_acquire(). */
void fdlock_cancel(struct fdlock *l, bool local_too);
/*
 * Remove the marker, and acquire flock(2) alone, waiting as flock(1) would.
 * Returns OK, BUSY, INTERRUPTED, or FAILED with F set.
 */
enum result fdlock_fall_back(struct job *job, struct failure *f);
/* Release the lock, if there is one, and wait for its keeper to do so. */
void fdlock_unlock(struct fdlock *l);

#endif
