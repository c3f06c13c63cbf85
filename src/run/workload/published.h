/* SPDX-License-Identifier: MIT */
/*
 * The job as the front sees it without the keeper (design.md: a hung keeper).
 * A walk reads each process's "stat", and that can hang with the process.  So
 * the front first uses the trees that the keeper has published, and then the
 * lists of children, which never wait for a process.
 */
#ifndef PUBLISHED_H
#define PUBLISHED_H

#include <stdbool.h>
#include <sys/types.h>

struct workload;

/* Send KILL to those processes.  A walk must follow, which finds the rest. */
void published_kill(struct workload *w);
/* Whether all processes of a command have exited.  SENTRY is none of them. */
bool published_is_empty(const struct workload *w, pid_t sentry);

#endif
