/* SPDX-License-Identifier: MIT */
/* Requests about the jobs of a crontab: the arguments of operator_enlist(). */
#ifndef ROSTER_JOBS_H
#define ROSTER_JOBS_H

#include <stddef.h>
#include <stdint.h>

#include "base/text/text.h"

struct roster;
struct zone;

enum roster_action {
	/* These need a schedule, and return the state of the due time. */
	ROSTER_ASK,	/* define the job only if the server has never had it */
	ROSTER_KEEP,	/* also if it was dropped */
	ROSTER_AMEND,	/* also replace one, unless that has more schedules */
	ROSTER_REPLACE, /* define it in any case */
	/* These return DONE, or else OPEN. */
	ROSTER_DROP,  /* stop watching it */
	ROSTER_BLOCK, /* the same, and block even an unknown job */
	/*
	 * Block it and fill "carried".  While it is in use, the result is OPEN,
	 * or UNCLAIMED if it has not claimed "due_ms".
	 */
	ROSTER_EXPORT,
	ROSTER_EXPORT_SHARED, /* for a counterpart whose runs may overlap */
	/*
	 * Continue from "carried", which then has two times or zeros: the end
	 * of the inherited pause, and the inherited claim.  OPEN: the pass is
	 * outdated.
	 */
	ROSTER_IMPORT,
	ROSTER_DESCRIBE, /* put its schedule, if any, into "carried" */
	ROSTER_IN_USE,	 /* OPEN: it may run or wait on some host */
	ROSTER_RUNNING	 /* OPEN: it runs on this host */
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
	const char *schedule; /* or NULL */
	const struct zone *zone;
	int64_t due_ms, grace_ms;
	int attempts;
	bool one_host; /* for ROSTER_EXPORT_SHARED (see parse/flock_line.h) */
	struct text carried;	 /* the caller frees it */
	enum roster_state state; /* the result; only UNKNOWN jobs are sent */
	int64_t piled_up; /* with UNCLAIMED: how many runs to warn of, or 0 */
	bool left_out;	  /* private to the backend: its node is unreachable */
};

struct roster_jobs {
	const struct roster *roster; /* for its name, revision and pause */
	const char *host;	     /* the name of this one */
	int64_t minute;		     /* of the pass */
	struct roster_job *all;
	size_t count;
	void (*on_batch)(void *arg); /* called after each that is answered */
	void *arg;
	size_t next; /* where the backend goes on; it begins as 0 */
};

#endif
