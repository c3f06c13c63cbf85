/* SPDX-License-Identifier: MIT */
/*
 * Reading a file of /proc with a time limit, for proc.c.  Such a read can wait
 * for a lock that the process holds while it hangs on a dead mount, and only
 * SIGKILL ends that wait.  So a thread reads, and is left behind if it does not
 * return.
 */
#ifndef TIMED_READ_H
#define TIMED_READ_H

#include <sys/types.h>

typedef ssize_t timed_read_function(const char *path, char *dst, size_t size);

/*
 * Returns what READ does.  The error is ETIMEDOUT if that takes too long, or an
 * earlier read of PATH still hangs.  READ is called directly unless PATH is
 * another process's, and without a thread.
 */
ssize_t timed_read(
    timed_read_function *read, const char *path, char *dst, size_t size);

#endif
