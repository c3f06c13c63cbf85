/* SPDX-License-Identifier: MIT */
/*
 * Exponential back-off: delays that double up to a limit.
 *
 * Steps of use: backoff_start(); backoff_next() before each retry;
 * backoff_reset() after a success.  All durations are in nanoseconds.
 */
#ifndef BACKOFF_H
#define BACKOFF_H

#include <stdint.h>

struct backoff {
	int64_t delay; /* what backoff_next() returns next */
	int64_t first, limit;
};

struct backoff backoff_start(int64_t first, int64_t limit);
int64_t backoff_next(struct backoff *backoff);
void backoff_reset(struct backoff *backoff);
/* When to look again at background work that BEGAN then: ever more rarely. */
int64_t backoff_poll_at(int64_t began);

#endif
