/* SPDX-License-Identifier: MIT */
/* What /proc shows of a child, its parent and its siblings, for starter.h. */
#ifndef FAMILY_H
#define FAMILY_H

#include "run/verdict/starter.h"

#define FAMILY_YOUNGEST 16

struct tree_process;

/* The youngest come first.  Of them, "stages" are in the youngest pipeline. */
struct family_children {
	pid_t pids[FAMILY_YOUNGEST];
	size_t count, stages;
};

/*
 * The kernel lists all children to show the youngest, which would make a survey
 * quadratic.  So the older children of a parent share one reading of the rest
 * of their family.  All zeros at first.
 */
struct family_cache {
	int64_t read_at;
	struct family_children youngest;
	struct starter_facts facts;
};

/* Returns false if the family of CHILD has changed meanwhile, or is hidden. */
bool family_read(struct family_cache *cache, const struct tree_process *child,
    struct starter_facts *f);

#endif
