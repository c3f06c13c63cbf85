/* SPDX-License-Identifier: MIT */
#include "lock/native/recall.h"

#include "base/time/deadline.h"

/* The pauses stay short, since a busy cache soon evicts the record again. */
#define PAUSE_FIRST (2 * DEADLINE_MS)
#define PAUSE_LIMIT (40 * DEADLINE_MS)

struct recall
recall_start(int64_t io, int64_t deadline)
{
	return (struct recall){ .io = io,
		.deadline = deadline,
		.until = DEADLINE_NEVER,
		.backoff = backoff_start(PAUSE_FIRST, PAUSE_LIMIT) };
}

const char *
recall_step(const struct recall *recall, int64_t now)
{
	if (recall->until == DEADLINE_NEVER)
		return "first";
	return now < recall->until ? "again" : "last";
}

int64_t
recall_next(struct recall *recall, int64_t now)
{
	int64_t half = (recall->deadline - now) / 2;

	if (recall->until == DEADLINE_NEVER)
		recall->until = now + deadline_min(recall->io, half);
	return deadline_min(
	    now + backoff_next(&recall->backoff), recall->until);
}
