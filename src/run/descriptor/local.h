/* SPDX-License-Identifier: MIT */
/*
 * flock(2) on a descriptor of the caller.  OPERATION is LOCK_EX or LOCK_SH.
 *
 * NFS and SMB emulate flock(2) with a byte-range lock of the whole file, which
 * would conflict with the marker (marker.h).  Nothing is locked there: the
 * marker conflicts with the locks of other programs instead.
 */
#ifndef LOCAL_H
#define LOCAL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/result.h"

struct failure;
struct signals;

/* Whether the file of FD is on NFS or SMB. */
bool local_is_emulated(int fd);

/* OK, BUSY, or FAILED with F set. */
enum result local_try(int fd, int operation, struct failure *f);
/*
 * Wait for the lock until the instant UNTIL.  Returns 0: local_try() tells
 * whether it is held; a fatal signal, and it is not held; or -1 (errno).
 */
int local_wait(int fd, int operation, int64_t until, struct signals *signals);
void local_unlock(int fd);

/* Report that the file cannot be locked because of ERROR.  Returns FAILED. */
enum result local_refuse(int error, struct failure *f);

#endif
