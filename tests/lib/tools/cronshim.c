/* SPDX-License-Identifier: MIT */
/*
 * Preloaded into cron (build/tools/cronshim.so), so that a test decides when
 * its sleep ends: see tests/faults/schedule/hosts.py.
 */
#include <errno.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/*
 * Wait for all jobs, print SECONDS, and return when a byte arrives.  While
 * /run/overlap exists, the jobs are left running.  With $CRONSHIM_REAL_TIME,
 * this is an ordinary sleep.
 */
unsigned
sleep(unsigned seconds)
{
	struct timespec left = { .tv_sec = seconds };
	ssize_t len;
	char byte;

	if (getenv("CRONSHIM_REAL_TIME") != NULL)
		return nanosleep(&left, &left) == 0 ? 0 : (unsigned)left.tv_sec;
	if (access("/run/overlap", F_OK) == -1)
		while (wait(NULL) != -1 || errno == EINTR)
			continue;
	dprintf(STDOUT_FILENO, "%u\n", seconds);
	do
		len = read(STDIN_FILENO, &byte, 1);
	while (len == -1 && errno == EINTR);
	if (len != 1)
		_exit(0);
	return 0;
}

/* A user namespace forbids this call, and cron would then start no job. */
int
initgroups(const char *user, gid_t group)
{
	(void)user;
	(void)group;
	return 0;
}
