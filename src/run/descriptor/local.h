/* SPDX-License-Identifier: MIT */
/*
 * flock(2) on a descriptor of the caller.  OPERATION is LOCK_EX or LOCK_SH.
 */
#ifndef LOCAL_H
#define LOCAL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/result.h"

struct failure;
struct signals;

/* Whether FD is on NFS or SMB, where flock(2) is a byte-range lock. */
bool local_is_emulated(int fd);

/* OK, BUSY, or FAILED with F set. */
enum result local_try(int fd, int operation, struct failure *f);
/*
 * Wait for the lock until the instant UNTIL.  Returns 0, a fatal signal, or -1
 * (errno).  The lock may be held even after a signal; local_try() tells.
 */
int local_wait(int fd, int operation, int64_t until, struct signals *signals);

/* Report that the file cannot be locked because of ERROR.  Returns FAILED. */
enum result local_refuse(int error, struct failure *f);

#endif
