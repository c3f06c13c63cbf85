/* SPDX-License-Identifier: MIT */
/* Clocks that only the test moves.  A program that includes this has no others.
 */
#ifndef RUN_CLOCK_H
#define RUN_CLOCK_H

#include <stdint.h>
#include <time.h>

/* The wall clock at boot: 2026-03-02 00:00 UTC. */
#define BOOTED_MS INT64_C(1772409600000)

/* Nanoseconds since boot, and of the processor. */
static _Atomic int64_t clock_now, clock_used;

int
clock_gettime(clockid_t id, struct timespec *t)
{
	int64_t ns = id == CLOCK_THREAD_CPUTIME_ID ? clock_used : clock_now;

	if (id == CLOCK_REALTIME)
		ns += BOOTED_MS * 1000000;
	t->tv_sec = (time_t)(ns / 1000000000);
	t->tv_nsec = (long)(ns % 1000000000);
	return 0;
}

#endif
