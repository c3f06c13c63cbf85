/* SPDX-License-Identifier: MIT */
/*
 * After a change of server, the new one does not know the locks of the runs
 * that a loop has started before.  So the loop itself keeps other runs out.
 */
#ifndef CRONTAB_OLD_LOCKS_H
#define CRONTAB_OLD_LOCKS_H

#include "crontab/jobs/children.h"

/* The name of such a run whose locks exclude JOB, or NULL. */
const char *old_locks_find_rival(const struct children *c,
    const struct crontab_call *call, const struct crontab_job *job);

#endif
