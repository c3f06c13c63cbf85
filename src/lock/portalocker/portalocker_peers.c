/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "lock/portalocker/portalocker.h"

/* Send Q on S and wait for the reply.  *NUMBER gets its value, unless null. */
static enum result
request(struct portalocker *p, struct session *s, struct session_request q,
    int64_t *number, struct failure *f)
{
	struct reply *reply = nullptr;

	q.deadline = p->call.deadline;
	session_interrupt(s, p->lock.interrupt_fd);
	enum result result = session_call(s, &q, &reply, f);

	session_interrupt(s, -1);
	if (number != nullptr)
		*number = reply_integer(reply, 0);
	reply_free(reply);
	return result;
}

/* A failure is ignored: a peer that gets no message asks again. */
static enum result
publish(struct portalocker *p, const char *channel, const char *text)
{
	const char *const argv[] = { "PUBLISH", channel, text };
	const struct session_request q = {
		.kind = SESSION_ASK, .argc = 3, .argv = argv
	};
	enum result result = request(p, p->requests, q, nullptr, nullptr);

	return result == RESULT_INTERRUPTED ? result : RESULT_OK;
}

enum result
portalocker_peers_hand_over(struct portalocker *p)
{
	portalocker_subscription_drop_former(p);
	enum result result = portalocker_subscription_end(p);

	if (result != RESULT_OK || p->next.number == 0 || p->peer_polls)
		return result;
	p->next.number = 0;
	return publish(p, p->next.response, PORTALOCKER_FREE);
}

/* ------------------------------------------------------------------ */
/* Receiving */

/* Answer PING, which came on subscription I. */
static enum result
answer(struct portalocker *p, int i, const struct portalocker_ping *ping)
{
	const struct lock_request *want = &p->lock.want;
	bool held = p->state >= PORTALOCKER_HOLDING;
	int64_t now = deadline_now();
	struct text text = {};
	struct portalocker_answer a = { .mode = p->mode,
		.elected = !held && p->mode != PORTALOCKER_SHARED,
		.claims = !held && p->mode == PORTALOCKER_EXCLUSIVE,
		.revoked = p->revoked,
		.script = want->handback,
		.owner = *want->owner,
		.held_ms = (now - p->since) / DEADLINE_MS,
		.lease_ms = held ? (p->lock.lease_end - now) / DEADLINE_MS : -1,
		.replace_ms = want->replace_at != 0
				  ? (now - want->replace_at) / DEADLINE_MS
				  : -1,
		.ttl_ms = want->terms.ttl / DEADLINE_MS };

	snprintf(a.id, sizeof(a.id), "%.*s%s", TOKEN_MAX, p->lock.token,
	    i > 0 ? PORTALOCKER_GUARD : "");
	portalocker_put_answer(&text, &a);
	enum result result = publish(p, ping->response, text_string(&text));

	text_free(&text);
	return result;
}

/* Count an answer to our ping, or note that the lock was released. */
static bool
count_answer(void *arg, const char *text)
{
	struct portalocker *p = arg;
	const struct portalocker_stand stand = { .id = p->lock.token,
		.owner = p->lock.want.owner,
		.inside = p->subscribed > 0,
		.held = p->state >= PORTALOCKER_HOLDING };
	struct portalocker_answer a;

	if (strcmp(text, PORTALOCKER_FREE) == 0) {
		p->freed = true;
	} else {
		portalocker_read_answer(text, &a);
		portalocker_count(&p->round, &stand, &a);
	}
	return true;
}

/* Remember a waiter, or an order from an operator or from our script. */
static void
note_ping(struct portalocker *p, const struct portalocker_ping *ping)
{
	p->peer_polls |= ping->number == 0;
	if (ping->number > p->next.number)
		p->next = *ping;
	if (p->state < PORTALOCKER_HOLDING ||
	    strcmp(ping->id, p->lock.token) != 0)
		return;
	if (strcmp(ping->message, "release") == 0 && p->lock.want.handback) {
		p->released = true;
		p->peer_polls = false;
	} else if (strcmp(ping->message, "ping") != 0) {
		p->revoked = true;
		memcpy(p->by, ping->by, sizeof(p->by));
	}
}

/* However many peers ask, a release or a slow renewal comes first. */
static bool
has_time_to_answer(const struct portalocker *p)
{
	if (p->call.operation == LOCK_RENEW)
		return deadline_now() <=
		       p->call.deadline - p->lock.want.terms.io / 2;
	return p->call.operation != LOCK_RELEASE;
}

/* One subscription is read up to the first ping that needs an answer. */
struct reading {
	struct portalocker *p;
	int index;
	bool must_answer;
	struct portalocker_ping ping;
};

static bool
read_message(void *arg, const char *text)
{
	struct reading *r = arg;
	struct portalocker *p = r->p;

	if (strcmp(text, text_string(&p->ping_text)) == 0) {
		p->echoes |= 1 << r->index;
	} else if (portalocker_read_ping(text, p->lock.want.name, &r->ping)) {
		note_ping(p, &r->ping);
		r->must_answer = has_time_to_answer(p);
	}
	return !r->must_answer;
}

/* Returns false if the subscription has ended. */
static bool
read_subscription(struct reading *r)
{
	struct session *s = r->p->subscriptions[r->index];
	struct pollfd fd;

	if (!portalocker_subscription_is_unreadable(r->p))
		return subscription_receive(s, read_message, r) != -1;
	session_watch(s, &fd);
	fd.events = POLLRDHUP;
	return poll(&fd, 1, 0) == 0;
}

enum result
portalocker_peers_lost(struct portalocker *p)
{
	p->out->loss = p->released  ? LOCK_LOSS_RELEASED
		       : p->revoked ? LOCK_LOSS_RESET
				    : LOCK_LOSS_GONE;
	return failure_as(RESULT_LOST, &p->out->failure, STATUS_LOST,
	    "the server ended the subscription");
}

/*
 * A subscription that has ended is never restored, because a peer may have
 * acquired the lock by now.  To notice the end, each renewal sends a ping that
 * must return through the subscription.
 */
static enum result
lose(struct portalocker *p)
{
	bool held = p->state >= PORTALOCKER_HOLDING;

	portalocker_subscription_close(p);
	portalocker_subscription_drop_former(p);
	if (held)
		return portalocker_peers_lost(p);
	return failure_as(RESULT_BROKEN, &p->out->failure, STATUS_UNAVAILABLE,
	    "the server ended the subscription");
}

/* The deadline matters: peers may ask faster than we can answer. */
static enum result
read_all(struct portalocker *p)
{
	for (int i = 0; deadline_now() < p->call.deadline;) {
		struct reading r = { .p = p, .index = i };

		if (i == p->subscribed) {
			subscription_receive(p->answers, count_answer, p);
			break;
		}
		if (!read_subscription(&r))
			return lose(p);
		if (r.must_answer && answer(p, i, &r.ping) != RESULT_OK)
			return RESULT_INTERRUPTED;
		i = r.must_answer ? 0 : i + 1;
	}
	return RESULT_OK;
}

/* Carry out the order of an operator, or of the script that we hold it for. */
static enum result
obey(struct portalocker *p)
{
	if (p->released) {
		enum result result = portalocker_peers_hand_over(p);

		p->out->loss = LOCK_LOSS_RELEASED;
		failure_set(&p->out->failure, STATUS_LOST, "it was released");
		return result == RESULT_OK ? RESULT_LOST : result;
	}
	if (!p->revoked || p->call.stopping)
		return RESULT_OK;
	p->out->loss = LOCK_LOSS_RESET;
	return failure_as(RESULT_LOST, &p->out->failure, STATUS_LOST,
	    "it was reset%s", p->by);
}

enum result
portalocker_peers_serve(struct portalocker *p)
{
	enum lock_operation operation = p->call.operation;

	if (deadline_now() >= session_check_name_at(p->requests))
		(void)session_check(p->requests);
	enum result result = read_all(p);

	if (result == RESULT_OK &&
	    (operation == LOCK_LISTEN || operation == LOCK_RENEW))
		result = obey(p);
	if (result == RESULT_OK && portalocker_subscription_is_stranded(p))
		return RESULT_PENDING;
	return result;
}

/* ------------------------------------------------------------------ */
/* Asking */

static enum result
subscribe(struct portalocker *p, struct session *s, const char *const *channels,
    size_t count)
{
	const struct session_request q = {
		.kind = SESSION_SUBSCRIBE, .argc = count, .argv = channels
	};

	return request(p, s, q, nullptr, &p->out->failure);
}

enum result
portalocker_peers_join(struct portalocker *p)
{
	const char *const channels[] = { p->lock.want.name,
		p->private_channel };
	struct session *s = p->subscriptions[p->subscribed];
	enum result result = subscribe(p, s, channels, 2);

	if (result != RESULT_OK)
		return result;
	p->absent = false;
	if (p->subscribed++ == 0)
		p->server_id = session_server_id(s);
	return portalocker_peers_serve(p);
}

enum result
portalocker_peers_ping(struct portalocker *p)
{
	static const char *const counts[] = { "0", "1", "2" };
	bool only_counts = p->subscribed == 0 && !session_is_open(p->answers);

	p->ping.number++;
	portalocker_put_ping(&p->ping_text, &p->ping);
	p->round = (struct portalocker_round){};
	p->echoes = 0;
	p->freed = false;
	p->sent = deadline_now();

	const char *const argv[] = { p->lock.want.name,
		only_counts ? "" : text_string(&p->ping_text),
		p->private_channel, counts[p->subscribed] };
	const struct session_request q = { .script = &script_portalocker_look,
		.nkeys = 1,
		.argc = p->subscribed > 0 ? 4 : 2,
		.argv = argv,
		.lasting =
		    p->subscribed > 0 && p->call.operation != LOCK_RELEASE };
	int64_t count;
	enum result result =
	    request(p, p->requests, q, &count, &p->out->failure);

	if (result != RESULT_OK)
		return result;
	p->absent = count == -1;
	p->round.others = count - p->subscribed;
	p->counted = deadline_now();
	return portalocker_peers_serve(p);
}

bool
portalocker_peers_has_echo(const struct portalocker *p)
{
	return portalocker_subscription_is_unreadable(p) ||
	       p->echoes == (1 << p->subscribed) - 1;
}

/* Whether we need the answers to the last ping, but cannot receive them. */
static bool
misses_answers(const struct portalocker *p)
{
	return p->state != PORTALOCKER_HOLDING && p->round.others > 0 &&
	       !session_is_open(p->answers);
}

enum result
portalocker_peers_await(struct portalocker *p, portalocker_until *until)
{
	enum lock_event event = LOCK_SLEPT;
	enum result result = RESULT_OK;

	while (result == RESULT_OK && !misses_answers(p) &&
	       deadline_now() < until(p)) {
		/* What had arrived by the time of the signal has counted. */
		if (event == LOCK_SIGNALLED)
			return RESULT_INTERRUPTED;
		event = lock_sleep(&p->lock, until(p), true);
		result = portalocker_peers_serve(p);
	}
	return result;
}

/* The channel is new each time, so no answer to an earlier ping gets there. */
static enum result
subscribe_to_answers(struct portalocker *p)
{
	const char *const channel[] = { p->ping.response };

	if (portalocker_name_channel(p->ping.response, p->lock.want.name) == -1)
		return lock_fail(
		    &p->out->failure, STATUS_OS, "cannot get random bytes");
	enum result result = subscribe(p, p->answers, channel, 1);

	return result == RESULT_OK ? portalocker_peers_serve(p) : result;
}

enum result
portalocker_peers_survey(struct portalocker *p, portalocker_until *until)
{
	for (;;) {
		enum result result = portalocker_peers_ping(p);

		if (result == RESULT_OK)
			result = portalocker_peers_await(p, until);
		if (result != RESULT_OK || !misses_answers(p))
			return result;
		result = subscribe_to_answers(p);
		if (result != RESULT_OK)
			return result;
	}
}
