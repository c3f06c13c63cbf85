/* SPDX-License-Identifier: MIT */
/*
 * A list of shell patterns for absolute paths; netflock-flock(1) has its syntax
 * under flock-paths.  Paths are compared in their canonical form, so that all
 * spellings of a file get the same answer.
 */
#ifndef PATTERNS_H
#define PATTERNS_H

#include <limits.h>

/* Whether LIST has a pattern, and each of them can match an absolute path. */
bool patterns_are_valid(const char *list);
/* PATH is canonical.  Symbolic links that a pattern names are resolved. */
bool patterns_match(const char *list, const char *path);
/* As realpath(3), but PATH need not exist.  DST must not be PATH. */
void patterns_resolve(char dst[static PATH_MAX], const char *path);

#endif
