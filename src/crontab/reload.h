/* SPDX-License-Identifier: MIT */
/*
 * A loop follows its configuration files.  It does so only between two minutes,
 * so that it never serves one minute on two servers.  Its children keep the
 * settings that they were forked with.
 *
 * With another server, database or prefix, the loop leaves the old roster.  The
 * new server knows neither the locks of its earlier runs (jobs/old_locks.h) nor
 * their claims, so the loop makes up for no minute for which it has used the
 * old one.
 *
 * Steps of use: fill "call" of a zeroed struct; reload_settings() before each
 * pass but the first; reload_free() after the last use of the call.
 */
#ifndef CRONTAB_RELOAD_H
#define CRONTAB_RELOAD_H

#include "crontab/pass.h"

struct reload {
	struct crontab_call *call; /* is updated */
	struct options *options;   /* the call's, unless those are main's */
	uint64_t reported; /* the error with this hash is not repeated */
	int64_t answered;  /* the minute of the last pass that had a server */
};

/* If the files are unusable, the settings stay, with a warning. */
void reload_settings(struct reload *r, struct passes *all);
void reload_free(struct reload *r);

#endif
