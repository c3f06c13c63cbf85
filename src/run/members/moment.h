/* SPDX-License-Identifier: MIT */
/*
 * An instant that can be compared with the start of a process.  /proc gives
 * starts in ticks of 10 ms, so the order of pids decides within a tick.
 */
#ifndef MOMENT_H
#define MOMENT_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct tree_process;

/* All zeros precede every process. */
struct moment {
	uint64_t ticks;
	pid_t newest; /* the last pid before it; 0: the start of the tick */
};

/* INSTANT is on the clock of deadline_now(). */
struct moment moment_at(int64_t instant, pid_t newest);
/* Whether P started after M.  True if /proc hides the start. */
bool moment_precedes(struct moment m, const struct tree_process *p);

#endif
