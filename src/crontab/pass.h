/* SPDX-License-Identifier: MIT */
/*
 * A pass over a crontab: tell the server about its jobs, ask which of them are
 * to run, and start those.
 *
 * Steps of use: fill "call" and open the children of a zeroed struct;
 * pass_make() once, or each minute; pass_disconnect().  The children have the
 * exit status.
 */
#ifndef CRONTAB_PASS_H
#define CRONTAB_PASS_H

#include "crontab/children.h"
#include "lock/operator.h"

struct passes {
	const struct crontab_call *call;
	struct children children;
	struct operator server; /* stays connected while nothing starts */
	char pattern[LIMIT_NAME + sizeof("/*")]; /* for advice on permissions */
	bool outage;				 /* one has been logged */
};

/* Returns without waiting for the jobs.  Failures have been printed. */
void pass_make(
    struct passes *all, const struct crontab *c, struct due_clock clock);
void pass_disconnect(struct passes *all);

#endif
