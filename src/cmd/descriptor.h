/* SPDX-License-Identifier: MIT */
/*
 * The steps of the descriptor form, which the flock command line shares:
 * descriptor_acquire(); descriptor_keep().  Each returns false if the call must
 * end with its status; the reason has been printed.  A fatal signal ends the
 * process in either of them.
 */
#ifndef DESCRIPTOR_H
#define DESCRIPTOR_H

#include <stdbool.h>

struct failure;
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
/* Leave a lock that was just acquired to a keeper in the background. */
bool descriptor_keep(struct descriptor_call *call);
/* Between the two: release the lock, and report F.  Returns false. */
bool descriptor_abort(struct descriptor_call *call, const struct failure *f);

#endif
