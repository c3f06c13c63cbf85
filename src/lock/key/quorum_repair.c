/* SPDX-License-Identifier: MIT */
#include "lock/key/quorum.h"

/*
 * A server is probed after 1 % of the time that it has been missing, within
 * these limits: a restart is noticed at once, and a long outage costs little.
 */
#define PROBE_FIRST (100 * DEADLINE_MS)
#define PROBE_LIMIT LOCK_RETRY_LIMIT
#define PROBE_SHARE 100

static void
schedule_probe(struct quorum_repair *r, int64_t now)
{
	int64_t delay;

	/* A server that disconnects after each reply has not recovered. */
	if (r->since == 0 ||
	    (r->state == REPAIR_HEALTHY && now - r->healed > PROBE_LIMIT))
		r->since = now;
	r->state = REPAIR_SCHEDULED;
	delay = deadline_min((now - r->since) / PROBE_SHARE, PROBE_LIMIT);
	r->probe_at = now + (delay > PROBE_FIRST ? delay : PROBE_FIRST);
}

enum quorum_need
quorum_repair_step(struct quorum_node *n)
{
	struct quorum_repair *r = &n->repair;
	int64_t now = deadline_now();
	bool forgot = r->state == REPAIR_PROBING && n->last == KEY_FREE;

	if (n->client.busy)
		return QUORUM_NEEDS_NOTHING;
	if (session_check(n->client.session) && n->last == KEY_DONE) {
		if (r->state != REPAIR_HEALTHY)
			r->healed = now;
		r->state = REPAIR_HEALTHY;
	} else if (n->refused) {
		r->state = REPAIR_UNKNOWN;
	} else if (r->state != REPAIR_SCHEDULED) {
		schedule_probe(r, now);
	} else if (now >= r->probe_at) {
		r->state = REPAIR_PROBING;
		return QUORUM_NEEDS_PROBE;
	}
	return forgot ? QUORUM_NEEDS_KEY : QUORUM_NEEDS_NOTHING;
}

bool
quorum_repair_is_overdue(const struct quorum_node *n, int64_t quiet)
{
	const struct quorum_repair *r = &n->repair;

	if (r->state == REPAIR_HEALTHY)
		return false;
	return n->refused || !n->had_key ||
	       (r->since != 0 && deadline_now() - r->since >= quiet);
}
