/* SPDX-License-Identifier: MIT */
/*
 * The locks that a name stands for: that of the name itself, and that of its
 * alias if it has one.  The alias is the resolved path, which is the name that
 * a descriptor of that file locks.  A request acquires it as with --with.  The
 * literal name stays, because it has the job's health, and excludes the hosts
 * on which it resolves differently.  For status, reset and a token, a name
 * includes the clients of its alias, unless the server refuses the two keys
 * together.
 *
 * A dead mount delays these functions until UNTIL.  From then on, no path is
 * resolved in this process.  A run resolves its names once, before it waits, so
 * it does not follow a link that moves meanwhile.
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

/* Whether the locks of BACKEND, which may be NULL, have aliases. */
bool aliases_are_supported(const struct lock_backend *backend);
/* Whether NAME begins with "/", "./" or "../". */
bool aliases_is_path(const char *name);
/* Whether F may come from a cluster or an ACL that refuses an alias. */
bool aliases_are_refused(const struct failure *f);

/*
 * Return PATH resolved, or NULL if that is too long for a name.  It is relative
 * to DIRECTORY, or to the current one if that is NULL.  The next call of any of
 * these three functions overwrites the result.
 */
const char *aliases_resolve(
    const char *path, const char *directory, int64_t until);
/* The same for the alias of NAME; NULL if it has none. */
const char *aliases_of(const char *name, const char *directory, int64_t until);
/*
 * Fill A for the names of REQUEST.  An alias is left out if the request has it
 * already, or if it would exceed a limit.
 */
void aliases_find(struct aliases *a, const struct lock_request *request,
    const char *directory, int64_t until);

#endif
