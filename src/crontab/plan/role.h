/* SPDX-License-Identifier: MIT */
/*
 * Which host runs a crontab (rules.md: one active host).  These are pure
 * functions of the roster.
 */
#ifndef CRONTAB_ROLE_H
#define CRONTAB_ROLE_H

#include "lock/roster.h"

/* For how long the active host may show no progress. */
#define ROLE_HEAD_START_MS 5000

struct role_facts {
	const struct roster *roster;
	const char *self;  /* the id of this host */
	int64_t minute;	   /* of its pass */
	bool due;	   /* its file has a job that may still need a start */
	bool after_outage; /* in this minute */
	int64_t waited_ms; /* since its visit */
};

struct role {
	enum role_kind {
		ROLE_ACTIVE,
		ROLE_STANDBY,
		ROLE_ISOLATED, /* no roster, so only the claims decide */
		/* The role is still open: */
		ROLE_TAKE_OVER,
		ROLE_WAIT /* read the roster again after "wait_ms" */
	} kind;
	int64_t wait_ms;
};

struct role role_decide(const struct role_facts *f);
/* Whether the progress in the roster applies to a pass for MINUTE. */
bool role_is_claimed(const struct roster *r, int64_t minute);
/* Where the host SELF should hand over to once it runs nothing, or NULL. */
const struct roster_host *role_successor(
    const struct roster *r, const char *self);

#endif
