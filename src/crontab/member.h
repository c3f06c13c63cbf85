/* SPDX-License-Identifier: MIT */
/*
 * This host's connection to the roster of its crontab.
 *
 * Steps of use: fill the first two members of a zeroed struct; for each pass,
 * member_begin() and then any requests; member_free().
 */
#ifndef CRONTAB_MEMBER_H
#define CRONTAB_MEMBER_H

#include "base/failure.h"
#include "crontab/call.h"
#include "crontab/crontab.h"
#include "lock/operator.h"

struct member {
	const struct crontab_call *call;
	int interrupt_fd; /* ends a request */

	struct roster_host self;
	int64_t minute;		/* of the latest pass */
	struct roster roster;	/* as of the latest reply */
	bool failed;		/* a request has; or it was interrupted */
	struct failure failure; /* why, if its status is set */
	struct operator server; /* stays connected while nothing starts */
	char pattern[LIMIT_NAME + sizeof("/*")]; /* for advice on permissions */
};

void member_begin(struct member *m, const struct crontab *c, int64_t minute);
/* These two return whether all was answered.  Q needs no self or minute. */
bool member_ask(struct member *m, struct roster_request q);
bool member_enlist(struct member *m, struct roster_job *jobs, size_t count);
/* As member_ask(), but it gives up soon, and that is no failure of the pass. */
bool member_notify(struct member *m, struct roster_request q);
/* Record the lack of memory as the failure of the pass.  Returns false. */
bool member_lacks_memory(struct member *m);
/* The next request connects again. */
void member_disconnect(struct member *m);
void member_free(struct member *m);

#endif
