/* SPDX-License-Identifier: MIT */
/*
 * Preloaded into netflock: a process calls setsid(2) in the middle of a survey.
 * $SETSID_TARGET is a symbolic link to "PID/stat".  Before the second opening
 * of that file, PID gets SIGUSR1, and time to start its session.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "fortified.h"

int openat(int directory, const char *path, int flags, unsigned mode);
int openat64(int directory, const char *path, int flags, unsigned mode)
    __attribute__((alias("openat")));
FORTIFIED(__openat64_2, openat);

int
openat(int directory, const char *path, int flags, unsigned mode)
{
	static unsigned openings;
	const char *link = getenv("SETSID_TARGET");
	char target[32] = "";

	if (link != NULL && readlink(link, target, sizeof(target) - 1) > 0 &&
	    strcmp(path, target) == 0 && ++openings == 2) {
		pid_t pid = atoi(target);

		while (getsid(pid) != pid && kill(pid, SIGUSR1) == 0)
			usleep(10'000);
	}
	return (int)syscall(SYS_openat, directory, path, flags, mode);
}
