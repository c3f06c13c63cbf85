/* SPDX-License-Identifier: MIT */
#include "lock/key/quorum.h"

#include <poll.h>

void
quorum_ear_drop(struct quorum_ear *e)
{
	session_free(e->ear.session);
	/* What one server does not allow, the others are not asked for. */
	*e = (struct quorum_ear){ .ear.denied = e->ear.denied,
		.ear.unknown = e->ear.unknown };
}

void
quorum_ear_place(
    struct quorum_ear *e, struct quorum *nodes, int64_t deadline)
{
	int64_t next = deadline_now() % nodes->count;
	int votes;
	const struct quorum_node *rival = quorum_rival(nodes, &votes);
	struct quorum_node *n = e->at;

	if (rival == NULL || e->ear.denied)
		return;
	while (n == NULL || !quorum_agree(n, rival))
		n = &nodes->all[next++ % nodes->count];
	if (n == e->at)
		return;
	quorum_ear_drop(e);
	e->ear.session = session_another(n->client.session);
	if (e->ear.session == NULL)
		return;
	e->at = n;
	e->ear.requests = n->client.session;
	key_ear_track(&e->ear, deadline);
}

bool
quorum_ear_borrows(struct quorum_ear *e, const struct quorum_node *n)
{
	return n->due && n == e->at && e->ear.state == EAR_TRACKING &&
	       key_ear_step(&e->ear) == RESULT_PENDING;
}

void
quorum_ear_hear(struct quorum_ear *e, struct key_wait *wait)
{
	bool before = e->ear.state == EAR_TRACKED;

	if (e->at == NULL || key_ear_step(&e->ear) == RESULT_PENDING)
		return;
	session_check(e->ear.requests);
	if (key_ear_heard(&e->ear) == RESULT_GRANTED)
		key_wait_notified(wait);
	/* It is told of what is read from now on. */
	else if (e->ear.state == EAR_TRACKED && !before)
		wait->ask_again = 0;
}

bool
quorum_ear_is_of_use(const struct quorum_ear *e)
{
	return e->at != NULL && e->ear.state != EAR_CLOSED &&
	       !e->at->client.busy;
}

int
quorum_ear_watch(const struct quorum_ear *e, bool idle, struct pollfd *fds,
    int64_t *wake_at)
{
	/* What it has heard while all are asked can wait. */
	if (e->at == NULL || (!idle && e->ear.state != EAR_TRACKING))
		return 0;
	*wake_at = deadline_min(*wake_at, key_ear_watch(&e->ear, &fds[0]));
	if (!idle || e->ear.state != EAR_TRACKED || e->at->client.busy)
		return 1;
	/* When the connection ends that reads the key, so does the tracking. */
	*wake_at = deadline_min(*wake_at,
	    session_watch(e->at->client.session, &fds[1]));
	return 2;
}
