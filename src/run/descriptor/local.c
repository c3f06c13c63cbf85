/* SPDX-License-Identifier: MIT */
#include "run/descriptor/local.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/deadline.h"
#include "base/failure.h"
#include "base/proc.h"
#include "lock/file/file_wait.h"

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
	if (local_is_emulated(fd) || flock(fd, operation | LOCK_NB) == 0)
		return RESULT_OK;
	return errno == EWOULDBLOCK ? RESULT_BUSY : local_refuse(errno, f);
}

/*
 * Only a signal interrupts flock(2), and there are no handlers, so a child
 * waits.  The lock belongs to the description, which the child shares.  A
 * thread (lock/file/file_wait.h) cannot be killed, and could lock the caller's
 * description after a timeout.  Returns as deadline_poll() does, or -2 (errno).
 */
static int
wait_in_child(int fd, int operation, int64_t until, int interrupt_fd)
{
	pid_t parent = getpid(), pid;
	struct pollfd fds[2];
	int ends[2], ready = -2;

	if (pipe2(ends, O_CLOEXEC) == -1)
		return ready;
	pid = fork();
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		_exit(getppid() != parent || flock(fd, operation) == -1);
	}
	close(ends[1]);
	if (pid != -1) {
		fds[0] = (struct pollfd){ ends[0], POLLIN, 0 };
		ready = deadline_poll(fds, 1, interrupt_fd, until);
		/* With SIGCHLD ignored, the pid of an ended child is free. */
		if (poll(fds, 1, 0) == 0)
			kill(pid, SIGKILL);
		waitpid(pid, NULL, 0);
	}
	close(ends[0]);
	return ready;
}

enum result
local_wait(
    int fd, int operation, int64_t until, int interrupt_fd, struct failure *f)
{
	enum result result = RESULT_BUSY;

	while (result == RESULT_BUSY && deadline_now() < until) {
		int ready = wait_in_child(fd, operation, until, interrupt_fd);

		if (ready == -2)
			return local_refuse(errno, f);
		if (ready == -1) {
			local_unlock(fd);
			return RESULT_INTERRUPTED;
		}
		result = local_try(fd, operation, f);
	}
	return result;
}

void
local_unlock(int fd)
{
	if (!local_is_emulated(fd))
		flock(fd, LOCK_UN);
}
