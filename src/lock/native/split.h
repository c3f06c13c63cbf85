/* SPDX-License-Identifier: MIT */
/*
 * Renewal of a lease whose keys are on two nodes of a cluster, because their
 * slot is moving (rules.md: a moving slot).  No script can reach all of them,
 * so each key gets a request of its own, which the cluster redirects.
 *
 * Steps of use: if a renewal fails and split_begin() is true, send each request
 * that split_next() makes.  The first result other than the reply "ok" is that
 * of the renewal; otherwise the last reply is.  The lease counts from before
 * the first request.
 */
#ifndef SPLIT_H
#define SPLIT_H

#include <stddef.h>

#include "base/error/limits.h"
#include "redis/session/session.h"

#define SPLIT_WORDS 7 /* KEY TAIL FENCE SLOT KILLED LEASE PART */

struct split {
	struct session_request whole;
	size_t parts; /* per lock */
	size_t sent;
	char key[LIMIT_PREFIX + LIMIT_NAME + sizeof(":{}:holders")];
	const char *argv[SPLIT_WORDS];
	size_t lens[SPLIT_WORDS];
};

/*
 * Whether to split the request WHOLE for renew.lua, which failed with F.  Its
 * words, with their lengths, outlive S.  SHARED: the LIMIT of its TAIL is
 * not 1.
 */
bool split_begin(struct split *s, const struct session_request *whole,
    bool shared, const struct failure *f);
/* Fill Q with the next request for SESSION.  False if there is none left. */
bool split_next(
    struct split *s, struct session *session, struct session_request *q);

#endif
