/* SPDX-License-Identifier: MIT */
/*
 * Taking locks away from whoever has them: what reset and reset-all share.
 *
 * Steps of use: revoke_begin(); revoke_lock() for one lock after the other,
 * each time printing what it left in OUT; revoke_wait(); revoke_end().
 */
#ifndef REVOKE_H
#define REVOKE_H

#include <stddef.h>
#include <stdint.h>

#include "base/text/strings.h"
#include "base/text/text.h"
#include "lock/operator.h"

struct failure;
struct options;
struct outlook;
struct query;
struct seen;
struct snapshot;
struct snapshot_holder;

#define REVOKE_WAITERS 500 /* one request lists or cancels so many */

/* How locks are taken away. */
struct revoke_terms {
	bool now;	    /* free at once */
	bool waiters;	    /* cancel them, too */
	bool dry_run;
	const char *reason; /* or NULL */
	int64_t wait_ms;    /* for the holders to end; not if it is 0 or less */
	bool reports_release; /* print when that wait has ended */
	bool announces_retry; /* print if --attempts starts a job again */
};

struct revoke_terms revoke_terms(const struct options *o);

struct revoke {
	/* filled by the caller; the last three may be zeroed */
	const struct query *query;
	struct revoke_terms terms;
	/* Whether a holder is to lose the lock; NULL: each does. */
	bool (*chosen)(void *arg, const struct snapshot *lock,
	    const struct snapshot_holder *h);
	void *arg;
	struct outlook *outlook; /* gets what follows from each reset */

	struct operator server;
	int64_t began;	 /* deadline_now() */
	char by[200];	 /* who we are, for those who lose a lock */
	struct text out; /* a line for each holder */
	/* For revoke_wait(): name, token and id of each holder, each with a
	 * NUL. */
	struct text losers;
	struct strings uncounted; /* for revoke_count_waiters() */
	bool unstopped; /* a holder lost its lock, but its end cannot be seen */
	/* Names of other locks that these holders lost, too; exact. */
	struct seen *also_lost;
	/* the result of the last revoke_lock(): */
	size_t taken;	   /* holders that lost the lock */
	size_t gone;	   /* chosen ones that were gone when their turn came */
	int64_t sent_home; /* waiters that were told to give up */
};

void revoke_begin(struct revoke *r);
void revoke_end(struct revoke *r);

/*
 * Take the lock from the chosen ones of the holders that LOCK shows: from
 * nobody who got it since.  BUSY: one of them, or more, cannot be made to let
 * go (F says why of the last); the others have lost it.
 */
enum result revoke_lock(
    struct revoke *r, const struct snapshot *lock, struct failure *f);
/* After dry runs of revoke_lock(): complete the outlook's waiters. */
void revoke_count_waiters(struct revoke *r);

/*
 * With --wait: until all that lost a lock have ended.  Returns the exit status,
 * having said what there is to say; -1 for a signal.
 */
int revoke_wait(struct revoke *r);

#endif
