/* SPDX-License-Identifier: MIT */
/*
 * What happens to the processes that are left when a job's main process has
 * ended (design.md: interrupted jobs).  These are pure decisions.
 *
 * interrupt_decide() says whether the job was interrupted.  If so, its work is
 * stopped or waited for, and interrupt_spares() says what is not work:
 *
 *   - A process that is older than the lock, and does not have its descriptor.
 *   - A daemon.  It has left the session or runs under nohup(1), and its
 *     starter went on or exited without it.
 *   - The descendants of both.
 *
 * What cannot be told from a step of the job is work.
 */
#ifndef INTERRUPT_H
#define INTERRUPT_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/deadline.h"
#include "base/signal_names.h"
#include "run/workload/starter.h"
#include "run/workload/traits.h"

#define INTERRUPT_REQUESTS \
	(SIGNAL_BIT(SIGTERM) | SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGQUIT))
#define INTERRUPT_SIGNALS (INTERRUPT_REQUESTS | SIGNAL_BIT(SIGHUP))
/* How long a new daemon may take to leave the session and set itself up. */
#define INTERRUPT_DETACH_TIME (200 * DEADLINE_MS)

struct interrupt_facts {
	int wstatus;	    /* see wait(2); -1: not known */
	uint64_t received;  /* the SIGNAL_BITs that reached our processes */
	uint64_t forwarded; /* those that it passed on to the command */
	bool running;	  /* the main process has only closed the descriptor */
	bool waiter_died; /* flock has, without reporting a status */
	bool abandoned;	  /* the job has only ended because its file is gone */
	bool inferred;	  /* it seems interrupted (workload/inference.h) */
	bool unwatched;	  /* the job can get signals that netflock does not */
	bool wait_all, kill_all;
};

enum interrupt_action {
	INTERRUPT_LEAVE,     /* release the lock; they run on without it */
	INTERRUPT_WAIT,	     /* keep the lock until they have ended */
	INTERRUPT_WAIT_WORK, /* the same, except for those that are spared */
	INTERRUPT_STOP_WORK, /* stop them, except those that are spared */
	INTERRUPT_STOP_ALL
};

/* Whether NUMBER is one of INTERRUPT_SIGNALS. */
bool interrupt_is_stop_signal(int number);
enum interrupt_action interrupt_decide(const struct interrupt_facts *facts);
/* The status that a shell gives for WSTATUS; -1 if that is not known. */
int interrupt_status(int wstatus);

/* What is known about a process and its starter. */
enum interrupt_tie {
	INTERRUPT_NEW,	   /* nothing yet */
	INTERRUPT_UNCLEAR, /* the starter may be waiting for it */
	INTERRUPT_AWAITED,
	INTERRUPT_BACKGROUND, /* the starter went on, with the same output */
	INTERRUPT_DETACHED,   /* the starter went on, or exited */
	INTERRUPT_INHERITED   /* it belongs to a process that is spared */
};

/* When a process started. */
enum interrupt_birth {
	INTERRUPT_BEFORE_SIGNAL, /* before a stop signal that netflock got */
	INTERRUPT_EARLIER,	 /* no such signal is known */
	INTERRUPT_IN_HANDLER,	 /* after that signal, or just before the end */
	INTERRUPT_AFTER_END	 /* of the main process */
};

struct interrupt_job {
	bool running;		/* its main process */
	int wstatus;		/* of that process; -1: not known */
	uint64_t handled;	/* SIGNAL_BITs that do not end it at once */
	uint64_t group_signals; /* those that may have reached its steps */
	bool unwatched;		/* those are a guess from its status */
	bool step_traps;	/* a step handles TERM */
	bool descriptor;	/* the lock belongs to one */
	bool waiting;		/* for its work, because of its status */
	bool killing;		/* its work has got KILL */
};

struct interrupt_process {
	enum interrupt_tie tie; /* as last decided */
	bool essential;	   /* it is work by its role, or is being stopped */
	bool older;	   /* than the lock, and without its descriptor */
	bool inherits;	   /* its parent or session leader is spared */
	bool left_session; /* of the job, and of the job's steps */
	bool orphan;
	bool seen;   /* the other members are known */
	bool nohup;  /* and it has not inherited that from the job or a step */
	bool forked; /* it has got its session without an exec */
	bool young;  /* than INTERRUPT_DETACH_TIME */
	bool missed; /* as a step, an earlier survey would have found it */
	bool redirected, ignores_quit;
	bool hidden; /* its descriptors are, because it has another user */
	uint64_t parent_traps; /* 0 if that has left the process group */
	enum interrupt_birth birth;
	enum traits_input input;    /* compared with the job's */
	enum starter_state starter; /* unless it is an orphan */
};

/* The tie of P after this observation. */
enum interrupt_tie interrupt_tie(
    const struct interrupt_job *job, const struct interrupt_process *p);
/* With that tie: whether an interruption leaves P alone. */
bool interrupt_spares(
    const struct interrupt_job *job, const struct interrupt_process *p);

/* The stop signals on which T runs code of its own, as SIGNAL_BITs. */
uint64_t interrupt_traps(const struct traits *t);
/*
 * Whether P may belong to the running trap of a step that has got the
 * interrupting signal itself.  Another signal would cut that trap short.
 */
bool interrupt_is_cleanup(
    const struct interrupt_job *job, const struct interrupt_process *p);

#endif
