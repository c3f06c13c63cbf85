/* SPDX-License-Identifier: MIT */
/*
 * Whether a parent waits for its child, or has gone on without it.  The kernel
 * shows only that a process sleeps in wait(2), and shells wait for any child.
 * So this is inferred from which of the children run in the background.
 */
#ifndef STARTER_H
#define STARTER_H

#include <sys/types.h>

struct traits;

enum starter_state {
	STARTER_UNCLEAR,
	STARTER_WAITS,
	STARTER_WENT_ON,
	/*
	 * The child is in the background, but the parent may be about to wait.
	 */
	STARTER_RUNS
};

/* What PARENT does about CHILD at this moment. */
enum starter_state starter_observe(pid_t parent, const struct traits *child);

#endif
