/* SPDX-License-Identifier: MIT */
/*
 * When the job was last interrupted, as far as the keeper can know.  A process
 * that is older than that may have lost its parent to the interruption, and so
 * cannot leave the job (members/membership.h).
 *
 * Steps of use: interruption_begin(); interruption_update() after each walk, so
 * that it knows the cause of every orphan that the walk has found.
 */
#ifndef INTERRUPTION_H
#define INTERRUPTION_H

#include "run/members/interrupt.h"
#include "run/members/moment.h"
#include "run/members/tree.h"

struct loop;

struct interruption {
	struct moment at;  /* zeros: never */
	uint64_t to_group; /* the signals that have reached the job's group */
	uint64_t pending;  /* those of them that nobody had read last time */
	struct tree_process main;
	struct traits traits;	/* of the main process, when it last ran */
	bool ended;		/* it has ended, or is dying ... */
	struct moment ended_at; /* ... as was seen then */
	int64_t settled_at;	/* a signal to all has reached us by then */
};

void interruption_begin(struct interruption *i);
void interruption_update(struct interruption *i, const struct loop *l);
/* The facts about a main process that has ended with WSTATUS. */
struct interrupt_facts interruption_end(
    const struct loop *l, int wstatus, uint64_t to_group);

#endif
