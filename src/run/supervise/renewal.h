/* SPDX-License-Identifier: MIT */
/*
 * The renewal of a lock, in a thread: it renews, reconnects, and receives a
 * reset.  It may hang in a name server or in malloc without harm, because the
 * main thread watches the same deadline_cell.
 *
 * Steps of use: renewal_new(), while descriptors can be had; renewal_tend()
 * before each wait; when renewal_fd() is readable, renewal_next() until it says
 * NONE.  The lock is the thread's as long as renewal_is_running().
 */
#ifndef RENEWAL_H
#define RENEWAL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/failure.h"

struct deadline_cell;
struct lock;
struct renewal;

enum renewal_mode {
	RENEWAL_OFF,
	RENEWAL_HOLD,	/* until TERM is due */
	RENEWAL_DEPUTY, /* the same in a child process, without subscribing */
	RENEWAL_OUTLAST /* for the survivors of KILL, even after a reset */
};

enum renewal_news {
	RENEWAL_NONE,
	RENEWAL_LOST,	   /* not ours any more; the thread has ended */
	RENEWAL_RETURNED,  /* the same: the script itself has given it back */
	RENEWAL_RESET,	   /* the same, by a reset */
	RENEWAL_RESET_PENDING, /* if PATIENT: a reset, but ours until we stop */
	RENEWAL_KEPT,	   /* OUTLAST: it is not known to be lost */
	RENEWAL_DROPPED,   /* OUTLAST: it is; the thread has ended */
	/* Only for the user: */
	RENEWAL_FAILED,	   /* twice, or no reply came; trying on */
	RENEWAL_RECOVERED, /* renewed after a failure */
	RENEWAL_RESTORED,  /* the server had forgotten it; renewed */
	RENEWAL_WARNING	   /* the lock is ours, but all is not well */
};

/*
 * NULL with F set: no descriptor, no memory.  PATIENT: go on after a reset, as
 * long as the server keeps others out, for a command that has a time of its own
 * to end, perhaps longer than the lease.
 */
struct renewal *renewal_new(struct lock *lock, struct deadline_cell *lease,
    bool patient, struct failure *f);
/*
 * Start or cancel the thread, as MODE requires.  While there can be none, renew
 * here, for one I/O timeout at most.  Returns when to call it again.
 */
int64_t renewal_tend(struct renewal *r, enum renewal_mode mode);
/* R may be NULL. */
bool renewal_is_running(const struct renewal *r);
/* Readable when there is news, or the thread has ended. */
int renewal_fd(const struct renewal *r);
/* The next piece of news; *F is its text. */
enum renewal_news renewal_next(struct renewal *r, struct failure *f);

#endif
