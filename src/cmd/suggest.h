/* SPDX-License-Identifier: MIT */
/*
 * The answer to a name that leads to no lock: what was probably meant.  Only a
 * terminal gets it.  It changes neither a lock nor the exit status, and a
 * lookup that is denied or takes too long is not reported.
 *
 * Steps of use: suggest_note() on a zeroed struct for each such name; when all
 * else is done and printed, suggest_finish().
 */
#ifndef SUGGEST_H
#define SUGGEST_H

#include <stdbool.h>

#include "base/text.h"

struct operator;
struct query;

struct suggest {
	bool wants_runs;   /* also explain why a lock has none */
	struct text names; /* each ends with a NUL */
};

/* NAME may be a pattern.  S may be NULL. */
void suggest_note(struct suggest *s, const char *name);
/* Print the answers, and free S.  SERVER is changed as by lookup_begin(). */
void suggest_finish(
    struct suggest *s, struct operator* server, const struct query *q);

#endif
