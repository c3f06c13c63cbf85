/* SPDX-License-Identifier: MIT */
/*
 * The file of a lock.  What cannot stand in a file's name is written %2F, and so
 * is a dot at the beginning, since "." and ".." are directories.
 *
 * flock(1) locks the literal name.  So a name such as ".app.lock" or "50%" has
 * two files, and a holder locks both (netflock-files(7)).  As a result, the
 * locks "a/b" and "a%2Fb" share a file.
 */
#ifndef FILE_NAME_H
#define FILE_NAME_H

#include <limits.h>

#include "base/error/result.h"

struct failure;

#define FILE_NAMES_MAX 2

struct file_names {
	int count;
	/* The encoded one first; the last one is for flock(1). */
	char paths[FILE_NAMES_MAX][PATH_MAX + 1];
};

/* The files of the lock NAME.  A path that is too long fails in open(2). */
void file_name_all(
    struct file_names *names, const char *directory, const char *name);
/* The lock whose encoded name is FILE; or, if there is none, FILE itself. */
const char *file_name_lock(char name[static NAME_MAX + 1], const char *file);

/* "cannot VERB 'PATH': ..." because of ERROR.  Returns RESULT_FAILED. */
enum result file_name_refuse(
    const char *verb, const char *path, int error, struct failure *f);

#endif
