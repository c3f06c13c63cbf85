/* SPDX-License-Identifier: MIT */
/* How a request ended, be it to a server or for a lock: one list for all. */
#ifndef RESULT_H
#define RESULT_H

enum [[nodiscard]] result {
	RESULT_OK,	  /* as it was asked for: there is a reply; the lock is held */
	RESULT_PENDING,	  /* it has not ended */
	/* It may work later; the failure says why it did not: */
	RESULT_RETRY,	  /* the server says: not now (LOADING, OOM, ...) */
	RESULT_BROKEN,	  /* no connection, or it ended, or brought garbage */
	RESULT_TIMEOUT,	  /* no reply before the deadline */
	/* To try again would not help: */
	RESULT_REFUSED,	  /* credentials, permission, trust */
	RESULT_FAILED,	  /* anything else */

	RESULT_INTERRUPTED, /* a signal is waiting on the interrupt descriptor */

	/* Of a lock only: */
	RESULT_GRANTED,	  /* ours, if a renewal confirms it */
	RESULT_WAITING,	  /* in the queue */
	RESULT_BUSY,	  /* somebody else's */
	RESULT_CROWDED,	  /* ... and others wait already */
	RESULT_SENT_HOME, /* a reset of those who wait */
	RESULT_NEEDLESS,  /* its run has succeeded, or its due time is claimed */
	RESULT_LOST	  /* not ours any more */
};

#endif
