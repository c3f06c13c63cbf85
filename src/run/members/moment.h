/* SPDX-License-Identifier: MIT */
/*
 * An instant that can be compared with the start of a process.  /proc gives
 * starts in ticks of 10 ms, so the order of pids decides within a tick.
 */
#ifndef MOMENT_H
#define MOMENT_H

#include <stdatomic.h>
#include <stdint.h>
#include <sys/types.h>

/* Linux has no pid with more bits. */
#define MOMENT_PID_BITS 22

struct tree_process;

/* All zeros precede every process. */
struct moment {
	uint64_t ticks;
	pid_t newest; /* the last pid before it; 0: the start of the tick */
};

#define MOMENT_NEVER ((struct moment){ UINT64_MAX, 0 })

/* A moment that processes share. */
struct moment_cell {
	_Atomic uint64_t bits;
};

/* No process that exists already starts after this. */
struct moment moment_now(void);
struct moment moment_later(struct moment a, struct moment b);
void moment_store_now(struct moment_cell *cell);
struct moment moment_load(const struct moment_cell *cell);
/* INSTANT is on the clock of deadline_now(). */
struct moment moment_at(int64_t instant, pid_t newest);
/*
 * Whether the processes that have started between the two have the pids between
 * theirs.  That needs two results of moment_now() within 0.1 s, and assumes
 * that the system does not use all of its pids in that time.
 */
bool moment_pids_rise(struct moment from, struct moment to);
/* Whether P started after M.  True if /proc hides the start. */
bool moment_precedes(struct moment m, const struct tree_process *p);

#endif
