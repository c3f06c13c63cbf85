/* SPDX-License-Identifier: MIT */
/*
 * Whether a parent waits for its child, or has gone on without it.  The kernel
 * shows only that a process sleeps in wait(2), and shells wait for any child.
 * So this is inferred from which of the children run in the background.
 */
#ifndef STARTER_H
#define STARTER_H

#include <stdbool.h>
#include <sys/types.h>

struct traits;

enum starter_state {
	STARTER_UNCLEAR,
	STARTER_WAITS,
	STARTER_WENT_ON,
	/* It seems to have gone on, but polls, or may be in "a & b & wait". */
	STARTER_MAY_WAIT,
	/* The child is in the background, but the parent may wait next. */
	STARTER_RUNS
};

/* What earlier observations have found for one child; all zeros at first. */
struct starter_notes {
	pid_t sleep;	   /* the parent's last sleep(1) ... */
	char pause[6];	   /* ... and its argument, truncated */
	unsigned char age; /* the observations since then */
	bool polls;
};

/* What PARENT does about CHILD at this moment. */
enum starter_state starter_observe(
    pid_t parent, const struct traits *child, struct starter_notes *notes);

#endif
