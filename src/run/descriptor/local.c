/* SPDX-License-Identifier: MIT */
#include "run/descriptor/local.h"

#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/signals.h"
#include "base/os/task.h"

int
local_wait(int fd, int operation, int64_t until, struct signals *signals)
{
	struct pollfd child = { -1, POLLIN, 0 };
	pid_t parent = getpid();
	pid_t pid = task_fork(SOCK_STREAM | SOCK_CLOEXEC, &child.fd);
	int number;

	if (pid == -1)
		return -1;
	if (pid == 0) {
		task_die_with(parent);
		_exit(flock(fd, operation) == -1);
	}
	number = signals_sleep(signals, child.fd, until);
	/* With SIGCHLD ignored, the pid of an ended child is free. */
	if (poll(&child, 1, 0) == 0)
		kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	close(child.fd);
	return number;
}
