/* SPDX-License-Identifier: MIT */
/*
 * A large tree that ignores TERM.
 *
 * usage: crowd FILE COUNT
 *
 * COUNT children have FILE locked with flock(2): the kernel gives it back when
 * the last one is dead, not before.  Says "up" when all are there.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

int
main(int argc, char **argv)
{
	int file = argc == 3 ? open(argv[1], O_RDWR | O_CREAT, 0600) : -1;

	if (file == -1 || flock(file, LOCK_EX) == -1)
		return 64;
	signal(SIGTERM, SIG_IGN);
	alarm(120); /* if nobody kills us */
	for (int left = atoi(argv[2]); left > 0; left--) {
		pid_t pid = fork();

		if (pid == -1)
			return 71;
		if (pid == 0) {
			alarm(120);
			pause();
			_exit(0);
		}
	}
	dprintf(STDOUT_FILENO, "up\n");
	pause();
	return 0;
}
