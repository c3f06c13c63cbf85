/* SPDX-License-Identifier: MIT */
/*
 * Waiting for flock(2) on a descriptor of the caller, with a deadline.
 *
 * Only a signal interrupts flock(2), and there are no handlers, so a child
 * waits.  The lock belongs to the description, which the child shares.  A
 * thread (lock/file/file_wait.h) cannot be killed, and could lock the caller's
 * description after a timeout.
 */
#ifndef LOCAL_H
#define LOCAL_H

#include <stdint.h>

struct signals;

/*
 * Wait for OPERATION, LOCK_EX or LOCK_SH, until the instant UNTIL.  Returns 0,
 * a fatal signal, or -1 (errno).  After 0 or a signal the lock may or may not
 * be held: try flock(2) with LOCK_NB, or unlock.
 */
int local_wait(int fd, int operation, int64_t until, struct signals *signals);

#endif
