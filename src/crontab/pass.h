/* SPDX-License-Identifier: MIT */
/*
 * A pass over a crontab: find this host's duties, ask the server which of those
 * jobs are to run, start them, and tell the standbys.
 *
 * Steps of use: prepare the first two members of a zeroed struct; pass_make()
 * once, or each minute; client_free().  The children have the exit status.
 */
#ifndef CRONTAB_PASS_H
#define CRONTAB_PASS_H

#include "crontab/jobs/children.h"
#include "crontab/server/client.h"

struct passes {
	struct client client;
	struct children children;
	bool outage;	       /* one has been logged */
	bool has_roster;       /* the latest pass could use it */
	int64_t report_at;     /* when the children's results are sent, or 0 */
	int64_t former_minute; /* the last that used another server */
};

/* Returns without waiting for the jobs to end.  Failures have been printed. */
void pass_make(
    struct passes *all, const struct crontab *c, struct due_clock clock);

#endif
