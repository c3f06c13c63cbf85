/* SPDX-License-Identifier: MIT */
#include "lock/file/file_openers.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/kernel.h"
#include "base/os/proc.h"

bool
file_openers_include(pid_t pid, const struct stat *file)
{
	struct proc_listing fds;
	struct stat one;
	bool found = false;
	int fd;

	if (!proc_list(&fds, PROC_PATH("%d/fd", pid)))
		return errno == EACCES;
	while (!found && (fd = proc_next(&fds)) != -1)
		found = fstatat(fds.fd, PROC_PATH("%d", fd), &one, 0) == -1
			    ? errno == EACCES
			    : one.st_dev == file->st_dev &&
				  one.st_ino == file->st_ino;
	proc_end(&fds);
	return found;
}

/* Linux can omit processes, but the locks of gVisor stay in its sandbox. */
static bool
are_all_visible(void)
{
	struct proc_listing all;
	pid_t pid;

	if (!kernel_is_gvisor() || !proc_list(&all, "."))
		return false;
	do
		pid = proc_next(&all);
	while (pid != -1 && !proc_hides_fds(pid));
	return proc_end(&all) && pid == -1;
}

bool
file_openers_can_find_holders(void)
{
	int fd;

	if (are_all_visible())
		return true;
	fd = proc_open("locks");
	return fd != -1 && close(fd) == 0;
}

pid_t
file_openers_next(struct proc_listing *all, const struct stat *file)
{
	pid_t pid;

	while ((pid = proc_next(all)) != -1)
		if (pid != getpid() && file_openers_include(pid, file) &&
		    !proc_hides_fds(pid) &&
		    !file_openers_include(
			(pid_t)proc_stat(pid, PROC_PARENT), file))
			break;
	return pid;
}
