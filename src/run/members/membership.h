/* SPDX-License-Identifier: MIT */
/*
 * The rule by which a process belongs to a job (design.md: one rule).
 *
 * A process has detached if it has a session of its own or runs under nohup.
 * It leaves the job if its parent exits before any interruption.  Descendants
 * follow their parent.  fate.h says what becomes of each kind.
 */
#ifndef MEMBERSHIP_H
#define MEMBERSHIP_H

#include "run/members/ending.h"

enum membership {
	MEMBERSHIP_ATTACHED,
	MEMBERSHIP_DETACHED,
	MEMBERSHIP_TIED, /* LEFT, but has the descriptor or a parent in the job
			  */
	MEMBERSHIP_LEFT, /* a daemon, or older than the lock */
	MEMBERSHIP_DISMISSED, /* as by "9>&- &": nothing ties it */
	MEMBERSHIP_COUNT
};

struct membership_facts {
	enum membership previous;
	/* That of its parent, or else of the leader of its session. */
	enum membership guardian;
	bool is_new;	/* it has no previous membership */
	bool orphan;	/* it has no guardian */
	bool essential; /* it is the main process, or is being stopped */
	bool older;	/* than the lock, which it has not asked for */
	bool other_job; /* of an interactive shell that is the main process */
	bool later;	/* the script has started it after its release */
	bool nested;	/* it is the lingering keeper of a nested call */
	bool own_session, nohup;
	bool dismissed;	  /* "&" has started it without the lock's descriptor */
	bool undisturbed; /* it became an orphan before any interruption */
	bool descriptor;  /* the job's lock is that of a descriptor */
	bool regrouped;	  /* as in struct tree_process */
	enum ending ending; /* of the job */
};

/* Never MEMBERSHIP_TIED, which tree_membership() derives. */
enum membership membership_decide(const struct membership_facts *facts);

#endif
