/* SPDX-License-Identifier: MIT */
/*
 * What plain "status" tells a terminal about the jobs, since its table has only
 * the locks in use.
 */
#ifndef OVERVIEW_H
#define OVERVIEW_H

#include <stddef.h>

struct connection;
struct text;
struct view;

/* Begin with zeros. */
struct overview {
	size_t failed, overdue; /* the jobs that fail "status --check" */
	size_t paused;
	bool has_jobs; /* even if they are sound */
};

void overview_count(struct overview *o, const struct view *v);
/* Append whole lines, or nothing.  IS_IDLE: no lock is in use. */
void overview_describe(const struct overview *o,
    const struct connection *server, bool is_idle, struct text *out);

#endif
