/* SPDX-License-Identifier: MIT */
/*
 * The requests that an operator has queued (operator.h), and their replies.
 *
 * A queued request is sent when it is first needed, and takes the next ones
 * along in one write.  Their replies wait until they are needed too.  Only that
 * first request follows redirects, loads its script and reports an outage.  Any
 * other that meets one of these stays queued, and so comes first later.
 */
#ifndef PIPELINE_H
#define PIPELINE_H

#include "base/error/result.h"

struct failure;
struct operator;
struct pipeline_entry;
struct reply;
struct session_request;

struct pipeline {
	bool is_queueing; /* pipeline_call() only queues */
	bool is_offline;  /* it fails unless it has the reply */
	bool was_lost;	  /* an earlier reply to its last request was lost */

	bool was_refused; /* the first request of the last batch */
	struct pipeline_entry *head;
	struct pipeline_entry *last; /* queued since the last call; or NULL */
};

/*
 * As walk_call(), for a script about NAME whose words are strings.  It returns
 * RESULT_PENDING after queueing.  A request that was not queued may change
 * NAME, so it discards the others for NAME.
 */
enum result pipeline_call(struct operator* a, const char *name,
    struct session_request *q, struct reply **r, struct failure *f);
/* Discard the requests for NAME, or all if it is NULL. */
void pipeline_discard(struct pipeline *p, const char *name);

#endif
