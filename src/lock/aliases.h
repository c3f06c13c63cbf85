/* SPDX-License-Identifier: MIT */
/*
 * A name that is an absolute path has an alias if it resolves to another path,
 * which is the name that a descriptor of that file locks.  A request acquires
 * the aliases of its names as further locks (rules.md: an alias).
 */
#ifndef ALIASES_H
#define ALIASES_H

#include <stddef.h>

#include "base/error/limits.h"
#include "lock/lock.h"

/* It points into itself, so it must not be copied. */
struct aliases {
	const char *with[LOCK_NAMES_MAX - 1]; /* --with, and then the aliases */
	size_t count;			      /* of the aliases alone */
	char text[LIMIT_NAMES + LOCK_NAMES_MAX];
};

/*
 * Fill A for the names of REQUEST.  An alias is left out if the request has it
 * already, if it would exceed a limit, or if a dead mount has not resolved it
 * by UNTIL.  Call this once per process.
 */
void aliases_find(
    struct aliases *a, const struct lock_request *request, int64_t until);

#endif
