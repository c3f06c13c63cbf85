/* SPDX-License-Identifier: MIT */
#include "run/descriptor/local.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/proc.h"
#include "base/task.h"
#include "lock/file/file_wait.h"
#include "run/workload/signals.h"

bool
local_is_emulated(int fd)
{
	return file_wait_is_emulated(PROC_FD_PATH(fd));
}

enum result
local_refuse(int error, struct failure *f)
{
	failure_set(f, error == EBADF ? STATUS_USAGE : STATUS_OS,
	    "cannot lock the file on this host: %s", strerror(error));
	return RESULT_FAILED;
}

enum result
local_try(int fd, int operation, struct failure *f)
{
	if (flock(fd, operation | LOCK_NB) == 0)
		return RESULT_OK;
	return errno == EWOULDBLOCK ? RESULT_BUSY : local_refuse(errno, f);
}

/*
 * Only a signal interrupts flock(2), and there are no handlers, so a child
 * waits.  The lock belongs to the description, which the child shares.  A
 * thread (lock/file/file_wait.h) cannot be killed, and could lock the caller's
 * description after a timeout.
 */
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
