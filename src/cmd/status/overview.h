/* SPDX-License-Identifier: MIT */
/*
 * What plain "status" tells a terminal about the jobs, since its table has only
 * the locks in use.
 */
#ifndef OVERVIEW_H
#define OVERVIEW_H

#include <stdbool.h>
#include <stddef.h>

struct operator;
struct text;

struct overview {
	size_t jobs, failed, overdue;
	bool timed_out; /* there may be more */
};

/* Any failure leaves the counts as they are by then (cmd/lookup.h). */
struct overview overview_gather(struct operator* server);
/* Append whole lines, or nothing.  IS_IDLE: no lock is in use. */
void overview_describe(
    const struct overview *o, bool is_idle, struct text *out);

#endif
