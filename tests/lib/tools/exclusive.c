/* SPDX-License-Identifier: MIT */
/*
 * Work that must never be done by two at once, and notices when it is.
 *
 * usage: exclusive [-t] [-a] FILE MS [PATIENCE]
 *
 * -t: ignore TERM.  -a: stay attached, that is, in the caller's session.
 *
 * Two processes, one of them in a session of its own, have FILE locked with
 * flock(2) for MS: the kernel gives it back when both are dead, not before.
 * Says "began" and "whole"; or "overlap", with status 42, if somebody else has
 * it for PATIENCE ms.  If he has it for less: "late" and how many they were.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static void
sleep_ms(long ms)
{
	const struct timespec time = { ms / 1000, ms % 1000 * 1000000 };

	nanosleep(&time, NULL);
}

static long long
now_ms(void)
{
	struct timespec time;

	clock_gettime(CLOCK_BOOTTIME, &time);
	return time.tv_sec * 1000LL + time.tv_nsec / 1000000;
}

static int
work(int argc, char **argv, bool attached)
{
	int fd = argc >= 3 ? open(argv[1], O_RDWR | O_CREAT, 0666) : -1;
	long patience = argc == 4 ? atol(argv[3]) : 0, late = 0;
	long long began = now_ms(), tried = began;
	pid_t child;

	if (fd == -1)
		return 64;
	for (; flock(fd, LOCK_EX | LOCK_NB) == -1; tried = now_ms()) {
		late = (long)(tried - began) + 1;
		if (late > patience) {
			dprintf(STDOUT_FILENO, "overlap\n");
			return 42;
		}
		sleep_ms(1);
	}
	if (late > 0)
		dprintf(STDOUT_FILENO, "late %ld\n", late);
	dprintf(STDOUT_FILENO, "began\n");
	child = fork();
	if (child == 0 && !attached)
		setsid();
	sleep_ms(atol(argv[2]));
	if (child == 0)
		_exit(0);
	waitpid(child, NULL, 0);
	dprintf(STDOUT_FILENO, "whole\n");
	return 0;
}

int
main(int argc, char **argv)
{
	bool attached = false;

	for (; argc > 1 && argv[1][0] == '-'; argc--, argv++)
		if (strcmp(argv[1], "-t") == 0)
			signal(SIGTERM, SIG_IGN);
		else
			attached = true;
	return work(argc, argv, attached);
}
