/* SPDX-License-Identifier: MIT */
#include "lock/native/split.h"

#include <stdio.h>
#include <string.h>

#include "base/error/failure.h"
#include "redis/session/cluster.h"

/* In the order of lua/lease/renew_split.lua. */
static const char *const suffixes[] = { "", ":holders", ":leases" };

bool
split_begin(struct split *s, const struct session_request *whole, bool shared,
    const struct failure *f)
{
	s->whole = *whole;
	s->parts = shared ? sizeof(suffixes) / sizeof(*suffixes) : 1;
	s->sent = 0;
	return cluster_slot_is_moving(f);
}

bool
split_next(struct split *s, struct session *session, struct session_request *q)
{
	const struct session_request *whole = &s->whole;
	size_t lock = s->sent / s->parts;

	if (lock == whole->nkeys)
		return false;
	snprintf(s->key, sizeof(s->key), "%.*s%s", (int)whole->lens[lock],
	    whole->argv[lock], suffixes[s->sent++ % s->parts]);
	s->argv[0] = s->key;
	s->lens[0] = strlen(s->key);
	for (size_t i = 1, from = whole->nkeys; i < SPLIT_WORDS; i++, from++) {
		s->argv[i] = from < whole->argc ? whole->argv[from] : "";
		s->lens[i] = from < whole->argc ? whole->lens[from] : 0;
	}
	s->argv[SPLIT_WORDS - 1] = "1";
	s->lens[SPLIT_WORDS - 1] = 1;
	*q = *whole;
	q->nkeys = 1;
	q->argc = SPLIT_WORDS;
	q->argv = s->argv;
	q->lens = s->lens;
	(void)session_stop_asking(session);
	return true;
}
