/* SPDX-License-Identifier: MIT */
/* The decisions about a rerun of one job of a crontab.  They need no I/O. */
#ifndef CRONTAB_RERUN_H
#define CRONTAB_RERUN_H

#include "crontab/parse/crontab.h"
#include "lock/roster.h"

/* The job of C that NAME/JOB in OPERAND means, or NULL.  With a job, sets NAME.
 */
const struct crontab_job *rerun_find(const struct crontab *c,
    const char *operand, char name[static LIMIT_NAME + 1]);
/*
 * A user who makes the passes, or NULL if none is known or SELF has the ID or
 * the name of one.  Hosts that are down count only if none is up.
 */
const char *rerun_other_user(
    const struct roster *r, const struct roster_host *self);

#endif
