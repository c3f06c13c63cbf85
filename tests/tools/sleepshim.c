/* SPDX-License-Identifier: MIT */
/*
 * Preloaded into netflock --crontab (build/tools/sleepshim.so), so that it
 * sleeps in simulated time while it has no children: see
 * tests/schedule/hosts.py.  It writes the seconds to the FIFO /run/asleep, and
 * continues when a byte arrives on /run/wake.  If $SLEEPSHIM_RETRIES is set,
 * that includes the pauses between attempts to connect.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define SECOND INT64_C(1000000000)

static pid_t simulated; /* its children keep the real time */
static bool simulates_retries;
static int64_t offset_ns; /* of CLOCK_BOOTTIME */

__attribute__((constructor)) static void
select_process(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		if (strcmp(argv[i], "--crontab") == 0)
			simulated = getpid();
	simulates_retries = getenv("SLEEPSHIM_RETRIES") != NULL;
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

/* children_wait() polls a pipe first, and a request polls a socket. */
static bool
is_sleep(const struct pollfd *fds, nfds_t count)
{
	struct stat first = { 0 };
	siginfo_t child;

	if (getpid() != simulated || count == 0 ||
	    waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) == 0)
		return false;
	if (count == 1 || fstat(fds[0].fd, &first) == -1)
		return simulates_retries;
	return S_ISFIFO(first.st_mode);
}

static void
simulate_sleep(int seconds)
{
	int64_t end = real_ns() + offset_ns + seconds * SECOND;
	int asleep = open("/run/asleep", O_WRONLY | O_CLOEXEC);
	int wake = open("/run/wake", O_RDONLY | O_CLOEXEC);
	char byte;

	if (asleep == -1 || wake == -1 ||
	    dprintf(asleep, "%d\n", seconds) < 0 || read(wake, &byte, 1) != 1)
		abort();
	close(asleep);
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
	int ready = real_poll(fds, nfds, 0);

	if (ready != 0 || timeout == 0)
		return ready;
	if (timeout < 0 || !is_sleep(fds, nfds))
		return real_poll(fds, nfds, timeout);
	simulate_sleep((timeout - 1) / 1000 + 1);
	return real_poll(fds, nfds, 0);
}
