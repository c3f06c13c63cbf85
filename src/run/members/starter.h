/* SPDX-License-Identifier: MIT */
/*
 * Whether a parent waits for its child, or has gone on without it.  The kernel
 * shows only that a process sleeps in wait(2), and shells wait for any child.
 * So this is inferred from which of the children run in the background.
 *
 * These are pure decisions.  family.h gathers their facts.
 */
#ifndef STARTER_H
#define STARTER_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/os/proc.h"
#include "run/members/traits.h"

enum starter_state {
	STARTER_UNKNOWN,	/* this observation shows nothing */
	STARTER_WAITS,		/* for the child */
	STARTER_WAITS_FOR_SOME, /* for the child, or for a sibling like it */
	STARTER_ATTACHED,	/* it reads or shares the child's streams */
	STARTER_MAY_WAIT,	/* it may be in "wait" */
	STARTER_POLLS,		/* or follows a log */
	STARTER_DISOWNS,	/* the same, after "child 9>&- &" */
	STARTER_PAUSES,		/* it has gone on, but only sleeps */
	STARTER_WENT_ON		/* to other work */
};

struct starter_process {
	struct traits traits;
	bool bash_or_zsh;
	/* For a child, compared with its parent: */
	enum traits_input input;
	bool nohup;
	bool closed_lock; /* it was started with 9>&-, or seems so */
	bool hidden;	  /* the streams of either are: the rest is unknown */
	bool redirected;  /* its output */
	bool piped;	  /* ... into a pipe of its own */
	bool captured;	  /* the parent reads that pipe */
};

struct starter_facts {
	struct starter_process parent, child;
	enum proc_sleep sleep; /* of the parent */
	pid_t awaited; /* by its waitpid(2); 0: any child; -1: unknown */
	bool unlisted; /* /proc lists no children, so the rest is not known */
	bool youngest; /* the child is in the parent's youngest pipeline */
	/*
	 * The first stage of that pipeline.  If the child is in it, the next
	 * older child instead.  Its pid is 0 if there is none.
	 */
	struct starter_process sibling;
	/* What the parent is running, below any subshells and timeout(1). */
	struct starter_program {
		pid_t pid;
		char name[PROC_NAME_SIZE];
	} program;
};

/* What earlier observations have found for one child; all zeros at first. */
struct starter_notes {
	pid_t sleep;	    /* the parent's last sleep(1) */
	unsigned char busy; /* the observations of other work since then */
	bool may_wait;
	bool disowned; /* "child 9>&- &" was seen without a sign of "wait" */
};

/* What the parent does about the child.  This updates NOTES. */
enum starter_state starter_decide(
    const struct starter_facts *f, struct starter_notes *notes);
/* Whether /proc shows each way in which the parent could be waiting. */
bool starter_is_visible(const struct starter_facts *f);
/* Whether the parent sleeps until a child ends, and this is its youngest. */
bool starter_may_be_blocked(const struct starter_facts *f);
/* Whether, moreover, it cannot go on before this one ends, or hides that. */
bool starter_is_blocked(const struct starter_facts *f);
/* Whether the parent reads all of the child's output. */
bool starter_reads_to_end(const struct starter_facts *f);

#endif
