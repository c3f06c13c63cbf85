/* SPDX-License-Identifier: MIT */
/*
 * The job as the front sees it without the keeper (design.md: a hung keeper).
 * A walk reads each process's "stat", and that can hang with the process.  So
 * the front first uses the trees that the keeper has published, and then the
 * lists of children, which never wait for a process.
 */
#ifndef PUBLISHED_H
#define PUBLISHED_H

#include <sys/types.h>

#include "run/members/ending.h"

struct workload;

/* Send KILL to those processes.  A walk must follow, which finds the rest. */
void published_kill(struct workload *w);

/* Which processes keep the lock once the main process has ended. */
struct published_scope {
	enum ending ending; /* those that it does not leave alone, and ... */
	bool open;    /* ... those that may have a descriptor that is open */
	pid_t sentry; /* it never does */
};

/* Whether all of these have exited.  False if that is not known. */
bool published_is_empty(const struct workload *w, struct published_scope scope);

#endif
