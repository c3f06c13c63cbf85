/* SPDX-License-Identifier: MIT */
/* rules.md: the Sentinels confirm */
#include <stdio.h>
#include <string.h>

#include "redis/session/session.h"
#include "redis/topology/discovery_inner.h"
#include "redis/url/locator.h"

/* A Sentinel that stays silent is not waited for again this soon ... */
#define SKIP_NS (1000 * DEADLINE_MS)
/* ... but may go on connecting and answering for this long. */
#define LATE_NS (10000 * DEADLINE_MS)
/* Between two rounds of questions during a failover. */
#define REPEAT_NS (50 * DEADLINE_MS)
/* A promotion that was reported counts for this long if its Sentinel is silent.
 */
#define PROMOTION_NS (3000 * DEADLINE_MS)
/*
 * A promotion takes 1 or 2 s.  If the replica hangs, the Sentinel waits for its
 * failover-timeout, 3 minutes by default, and then keeps the old master.
 */
#define STALLED_NS (10000 * DEADLINE_MS)

bool
discovery_has_fallback(const struct locator *locator)
{
	const struct discovery *d = locator->search;

	return locator_has_sentinels(locator) && d->found.host[0] != '\0';
}

bool
discovery_is_found(const struct discovery *d, const struct asked *a)
{
	return strcmp(d->found.host, a->host) == 0 &&
	       strcmp(d->found.port, a->port) == 0;
}

static void
ask(const struct discovery *d, struct asked *a, bool address_only)
{
	struct session_request q = { .kind = address_only ? SESSION_CALL
							  : SESSION_ASK,
		.argc = 3,
		.argv = a->words,
		.deadline = d->deadline };

	if (d->found.host[0] != '\0')
		q.deadline = deadline_now() + LATE_NS;
	a->late = false;
	a->words[1] = address_only ? "GET-MASTER-ADDR-BY-NAME" : "MASTER";
	a->address_only = address_only;
	session_begin(a->session, &q);
}

/* Whether A has reported a failover whose new master we have not adopted. */
static bool
is_ahead(const struct discovery *d, const struct asked *a)
{
	return a->view.failover == SENTINEL_PROMOTING ||
	       (a->view.failover == SENTINEL_PROMOTED &&
		   a->view.epoch > d->epoch);
}

void
discovery_ask_sentinel(const struct locator *locator, struct asked *a)
{
	const struct discovery *d = locator->search;

	if (!is_ahead(d, a) || d->began - a->promoting_at > PROMOTION_NS)
		a->view = SENTINEL_UNKNOWN;
	a->words[0] = "SENTINEL";
	a->words[2] = locator->url->several.service;
	if (!a->late)
		ask(d, a, a->restricted);
}

/* Take the REPLY to SENTINEL MASTER.  Returns whether it lacks the address. */
static bool
needs_address(struct asked *a, const struct reply *reply)
{
	a->view = sentinel_read(reply);
	a->restricted = reply_cause(reply) == FAILURE_NO_PERMISSION;
	if (a->view.failover != SENTINEL_STABLE)
		a->promoting_at = deadline_now();
	return reply_kind(reply) == REPLY_ERROR ||
	       a->view.failover == SENTINEL_PROMOTED;
}

bool
discovery_read_address(struct asked *a, const struct reply *reply)
{
	const char *host, *port;

	if (!sentinel_address(reply, &host, &port))
		return false;
	snprintf(a->host, sizeof(a->host), "%s", host);
	snprintf(a->port, sizeof(a->port), "%s", port);
	return true;
}

enum result
discovery_step_sentinel(const struct discovery *d, struct asked *a,
    struct reply **reply, struct failure *f)
{
	enum result r;

	while ((r = session_step(a->session, reply, f)) != RESULT_PENDING) {
		/* It is alive, and may be the one that leads a failover. */
		if (r == RESULT_OK)
			a->skip_until = 0;
		/* An answer to an earlier round confirms nothing. */
		if (a->late)
			ask(d, a, a->restricted);
		else if (r == RESULT_OK && !a->address_only &&
			 needs_address(a, *reply))
			ask(d, a, true);
		else
			break;
		reply_free(*reply);
	}
	return r;
}

/*
 * The epoch that we know counts only while its master works: Sentinels that
 * were set up anew begin at 0.
 */
int
discovery_discard_outdated(struct discovery *d)
{
	int64_t latest = -1;
	int count = 0;

	for (int i = 0; i < d->count; i++)
		if (d->asked[i].view.epoch > latest)
			latest = d->asked[i].view.epoch;
	for (int i = 0; i < d->count; i++) {
		struct asked *a = &d->asked[i];
		bool complete =
		    a->ended || a->view.failover != SENTINEL_PROMOTED;
		bool superseded = a->ended && !d->elsewhere &&
				  !discovery_is_found(d, a) &&
				  a->view.epoch < d->epoch;

		if (complete && a->view.epoch >= 0 &&
		    (a->view.epoch < latest || superseded)) {
			a->outdated |= a->host[0] != '\0';
			a->host[0] = '\0';
			a->view = SENTINEL_UNKNOWN;
		}
		count += a->outdated;
	}
	return count;
}

static bool
is_promoting(const struct discovery *d)
{
	for (int i = 0; i < d->count; i++) {
		const struct asked *a = &d->asked[i];

		/* Without its second answer the new address is missing. */
		if (a->view.failover == SENTINEL_PROMOTING ||
		    (a->view.failover == SENTINEL_PROMOTED &&
			a->host[0] == '\0'))
			return true;
	}
	return false;
}

static void
skip_stragglers(struct discovery *d)
{
	for (int i = 0; i < d->count; i++)
		if (!d->asked[i].ended && d->began >= d->asked[i].skip_until &&
		    d->until - d->began >= STRAGGLER_NS / 4)
			d->asked[i].skip_until = deadline_now() + SKIP_NS;
}

enum result
discovery_end_round(struct locator *locator, struct failure *f)
{
	struct discovery *d = locator->search;
	bool promoting = is_promoting(d);

	skip_stragglers(d);
	if (!promoting || d->promoting_since == 0)
		d->promoting_since = promoting ? d->began : 0;
	locator->sentinels.stalled = promoting && locator->holding &&
				     d->began - d->promoting_since > STALLED_NS;
	if (!promoting || locator->sentinels.stalled)
		return RESULT_OK;
	d->wake_at = deadline_now() + REPEAT_NS;
	if (d->wake_at + REPEAT_NS < d->deadline) {
		d->repeat_at = d->wake_at;
		return RESULT_PENDING;
	}
	return failure_as(RESULT_RETRY, f, STATUS_UNAVAILABLE,
	    "cannot find the master of '%s': a failover is in progress",
	    locator->url->endpoint);
}

void
discovery_adopt(struct locator *locator, int64_t epoch)
{
	struct discovery *d = locator->search;
	struct locator_sentinels *said = &locator->sentinels;
	int64_t now = deadline_now();

	said->replicas = -1;
	if (epoch != d->epoch)
		said->promoted_at = epoch > 0 ? now : 0;
	for (int i = 0; i < d->count; i++) {
		const struct sentinel_view *view = &d->asked[i].view;

		if (view->down_after_ms > said->down_after_ms)
			said->down_after_ms = view->down_after_ms;
		if (view->replicas > said->replicas)
			said->replicas = view->replicas;
		/*
		 * A Sentinel that has just started, or that led the failover,
		 * understates the master's age: the earliest estimate counts.
		 */
		if (epoch > 0)
			said->promoted_at = deadline_min(said->promoted_at,
			    now - view->age_ms * DEADLINE_MS);
	}
	d->epoch = epoch;
	said->confirmed_at = d->began;
}
