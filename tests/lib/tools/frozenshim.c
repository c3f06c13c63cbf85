/* SPDX-License-Identifier: MIT */
/*
 * A wall clock that stands still.  The file $FROZENSHIM has its time, in
 * seconds since the epoch, as a binary int64_t.  Preloaded into netflock and
 * its servers, it makes due times, fences and ages the same in each run.
 * Monotonic clocks stay real.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "old_headers.h"

static const int64_t *seconds;

/* A mapping follows changes of the file, and needs no open descriptor. */
__attribute__((constructor)) static void
map_clock(void)
{
	const char *path = getenv("FROZENSHIM");
	int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	if (fd == -1)
		abort();
	seconds = mmap(NULL, sizeof(*seconds), PROT_READ, MAP_SHARED, fd, 0);
	if (seconds == MAP_FAILED)
		abort();
	close(fd);
}

/* Another library's constructor may ask before ours has run. */
static time_t
frozen_seconds(void)
{
	return seconds != NULL ? (time_t)*seconds : 0;
}

int
clock_gettime(clockid_t clock, struct timespec *now)
{
	if (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE)
		return (int)syscall(SYS_clock_gettime, clock, now);
	*now = (struct timespec){ .tv_sec = frozen_seconds() };
	return 0;
}

int
gettimeofday(struct timeval *restrict now, TIMEZONE *restrict zone)
{
	(void)zone;
	*now = (struct timeval){ .tv_sec = frozen_seconds() };
	return 0;
}

time_t
time(time_t *now)
{
	if (now != NULL)
		*now = frozen_seconds();
	return frozen_seconds();
}
