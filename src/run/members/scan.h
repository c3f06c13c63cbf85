/* SPDX-License-Identifier: MIT */
/*
 * A search of all processes of the host.  That can take seconds, so it has a
 * deadline, and a later call resumes it (design.md: known processes first).
 */
#ifndef SCAN_H
#define SCAN_H

#include <stdint.h>
#include <sys/types.h>

#include "base/time/deadline.h"

/* No call takes longer, so that the event loop gets its turn. */
#define SCAN_SLICE (1000 * DEADLINE_MS)

/* All zeros, or only "first" set, is a whole search that has not begun. */
struct scan {
	pid_t first;  /* the pids below this one come last */
	pid_t next;   /* where it begins, or was cut short */
	bool wrapped; /* that is below "first" */
};

/* Returns false if the search is no longer needed. */
typedef bool scan_visit(void *arg, pid_t pid);

/*
 * VISIT the processes that S has not visited, until the instant UNTIL.  Returns
 * false if it was cut short.  Otherwise the next call begins a new search.
 */
bool scan_run(struct scan *s, int64_t until, scan_visit *visit, void *arg);

#endif
