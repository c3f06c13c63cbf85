/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "lock/portalocker/portalocker.h"
#include "redis/url/url.h"

static void
ask(struct portalocker *p, struct session *s, struct session_request q)
{
	q.argv = p->words;
	q.deadline = p->call.deadline;
	p->asked = s;
	session_begin(s, &q);
}

static void
subscribe(struct portalocker *p, struct session *s, const char *channel)
{
	p->words[0] = channel;
	p->words[1] = p->private_channel;
	p->asked = s;
	subscription_begin(
	    s, p->words, s == p->answers ? 1 : 2, p->call.deadline);
}

bool
portalocker_sit_down(struct portalocker *p)
{
	if (p->taken >= (p->mode == PORTALOCKER_SHARED ? 1 : 2))
		return false;
	subscribe(p, p->seats[p->taken], p->lock.want.name);
	return true;
}

/* Another channel each time: no answer to an earlier ping will come there. */
enum result
portalocker_await_answers(struct portalocker *p, struct failure *f)
{
	p->looking = false;
	if (portalocker_name_channel(p->ping.response, p->lock.want.name) == -1)
		return lock_fail(f, STATUS_OS, "cannot get random bytes");
	subscribe(p, p->answers, p->ping.response);
	return RESULT_PENDING;
}

enum result
portalocker_look(struct portalocker *p)
{
	static const char *const counts[] = { "0", "1", "2" };
	bool quiet = p->taken == 0 && !session_is_open(p->answers);

	p->ping.number++;
	portalocker_put_ping(&p->ping_text, &p->ping);
	memset(&p->round, 0, sizeof(p->round));
	p->heard = 0;
	p->freed = false;
	p->looking = true;
	p->sent = deadline_now();
	p->words[0] = p->lock.want.name;
	p->words[1] = quiet ? "" : text_string(&p->ping_text);
	p->words[2] = p->private_channel;
	p->words[3] = counts[p->taken];
	ask(p, p->requests,
	    (struct session_request){ .kind = SESSION_CALL,
		.script = &script_portalocker_look,
		.nkeys = 1,
		.argc = p->taken > 0 ? 4 : 2,
		.lasting = p->taken > 0 && p->call.operation != LOCK_RELEASE });
	return RESULT_PENDING;
}

bool
portalocker_is_deaf(const struct portalocker *p)
{
	return p->copied && p->lock.settings.url->tls;
}

bool
portalocker_is_alive(const struct portalocker *p)
{
	return portalocker_is_deaf(p) || p->heard == (1 << p->taken) - 1;
}

static void
publish(struct portalocker *p, const char *channel, const char *text)
{
	p->words[0] = "PUBLISH";
	p->words[1] = channel;
	p->words[2] = text;
	p->answering = true;
	ask(p, p->requests,
	    (struct session_request){ .kind = SESSION_ASK, .argc = 3 });
}

void
portalocker_tell(struct portalocker *p)
{
	memcpy(p->told, p->waiter, sizeof(p->told));
	p->waiter[0] = '\0';
	p->waiter_number = 0;
	publish(p, p->told, PORTALOCKER_FREE);
}

/* Who we are, to whoever asks seat I. */
static void
answer(struct portalocker *p, int i)
{
	const struct lock_request *want = &p->lock.want;
	int64_t now = deadline_now();
	struct portalocker_answer a = { .mode = p->mode,
		.elected = !p->held && p->mode != PORTALOCKER_SHARED,
		.claims = !p->held && p->mode == PORTALOCKER_EXCLUSIVE,
		.revoked = p->revoked,
		.script = want->handback,
		.owner = *want->owner,
		.held_ms = (now - p->since) / DEADLINE_MS,
		.lease_ms =
		    p->held ? (p->lock.lease_end - now) / DEADLINE_MS : -1,
		.replace_ms = want->replace_at != 0
		    ? (now - want->replace_at) / DEADLINE_MS : -1,
		.ttl_ms = want->terms.ttl / DEADLINE_MS };

	snprintf(a.id, sizeof(a.id), "%.*s%s", TOKEN_MAX, p->lock.token,
	    i > 0 ? PORTALOCKER_GUARD : "");
	portalocker_put_answer(&p->answer_text, &a);
	publish(p, p->told, text_string(&p->answer_text));
}

/* What others answer to our ping, or say later. */
static bool
take_answer(void *arg, const char *text)
{
	struct portalocker *p = arg;
	struct portalocker_stand stand = { .id = p->lock.token,
		.owner = p->lock.want.owner,
		.inside = p->taken > 0,
		.held = p->held };
	struct portalocker_answer a;

	if (strcmp(text, PORTALOCKER_FREE) == 0) {
		p->freed = true;
	} else {
		portalocker_read_answer(text, &a);
		portalocker_count(&p->round, &stand, &a);
	}
	return true;
}

/* An operator's (portalocker_operator.c), or a script's that has the token. */
static void
take_order(struct portalocker *p, const struct portalocker_ping *ping)
{
	struct lock *lock = &p->lock;

	if (!p->held || strcmp(ping->id, lock->token) != 0)
		return;
	if (strcmp(ping->message, "release") == 0 && lock->want.handback) {
		p->returned = true;
		p->unfair = false;
	} else if (strcmp(ping->message, "ping") != 0) {
		p->revoked = true;
		memcpy(p->by, ping->by, sizeof(p->by));
	}
}

struct seat {
	struct portalocker *p;
	int index;
};

/* Handle a message to a seat.  Returns false while an answer is being sent. */
static bool
take_ping(void *arg, const char *text)
{
	const struct seat *seat = arg;
	struct portalocker *p = seat->p;
	struct portalocker_ping ping;

	if (strcmp(text, text_string(&p->ping_text)) == 0) {
		p->heard |= 1 << seat->index;
		return true;
	}
	if (!portalocker_read_ping(text, p->lock.want.name, &ping))
		return true;
	/* Who must find it out for himself would come too late every time. */
	p->unfair |= ping.number == 0;
	memcpy(p->told, ping.response, sizeof(p->told));
	if (ping.number > p->waiter_number) {
		p->waiter_number = ping.number;
		memcpy(p->waiter, ping.response, sizeof(p->waiter));
	}
	take_order(p, &ping);
	/* However many ask, and however slow it is, the lock comes first. */
	if (p->call.operation == LOCK_RELEASE ||
	    (p->call.operation == LOCK_RENEW &&
		deadline_now() > p->call.deadline - p->lock.want.terms.io / 2))
		return true;
	answer(p, seat->index);
	return false;
}

/* As subscription_receive(); who is deaf only notices the end. */
static int
receive(struct portalocker *p, int i)
{
	struct seat seat = { p, i };
	struct pollfd fd;

	if (!portalocker_is_deaf(p))
		return subscription_receive(p->seats[i], take_ping, &seat);
	session_watch(p->seats[i], &fd);
	fd.events = POLLRDHUP;
	return poll(&fd, 1, 0) == 0 ? 0 : -1;
}

enum result
portalocker_hear(struct portalocker *p, struct failure *f)
{
	/* Others may ask faster than we can answer. */
	if (deadline_now() >= p->call.deadline)
		return RESULT_OK;
	for (int i = 0; i < p->taken; i++) {
		if (receive(p, i) == -1)
			return failure_as(RESULT_BROKEN, f,
			    STATUS_UNAVAILABLE,
			    "the server ended the subscription");
		if (p->asked != NULL)
			return RESULT_PENDING;
	}
	subscription_receive(p->answers, take_answer, p);
	return RESULT_OK;
}

enum result
portalocker_leave(struct portalocker *p)
{
	int left = 0;

	for (int i = 0; i < p->taken; i++) {
		if (!p->leaving)
			session_hang_up(p->seats[i]);
		subscription_receive(p->seats[i], NULL, NULL);
		if (deadline_now() >= p->call.deadline)
			session_close(p->seats[i]);
		left += session_is_open(p->seats[i]);
	}
	p->leaving = left > 0;
	p->wake_at = p->call.deadline;
	if (left > 0)
		return RESULT_PENDING;
	p->taken = 0;
	p->held = p->looking = p->entering = false;
	return RESULT_OK;
}
