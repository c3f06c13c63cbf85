/* SPDX-License-Identifier: MIT */
/*
 * This host's connection to the roster of its crontab.
 *
 * Steps of use: fill the first two members of a zeroed struct; for each pass,
 * client_begin() and then any requests; client_free().
 */
#ifndef CRONTAB_CLIENT_H
#define CRONTAB_CLIENT_H

#include "base/error/failure.h"
#include "crontab/parse/call.h"
#include "crontab/parse/crontab.h"
#include "crontab/plan/due.h"
#include "lock/operator.h"

struct client {
	const struct crontab_call *call;
	int interrupt_fd; /* ends a request */

	struct roster_host self;
	int64_t minute;		/* of the latest pass */
	int64_t began;		/* the instant of its latest attempt */
	struct roster roster;	/* as of the latest reply */
	bool failed;		/* a request has; or it was interrupted */
	struct failure failure; /* why, if its status is set */
	struct operator server; /* stays connected while nothing starts */
	char pattern[LIMIT_NAME + sizeof("/*")]; /* for advice on permissions */
	int64_t heartbeat_ms; /* the interval; 0: this host sends none */
	int64_t heartbeat_at;
};

void client_begin(
    struct client *client, const struct crontab *c, int64_t minute);
/* These three return whether all was answered.  Q needs no self or minute. */
bool client_ask(struct client *client, struct roster_request q);
bool client_enlist(
    struct client *client, struct roster_job *jobs, size_t count);
/* Add a line to OUT for each of NAMES for which ACTION is not ROSTER_DONE. */
bool client_select(struct client *client, enum roster_action action,
    const struct strings *names, struct text *out);
/* As client_ask(), but it gives up soon, and that is no failure of the pass. */
bool client_notify(struct client *client, struct roster_request q);
/*
 * A client with its own connection and reply, which the caller frees.  CLIENT
 * may be in the midst of its batches, and an edit must keep the revision that
 * it has read.
 */
struct client client_clone(const struct client *client);
/* During its pass, the active host shows the standbys that it makes progress.
 */
void client_enable_heartbeat(struct client *client, bool enabled);
/* Call this after any progress other than a request. */
void client_heartbeat(struct client *client);
/* The next request connects again. */
void client_disconnect(struct client *client);
void client_free(struct client *client);

#endif
