/* SPDX-License-Identifier: MIT */
/*
 * Which host runs a crontab.  These are pure functions of the roster.
 *
 * The jobs of a crontab share files, so they stay on one host.  Only their
 * claims give safety, so that host needs no lease.  The host that claimed the
 * last minute may claim the next one at once.  A standby takes over if that
 * host has left, or if something is due and that host shows no progress.  Each
 * batch of requests and each start is progress, also in a later minute.
 *
 * A host whose clock is ahead by more than the head start takes over once.  An
 * outage that begins while the active host starts its jobs can cause a takeover
 * too.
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
