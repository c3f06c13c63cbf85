/* SPDX-License-Identifier: MIT */
/*
 * How a process ends that is not a child of the keeper: a script, or the main
 * process of a descriptor's job.
 *
 * /proc has its wait status until its parent reaps it, and from Linux 6.15 on
 * its pidfd has it afterwards.  On older kernels the parent is usually faster
 * than the keeper.  For that case the observer samples which step the process
 * waits for: a process that ends by itself does not leave that step behind.
 *
 * Steps of use: observer_begin(); observer_sample() from time to time; then
 * observer_status(), and observer_step_survives() if the status is unknown.
 */
#ifndef OBSERVER_H
#define OBSERVER_H

#include <stdbool.h>

#include "run/workload/tree.h"

#define OBSERVER_STEPS 16
#define OBSERVER_RUNNING (-2)

struct observer {
	struct tree_process process; /* pid 0: there is none */
	int pidfd;		     /* -1: there is none */
	/* The children that it waits for, theirs, and so on; then pid 0. */
	struct tree_process steps[OBSERVER_STEPS];
};

/* PIDFD refers to P; with -1 one is opened.  It stays open until the exit. */
void observer_begin(
    struct observer *o, const struct tree_process *p, int pidfd);
/* Returns whether the process is still running. */
bool observer_sample(struct observer *o);
/* Its wait status, -1 if that is unknown, or OBSERVER_RUNNING. */
int observer_status(const struct observer *o);
bool observer_step_survives(const struct observer *o);

#endif
