/* SPDX-License-Identifier: MIT */
#include "lock/key/key_subscription.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/time/deadline.h"
#include "redis/session/subscription.h"

static constexpr int UNKNOWN_IDS_MAX = 3;

/* Begin a request of KIND on SESSION, with the words that follow. */
#define ASK(s, session, kind, ...) \
	ask(s, session, kind, (typeof((s)->words)){ __VA_ARGS__ })

static void
ask(struct key_subscription *s, struct session *session, enum session_kind kind,
    const char *const *words)
{
	struct session_request request = {
		.kind = kind, .argv = s->words, .deadline = s->deadline
	};

	memcpy(s->words, words, sizeof(s->words));
	while (words[request.argc] != nullptr)
		request.argc++;
	s->asked = session;
	session_begin(session, &request);
}

static void
ask_for_id(struct key_subscription *s)
{
	s->state = SUBSCRIPTION_IDENTIFYING;
	ASK(s, s->session, SESSION_ASK, "CLIENT", "ID");
}

static bool
is_in(const struct key_subscription *s, enum key_subscription_state state)
{
	return s->state == state && session_is_open(s->session);
}

bool
key_subscription_is_active(const struct key_subscription *s)
{
	return is_in(s, SUBSCRIPTION_TRACKING) ||
	       is_in(s, SUBSCRIPTION_BLOCKED);
}

void
key_subscription_close(struct key_subscription *s)
{
	session_close(s->session);
	s->state = SUBSCRIPTION_CLOSED;
}

/*
 * A refusal is final.  An unknown client id is none: our connection may have
 * just ended.  But behind a proxy no id is ever known.
 */
static bool
is_refusal(
    struct key_subscription *s, enum result result, const struct reply *reply)
{
	if (reply_kind(reply) != REPLY_ERROR)
		return result == RESULT_REFUSED || result == RESULT_FAILED;
	return strstr(reply_text(reply), "redirect to does not exist") ==
		   nullptr ||
	       ++s->unknown_ids >= UNKNOWN_IDS_MAX;
}

/* Returns whether the latest request has ended.  A failure closes S. */
static bool
take_reply(struct key_subscription *s)
{
	struct reply *reply;
	enum result result = session_step(s->asked, &reply, nullptr);

	if (result == RESULT_PENDING && deadline_now() < s->deadline)
		return false;
	if (result != RESULT_OK || reply_kind(reply) == REPLY_ERROR) {
		s->denied = is_refusal(s, result, reply);
		key_subscription_close(s);
	} else if (s->state == SUBSCRIPTION_IDENTIFYING) {
		snprintf(
		    s->id, sizeof(s->id), "%" PRId64, reply_integer(reply, 0));
	}
	reply_free(reply);
	return true;
}

int64_t
key_subscription_watch(const struct key_subscription *s, struct pollfd *fd)
{
	if (s->state == SUBSCRIPTION_TRACKING)
		return session_watch(s->session, fd);
	return deadline_min(session_watch(s->asked, fd), s->deadline);
}

/* Wait until IS_DONE.  A signal closes S, and then this returns false. */
static bool
wait_until(struct key_subscription *s,
    bool (*is_done)(struct key_subscription *), int interrupt_fd)
{
	while (!is_done(s)) {
		struct pollfd fds[2];
		int64_t wake_at = key_subscription_watch(s, fds);

		if (deadline_poll(fds, 1, interrupt_fd, wake_at) == -1) {
			key_subscription_close(s);
			return false;
		}
	}
	return true;
}

void
key_subscription_begin(struct key_subscription *s, int64_t deadline)
{
	/* If that has ended, so has the tracking (locator.h). */
	session_check(s->requests);
	s->deadline = deadline;
	if (!s->denied && !is_in(s, SUBSCRIPTION_TRACKING))
		ask_for_id(s);
}

bool
key_subscription_step(struct key_subscription *s)
{
	while (s->state != SUBSCRIPTION_CLOSED &&
	       s->state != SUBSCRIPTION_TRACKING) {
		if (!take_reply(s))
			return false;
		if (s->state == SUBSCRIPTION_IDENTIFYING) {
			s->state = SUBSCRIPTION_SUBSCRIBING;
			ASK(s, s->session, SESSION_SUBSCRIBE,
			    "__redis__:invalidate");
		} else if (s->state == SUBSCRIPTION_SUBSCRIBING) {
			s->state = SUBSCRIPTION_ENABLING;
			ASK(s, s->requests, SESSION_ASK, "CLIENT", "TRACKING",
			    "ON", "REDIRECT", s->id, "NOLOOP");
		} else if (s->state == SUBSCRIPTION_ENABLING) {
			s->state = SUBSCRIPTION_TRACKING;
			s->unknown_ids = 0;
		}
	}
	return true;
}

bool
key_subscription_track(
    struct key_subscription *s, int64_t deadline, int interrupt_fd)
{
	key_subscription_begin(s, deadline);
	return wait_until(s, key_subscription_step, interrupt_fd);
}

bool
key_subscription_unblock(
    struct key_subscription *s, int64_t deadline, int interrupt_fd)
{
	if (s->denied || is_in(s, SUBSCRIPTION_READY))
		return true;
	s->deadline = deadline;
	if (is_in(s, SUBSCRIPTION_BLOCKED))
		ASK(s, s->requests, SESSION_ASK, "CLIENT", "UNBLOCK", s->id);
	else
		ask_for_id(s);
	if (!wait_until(s, take_reply, interrupt_fd))
		return false;
	/* The reply to BLPOP is still to come. */
	s->asked = s->session;
	if (s->state == SUBSCRIPTION_BLOCKED &&
	    !wait_until(s, take_reply, interrupt_fd))
		return false;
	if (s->state != SUBSCRIPTION_CLOSED)
		s->state = SUBSCRIPTION_READY;
	return true;
}

void
key_subscription_block(struct key_subscription *s, const char *list, int64_t ms)
{
	/* Old servers take whole seconds only. */
	int64_t seconds = (ms + 999) / 1000;

	if (s->state != SUBSCRIPTION_READY)
		return;
	snprintf(s->seconds, sizeof(s->seconds), "%" PRId64, seconds);
	s->deadline = deadline_after_ms(seconds * 1000 + 2000);
	s->state = SUBSCRIPTION_BLOCKED;
	ASK(s, s->session, SESSION_CALL, "BLPOP", list, s->seconds);
}

enum result
key_subscription_receive(struct key_subscription *s)
{
	if (s->state == SUBSCRIPTION_TRACKING) {
		/* Every message means that the key was touched. */
		int count = subscription_receive(s->session, nullptr, nullptr);

		if (count != -1)
			return count > 0 ? RESULT_GRANTED : RESULT_OK;
		key_subscription_close(s);
		return RESULT_BROKEN;
	}
	if (s->state != SUBSCRIPTION_BLOCKED || !take_reply(s))
		return RESULT_OK;
	if (s->state == SUBSCRIPTION_BLOCKED)
		s->state = SUBSCRIPTION_READY;
	/* If BLPOP is denied, the waiter asks now, and polls from then on. */
	return s->state == SUBSCRIPTION_READY || s->denied ? RESULT_GRANTED
							   : RESULT_BROKEN;
}
