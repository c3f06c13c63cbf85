/* SPDX-License-Identifier: MIT */
/*
 * The keeper's queue of signals to forward.  It drops a stop signal that the
 * command has received as a member of the process group, because a second one
 * ends bash within its EXIT trap (design.md: each signal once).
 *
 * Steps of use: set "sentry"; forward_note_own() for each signal that the
 * keeper receives; forward_add() for each one from the front.  After these, and
 * at forward_due(), call forward_next() until it returns 0.
 */
#ifndef FORWARD_H
#define FORWARD_H

#include <stddef.h>

#include "run/supervise/sentry.h"

#define FORWARD_MAX 16

struct signals_event;

struct forward {
	struct sentry *sentry;
	/* When each signal last came in a way that may have missed the job. */
	int64_t targeted_at[SIGTERM + 1];
	size_t count;
	struct forward_entry {
		int number;
		int64_t added, due;
		bool postponed;
	} queue[FORWARD_MAX];
};

void forward_note_own(struct forward *f, const struct signals_event *event);
/* Only while the command is RUNNING can the signal NUMBER be delayed. */
void forward_add(struct forward *f, int number, bool running);
/* DEADLINE_NEVER if the queue is empty. */
int64_t forward_due(const struct forward *f);
/* The next signal that is to be sent to COMMAND now; 0: there is none. */
int forward_next(struct forward *f, pid_t command);

#endif
