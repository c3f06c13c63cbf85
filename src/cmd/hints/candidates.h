/* SPDX-License-Identifier: MIT */
/*
 * Which locks a name was probably meant for.  These are pure functions.
 *
 * Steps of use: fill the first members of a zeroed struct; candidates_add() for
 * each lock that is known; candidates_describe().
 */
#ifndef CANDIDATES_H
#define CANDIDATES_H

#include <stddef.h>

#include "base/error/limits.h"

struct text;

#define CANDIDATES_SHOWN 3

/* How a lock relates to the typed name.  Only those of the best rank count. */
enum candidates_rank {
	CANDIDATES_UNRELATED,
	CANDIDATES_MISTYPED,  /* "nightly" for "nighlty" */
	CANDIDATES_SAME_FILE, /* "/releases/41/job" for "/current/job" */
	CANDIDATES_SAME_END,  /* "shop/backup" for "backup", or the reverse */
	CANDIDATES_BELOW,     /* "shop/backup" for "shop" */
	CANDIDATES_RESOLVED   /* "/run/lock/sync" for "/var/lock/sync" */
};

struct candidate {
	char name[LIMIT_NAME + 1];
	bool in_use;
};

struct candidates {
	/* Filled by the caller. */
	const char *typed;    /* a name or a pattern */
	const char *resolved; /* the same as a path without links, or NULL */
	bool is_known; /* it is a lock's name, so only locks in use count */

	enum candidates_rank rank;
	size_t count;
	/* Those in use come first, and each kind is sorted by name. */
	struct candidate first[CANDIDATES_SHOWN];
};

void candidates_add(struct candidates *c, const char *name, bool in_use);
/* Append "'a' (in use), 'b', 'c' or 2 more".  The names are not escaped. */
void candidates_describe(const struct candidates *c, struct text *out);

#endif
