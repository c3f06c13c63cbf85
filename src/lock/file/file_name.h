/* SPDX-License-Identifier: MIT */
/*
 * The file of a lock.  What cannot stand in a file's name is written %2F, and so
 * is a dot at the beginning, since "." and ".." are directories.
 *
 * Release 1.0.0 locks only that encoded name, and flock(1) the literal one.  So a
 * name such as ".app.lock" or "50%" has two files, and a holder locks both.
 */
#ifndef FILE_NAME_H
#define FILE_NAME_H

#include <limits.h>
#include <stdbool.h>

#include "base/result.h"

struct failure;
struct text;

#define FILE_NAMES_MAX 2

struct file_names {
	int count;
	/* The encoded one first; the last one is for flock(1). */
	char paths[FILE_NAMES_MAX][PATH_MAX + 1];
};

/* The files of the lock NAME.  Returns 0, or -1 (out of memory). */
int file_name_all(
    struct file_names *names, const char *directory, const char *name);
/* The encoded path of the lock NAME, behind what T has. */
void file_name_path(struct text *t, const char *directory, const char *name);
/*
 * The same way back: the lock of FILE, a file's name without its directory.
 * Returns false if it is the encoding of no name.
 */
bool file_name_lock(struct text *t, const char *file);

/* "cannot VERB 'PATH': ..." because of ERROR.  Returns RESULT_FAILED. */
enum result file_name_refuse(
    const char *verb, const char *path, int error, struct failure *f);

#endif
