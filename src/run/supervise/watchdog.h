/* SPDX-License-Identifier: MIT */
/*
 * A timer that the keeper keeps pushing back.  It wakes the front only when the
 * keeper has not returned to its loop in time, and then again and again.
 *
 * Steps of use: the front calls watchdog_open() before it forks.  The keeper
 * calls watchdog_expect() before and after each wait.  The front polls "fd",
 * and calls watchdog_acknowledge() when that is readable.
 */
#ifndef WATCHDOG_H
#define WATCHDOG_H

#include <stdatomic.h>
#include <stdint.h>

/* In shared memory. */
struct watchdog {
	int fd;
	int64_t fires_at;
	_Atomic int64_t due;	  /* the keeper hangs from then on */
	_Atomic int64_t progress; /* of the one that acts (workload.h) */
};

/* Returns 0, or -1 (errno). */
int watchdog_open(struct watchdog *w);
/* The keeper is due back at the instant AT, or now if that is past. */
void watchdog_expect(struct watchdog *w, int64_t at);
/* The same for a request, which is rarely slow enough to wake the front. */
void watchdog_extend(struct watchdog *w, int64_t until);
void watchdog_acknowledge(const struct watchdog *w);

#endif
