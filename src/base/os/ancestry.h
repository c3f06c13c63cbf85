/* SPDX-License-Identifier: MIT */
/*
 * Whether the jobs that this process descends from wait for it.  If a job does
 * not, the process is detached from it, and can queue for its lock without a
 * deadlock.
 *
 * A process is detached if it, or an ancestor below the job's keeper, is an
 * orphan, or has started a session while its parent went on; but not if the job
 * captures its output, or has --wait-all.  Both functions may sleep for a
 * fraction of a second, so they are called only when a request would otherwise
 * be refused.
 */
#ifndef ANCESTRY_H
#define ANCESTRY_H

#include <sys/types.h>

/* Whether this process is detached from the job of the netflock process PID. */
bool ancestry_is_detached(pid_t pid);
/*
 * A copy of CHAIN (NETFLOCK_CHAIN) without the jobs that this process is
 * detached from.  The caller frees it.
 */
char *ancestry_waiting(const char *chain);

#endif
