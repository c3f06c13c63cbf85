/* SPDX-License-Identifier: MIT */
/*
 * How long a single try, or an operator, waits for holders that it has
 * recalled, and how often it asks meanwhile (rules.md: a recall).
 *
 * Steps of use: recall_start() for each try; recall_step() for each of
 * its requests; recall_next() after each reply "recalled".
 */
#ifndef RECALL_H
#define RECALL_H

#include <stdint.h>

#include "base/time/backoff.h"

struct recall {
	int64_t io;	  /* the I/O timeout */
	int64_t deadline; /* of the try */
	int64_t until;	  /* the end of the wait; DEADLINE_NEVER: not begun */
	struct backoff backoff;
};

struct recall recall_start(int64_t io, int64_t deadline);
/* The argument RECALL of a request that is made at NOW. */
const char *recall_step(const struct recall *recall, int64_t now);
/* When to send the next request. */
int64_t recall_next(struct recall *recall, int64_t now);

#endif
