/* SPDX-License-Identifier: MIT */
/*
 * flock(2) on a file that others use, too, be it by flock(1).  Only a signal
 * could end a wait for it, and we have no signal handlers: so a thread waits.
 *
 * Steps of use: file_wait_new(); when file_wait_fd() is readable, file_wait_end()
 * returns the lock.  Who wants it no more calls file_wait_end(), too.
 */
#ifndef FILE_WAIT_H
#define FILE_WAIT_H

#include "lock/file/file_name.h"

struct file_wait;

/* A descriptor for each of a lock's files; -1 for none. */
struct file_locks {
	int fds[FILE_NAMES_MAX];
};
#define FILE_LOCKS_NONE ((struct file_locks){ { -1, -1 } })

/*
 * Open PATH, which is made if it is not there, and lock it; HOW is for flock(2).
 * Returns the descriptor, to which the lock belongs, or -1: errno is EWOULDBLOCK
 * if it is somebody else's.
 */
int file_wait_lock(const char *path, int how);
/*
 * Lock all of NAMES, or none.  Returns NULL, or the path that could not be
 * locked (errno).
 */
const char *file_wait_lock_all(
    const struct file_names *names, int how, struct file_locks *locks);
/* Unlock for all processes that share the descriptors, and close them. */
void file_wait_unlock(struct file_locks *locks);
/* Whether the file that FD has open is still that at PATH. */
bool file_wait_is_at(int fd, const char *path);

/* Whether the file system of PATH emulates flock(2) by a byte-range lock. */
bool file_wait_is_emulated(const char *path);
/* Whether PATH is on a file system that other hosts may have, too. */
bool file_wait_is_remote(const char *path);

/* NAMES is copied.  NULL: there can be no thread (errno). */
struct file_wait *file_wait_new(const struct file_names *names, int how);
int file_wait_fd(const struct file_wait *w);
/*
 * Frees W.  Returns the locks, or none: it is not ours yet, and if the
 * thread gets it still it gives it back at once.  NULL is fine.
 */
struct file_locks file_wait_end(struct file_wait *w);

#endif
