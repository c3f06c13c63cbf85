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

#include <stdbool.h>

struct file_wait;

/*
 * Open PATH, which is made if it is not there, and lock it; HOW is for flock(2).
 * Returns the descriptor, to which the lock belongs, or -1: errno is EWOULDBLOCK
 * if it is somebody else's.
 */
int file_wait_lock(const char *path, int how);
/* Whether the file that FD has open is still that at PATH. */
bool file_wait_is_at(int fd, const char *path);

/* Whether PATH is on a file system that other hosts may have, too. */
bool file_wait_is_remote(const char *path);

/* PATH is copied.  NULL: there can be no thread (errno). */
struct file_wait *file_wait_new(const char *path, int how);
int file_wait_fd(const struct file_wait *w);
/*
 * Frees W.  Returns the locked descriptor, or -1: it is not ours yet, and if the
 * thread gets it still it gives it back at once.  NULL is fine.
 */
int file_wait_end(struct file_wait *w);

#endif
