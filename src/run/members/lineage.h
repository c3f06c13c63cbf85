/* SPDX-License-Identifier: MIT */
/*
 * Finding the orphans of a job whose keeper is not their subreaper.  A walk of
 * /proc misses a child whose parent dies before the next walk, and the kernel
 * keeps no record of who forked it.  So the job's processes are tagged with a
 * value that their descendants inherit: the soft RLIMIT_LOCKS, which Linux has
 * not enforced since 2.4.24.
 *
 * sudo and su reset the tag, another user's tag cannot be read, and a finite
 * hard limit leaves no room for one.  Such a process is still found if it is in
 * a process group or session that the job's main process leads.
 *
 * Steps of use: lineage_begin(); lineage_tag(); lineage_collect() whenever the
 * job's processes are searched for.
 */
#ifndef LINEAGE_H
#define LINEAGE_H

#include <stdint.h>
#include <sys/types.h>

#include "run/members/moment.h"
#include "run/members/scan.h"
#include "run/members/tree.h"

struct lineage {
	uint64_t tag;	     /* 0: there is none */
	struct moment began; /* when the lock was acquired */
	struct moment pids;  /* then too, but with the last pid of the host */
	uint64_t daemons;    /* daemons older than this tick are left out */
	uint64_t incomplete; /* the tick of the last incomplete walk; or 0 */
	/* A signal may have orphaned a step that began in these ticks. */
	uint64_t unsure_from, unsure_to;
	struct tree_process root;
	struct scan scan;
};

/* False with such a hard limit, and in gVisor. */
bool lineage_can_tag(void);
/* The tag is derived from ROOT, so that all locks of a script share it. */
void lineage_begin(struct lineage *l, const struct tree_process *root);
void lineage_tag(const struct lineage *l, pid_t pid);
/* The same, unless PID has the tag of another lock. */
void lineage_tag_if_free(const struct lineage *l, pid_t pid);
/* The tag that the calling process has inherited; 0 if there is none. */
uint64_t lineage_own_tag(void);
/* Remove the inherited tag from the calling process, which is no job's. */
void lineage_leave(void);
/*
 * The job was just walked, and runs.  After a COMPLETE walk, the daemons among
 * its orphans are no steps of it; without one, none is left out.  An orphan
 * that a walk may have missed counts as a step.  So does any process that has
 * started since the walk BEGAN, because the caller may have been preempted.
 */
void lineage_walked(struct lineage *l, int64_t began, bool complete);
/* The job was last interrupted AT, which may be zeros. */
void lineage_interrupted(struct lineage *l, struct moment at);
/* Go on from the walks of another process, if it has PUBLISHED its own L. */
void lineage_follow(struct lineage *l, const struct lineage *published);
/* Whether P, which no walk has found, had lost its parent undisturbed. */
bool lineage_was_orphan(const struct lineage *l, const struct tree_process *p);
/* Whether PID has the tag, or the root leads it.  This never waits for PID. */
bool lineage_is_related(const struct lineage *l, pid_t pid);
/* Whether P is one of the orphans that lineage_collect() looks for. */
bool lineage_is_orphan(const struct lineage *l, const struct tree_process *p);
/*
 * Add the job's orphans and their descendants to T, and pass them to FOUND.
 * Returns what scan_run() does with UNTIL.  A search of all processes would
 * take longer than a short job, so only the new pids are searched for one.
 */
bool lineage_collect(struct lineage *l, struct tree *t, int64_t until,
    tree_found *found, void *arg);

#endif
