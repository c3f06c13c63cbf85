/* SPDX-License-Identifier: MIT */
/*
 * A snapshot of the process table: some processes of a job, and then the job
 * itself.  It is plain data, from reader.h or from a test.
 *
 * A snapshot can be partial.  A process that is missing from it is unknown, and
 * so is each group of members whose flag is not set.
 */
#ifndef PROCTAB_H
#define PROCTAB_H

#include "run/members/traits.h"
#include "run/members/tree.h"

/* A larger job takes several snapshots. */
#define PROCTAB_MAX 384
#define PROCTAB_YOUNGEST 16

struct proctab_stream {
	enum {
		PROCTAB_HIDDEN, /* as for the process of another user */
		PROCTAB_CLOSED,
		PROCTAB_NULL,
		PROCTAB_PIPE,
		PROCTAB_FILE /* or anything else */
	} kind;
	uint64_t id; /* of a pipe or file; otherwise 0 */
};

struct proctab_process {
	struct traits traits;
	struct proctab_stream in, out, err;
	bool nohup; /* it was started by nohup(1), or has inherited that */
	struct proctab_pipes { /* for streams_read_capture() */
		bool listed, complete;
		size_t first, end;
	} pipes;

	/* For its own verdict: */
	bool examined;
	enum traits_input job_input; /* compared with the job's */
	bool leaderless;	     /* its process group is */
	bool keeper;		     /* of a nested netflock ... */
	pid_t command;		     /* ... see title_of_keeper() */

	/* As a child: */
	bool compared;
	enum traits_input input;
	bool captured;	  /* its parent reads its output or its errors */
	bool filter;	  /* the reverse */
	bool closed_lock; /* only its parent has the lock's descriptor */
	bool bash_or_zsh; /* this is also known of a parent */

	/* As a parent: */
	bool listed;
	bool changed; /* the rest did, while its youngest children were read */
	bool holder;  /* of the lock's descriptor */
	enum proc_sleep sleep;
	pid_t awaited;	    /* by its waitpid(2); 0: any child; -1: unknown */
	size_t child_count; /* 0: there is none, or no list */
	pid_t children[PROCTAB_YOUNGEST]; /* the youngest first */
};

/*
 * This is read last: the signal that has made a process an orphan may have
 * ended the job too.  Times are instants, and signals are SIGNAL_BITs.
 */
struct proctab_job {
	int64_t now;
	pid_t main, session;   /* the main process; 0: not started yet */
	enum tree_state state; /* of that process; TREE_GONE if it is dying */
	/* If it is gone: */
	int wstatus;  /* -1: not known */
	pid_t newest; /* the last pid of the host */
	bool late;    /* its end has woken nobody, so only a survey shows it */
	/* Signals: */
	uint64_t received; /* by netflock */
	uint64_t to_group; /* known to have gone to the process group ... */
	pid_t group;	   /* ... of the front, or the command's own */
	int64_t signalled; /* when the last stop signal came; or 0 */
	int64_t stopped;   /* when netflock has sent one; or 0 */
	struct triage_phase phase;
};

struct proctab {
	size_t first, end; /* the places in the tree that it is for */
	struct proctab_job job;
	size_t count;
	struct proctab_process processes[PROCTAB_MAX];
};

/* The place of PID in S, or S->count. */
size_t proctab_place(const struct proctab *s, pid_t pid);
/* What S has about PID; NULL if that is unknown. */
const struct proctab_process *proctab_find(const struct proctab *s, pid_t pid);
/* Whether A and B are ends of one pipe. */
bool proctab_is_piped(struct proctab_stream a, struct proctab_stream b);

#endif
