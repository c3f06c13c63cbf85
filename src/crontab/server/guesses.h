/* SPDX-License-Identifier: MIT */
/* Warn once of each counterpart that pairing.h does not find harmless. */
#ifndef CRONTAB_GUESSES_H
#define CRONTAB_GUESSES_H

#include "crontab/plan/catalog.h"
#include "crontab/plan/planner.h"
#include "crontab/server/client.h"

/* An edit after its transfers.  The arrays are in the order of the file. */
struct guesses {
	const struct client *client;
	const struct catalog *catalog;
	const struct planner_job *jobs;
	const struct roster_job *imports;
};

void guesses_report(const struct guesses *g);

#endif
