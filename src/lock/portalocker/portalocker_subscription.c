/* SPDX-License-Identifier: MIT */
#include <poll.h>

#include "lock/portalocker/portalocker.h"
#include "redis/url/url.h"

bool
portalocker_subscription_is_complete(const struct portalocker *p)
{
	return p->subscribed >= (p->mode == PORTALOCKER_SHARED ? 1 : 2);
}

bool
portalocker_subscription_is_stranded(const struct portalocker *p)
{
	return p->subscribed > 0 &&
	       (p->absent || p->server_id != session_server_id(p->requests));
}

bool
portalocker_subscription_is_unreadable(const struct portalocker *p)
{
	return p->copied && p->lock.settings.url->tls;
}

int
portalocker_subscription_watch(
    const struct portalocker *p, struct pollfd *fds, int64_t *wake_at)
{
	for (int i = 0; i < p->subscribed; i++) {
		*wake_at = deadline_min(
		    *wake_at, session_watch(p->subscriptions[i], &fds[i]));
		if (portalocker_subscription_is_unreadable(p))
			fds[i].events = POLLRDHUP;
	}
	return p->subscribed;
}

static void
forget(struct portalocker *p)
{
	p->subscribed = 0;
	p->state = PORTALOCKER_CONTENDING;
}

void
portalocker_subscription_close(struct portalocker *p)
{
	for (int i = 0; i < 2; i++)
		session_close(p->subscriptions[i]);
	forget(p);
}

static void
drop(struct session *sessions[static 2])
{
	for (int i = 0; i < 2; i++) {
		if (session_is_open(sessions[i]))
			session_hang_up(sessions[i]);
		session_close(sessions[i]);
	}
}

void
portalocker_subscription_drop_former(struct portalocker *p)
{
	drop(p->former);
}

void
portalocker_subscription_drop(struct portalocker *p)
{
	drop(p->former);
	drop(p->subscriptions);
	forget(p);
}

/* Discard what has arrived.  Returns whether the server has ended them all. */
static bool
have_ended(struct portalocker *p)
{
	bool ended = true;

	for (int i = 0; i < p->subscribed; i++) {
		subscription_receive(p->subscriptions[i], nullptr, nullptr);
		ended &= !session_is_open(p->subscriptions[i]);
	}
	return ended;
}

enum result
portalocker_subscription_end(struct portalocker *p)
{
	bool signalled = false;

	for (int i = 0; i < p->subscribed; i++)
		session_hang_up(p->subscriptions[i]);
	while (!have_ended(p) && deadline_now() < p->call.deadline) {
		struct pollfd fds[3];
		int64_t until = p->call.deadline;
		int count = portalocker_subscription_watch(p, fds, &until);

		if (signalled)
			return RESULT_INTERRUPTED;
		signalled = deadline_poll(
				fds, count, p->lock.interrupt_fd, until) == -1;
	}
	portalocker_subscription_close(p);
	return RESULT_OK;
}
