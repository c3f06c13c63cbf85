/* SPDX-License-Identifier: MIT */
#include "base/time/backoff.h"

#include "base/time/deadline.h"

static constexpr int64_t POLL_FIRST = 10 * DEADLINE_MS;
static constexpr int64_t POLL_LIMIT = 500 * DEADLINE_MS;

struct backoff
backoff_start(int64_t first, int64_t limit)
{
	return (
	    struct backoff){ .delay = first, .first = first, .limit = limit };
}

int64_t
backoff_next(struct backoff *backoff)
{
	int64_t delay = backoff->delay;

	backoff->delay = deadline_min(2 * delay, backoff->limit);
	return delay;
}

void
backoff_reset(struct backoff *backoff)
{
	backoff->delay = backoff->first;
}

int64_t
backoff_poll_at(int64_t began)
{
	int64_t now = deadline_now();

	return now + deadline_min(POLL_FIRST + now - began, POLL_LIMIT);
}
