/* SPDX-License-Identifier: MIT */
/*
 * A process and all that descends from it, read from /proc.  Whoever was found
 * once belongs to the tree for good, also when its parent has ended and init
 * has it.  Zombies are dead.  A walk is no snapshot: who forks while it is
 * taken may be missed, so callers walk again until nothing is left.
 *
 * Steps of use: tree_reserve(), in time; tree_begin(); tree_walk(), then
 * tree_lives() of each that was found, just before it is signalled.
 */
#ifndef TREE_H
#define TREE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "run/members/membership.h"

/* More than this many at once are found by the next walk. */
#define TREE_MAX 8192

/* Numbers are used again: only with its start one means the same process. */
struct tree_process {
	pid_t pid;
	uint64_t started; /* clock ticks since boot; 0: /proc does not tell */
	uint64_t inode;	  /* from proc_inode(); a survey renews it */
	bool alone;	  /* when it was last seen it had one thread */
	char role;	  /* for the tree's user; 0 at first */
	pid_t parent, session;
	/* A new child gets the first two from its parent. */
	pid_t home;	  /* in this session it is in the job; -1: in none */
	bool outside;	  /* the job, as from tree_is_outside() */
	bool has_lock;	  /* it has asked for the lock, or has its descriptor */
	bool signalled;	  /* it was told to stop */
	bool key_target;  /* of the last key (workload/terminal.h) */
	bool got_key;	  /* a stop signal of the terminal was passed on to it */
	bool judged;	  /* the next three are set */
	bool regrouped;	  /* it stems from another group than the caller's */
	enum membership membership;
	uint16_t traps;	  /* all so far, since a trap often removes itself */
};

struct tree {
	pid_t spared[2]; /* not these, nor what is below them; 0: nobody */
	pid_t leader;	 /* a session that it leads is the job's; 0: nobody */
	size_t count;
	size_t judged;	 /* the first place that this walk has not judged */
	bool incomplete; /* something could not be seen now: walk again */
	struct tree_process known[TREE_MAX]; /* the root (pid 0: none), dead or not */
	uint16_t slots[2 * TREE_MAX]; /* hashed by pid: place in known + 1 */
};

/* Called for each process of the tree as soon as a walk has found it. */
typedef void tree_found(void *arg, const struct tree_process *p);

/* What one look at a process shows. */
struct tree_sight {
	enum tree_state {
		TREE_GONE,   /* no such process, or a zombie */
		TREE_SEEN,
		TREE_HIDDEN, /* it lives; no more is known (hidepid) */
		TREE_UNSURE  /* nothing was learned: look again */
	} state;
	pid_t parent, session;
	uint64_t started;
	bool dying;	     /* it is exiting, or has a fatal signal */
	bool alone;	     /* it has one thread */
};
typedef struct tree_sight tree_look(pid_t pid);

/*
 * Keep descriptors for walks, which must be possible even if none is free, and
 * open /proc, which the command may unmount.  Returns 0, or -1 (errno).
 */
int tree_reserve(void);
/* Free them for the walks that follow. */
void tree_spend(void);

/* Whether /proc shows us: mounted, and of our pid namespace. */
bool tree_visible(void);

/* P belongs to T from now on, if there is room. */
void tree_add(struct tree *t, const struct tree_process *p);
/* T's own entry for P; NULL: it is not known to belong to T. */
struct tree_process *tree_find(struct tree *t, const struct tree_process *p);
/* Fill P for process PID.  Returns false if /proc cannot be read. */
bool tree_identify(pid_t pid, struct tree_process *p);
/* T is ROOT alone.  Returns false if /proc cannot be read. */
bool tree_begin(struct tree *t, pid_t root);

/*
 * Forget who is dead, and find who is new.  FOUND may be NULL.  Returns false
 * if /proc shows nothing usable.
 */
bool tree_walk(struct tree *t, tree_found *found, void *arg);

/* Add P and its descendants to T, and pass them to FOUND, which may be NULL. */
void tree_graft(struct tree *t, const struct tree_process *p,
    tree_found *found, void *arg);

/* As of the last walk: P's parent if that is in T, else NULL. */
struct tree_process *tree_parent(struct tree *t, const struct tree_process *p);
/* The same for process PID. */
struct tree_process *tree_lookup(struct tree *t, pid_t pid);
/* P's membership, which is TIED in place of LEFT unless P is outside. */
enum membership tree_membership(const struct tree_process *p);
/* The value for P->outside, even if P was never judged.  Parents come first. */
bool tree_is_outside(struct tree *t, const struct tree_process *p);
/* True only if P's pid has not been reused.  This never waits for P. */
bool tree_is_unchanged(const struct tree_process *p);
/* Forget the orphans that are outside the job, and their descendants. */
void tree_forget_daemons(struct tree *t);

/* Whether it is that very process still, and alive. */
bool tree_lives(const struct tree_process *p);
/* The same, and it is not dying. */
bool tree_runs(const struct tree_process *p);

/*
 * Whether P->pid belongs to T: LOOK at its parent, and so on, up to one that is
 * known.  TREE_SEEN: it does, and P->started is set.
 */
enum tree_state tree_climb(struct tree *t, struct tree_process *p,
    tree_look *look);

#endif
