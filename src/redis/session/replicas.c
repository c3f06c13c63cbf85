/* SPDX-License-Identifier: MIT */
#include "redis/session/replicas.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "redis/session/session_inner.h"

/* Whether the Sentinels, and not the user, decide how many are needed. */
static bool
stand_in_for_sentinels(const struct session *s)
{
	return locator_witnesses(&s->locator->sentinels) > s->settings.replicas;
}

static int64_t
needed(const struct session *s)
{
	return stand_in_for_sentinels(s)
		   ? locator_witnesses(&s->locator->sentinels)
		   : s->settings.replicas;
}

static bool
is_success(const struct reply *reply)
{
	return strcmp(reply_word(reply), "held") == 0 ||
	       strcmp(reply_word(reply), "ok") == 0 ||
	       reply_integer(reply, -1) >= 0;
}

static void
blame_sentinels(struct session *s, const char *replicas)
{
	const struct locator_sentinels *sentinels = &s->locator->sentinels;

	s->verdict = failure_as(RESULT_RETRY, &s->why, STATUS_UNAVAILABLE,
	    "'%s' may be cut off: only %d of %d Sentinels confirm it, and %s",
	    session_endpoint(s), sentinels->votes, sentinels->count, replicas);
}

bool
replicas_are_awaited(struct session *s, const struct reply *reply)
{
	if (!s->request.lasting || !is_success(reply))
		return false;
	if (locator_witnesses(&s->locator->sentinels) >= 0)
		return needed(s) > 0;
	blame_sentinels(s, "its replicas are unknown (allow +sentinel|master)");
	return false;
}

struct session_request
replicas_request(const struct session *s, struct replicas_words *words)
{
	/* The answer must come in time, and 0 would mean for ever. */
	int64_t half_ms = (s->deadline - deadline_now()) / 2 / DEADLINE_MS;
	int64_t ms = deadline_min(half_ms, s->settings.replicas_ms);

	*words = (struct replicas_words){ .argv = { "WAIT", words->count,
					      words->timeout_ms } };
	snprintf(words->count, sizeof(words->count), "%" PRId64, needed(s));
	snprintf(words->timeout_ms, sizeof(words->timeout_ms), "%" PRId64,
	    ms > 0 ? ms : 1);
	return (struct session_request){ .argc = 3, .argv = words->argv };
}

void
replicas_judge(struct session *s, const struct reply *reply)
{
	int64_t have = reply_integer(reply, 0);
	char few[64];

	if (reply_kind(reply) == REPLY_ERROR) {
		s->verdict =
		    session_judge(s, reply_text(reply), TOPIC_REQUEST, &s->why)
			.result;
		return;
	}
	if (have >= needed(s))
		return;
	snprintf(few, sizeof(few), "only %" PRId64 " of %" PRId64 " replicas",
	    have, needed(s));
	if (stand_in_for_sentinels(s))
		blame_sentinels(s, few);
	else
		s->verdict =
		    failure_as(RESULT_RETRY, &s->why, STATUS_UNAVAILABLE,
			"%s of '%s' confirmed it in time (--wait-replicas)",
			few, session_endpoint(s));
}
