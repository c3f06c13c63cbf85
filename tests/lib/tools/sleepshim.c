/* SPDX-License-Identifier: MIT */
/*
 * Preloaded into netflock --crontab (build/tools/sleepshim.so), so that it
 * sleeps in simulated time while it has no children: see
 * tests/faults/schedule/hosts.py.  It writes the seconds to the FIFO
 * /run/asleep, and continues when a byte arrives on /run/wake.  If
 * $SLEEPSHIM_RETRIES is set, that includes the pauses between attempts to
 * connect.
 *
 * If $SLEEPSHIM_HANGING is set, the jobs find a path in it.  A job that hangs
 * appends a byte there, and its processes then do not count as children.  A
 * pass with only such jobs left writes -1, and goes on in real time.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "fortified.h"

#define SECOND INT64_C(1000000000)
#define RECOUNT_MS 5 /* no event announces that a job hangs */

static pid_t simulated; /* its children keep the real time */
static bool simulates_retries, detached;
static char hanging_path[40];
static int children_per_job = 1;
static int64_t offset_ns; /* of CLOCK_BOOTTIME */

__attribute__((constructor)) static void
select_process(int argc, char **argv)
{
	for (int i = 1; i < argc; i++) {
		if (strcmp(argv[i], "--crontab") == 0)
			simulated = getpid();
		if (strcmp(argv[i], "--as-cron") == 0)
			children_per_job = 2; /* with its collector */
	}
	simulates_retries = getenv("SLEEPSHIM_RETRIES") != NULL;
	if (simulated == 0 || getenv("SLEEPSHIM_HANGING") == NULL)
		return;
	snprintf(
	    hanging_path, sizeof(hanging_path), "/run/hanging.%d", simulated);
	setenv("SLEEPSHIM_HANGING", hanging_path, 1);
}

static int64_t
real_ns(void)
{
	struct timespec t;

	syscall(SYS_clock_gettime, CLOCK_BOOTTIME, &t);
	return t.tv_sec * SECOND + t.tv_nsec;
}

int
clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	static int (*next)(clockid_t, struct timespec *);
	int64_t ns;

	if (next == NULL)
		*(void **)&next = dlsym(RTLD_NEXT, "clock_gettime");
	if (clock_id != CLOCK_BOOTTIME)
		return next(clock_id, tp);
	ns = real_ns() + (getpid() == simulated ? offset_ns : 0);
	*tp = (struct timespec){ ns / SECOND, ns % SECOND };
	return 0;
}

static bool
has_busy_children(void)
{
	FILE *list = fopen("/proc/thread-self/children", "re");
	struct stat hanging = { 0 };
	int children = 0, c;

	if (list == NULL)
		abort();
	while ((c = getc(list)) != EOF)
		children += c == ' ';
	fclose(list);
	(void)stat(hanging_path, &hanging);
	return children > hanging.st_size * children_per_job;
}

/* children_wait() polls a pipe first, and a request polls a socket. */
static bool
is_sleep(const struct pollfd *fds, nfds_t count)
{
	struct stat first = { 0 };

	if (getpid() != simulated || detached || count == 0)
		return false;
	if (count == 1 || fstat(fds[0].fd, &first) == -1)
		return simulates_retries;
	return S_ISFIFO(first.st_mode);
}

static void
announce_sleep(int seconds)
{
	int asleep = open("/run/asleep", O_WRONLY | O_CLOEXEC);

	if (asleep == -1 || dprintf(asleep, "%d\n", seconds) < 0)
		abort();
	close(asleep);
}

static void
simulate_sleep(int seconds)
{
	int64_t end = real_ns() + offset_ns + seconds * SECOND;
	int wake = open("/run/wake", O_RDONLY | O_CLOEXEC);
	char byte;

	announce_sleep(seconds);
	if (wake == -1 || read(wake, &byte, 1) != 1)
		abort();
	close(wake);
	offset_ns = end - real_ns();
}

static int
real_poll(struct pollfd *fds, nfds_t count, int ms)
{
	struct timespec t = { ms / 1000, ms % 1000 * 1000000L };

	return (int)syscall(SYS_ppoll, fds, count, ms < 0 ? NULL : &t, NULL, 0);
}

int
poll(struct pollfd *fds, nfds_t nfds, int timeout)
{
	int64_t end = real_ns() + timeout * (SECOND / 1000);
	int ready = real_poll(fds, nfds, 0);

	if (ready != 0 || timeout == 0)
		return ready;
	if (!is_sleep(fds, nfds))
		return real_poll(fds, nfds, timeout);
	while (has_busy_children()) {
		ready = real_poll(fds, nfds, RECOUNT_MS);
		if (ready != 0 || (timeout > 0 && real_ns() >= end))
			return ready;
	}
	if (timeout > 0) {
		simulate_sleep((timeout - 1) / 1000 + 1);
		return real_poll(fds, nfds, 0);
	}
	detached = access(hanging_path, F_OK) == 0;
	if (detached)
		announce_sleep(-1);
	return real_poll(fds, nfds, timeout);
}
FORTIFIED(__poll_chk, poll);
