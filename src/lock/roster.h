/* SPDX-License-Identifier: MIT */
/*
 * What a server knows of a crontab: the arguments of operator_visit(),
 * operator_enlist() and operator_commit(), which a pass calls in this order.
 *
 * The roster has the version of the file that each host has, and the names of
 * its jobs.  It only saves requests and finds removed jobs.  The claims alone
 * decide who runs a job.
 */
#ifndef ROSTER_H
#define ROSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"

struct zone;

struct roster {
	const char *name; /* of the crontab */
	const char *host; /* a word for the file's path, a blank, the host */
	const char *version;
	int64_t life_ms;   /* the host counts as gone after that */
	const char *names; /* a line for each job; NULL: do not send them */
	/*
	 * No due time before this needs a retry.  -1: the jobs of this version
	 * must be defined.  A visit reads it, and a commit writes it.
	 */
	int64_t settled;
	/* The results of a visit, which the caller frees: */
	struct text live;	/* all versions, separated by blanks */
	struct text other_zone; /* a host with this file in another zone */
	struct text dropped;	/* with NAMES: the jobs that nobody lists */
};

enum roster_action {
	ROSTER_KEEP,	/* define the job only if it has no definition */
	ROSTER_AMEND,	/* also replace one, unless that has more schedules */
	ROSTER_REPLACE, /* define it in any case */
	ROSTER_DROP	/* stop watching it */
};

/* The state of one due time. */
enum roster_state {
	ROSTER_UNKNOWN, /* the server has not answered */
	ROSTER_UNCLAIMED,
	ROSTER_PAUSED,
	ROSTER_FAILED,	    /* and an attempt is left */
	ROSTER_FAILED_HERE, /* the same, and the last one ran on this host */
	ROSTER_OPEN, /* a retry may follow a running attempt, or a pause */
	ROSTER_DONE,
	ROSTER_STATES
};

struct roster_job {
	const char *name; /* without that of the crontab */
	enum roster_action action;
	/* Unless it is dropped: */
	const char *schedule;
	const struct zone *zone;
	int64_t due_ms, grace_ms;
	int attempts;
	enum roster_state state; /* the result; it begins as UNKNOWN */
};

struct roster_jobs {
	const char *name, *host; /* of the crontab, and of this host */
	int64_t minute;		 /* of the pass */
	struct roster_job *all;
	size_t count;
	size_t next; /* where the backend goes on; it begins as 0 */
};

#endif
