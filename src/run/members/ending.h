/* SPDX-License-Identifier: MIT */
/*
 * How a job has ended, or is being ended (design.md: interrupted jobs).  fate.h
 * says what each ending means for its processes.  These are pure decisions.
 */
#ifndef ENDING_H
#define ENDING_H

#include <stdint.h>

#include "base/os/signal_names.h"

enum ending {
	ENDING_NONE,	      /* the job runs */
	ENDING_NORMAL,	      /* nothing needs the lock any more */
	ENDING_FAILED,	      /* it has exited with a status other than 0 ... */
	ENDING_INNER_TIMEOUT, /* ... which is that of timeout(1) */
	ENDING_UNCERTAIN,     /* it may have been interrupted */
	ENDING_INTERRUPTED,   /* by a signal, or a shutdown */
	ENDING_WAIT_ALL,      /* that option applies */
	ENDING_STOP_ALL,      /* a loss, --max-runtime, or --kill-all */
	ENDING_LINGERING, /* the rest keeps the lock in the background ... */
	ENDING_LINGERING_RESET, /* ... and is stopped after all */
	ENDING_COUNT
};

struct ending_facts {
	int wstatus;	   /* of the main process, see wait(2); -1: not known */
	uint64_t received; /* the SIGNAL_BITs that reached our processes */
	uint64_t forwarded; /* those that it passed on to the command */
	uint64_t to_group; /* those that were seen to reach its process group */
	uint64_t untrapped; /* those for which it was never seen with a trap */
	bool running;	  /* the main process has only closed the descriptor */
	bool waiter_died; /* flock has, without reporting a status */
	bool abandoned;	  /* the job has only ended because its file is gone */
	bool unwatched;	  /* the job can get signals that netflock does not */
	bool descriptor;  /* a process keeps the lock by keeping that open */
	bool advisory;	  /* the job's processes need no lock */
	bool wait_all, kill_all;
};

/* The ending that follows from the end of the main process. */
enum ending ending_decide(const struct ending_facts *facts);
/* Whether the job has ended by itself, successfully or not. */
bool ending_is_own(enum ending ending);
/* Whether ENDING is one of those two with which no process leaves the job. */
bool ending_lingers(enum ending ending);
/*
 * Whether a main process that has ended with WSTATUS may have died of a signal
 * other than those SEEN before, or may report that timeout(1) has sent one.
 */
bool ending_is_news(int wstatus, uint64_t seen);
/* The status that a shell gives for WSTATUS; -1 if that is not known. */
int ending_status(int wstatus);

#endif
