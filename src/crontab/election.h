/* SPDX-License-Identifier: MIT */
/*
 * Find this host's role in a pass: visit the roster, wait for the active host
 * if something is due, and take over if that host makes no progress.
 *
 * Steps of use: fill the first four members of a zeroed struct;
 * election_hold(), again after each conflict.
 */
#ifndef CRONTAB_ELECTION_H
#define CRONTAB_ELECTION_H

#include "crontab/jobs/children.h"
#include "crontab/plan/planner.h"
#include "crontab/server/client.h"

struct election {
	struct client *client;
	struct children *children;
	const struct planner *planner;
	bool after_outage; /* an earlier attempt of this pass has failed */
	int64_t arrived;   /* the instant of the first answer, or 0 */
	bool waited;
};

/* Returns active, standby or isolated.  A shutdown ends the wait. */
enum role_kind election_hold(struct election *e);

#endif
