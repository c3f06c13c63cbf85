/* SPDX-License-Identifier: MIT */
#include "base/time/backoff.h"

#include "base/time/deadline.h"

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
