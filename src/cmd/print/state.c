/* SPDX-License-Identifier: MIT */
#include "cmd/print/state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const char *const state_words[] = {
	[SNAPSHOT_FREE] = "free",
	[SNAPSHOT_WAITING] = "waiting",
	[SNAPSHOT_FORGOTTEN] = "forgotten",
	[SNAPSHOT_GRANTED] = "granted",
	[SNAPSHOT_HELD] = "held",
	[SNAPSHOT_COOLING] = "cooling",
	[SNAPSHOT_REVOKED] = "revoked",
	[SNAPSHOT_BROKEN] = "broken",
};

const char *
state_name(enum snapshot_state state)
{
	return state_words[state];
}

int64_t
state_limit(const struct snapshot *in)
{
	int64_t limit = -1;

	for (size_t i = 0; i < in->holder_count; i++) {
		const struct snapshot_holder *h = &in->holders[i];

		if (h->state == SNAPSHOT_BROKEN || h->limit < 0)
			continue;
		if (limit <= 0 || (h->limit > 0 && h->limit < limit))
			limit = h->limit;
	}
	return limit;
}

int64_t
state_held(const struct snapshot *in)
{
	int64_t held = 0;

	for (size_t i = 0; i < in->holder_count; i++)
		held += in->holders[i].state != SNAPSHOT_BROKEN;
	/* Those that did not fit into the reply hold it as well. */
	return held + in->holder_total - (int64_t)in->holder_count;
}

const char *
state_word(const struct snapshot *in)
{
	enum snapshot_state state = snapshot_state(in);
	int64_t limit = state_limit(in), held;

	if (in->foreign)
		return "foreign";
	held = in->bad_key.len > 0 ? 0 : state_held(in);
	if (state == SNAPSHOT_BROKEN || held == 0 || limit == 1 ||
	    (held == 1 && state != SNAPSHOT_HELD))
		return state_words[state];
	return limit == 0 ? "shared" : "slots";
}

bool
state_is_advisory(const struct snapshot *in)
{
	for (size_t i = 0; i < in->holder_count; i++)
		if (!in->holders[i].advisory)
			return false;
	return strcmp(state_word(in), "shared") == 0;
}

char *
state_text(char *dst, size_t size, const struct snapshot *in)
{
	const char *word = state_word(in);

	if (strcmp(word, "shared") == 0)
		snprintf(dst, size, "shared %" PRId64, state_held(in));
	else if (strcmp(word, "slots") == 0)
		snprintf(dst, size, "slots %" PRId64 "/%" PRId64,
		    state_held(in), state_limit(in));
	else
		snprintf(dst, size, "%s", word);
	return dst;
}
