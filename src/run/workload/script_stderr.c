/* SPDX-License-Identifier: MIT */
#include "run/workload/script_stderr.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/os/proc.h"
#include "run/workload/descriptors.h"
#include "run/workload/observer.h"
#include "run/workload/syscalls.h"

/* The link's mode shows whether the script itself may write to that file. */
int
script_stderr_remember(pid_t pid)
{
	const char *path = PROC_PATH("/proc/%d/fd/2", pid);
	struct stat link;

	if (lstat(path, &link) == -1 || (link.st_mode & S_IWUSR) == 0)
		return -1;
	return open(path, O_PATH | O_CLOEXEC);
}

/*
 * Only a copy of the descriptor reaches a socket, and shares the offset of a
 * file.  It needs Linux 5.6 and the right to trace the script.  A seccomp
 * filter may kill the caller for trying, as systemd's @system-service does.
 */
static int
copy_stderr(int pidfd)
{
	if (prctl(PR_GET_SECCOMP) > 0)
		return -1;
	return (int)syscall(SYS_pidfd_getfd, pidfd, STDERR_FILENO, 0);
}

static bool
borrow_current(const struct observer *script)
{
	int fd = copy_stderr(script->pidfd);
	bool borrowed;

	if (fd != -1) {
		borrowed = dup2(fd, STDERR_FILENO) != -1;
	} else {
		fd = script_stderr_remember(script->process.pid);
		borrowed = descriptors_borrow_stderr(PROC_FD_PATH(fd));
	}
	descriptors_close(&fd);
	return borrowed;
}

/* dash redirects its own stderr for the length of "step 2>/dev/null". */
static bool
stderr_is_null(void)
{
	struct stat st;

	return fstat(STDERR_FILENO, &st) == 0 && S_ISCHR(st.st_mode) &&
	       st.st_rdev == makedev(1, 3);
}

/* Without a pidfd, the pid may belong to another process by now. */
bool
script_stderr_borrow(const struct observer *script, int remembered)
{
	bool lives = script->process.pid != 0 && script->pidfd != -1 &&
		     !observer_has_exited(script);

	if (lives && borrow_current(script) && !stderr_is_null())
		return true;
	return descriptors_borrow_stderr(PROC_FD_PATH(remembered));
}
