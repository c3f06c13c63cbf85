/* SPDX-License-Identifier: MIT */
/*
 * The assignments of a crontab, in their order.  A line has those above it, so
 * the last of these stands for its environment.
 *
 * Steps of use: begin with zeros; variables_set() for each; variables_free().
 */
#ifndef CRONTAB_VARIABLES_H
#define CRONTAB_VARIABLES_H

#include <stddef.h>
#include <stdint.h>

#include "base/text/span.h"

struct variable;

struct variables {
	struct variable *last;
	uint64_t hash;	    /* of those in effect, in any order */
	uint64_t mail_hash; /* the part of it for MAILTO and MAILFROM */
	void *index;	    /* of those in effect, for tsearch(3) */
};

void variables_set(struct variables *v, struct span name, struct span value);
/* The value in effect, which lasts until variables_free(); or NULL. */
const char *variables_get(const struct variables *v, const char *name);
/* The value in effect after LAST, or NULL. */
const char *variables_find(const struct variable *last, const char *name);
/* The entries in effect after LAST, which may be NULL; for free(). */
char **variables_list(struct variable *last);
void variables_free(struct variables *v);

#endif
