/* SPDX-License-Identifier: MIT */
/*
 * Tell the roster which file and lines define the jobs, for status and history
 * (protocol.md, "Crontabs").  No pass decides anything by that.
 */
#ifndef CRONTAB_PUBLISH_H
#define CRONTAB_PUBLISH_H

#include "crontab/plan/planner.h"
#include "crontab/server/client.h"

/* Write what the roster stores into the empty text OUT.  Returns its hash. */
uint64_t publish_format(struct text *out, const struct crontab_call *call,
    const struct roster_host *self, const struct crontab *file);
/*
 * The active host sends a request only if the roster has other sources, and a
 * standby only if it has extra jobs.  After a failure, the next pass does.
 */
void publish_sources(struct client *client, const struct planner *p);

#endif
