/* SPDX-License-Identifier: MIT */
/*
 * A queue of signals to forward.  It drops a stop signal that the command has
 * received as a member of the process group, because a second one ends bash
 * within its EXIT trap (design.md: each signal once).  The queue cannot know of
 * a signal that came before the sentry had started, or that systemd has sent to
 * a process outside the group.
 *
 * The keeper has one, and the front has the same signals in another, with a
 * delay.  Whichever of them claims a signal first handles it.
 *
 * Steps of use: set the first members; count a signal in "unclaimed", and add
 * it to both queues; forward_note_own() for each signal that the keeper itself
 * receives.  At forward_due(), call forward_next().
 */
#ifndef FORWARD_H
#define FORWARD_H

#include <stddef.h>

#include "run/supervise/sentry.h"

#define FORWARD_MAX 16

struct signals_event;

struct forward {
	struct sentry *sentry;
	_Atomic int *unclaimed; /* shared: a count for each signal */
	pid_t front;
	int64_t delay;
	/* When each signal last came in a way that may have missed the job. */
	int64_t targeted_at[SIGTERM + 1];
	size_t count;
	struct forward_entry {
		int number;
		int64_t added, due;
		bool postponed;
	} queue[FORWARD_MAX];
};

/* Take a signal that is in no queue.  Returns false if the other one has. */
bool forward_claim(struct forward *f, int number);
void forward_note_own(struct forward *f, const struct signals_event *event);
/* Only while the command is RUNNING can the signal NUMBER be delayed. */
void forward_add(struct forward *f, int number, bool running);
/* DEADLINE_NEVER if the queue is empty. */
int64_t forward_due(const struct forward *f);
/* Remove the first signal.  Returns it if COMMAND is to get it now, or 0. */
int forward_next(struct forward *f, pid_t command);

#endif
