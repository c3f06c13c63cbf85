/* SPDX-License-Identifier: MIT */
/*
 * The judge reads the facts for membership_decide() about each process of a
 * walk, and notes the result in the tree.  Only the keeper runs it, because
 * those reads can hang.
 */
#ifndef JUDGE_H
#define JUDGE_H

#include "run/members/fate.h"
#include "run/members/lineage.h"
#include "run/members/traits.h"

/* What the judge must know of the job. */
struct judge_job {
	enum fate_job kind;
	enum ending ending;
	pid_t main;		   /* its main process ... */
	struct traits main_traits; /* ... when that last ran */
	pid_t session;		   /* in which that has started */
	pid_t group;		   /* the process group of the call */
	struct moment interrupted; /* last; zeros: never */
	struct moment released;	   /* the lock, by a script; ditto */
	uint64_t to_group; /* the signals that have reached the job's group */
	const struct lineage *lineage;
	bool finds_key_targets; /* every daemon must be recognized now */
	/* Whether PID has the lock's descriptor; NULL if there is none. */
	bool (*is_holder)(const void *arg, pid_t pid);
	const void *arg;
};

/* What it has seen of the attached processes. */
struct judge_findings {
	bool has_traps;	  /* some have handled stop signals */
	bool cleaning;	  /* design.md: a running trap */
	unsigned clients; /* see clients.h */
};

/* Judge the processes of T from place FIRST on, and add to FOUND. */
void judge_tree(const struct judge_job *job, struct tree *t, size_t first,
    struct judge_findings *found);

#endif
