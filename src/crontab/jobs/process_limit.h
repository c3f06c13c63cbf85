/* SPDX-License-Identifier: MIT */
/*
 * Room for a job under a process limit: RLIMIT_NPROC, or pids.max of a cgroup.
 * A run that lacks a process after its claim has used up an attempt, and its
 * shell does not retry a fork.  So a job starts only if all of it will fit.
 */
#ifndef CRONTAB_PROCESS_LIMIT_H
#define CRONTAB_PROCESS_LIMIT_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* So long after its command's start, a job is taken to have its full size. */
#define ROOM_GROWTH_MS 500

/* The tasks to keep free beside a new front, if GROWING of our JOBS grow. */
size_t process_limit_reserve(size_t jobs, size_t growing);
/* How long a pass may still wait for room, ELAPSED_MS into its minute. */
int64_t process_limit_patience_ms(int64_t elapsed_ms);
/* fork(2), which fails with EAGAIN unless RESERVE more tasks would fit. */
pid_t process_limit_fork(size_t reserve);

#endif
