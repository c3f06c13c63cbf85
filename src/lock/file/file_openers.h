/* SPDX-License-Identifier: MIT */
/*
 * The processes that have a file open.  Only they can hold its lock or wait for
 * it, so they stand in for /proc/locks, which gVisor lacks.
 */
#ifndef FILE_OPENERS_H
#define FILE_OPENERS_H

#include <stdbool.h>
#include <sys/types.h>

struct proc_listing;
struct stat;

/* Whether process PID has FILE open.  True if /proc hides its descriptors. */
bool file_openers_include(pid_t pid, const struct stat *file);
/*
 * Whether /proc shows every process that could lock a file.  Linux can omit
 * some, but the locks of gVisor do not reach beyond its sandbox.
 */
bool file_openers_are_visible(void);
/*
 * The next process of the listing ALL that has FILE open although its parent
 * has not; -1 at the end.  The caller is left out.
 */
pid_t file_openers_next(struct proc_listing *all, const struct stat *file);

#endif
