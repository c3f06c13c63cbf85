/* SPDX-License-Identifier: MIT */
#include "lock/key/key_ear.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/time/deadline.h"
#include "redis/session/subscription.h"

#define WORDS 6
#define UNKNOWN_MAX 3

/* Which connection the question of a state goes to. */
static struct session *
session_of(const struct key_ear *ear)
{
	return ear->state == EAR_TRACKING || ear->state == EAR_UNBLOCKING
		   ? ear->requests
		   : ear->session;
}

static void
ask(struct key_ear *ear, enum ear_state state, enum session_kind kind,
    const char *const words[WORDS])
{
	struct session_request q = { .kind = kind, .argv = ear->words,
		.deadline = ear->deadline };

	memcpy(ear->words, words, sizeof(ear->words));
	while (q.argc < WORDS && words[q.argc] != NULL)
		q.argc++;
	ear->state = state;
	session_begin(session_of(ear), &q);
}

/* Ask with the words that follow. */
#define ASK(ear, state, kind, ...) \
	ask(ear, state, kind, (const char *const[WORDS]){ __VA_ARGS__ })

static void
hang_up(struct key_ear *ear)
{
	session_close(ear->session);
	ear->state = EAR_CLOSED;
}

bool
key_ear_hears(const struct key_ear *ear)
{
	return (ear->state == EAR_TRACKED || ear->state == EAR_BLOCKED) &&
	       session_is_open(ear->session);
}

static void
ask_number(struct key_ear *ear, bool tracks, int64_t deadline)
{
	ear->tracks = tracks;
	ear->deadline = deadline;
	if (!ear->denied)
		ASK(ear, EAR_NUMBERING, SESSION_ASK, "CLIENT", "ID");
}

void
key_ear_track(struct key_ear *ear, int64_t deadline)
{
	/* If that has ended, so has the tracking (locator.h). */
	session_check(ear->requests);
	if (ear->state != EAR_TRACKED || !session_is_open(ear->session))
		ask_number(ear, true, deadline);
}

void
key_ear_settle(struct key_ear *ear, int64_t deadline)
{
	ear->deadline = deadline;
	if (ear->state == EAR_BLOCKED && session_is_open(ear->session))
		ASK(ear, EAR_UNBLOCKING, SESSION_ASK, "CLIENT", "UNBLOCK",
		    ear->number);
	else if (ear->state != EAR_READY || !session_is_open(ear->session))
		ask_number(ear, false, deadline);
}

void
key_ear_block(struct key_ear *ear, const char *list, int64_t ms)
{
	/* Old servers take whole seconds only. */
	int64_t seconds = (ms + 999) / 1000;

	if (ear->state != EAR_READY)
		return;
	snprintf(ear->seconds, sizeof(ear->seconds), "%" PRId64, seconds);
	ear->deadline = deadline_after_ms(seconds * 1000 + 2000);
	ASK(ear, EAR_BLOCKED, SESSION_CALL, "BLPOP", list, ear->seconds);
}

/*
 * A refusal stays one: it is not asked again and again.  That the server does not
 * know the ear's number is none: it may have just ended, even if we cannot see
 * that yet.  But behind a proxy no number is ever known.
 */
static bool
is_refusal(struct key_ear *ear, enum result r, const struct reply *reply)
{
	if (reply_kind(reply) != REPLY_ERROR)
		return r == RESULT_REFUSED || r == RESULT_FAILED;
	return strstr(reply_text(reply), "redirect to does not exist") == NULL ||
	       ++ear->unknown >= UNKNOWN_MAX;
}

/* The answer R, REPLY to the question of a state: the next one. */
static void
advance(struct key_ear *ear, enum result r, const struct reply *reply)
{
	static const char *const channel = "__redis__:invalidate";
	bool answered = r == RESULT_OK && reply_kind(reply) != REPLY_ERROR;

	switch (ear->state) {
	case EAR_NUMBERING:
		snprintf(ear->number, sizeof(ear->number), "%" PRId64,
		    reply_integer(reply, 0));
		ear->state = ear->tracks ? EAR_SUBSCRIBING : EAR_READY;
		if (answered && ear->tracks)
			subscription_begin(
			    ear->session, &channel, 1, ear->deadline);
		break;
	case EAR_SUBSCRIBING:
		if (answered)
			ASK(ear, EAR_TRACKING, SESSION_ASK, "CLIENT",
			    "TRACKING", "ON", "REDIRECT", ear->number,
			    "NOLOOP");
		break;
	case EAR_UNBLOCKING:
		ear->state = EAR_DRAINING;
		break;
	default:
		ear->state = ear->tracks ? EAR_TRACKED : EAR_READY;
	}
	if (answered && ear->state == EAR_TRACKED)
		ear->unknown = 0;
	if (answered)
		return;
	ear->denied = is_refusal(ear, r, reply);
	hang_up(ear);
}

enum result
key_ear_step(struct key_ear *ear)
{
	while (ear->state != EAR_CLOSED && ear->state != EAR_TRACKED &&
	       ear->state != EAR_READY && ear->state != EAR_BLOCKED) {
		struct reply *reply;
		enum result r = session_step(session_of(ear), &reply, NULL);

		if (r == RESULT_PENDING && deadline_now() >= ear->deadline)
			r = RESULT_TIMEOUT;
		if (r == RESULT_PENDING)
			return r;
		advance(ear, r, reply);
		reply_free(reply);
	}
	return RESULT_OK;
}

int64_t
key_ear_watch(const struct key_ear *ear, struct pollfd *fd)
{
	int64_t at = session_watch(session_of(ear), fd);

	/* What is settled has no deadline. */
	return ear->state == EAR_TRACKED ? at : deadline_min(at, ear->deadline);
}

/* All that was sent is one message: somebody has touched the key. */
static enum result
messages(struct key_ear *ear)
{
	int count = subscription_receive(ear->session, NULL, NULL);

	if (count == -1)
		hang_up(ear);
	return count == -1 ? RESULT_BROKEN
	    : count > 0	   ? RESULT_GRANTED : RESULT_OK;
}

enum result
key_ear_heard(struct key_ear *ear)
{
	struct reply *reply;
	enum result r;

	if (ear->state == EAR_TRACKED)
		return messages(ear);
	if (ear->state != EAR_BLOCKED)
		return RESULT_OK;
	r = session_step(ear->session, &reply, NULL);
	if (r == RESULT_PENDING)
		return RESULT_OK;
	reply_free(reply);
	ear->state = EAR_READY;
	if (r == RESULT_OK)
		return RESULT_GRANTED;
	hang_up(ear);
	/* It is forbidden: then the lock has to be asked for again and again. */
	ear->denied = r == RESULT_REFUSED || r == RESULT_FAILED;
	return ear->denied ? RESULT_GRANTED : RESULT_BROKEN;
}
