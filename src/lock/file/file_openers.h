/* SPDX-License-Identifier: MIT */
/*
 * The processes that have a file open.  Only they can hold its lock or wait for
 * it, so they stand in for /proc/locks, which gVisor lacks.
 */
#ifndef FILE_OPENERS_H
#define FILE_OPENERS_H

#include <sys/types.h>

struct proc_listing;
struct stat;

/* Whether process PID has FILE open.  True if /proc hides its descriptors. */
bool file_openers_include(pid_t pid, const struct stat *file);
/*
 * Whether /proc reveals every holder of a file lock, in /proc/locks or as an
 * opener.  If not, errno says why /proc/locks cannot be read.
 */
bool file_openers_can_find_holders(void);
/*
 * The next process of the listing ALL that visibly has FILE open although its
 * parent has not; -1 at the end.  The caller is left out.
 */
pid_t file_openers_next(struct proc_listing *all, const struct stat *file);

#endif
