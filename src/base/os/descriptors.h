/* SPDX-License-Identifier: MIT */
/*
 * Descriptors of the caller that a process of ours must not keep open.  Ours
 * have the close-on-exec flag, and his have not.
 */
#ifndef DESCRIPTORS_H
#define DESCRIPTORS_H

#include <stddef.h>

/* Close *FD unless it is -1, and set it to -1. */
void descriptors_close(int *fd);
/* Put the first COUNT on /dev/null, or else on a handle without I/O. */
void descriptors_null(int count);
/* Make PATH our standard error, which never blocks.  Returns whether it is. */
bool descriptors_borrow_stderr(const char *path);
/* Close all of them above 2. */
void descriptors_close_inherited(void);
/* After that: close our own too, all but EXCEPT. */
void descriptors_close_own(int except);
/* Write all of DATA, even if FD does not block.  Returns 0, or -1 (errno). */
int descriptors_write(int fd, const char *data, size_t len);

#endif
