/* SPDX-License-Identifier: MIT */
#include "lock/key/quorum_operator.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "lock/key/quorum.h"
#include "lock/operator.h"
#include "redis/url/url.h"

/* For quorum_must_wait(). */
#define GRACE (250 * DEADLINE_MS)

void
quorum_operator_open(struct operator* a, const struct session_settings *s)
{
	struct quorum *q = a->state = memory_zeroed(1, sizeof(*q));

	quorum_open(q, s);
	for (int i = 0; i < q->count; i++)
		session_cap(q->all[i].client.session, OPERATOR_REPLY_CAP);
}

void quorum_operator_close(struct operator* a)
{
	if (a->state != NULL)
		quorum_close(a->state);
	free(a->state);
	a->state = NULL;
}

/* Returns false if interrupted. */
static bool
collect_votes(struct quorum *q, int interrupt_fd)
{
	for (;;) {
		struct pollfd fds[LIMIT_SERVERS + 1];
		int64_t wake_at;
		int count;

		for (int i = 0; i < q->count; i++)
			(void)quorum_advance(q, &q->all[i]);
		if (!quorum_must_wait(q, GRACE))
			return true;
		wake_at = q->patience;
		count = quorum_watch(q, false, fds, &wake_at);
		if (deadline_poll(fds, count, interrupt_fd, wake_at) == -1)
			return false;
	}
}

/* The reply of a node with VERDICT, if at least LEAST nodes have it; or NULL.
 */
static const struct key_reply *
find_verdict(const struct quorum *q, enum key_verdict verdict, int least)
{
	for (int i = 0; i < q->count; i++)
		if (q->all[i].reply.verdict == verdict && --least == 0)
			return &q->all[i].reply;
	return NULL;
}

/* Orders leases, with "no expiry" (-1) last. */
static uint64_t
lease(const struct quorum_node *n)
{
	return (uint64_t)n->reply.ttl_ms;
}

/*
 * The holder that a majority names, with the lease that a majority still has.
 * Failing that, one that keeps all others out, with its longest lease.
 */
static const struct key_reply *
find_holder(const struct quorum *q)
{
	int votes;
	const struct quorum_node *rival = quorum_rival(q, &votes), *best = NULL;
	int rank = votes < q->majority ? 1 : q->majority;

	if (quorum_count(q, QUORUM_GONE) >= q->majority)
		return NULL;
	for (int i = 0; i < q->count && rival != NULL; i++) {
		const struct quorum_node *n = &q->all[i];
		int as_long = 0;

		for (int j = 0; j < q->count; j++)
			as_long += quorum_agree(rival, &q->all[j]) &&
				   lease(&q->all[j]) >= lease(n);
		if (quorum_agree(rival, n) && as_long >= rank &&
		    (best == NULL || lease(n) > lease(best)))
			best = n;
	}
	return best != NULL ? &best->reply : NULL;
}

enum result
quorum_operator_call(struct operator* a, const struct key_request *request,
    struct key_reply *reply, struct failure *f)
{
	struct quorum *q = a->state;
	struct key_request vote = *request;
	const struct key_reply *found;

	vote.vote = request->operation == KEY_INSPECT;
	quorum_broadcast(q, &vote);
	if (!collect_votes(q, a->interrupt_fd))
		return RESULT_INTERRUPTED;
	if (quorum_is_misconfigured(q, f))
		return RESULT_FAILED;
	found = find_verdict(q, KEY_WRONG_TYPE, q->count - q->majority + 1);
	if (found == NULL && quorum_is_down(q))
		return quorum_complain(q, f);
	if (found == NULL && request->operation == KEY_INSPECT)
		found = find_holder(q);
	else if (request->operation == KEY_RELEASE)
		found = find_verdict(q, KEY_DONE, 1);
	else if (found == NULL)
		found = find_verdict(q, KEY_DONE, q->majority);
	if (found == NULL)
		found = find_verdict(q, KEY_NO_EXPIRY, 1);
	*reply =
	    found != NULL ? *found : (struct key_reply){ .verdict = KEY_FREE };
	/* A value that is data on one server is printed for none. */
	for (int i = 0; i < q->count && reply->verdict == KEY_TAKEN; i++)
		reply->data |= q->all[i].vote == QUORUM_OTHER &&
			       q->all[i].reply.data &&
			       strcmp(q->all[i].reply.id, reply->id) == 0;
	return RESULT_OK;
}

void
quorum_operator_describe(const struct quorum *q, struct snapshot *in)
{
	int votes;

	(void)quorum_rival(q, &votes);
	if (in->holder_count > 0)
		in->holders[0].partial = votes < q->majority;
	for (const struct quorum_node *n = q->all; n < q->all + q->count; n++) {
		bool taken = n->vote == QUORUM_OTHER;
		bool data =
		    taken && (n->reply.data ||
				 (in->holder_count > 0 && in->holders[0].data));
		const char *problem = n->vote == QUORUM_SILENT	 ? "no answer"
				      : n->vote == QUORUM_FAILED ? n->why.text
				      : data ? "the key holds data"
					     : "";

		snapshot_add_location(in,
		    &(struct snapshot_location){ .medium = SNAPSHOT_SERVER,
			.address = snapshot_string(in, n->client.url->endpoint),
			.token = snapshot_copy(in, n->reply.value,
			    taken && !data ? n->reply.len : 0),
			.lease_ms = taken ? n->reply.ttl_ms : -1,
			.problem = snapshot_string(in, problem) });
	}
}
