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
		session_free(p->seats[i]);
		session_free(p->former[i]);
	}
	session_free(p->answers);
	session_free(p->requests);
	text_free(&p->ping_text);
	text_free(&p->answer_text);
}

static int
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
	return 0;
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
		replace_session(p, &p->seats[i], &settings);
		replace_session(p, &p->former[i], &settings);
	}
	p->taken = 0;
	p->moving = false;
	snprintf(p->ping.message, sizeof(p->ping.message), "ping");
	if (portalocker_name_channel(p->private_channel, lock->want.name) == -1)
		return -1;
	return portalocker_name_channel(p->ping.response, lock->want.name);
}

static void
portalocker_begin(struct lock *lock, const struct lock_call *call)
{
	struct portalocker *p = (struct portalocker *)lock;

	if (p->asked != NULL)
		session_close(p->asked);
	p->asked = NULL;
	p->answering = p->looking = p->leaving = p->proven = false;
	p->call = *call;
	/* That one is not to wait; but to answer takes a moment. */
	if (call->operation == LOCK_HEAR)
		p->call.deadline = deadline_now() + lock->want.terms.io;
	p->wake_at = 0;
	p->decide_by = 0;
}

/* What was asked has been answered, or never will be. */
static enum result
take_reply(struct portalocker *p, struct failure *f)
{
	struct session *s = p->asked;
	struct reply *reply = NULL;
	/* Whoever gets no answer of ours asks again. */
	enum result result = session_step(s, &reply, p->answering ? NULL : f);

	if (result == RESULT_PENDING)
		return result;
	p->asked = NULL;
	if (p->answering)
		result = RESULT_OK;
	else if (result == RESULT_OK && s == p->requests) {
		p->absent = reply_integer(reply, 0) == -1;
		p->round.others = reply_integer(reply, 0) - p->taken;
		p->counted = deadline_now();
	} else if (result == RESULT_OK && s != p->answers) {
		p->absent = false;
		if (p->taken++ == 0)
			p->server_id = session_server_id(s);
	}
	p->answering = false;
	reply_free(reply);
	return result;
}

/* Somebody else may have it by now (rules.md: never again). */
static enum result
lost(struct portalocker *p, struct lock_outcome *out)
{
	out->loss = p->returned ? LOCK_LOSS_RELEASED
	    : p->revoked	? LOCK_LOSS_RESET : LOCK_LOSS_GONE;
	return failure_as(RESULT_LOST, &out->failure, STATUS_LOST,
	    "the server ended the subscription");
}

static enum result
lose(struct portalocker *p, struct lock_outcome *out)
{
	bool held = p->held;

	for (int i = 0; i < 2; i++)
		session_close(p->seats[i]);
	portalocker_drop(p->former);
	p->taken = 0;
	p->held = p->entering = false;
	return held ? lost(p, out) : RESULT_BROKEN;
}

static enum result
give_back(struct portalocker *p)
{
	enum result result = portalocker_leave(p);

	portalocker_drop(p->former);
	if (result != RESULT_OK || p->waiter[0] == '\0' || p->unfair)
		return result;
	portalocker_tell(p);
	return RESULT_PENDING;
}

/* What an operator, or the script that we hold it for, has said. */
static enum result
obey(struct portalocker *p, struct lock_outcome *out)
{
	if (p->returned) {
		enum result result = give_back(p);

		out->loss = LOCK_LOSS_RELEASED;
		failure_set(&out->failure, STATUS_LOST, "it was released");
		return result == RESULT_OK ? RESULT_LOST : result;
	}
	if (!p->revoked || p->call.stopping)
		return RESULT_OK;
	out->loss = LOCK_LOSS_RESET;
	failure_set(&out->failure, STATUS_LOST, "it was reset%s", p->by);
	return RESULT_LOST;
}

/* Ours for another ttl if our own ping comes back to us. */
static enum result
renew(struct portalocker *p, struct lock_outcome *out)
{
	struct lock *lock = &p->lock;

	if (!p->held)
		return lost(p, out);
	if (portalocker_is_stranded(p))
		portalocker_begin_move(p);
	if (p->moving) {
		enum result result = portalocker_move(p, out);

		if (result != RESULT_OK)
			return result;
	}
	if (!p->looking)
		return portalocker_look(p);
	if (portalocker_is_alive(p)) {
		p->renewed_at = p->sent;
		lock->lease_end = deadline_lease(&lock->want.terms, p->sent);
		return RESULT_OK;
	}
	p->wake_at = p->call.deadline;
	if (deadline_now() < p->call.deadline)
		return RESULT_PENDING;
	return failure_as(RESULT_TIMEOUT, &out->failure, STATUS_UNAVAILABLE,
	    "the subscription did not receive its test message");
}

static enum result
release(struct portalocker *p, struct lock_outcome *out)
{
	if (!p->proven && !p->copied) {
		enum result result = renew(p, out);

		if (result != RESULT_OK)
			return result;
		p->proven = true;
	}
	return give_back(p);
}

/* When no request is under way. */
static enum result
go_on(struct portalocker *p, struct lock_outcome *out)
{
	enum lock_operation operation = p->call.operation;
	enum result result = RESULT_OK;

	if (deadline_now() >= session_check_name_at(p->requests))
		(void)session_check(p->requests);
	if (!p->leaving && operation != LOCK_LEAVE)
		result = portalocker_hear(p, &out->failure);
	if (result != RESULT_OK)
		return result == RESULT_BROKEN ? lose(p, out) : result;
	switch (operation) {
	case LOCK_HEAR:
		if (p->freed)
			p->ask_again = 0;
		return RESULT_WAITING;
	case LOCK_LISTEN:
	case LOCK_RENEW:
		result = obey(p, out);
		return result == RESULT_OK && operation == LOCK_RENEW
			   ? renew(p, out)
			   : result;
	case LOCK_RELEASE:
		return release(p, out);
	case LOCK_LEAVE:
		return portalocker_leave(p);
	default:
		return portalocker_get(p, out);
	}
}

static enum result
portalocker_step(struct lock *lock, struct lock_outcome *out)
{
	struct portalocker *p = (struct portalocker *)lock;
	enum result result =
	    p->asked != NULL ? take_reply(p, &out->failure) : RESULT_OK;

	if (result == RESULT_OK)
		result = go_on(p, out);
	if (result != RESULT_PENDING)
		p->wake_at = DEADLINE_NEVER;
	out->connected = session_is_open(p->requests);
	out->reached = session_answered(p->requests);
	out->subscribed = p->taken > 0;
	out->ask_again = p->ask_again;
	return result;
}

/* Messages wait in their connections while a request is under way. */
static int
portalocker_watch(const struct lock *lock, struct pollfd *fds, int64_t *wake_at)
{
	const struct portalocker *p = (const struct portalocker *)lock;
	int n = 0;

	*wake_at = p->wake_at;
	if (p->asked != NULL) {
		*wake_at = session_watch(p->asked, fds);
		return 1;
	}
	*wake_at = deadline_min(*wake_at, session_check_name_at(p->requests));
	for (; n < p->taken; n++) {
		*wake_at =
		    deadline_min(*wake_at, session_watch(p->seats[n], &fds[n]));
		if (portalocker_is_deaf(p))
			fds[n].events = POLLRDHUP;
	}
	if (session_is_open(p->answers))
		*wake_at = deadline_min(
		    *wake_at, session_watch(p->answers, &fds[n++]));
	return n;
}

/*
 * Our copies of the seats stay: so the lock is not free before our process has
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
	.begin = portalocker_begin,
	.step = portalocker_step,
	.watch = portalocker_watch,
	.abandon = portalocker_abandon,
	.operator = &portalocker_operator,
};
