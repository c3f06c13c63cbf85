/* SPDX-License-Identifier: MIT */
#include <poll.h>

#include "lock/key/quorum.h"

void
quorum_tracking_stop(struct quorum_tracking *t)
{
	session_free(t->subscription.session);
	/* What one server does not allow, the others are not asked for. */
	t->subscription =
	    (struct key_subscription){ .denied = t->subscription.denied,
		    .unknown_ids = t->subscription.unknown_ids };
	t->node = nullptr;
}

void
quorum_tracking_start(
    struct quorum_tracking *t, struct quorum *nodes, int64_t deadline)
{
	int votes;
	const struct quorum_node *rival = quorum_rival(nodes, &votes);

	if (rival == nullptr || t->subscription.denied ||
	    (t->node != nullptr && quorum_agree(t->node, rival)))
		return;
	quorum_tracking_stop(t);
	int64_t chosen = deadline_now() % nodes->count;

	while (!quorum_agree(&nodes->all[chosen], rival))
		chosen = (chosen + 1) % nodes->count;
	t->node = &nodes->all[chosen];
	t->subscription.requests = t->node->client.session;
	t->subscription.session = session_another(t->node->client.session);
	key_subscription_begin(&t->subscription, deadline);
}

bool
quorum_tracking_occupies(struct quorum_tracking *t, const struct quorum_node *n)
{
	return n->due && n == t->node &&
	       t->subscription.state == SUBSCRIPTION_ENABLING &&
	       !key_subscription_step(&t->subscription);
}

void
quorum_tracking_receive(struct quorum_tracking *t, struct key_wait *wait)
{
	struct key_subscription *s = &t->subscription;
	bool was_tracking = s->state == SUBSCRIPTION_TRACKING;

	if (t->node == nullptr || !key_subscription_step(s))
		return;
	session_check(s->requests);
	if (key_subscription_receive(s) == RESULT_GRANTED)
		key_wait_notified(wait);
	/* Only keys that are read from now on are tracked. */
	else if (s->state == SUBSCRIPTION_TRACKING && !was_tracking)
		wait->ask_again = 0;
}

bool
quorum_tracking_is_usable(const struct quorum_tracking *t)
{
	return t->subscription.state != SUBSCRIPTION_CLOSED &&
	       !t->node->client.busy;
}

int
quorum_tracking_watch(const struct quorum_tracking *t, bool idle,
    struct pollfd *fds, int64_t *wake_at)
{
	const struct key_subscription *s = &t->subscription;

	/* A notification can wait until the operation has ended. */
	if (t->node == nullptr || (!idle && s->state != SUBSCRIPTION_ENABLING))
		return 0;
	*wake_at = deadline_min(*wake_at, key_subscription_watch(s, &fds[0]));
	if (s->state != SUBSCRIPTION_TRACKING || t->node->client.busy)
		return 1;
	/* When the connection ends that reads the key, so does the tracking. */
	*wake_at = deadline_min(*wake_at, session_watch(s->requests, &fds[1]));
	return 2;
}
