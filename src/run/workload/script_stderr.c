/* SPDX-License-Identifier: MIT */
#include "run/workload/script_stderr.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/descriptors.h"
#include "base/os/proc.h"
#include "base/os/syscalls.h"
#include "run/workload/observer.h"

/* A shell saves the descriptors that it redirects above those of its user. */
#define SAVED_FIRST 10
#define SAVED_END 20

/* The link's mode shows whether the script itself may write to that file. */
static int
open_handle(pid_t pid, int fd)
{
	const char *path = PROC_PATH("/proc/%d/fd/%d", pid, fd);
	struct stat link;

	if (lstat(path, &link) == -1 || (link.st_mode & S_IWUSR) == 0)
		return -1;
	return open(path, O_PATH | O_CLOEXEC);
}

int
script_stderr_remember(pid_t pid)
{
	return open_handle(pid, STDERR_FILENO);
}

/* dash redirects its own stderr for the length of "step 2>log". */
static int
find_stderr(pid_t pid, int remembered)
{
	struct stat then, now;

	if (fstat(remembered, &then) == -1)
		return STDERR_FILENO;
	for (int fd = SAVED_FIRST; fd < SAVED_END; fd++)
		if (stat(PROC_PATH("/proc/%d/fd/%d", pid, fd), &now) == 0 &&
		    now.st_dev == then.st_dev && now.st_ino == then.st_ino)
			return fd;
	return STDERR_FILENO;
}

/*
 * Only a copy of the descriptor reaches a socket, and shares the offset of a
 * file.  It needs Linux 5.6 and the right to trace the script.  A seccomp
 * filter may kill the caller for trying, as systemd's @system-service does.
 *
 * Without a copy, the file is reopened.  A socket or another user's pipe then
 * gets no message, and the script can overwrite one in a file without O_APPEND.
 */
static int
copy_descriptor(int pidfd, int fd)
{
	if (prctl(PR_GET_SECCOMP) > 0)
		return -1;
	return (int)syscall(SYS_pidfd_getfd, pidfd, fd, 0);
}

static bool
borrow_current(const struct observer *script, int remembered)
{
	int theirs = find_stderr(script->process.pid, remembered);
	int fd = copy_descriptor(script->pidfd, theirs);
	bool borrowed;

	if (fd != -1) {
		borrowed = dup2(fd, STDERR_FILENO) != -1;
	} else {
		fd = open_handle(script->process.pid, theirs);
		borrowed = descriptors_borrow_stderr(PROC_FD_PATH(fd));
	}
	descriptors_close(&fd);
	return borrowed;
}

/* Without a pidfd, the pid may belong to another process by now. */
bool
script_stderr_borrow(const struct observer *script, int remembered)
{
	if (script->process.pid != 0 && script->pidfd != -1 &&
	    !observer_has_exited(script))
		return borrow_current(script, remembered);
	return descriptors_borrow_stderr(PROC_FD_PATH(remembered));
}
