/* SPDX-License-Identifier: MIT */
/*
 * The steps of the descriptor form, which the flock command line shares:
 * descriptor_acquire(); descriptor_offer(); descriptor_finish().  The first
 * two return false if the call must end with its status; the reason has been
 * printed.  A fatal signal ends the process in either of them.
 */
#ifndef DESCRIPTOR_H
#define DESCRIPTOR_H

#include <stdbool.h>

struct job;
struct options;

struct descriptor_call {
	const struct options *o;
	struct job *job;
	int status;
	bool conflict; /* STATUS is that of -E */
};

/* Prepare the job, and acquire or unlock the lock of the descriptor. */
bool descriptor_acquire(struct descriptor_call *call);
/* Start a keeper in the background for a lock that was just acquired. */
bool descriptor_offer(struct descriptor_call *call);
/*
 * Leave the lock of the call ARG to that keeper.  If there is a command, its
 * process calls this (launch.h).  Returns 0, or an errno.
 */
int descriptor_confirm(void *arg);
/* Instead: cancel the offer, and report ERROR.  Returns the exit status. */
int descriptor_cancel(struct descriptor_call *call, int error);
/* Without a command: confirm, or else cancel.  Returns the exit status. */
int descriptor_finish(struct descriptor_call *call);

#endif
