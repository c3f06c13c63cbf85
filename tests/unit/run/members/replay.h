/* SPDX-License-Identifier: MIT */
/*
 * A scene is a list of lines that ends with NULL.  A line that begins with "--"
 * starts a snapshot, one second after the last.  Each other line is a process:
 * its name, and words that describe it (words.c).  As in "ps f", a child is
 * indented below its parent.  The first process is the job's main process.
 *
 * A process keeps its description in later snapshots, except for what it is
 * doing.  A word in capitals is the verdict that it must get.
 */
#ifndef REPLAY_H
#define REPLAY_H

#include "run/members/verdict.h"

#define REPLAY_PROCESSES 12
#define REPLAY_MAIN 100 /* the first pid */

struct replay_process {
	struct proctab_process facts;
	struct tree_process node;
	bool present;
	int verdict, outside; /* as expected; -1: any */
};

struct replay {
	const char *const *line; /* the next one */
	struct job_notes notes;
	struct proctab_job job;
	int64_t hidden; /* the stack of another user's program; or 0 */
	size_t count;
	struct replay_process all[REPLAY_PROCESSES];
};

struct replay replay_begin(const char *const *scene);
/* Read the next snapshot into S.  Returns false at the end of the scene. */
bool replay_next(struct replay *r, struct proctab *s);
/* Survey the processes that are present, with the facts in S. */
void replay_judge(struct replay *r, struct proctab *s);

void words_describe_job(struct replay *r, const char *word);
void words_describe(
    struct replay *r, struct replay_process *p, const char *word);
/* The process called NAME, or NULL. */
struct replay_process *words_find(struct replay *r, const char *name);

/* A number below LIMIT, which follows from TEST_SEED. */
size_t damage_random(size_t limit);
/* Make some random facts of S unknown, and append which to LOG. */
typedef void damage(
    struct replay *r, struct proctab *s, char *log, size_t size);
damage damage_snapshot;
/* Instead, all that gVisor does not show. */
damage damage_as_gvisor;

#endif
