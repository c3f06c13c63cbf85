/* SPDX-License-Identifier: MIT */
/*
 * Stopping a job whose main process is process 1 of a container.  From inside
 * the container, the kernel discards each signal that this process does not
 * handle, even KILL.  But a tracer can suspend it, and have the kernel kill it
 * when the tracer exits (design.md: process 1).  That fails if process 1 has
 * changed its user.  If it exits through its own trap, the keeper dies with it,
 * and the lock stays busy for the rest of the lease.
 *
 * Steps of use: init_is_stoppable() when the lock is acquired; init_suspend()
 * in place of a stop signal; release the lock; exit.
 */
#ifndef INIT_H
#define INIT_H

/* Whether a keeper that the caller starts may trace process 1. */
bool init_is_stoppable(void);
/*
 * If SIGNAL would end any other process, suspend process 1 until our exit kills
 * it, and the container with it.  Returns whether that was done.
 */
bool init_suspend(int signal);

#endif
