/* SPDX-License-Identifier: MIT */
/*
 * The verdict on each process that outlives an interruption.  A process has
 * detached if it has left the session or runs under nohup(1).
 *
 *   - It is work if it has not detached, or if its starter was waiting for it.
 *   - It is a daemon if it has detached, and its starter has exited
 * undisturbed, was running a trap, or has gone on to other work.  So is a
 * process that is older than the lock, and does not have its descriptor.
 *   - Any other process is in doubt.
 *
 * Descendants inherit the last two verdicts.  These are pure decisions, whose
 * facts census.h collects.
 */
#ifndef TRIAGE_H
#define TRIAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "run/verdict/starter.h"
#include "run/verdict/tree.h"

/* What is known about a process and its starter. */
enum triage_tie {
	TRIAGE_NEW,	  /* nothing yet */
	TRIAGE_UNCLEAR,	  /* the starter may be waiting for it */
	TRIAGE_CONTESTED, /* it is waiting, but perhaps for a sibling */
	TRIAGE_ATTACHED,  /* it reads or shares the streams */
	TRIAGE_AWAITED,
	TRIAGE_WENT_ON,	 /* the starter seems to have gone on */
	TRIAGE_LEFT,	 /* it has exited without waiting */
	TRIAGE_INHERITED /* the process belongs to one that is spared */
};

/* When a process started. */
enum triage_birth {
	TRIAGE_EARLIER,	      /* no stop signal is known */
	TRIAGE_BEFORE_SIGNAL, /* before one that netflock got or sent */
	TRIAGE_IN_HANDLER,    /* after that signal, or just before the end */
	TRIAGE_AFTER_END      /* of the main process */
};

struct triage_job {
	bool running;		/* its main process */
	int wstatus;		/* of that process; -1: not known */
	uint64_t handled;	/* SIGNAL_BITs that do not end it at once */
	uint64_t group_signals; /* those that may have reached its steps */
	bool unwatched;		/* those are a guess from its status */
	bool step_traps;	/* a step handles TERM */
	bool descriptor;	/* the lock belongs to one */
	bool waiting;		/* for its work, because of its status */
	bool killing;		/* its work has got KILL */
	bool lingering;		/* its work has ended */
	bool ended_normally;	/* only a timeout(1) within it may have fired */
};

struct triage_process {
	enum triage_tie tie;	    /* as last decided */
	enum triage_verdict previous; /* ditto */
	enum triage_verdict ancestor; /* of its parent or session leader */
	bool essential;	   /* it is work by its role, or is being stopped */
	bool older;	   /* than the lock, and without its descriptor */
	bool left_session; /* of the job, and of the job's steps */
	bool orphan;
	bool shares_output; /* with its starter */
	bool under_timeout; /* it descends from timeout(1) ... */
	bool timed_step;    /* ... which could not end normally before it */
	bool seen;	    /* the other members are known */
	bool lingers;	    /* it is a nested keeper with processes in doubt */
	bool nohup;  /* and it has not inherited that from the job or a step */
	bool forked; /* it has got its session without an exec */
	bool worker; /* it is a fork of a known step, or the task of one */
	bool task;   /* it is such a task, and its worker has died */
	bool young;  /* than INTERRUPT_DETACH_TIME */
	bool missed; /* as a step, an earlier survey would have found it */
	bool server; /* see traits_is_server() */
	bool ignores_quit;
	bool hidden; /* its descriptors are, because it has another user */
	uint64_t parent_traps; /* 0 if that has left the process group */
	enum triage_birth birth;
	enum traits_input input;    /* compared with the job's */
	enum starter_state starter; /* unless it is an orphan */
};

/* The tie of P after this observation. */
enum triage_tie triage_tie(
    const struct triage_job *job, const struct triage_process *p);
/* The verdict on P, which has that tie. */
enum triage_verdict triage_verdict(
    const struct triage_job *job, const struct triage_process *p);
/*
 * Whether P may belong to the running trap of a step that has got the
 * interrupting signal itself.  Another signal would cut that trap short.
 */
bool triage_is_cleanup(
    const struct triage_job *job, const struct triage_process *p);

#endif
