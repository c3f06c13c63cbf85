/* SPDX-License-Identifier: MIT */
/*
 * The file of a lock.  What cannot stand in a file's name is written %2F, and so
 * is a dot at the beginning, since "." and ".." are directories.
 */
#ifndef FILE_NAME_H
#define FILE_NAME_H

#include <stdbool.h>

#include "base/result.h"

struct failure;
struct text;

/* The path of the lock NAME, which flock(1) can be given, behind what T has. */
void file_name_path(struct text *t, const char *directory, const char *name);
/*
 * The same way back: the lock of FILE, a file's name without its directory.
 * Returns false if no lock has that file.
 */
bool file_name_lock(struct text *t, const char *file);

/* "cannot VERB 'PATH': ..." because of ERROR.  Returns RESULT_FAILED. */
enum result file_name_refuse(
    const char *verb, const char *path, int error, struct failure *f);

#endif
