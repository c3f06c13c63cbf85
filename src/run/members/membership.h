/* SPDX-License-Identifier: MIT */
/*
 * The rule by which a process belongs to a job (design.md: one rule).
 *
 * A process has detached if it has a session of its own or runs under nohup.
 * It leaves the job if its parent exits before any interruption.  After an
 * interruption, what has not detached is stopped, and what has detached but not
 * left keeps the lock.  Descendants follow their parent.
 */
#ifndef MEMBERSHIP_H
#define MEMBERSHIP_H

enum membership {
	MEMBERSHIP_ATTACHED, /* an interruption stops it */
	MEMBERSHIP_DETACHED, /* it then runs on, and keeps the lock */
	MEMBERSHIP_LEFT,     /* it then runs on without the lock */
	MEMBERSHIP_DISMISSED /* it has left by "9>&- &": a loss spares it too */
};

struct membership_facts {
	enum membership previous;
	/* That of its parent, or else of the leader of its session. */
	enum membership guardian;
	bool orphan;	/* it has no guardian */
	bool essential; /* it is the main process, or is being stopped */
	bool older;	/* than the lock, which it has not asked for */
	bool own_session, nohup;
	bool dismissed;	  /* "&" has started it without the lock's descriptor */
	bool undisturbed; /* it became an orphan before any interruption */
	bool regrouped;	  /* as in struct tree_process */
	/* Of the job: */
	bool timed_out; /* it has just exited with the status of timeout(1) */
	bool lingering; /* none of its attached processes is left */
};

enum membership membership_decide(const struct membership_facts *facts);

#endif
