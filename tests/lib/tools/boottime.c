/* SPDX-License-Identifier: MIT */
/*
 * Print CLOCK_BOOTTIME in nanoseconds: now, or when the wall clock showed
 * EPOCH_MS.   usage: boottime [EPOCH_MS]
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static int64_t
now(clockid_t clock)
{
	struct timespec t;

	clock_gettime(clock, &t);
	return (int64_t)t.tv_sec * INT64_C(1000000000) + t.tv_nsec;
}

/* How far the wall clock is ahead; read again if we were not let run between. */
static int64_t
ahead(void)
{
	int64_t before, wall, after;

	do {
		before = now(CLOCK_BOOTTIME);
		wall = now(CLOCK_REALTIME);
		after = now(CLOCK_BOOTTIME);
	} while (after - before > 100000);
	return wall - before;
}

int
main(int argc, char *argv[])
{
	int64_t t = argc > 1 ?
	    strtoll(argv[1], NULL, 10) * INT64_C(1000000) - ahead() :
	    now(CLOCK_BOOTTIME);

	printf("%" PRId64 "\n", t);
	return 0;
}
