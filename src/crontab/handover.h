/* SPDX-License-Identifier: MIT */
/*
 * What a host does between its passes: it reports the results of its runs, and
 * gives up the crontab if they keep failing or if it stops.
 */
#ifndef CRONTAB_HANDOVER_H
#define CRONTAB_HANDOVER_H

#include "crontab/pass.h"

/* Hand over if the latest reply of the roster calls for it. */
void handover_consider(struct passes *all);
/* As children_wait(), but it may also return after a report. */
void handover_wait(struct passes *all, int64_t until);
/* Let any other host take over without a delay. */
void handover_leave(struct passes *all);

#endif
