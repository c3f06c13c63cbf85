/* SPDX-License-Identifier: MIT */
/*
 * Clocks that only the test moves.  A program that includes this has no others,
 * and a forked child has a copy of its own.
 */
#ifndef TESTS_CLOCK_H
#define TESTS_CLOCK_H

#include <stdint.h>
#include <time.h>

#include "base/time/deadline.h"

#define BOOTED_MS INT64_C(1772409600000) /* 2026-03-02 00:00 UTC */
#define STARTED_MS INT64_C(1000000)	 /* after boot */

/* Nanoseconds since boot, and of the processor. */
static _Atomic int64_t clock_now = STARTED_MS * DEADLINE_MS, clock_used;
/* The wall clock at boot.  Change it to step that clock alone. */
static int64_t clock_booted_ms = BOOTED_MS;

int
clock_gettime(clockid_t id, struct timespec *t)
{
	int64_t ns = id == CLOCK_THREAD_CPUTIME_ID ? clock_used : clock_now;

	if (id == CLOCK_REALTIME)
		ns += clock_booted_ms * DEADLINE_MS;
	t->tv_sec = (time_t)(ns / 1000000000);
	t->tv_nsec = (long)(ns % 1000000000);
	return 0;
}

/* The time since STARTED_MS. */
static inline int64_t
elapsed_ms(void)
{
	return clock_now / DEADLINE_MS - STARTED_MS;
}

static inline void
set_elapsed_ms(int64_t ms)
{
	clock_now = (STARTED_MS + ms) * DEADLINE_MS;
}

#endif
