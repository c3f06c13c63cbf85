/* SPDX-License-Identifier: MIT */
/*
 * The front: the process that cron knows, or its child (run/stand_in.h).  Once
 * the lock is held it forks the keeper.  Then it forwards signals, prints what
 * the keeper says, and kills the job if that dies or hangs.  It
 * touches no mount while the job runs (design.md: a hung keeper).
 *
 * For a script or a descriptor it does so in the background
 * (run/background.h).  Then it forwards no signals, and replaces a dead keeper.
 */
#ifndef FRONT_H
#define FRONT_H

#include "run/supervise/loop.h"

struct front_result {
	struct plan_verdict verdict;
	int64_t renewals;
	/* It has been logged, unless the outcome is NOT_STARTED or FAILED. */
	struct failure failure;
};

/*
 * Supervise the job until it is over.  Its lock is then released, or left to
 * expire.  Returns 0, or -1 with RESULT->failure set if there can be no keeper:
 * the lock is still the caller's.
 */
int front_run(const struct loop_job *job, struct front_result *result);

#endif
