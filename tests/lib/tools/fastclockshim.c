/* SPDX-License-Identifier: MIT */
/*
 * The clock of clockshim.c for a server whose processor time is measured
 * (build/tools/fastclockshim.so).  It maps the file $CLOCKSHIM to avoid system
 * calls, so that file must be overwritten in place and never be empty.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "old_headers.h"

#define TEXT_SIZE 32

static const char *offset_ms = "0";

__attribute__((constructor)) static void
map_offset(void)
{
	const char *path = getenv("CLOCKSHIM");
	int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	if (fd == -1)
		abort();
	offset_ms = mmap(NULL, TEXT_SIZE, PROT_READ, MAP_SHARED, fd, 0);
	if (offset_ms == MAP_FAILED)
		abort();
	close(fd);
}

int
gettimeofday(struct timeval *restrict tv, TIMEZONE *restrict tz)
{
	struct timespec t;
	long long us = strtoll(offset_ms, NULL, 10) * 1000;

	(void)tz;
	clock_gettime(CLOCK_REALTIME, &t);
	us += t.tv_sec * 1000000LL + t.tv_nsec / 1000;
	*tv = (struct timeval){ us / 1000000, us % 1000000 };
	return 0;
}
