/* SPDX-License-Identifier: MIT */
/* The verdict on one process, by the rules in verdict.h.  These are pure. */
#ifndef TRIAGE_H
#define TRIAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "run/members/starter.h"

/* What an interruption does with a process.  The last two are spared. */
enum triage_verdict {
	TRIAGE_WORK,		/* it is stopped before the release */
	TRIAGE_DOUBTFUL,	/* it runs on, and keeps the lock */
	TRIAGE_PRESUMED_DAEMON, /* it runs on without the lock, and is named */
	TRIAGE_DAEMON
};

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

/* What the keeper is doing about the job. */
struct triage_phase {
	bool sparing;	     /* it acts on the verdicts */
	bool waiting;	     /* for the work, because of the job's status */
	bool killing;	     /* the work has got KILL */
	bool lingering;	     /* the work has ended */
	bool ended_normally; /* only a timeout(1) in the job may have fired */
};

struct triage_job {
	bool running;		/* its main process ... */
	bool unknown;		/* ... when that could last be read */
	int wstatus;		/* of that process; -1: not known */
	uint64_t handled;	/* SIGNAL_BITs that it catches or ignores */
	uint64_t group_signals; /* those that may have reached its steps */
	bool unwatched;		/* those are a guess from its status */
	bool step_traps;	/* a step handles TERM */
	bool descriptor;	/* the lock belongs to one */
	struct triage_phase phase;
};

/* The notes on a process, all zeros at first. */
struct triage_process {
	enum triage_tie tie;	      /* as last decided */
	enum triage_verdict verdict;  /* ditto */
	enum triage_verdict ancestor; /* of its parent or session leader */
	bool essential;	   /* it is work by its role, or is being stopped */
	bool older;	   /* than the lock, and without its descriptor */
	bool left_session; /* of the job, and of the job's steps */
	bool orphan;
	bool shares_output; /* with its starter */
	bool under_timeout; /* it descends from timeout(1) ... */
	bool timed_step;    /* ... which could not end normally before it */
	bool unread;  /* its family was never visible, though it had one */
	bool seen;    /* otherwise the rest is from earlier snapshots */
	bool lingers; /* it is a nested keeper with processes in doubt */
	bool nohup;   /* and it has not inherited that from the job or a step */
	bool forked;  /* it has got its session without an exec */
	bool worker;  /* it is a fork of a known step, or the task of one */
	bool task;    /* it is such a task, and its worker has died */
	bool young;   /* than INTERRUPT_DETACH_TIME */
	bool missed;  /* as a step, an earlier survey would have found it */
	bool server;  /* see traits_is_server() */
	bool ignores_quit;
	bool opaque; /* /proc does not show its signals */
	/* All so far, since a trap often removes itself; 0 outside the group:
	 */
	uint16_t traps, parent_traps;
	pid_t command; /* if it is a nested keeper */
	enum triage_birth birth;
	enum traits_input input;    /* compared with the job's */
	enum starter_state starter; /* in this snapshot */
	struct starter_notes history;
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
/* Whether the job was seen to wait for P, or has forked it as a worker. */
bool triage_is_step(const struct triage_process *p);
/* Whether P is such a worker with a session of its own. */
bool triage_is_detached_worker(const struct triage_process *p);

#endif
