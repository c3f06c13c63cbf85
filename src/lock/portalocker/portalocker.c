/* SPDX-License-Identifier: MIT */
#include "lock/portalocker/portalocker.h"

#include <poll.h>
#include <stdio.h>

/* The name becomes part of a connection's, too. */
static const char *
portalocker_unfit(const char *name)
{
	for (; *name > ' ' && *name < 0x7f; name++)
		;
	return *name == '\0' ? NULL : "names must be ASCII, without spaces";
}

static void
portalocker_close(struct lock *lock)
{
	struct portalocker *p = (struct portalocker *)lock;

	for (int i = 0; i < 2; i++) {
		session_free(p->subscriptions[i]);
		session_free(p->former[i]);
	}
	session_free(p->answers);
	session_free(p->requests);
	text_free(&p->ping_text);
}

static void
portalocker_open(struct lock *lock, const struct session_settings *settings)
{
	struct portalocker *p = (struct portalocker *)lock;

	lock->fence = -1;
	p->requests = session_new(settings);
	p->answers = session_new(settings);
	lock->session = p->requests;
	session_share(p->answers, p->requests);
	if (session_has_sentinels(p->requests))
		lock->want.terms.renew =
		    deadline_min(lock->want.terms.renew, PORTALOCKER_RENEW);
}

/* Replace *S by a new session for a subscription. */
static void
replace_session(const struct portalocker *p, struct session **s,
    const struct session_settings *settings)
{
	session_free(*s);
	*s = session_new(settings);
	session_share(*s, p->requests);
	session_cap(*s, PORTALOCKER_LONGEST);
	session_keep(*s);
}

/*
 * A portalocker that gets no answer kills connections, but only those that are
 * named as its own ones are.  By our names a reset finds them.
 */
static int
portalocker_start(struct lock *lock)
{
	struct portalocker *p = (struct portalocker *)lock;
	struct session_settings settings = lock->settings;
	char name[sizeof("netflock//") + TOKEN_MAX + LIMIT_NAME];

	snprintf(
	    name, sizeof(name), "netflock/%s/%s", lock->token, lock->want.name);
	settings.client_name = name;
	for (int i = 0; i < 2; i++) {
		replace_session(p, &p->subscriptions[i], &settings);
		replace_session(p, &p->former[i], &settings);
	}
	p->subscribed = 0;
	p->state = PORTALOCKER_CONTENDING;
	snprintf(p->ping.message, sizeof(p->ping.message), "ping");
	if (portalocker_name_channel(p->private_channel, lock->want.name) == -1)
		return -1;
	return portalocker_name_channel(p->ping.response, lock->want.name);
}

static int64_t
until_echo(const struct portalocker *p)
{
	return portalocker_peers_has_echo(p) ? 0 : p->call.deadline;
}

/* The lock is ours for another ttl if our own ping comes back to us. */
static enum result
renew(struct portalocker *p)
{
	enum result result;

	if (p->state < PORTALOCKER_HOLDING)
		return portalocker_peers_lost(p);
	do {
		bool is_in_place = p->state == PORTALOCKER_HOLDING &&
				   !portalocker_subscription_is_stranded(p);

		result = is_in_place ? portalocker_peers_ping(p)
				     : portalocker_failover_follow(p);
		if (result == RESULT_OK)
			result = portalocker_peers_await(p, until_echo);
	} while (result == RESULT_PENDING);
	if (result != RESULT_OK)
		return result;
	if (!portalocker_peers_has_echo(p))
		return failure_as(RESULT_TIMEOUT, &p->out->failure,
		    STATUS_UNAVAILABLE,
		    "the subscription did not receive its test message");
	p->renewed_at = p->sent;
	p->lock.lease_end = terms_lease_end(&p->lock.want.terms, p->sent);
	return RESULT_OK;
}

/* A renewal proves that the lock was ours to the end. */
static enum result
release(struct portalocker *p)
{
	enum result result = p->copied ? RESULT_OK : renew(p);

	return result == RESULT_OK ? portalocker_peers_hand_over(p) : result;
}

static enum result
operate(struct portalocker *p)
{
	if (p->call.operation == LOCK_LEAVE)
		return portalocker_subscription_end(p);
	enum result result = portalocker_peers_serve(p);

	if (result != RESULT_OK && result != RESULT_PENDING)
		return result;
	switch (p->call.operation) {
	case LOCK_HEAR:
		if (p->freed)
			p->ask_again = 0;
		return RESULT_WAITING;
	case LOCK_LISTEN:
		return RESULT_OK;
	case LOCK_RENEW:
		return renew(p);
	case LOCK_RELEASE:
		return release(p);
	default:
		return portalocker_acquire(p);
	}
}

static enum result
portalocker_perform(
    struct lock *lock, const struct lock_call *call, struct lock_outcome *out)
{
	struct portalocker *p = (struct portalocker *)lock;

	p->call = *call;
	p->out = out;
	/* HEAR is not to wait, but answering takes a moment. */
	if (call->operation == LOCK_HEAR)
		p->call.deadline = deadline_now() + lock->want.terms.io;
	enum result result = operate(p);

	out->connected = session_is_open(p->requests);
	out->reached = session_answered(p->requests);
	out->subscribed = p->subscribed > 0;
	out->ask_again = p->ask_again;
	return result;
}

static int
portalocker_watch(const struct lock *lock, struct pollfd *fds, int64_t *wake_at)
{
	const struct portalocker *p = (const struct portalocker *)lock;

	*wake_at = session_check_name_at(p->requests);
	int count = portalocker_subscription_watch(p, fds, wake_at);

	if (session_is_open(p->answers))
		*wake_at = deadline_min(
		    *wake_at, session_watch(p->answers, &fds[count++]));
	return count;
}

/*
 * Our copies of the subscriptions stay: so the lock is not free before our process has
 * given it up, too, and if it has to it can go on with them.
 */
static void
portalocker_abandon(struct lock *lock)
{
	struct portalocker *p = (struct portalocker *)lock;

	session_close(p->requests);
	session_close(p->answers);
	p->copied = true;
}

const struct lock_backend lock_portalocker = {
	.name = "portalocker",
	.can = LOCK_HAS_SHARES | LOCK_HAS_OWNERS | LOCK_HAS_HANDBACK |
	       LOCK_HAS_KEEPER | LOCK_HAS_POLLING,
	.size = sizeof(struct portalocker),
	.unfit = portalocker_unfit,
	.open = portalocker_open,
	.close = portalocker_close,
	.start = portalocker_start,
	.perform = portalocker_perform,
	.watch = portalocker_watch,
	.abandon = portalocker_abandon,
	.operator = &portalocker_operator,
};
