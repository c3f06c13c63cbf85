/* SPDX-License-Identifier: MIT */
/*
 * When the job was last interrupted, as far as the keeper can know.  A process
 * that is older than that may have lost its parent to the interruption, and so
 * cannot leave the job (members/membership.h).
 *
 * Steps of use: last_signal_begin(); last_signal_update() after each walk, so
 * that it knows the cause of every orphan that the walk has found.
 */
#ifndef LAST_SIGNAL_H
#define LAST_SIGNAL_H

#include "run/members/ending.h"
#include "run/members/moment.h"
#include "run/members/traits.h"
#include "run/members/tree.h"

struct loop;

struct last_signal {
	struct moment at;  /* zeros: never */
	uint64_t to_group; /* the signals that have reached the job's group */
	uint64_t pending;  /* those of them that nobody had read last time */
	struct tree_process main;
	struct traits traits;	/* of the main process, when it last ran */
	uint64_t traps;		/* all that it was seen with */
	bool ended;		/* it has ended, or is dying ... */
	struct moment ended_at; /* ... as was seen then */
	int64_t settled_at;	/* a signal to all has reached us by then */
};

void last_signal_begin(struct last_signal *last);
void last_signal_update(struct last_signal *last, const struct loop *l);
/* The facts about a main process that has ended with WSTATUS. */
struct ending_facts last_signal_end_facts(
    const struct loop *l, int wstatus, uint64_t to_group);

#endif
