/* SPDX-License-Identifier: MIT */
/*
 * After a change of server, the new one does not know the locks of the runs
 * that a loop has started before.  So the loop itself keeps other runs out.
 */
#ifndef CRONTAB_FORMER_H
#define CRONTAB_FORMER_H

#include "crontab/jobs/children.h"

/* The name of such a run whose locks exclude JOB, or NULL. */
const char *former_find_rival(const struct children *c,
    const struct crontab_call *call, const struct crontab_job *job);

#endif
