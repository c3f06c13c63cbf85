/* SPDX-License-Identifier: MIT */
/*
 * Who has a file locked, and who waits for it: the kernel knows the processes,
 * and /proc knows them.  What else there is to say of a netflock it writes beside
 * the file's content, which is not ours: in an extended attribute, where the
 * file system has them.
 */
#ifndef FILE_HOLDER_H
#define FILE_HOLDER_H

#include <stddef.h>
#include <stdint.h>

#include "base/error/limits.h"
#include "base/owner.h"
#include "lock/token.h"

struct file_names;
struct lock;

struct file_holder {
	pid_t pid;	/* which locked it; it may have left the lock to others */
	bool waits;	/* it has not got it yet */
	bool shared;
	bool gone;	/* there is no such process, or it has left the lock */
	bool ours;	/* a netflock, which ends when its command is told to */
	bool runs_us;	/* such a one, and we are below its command */
	int64_t for_ms; /* it has it; else how long its process lives; -1 */
	int64_t replace_at; /* as in its lock_request */
	struct owner owner;
	char token[TOKEN_ROOM]; /* its pid if it has told none */
	char survivors[LIMIT_SURVIVORS]; /* see lock_name_survivors() */
	char cure[LIMIT_CURE];		 /* ditto */
	pid_t keeper;	/* keeps it for them, since PID has exited; or 0 */
};

/* Those of these files, once each, or NULL.  The caller frees them. */
struct file_holder *file_holder_find(
    const struct file_names *names, size_t *count);

/* FD is locked by process PID, which wants LOCK; and it will be no more. */
void file_holder_sign(int fd, pid_t pid, int64_t since,
    const struct lock *lock);
void file_holder_erase(int fd, pid_t pid);

#endif
