/* SPDX-License-Identifier: MIT */
#include "base/os/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "base/os/proc.h"
#include "base/os/syscalls.h"

/* If /proc does not say what is open: no shell uses higher numbers. */
#define BLIND_MAX 4096
/*
 * A new descriptor gets the lowest free number, so none of ours follows this
 * many free ones.  netflock never has that many open, even with a quorum.
 */
#define GAP 64

void
descriptors_close(int *fd)
{
	if (*fd != -1)
		close(*fd);
	*fd = -1;
}

void
descriptors_null(int count)
{
	int fd = open("/dev/null", O_RDWR | O_CLOEXEC);

	/* One of ours would get a free number, and the next call close it. */
	if (fd == -1) {
		close(STDIN_FILENO);
		fd = open("/", O_PATH);
	}
	for (int i = 0; i < count; i++)
		if (fd == -1)
			close(i);
		else
			dup2(fd, i);
	if (fd > 2)
		close(fd);
}

bool
descriptors_borrow_stderr(const char *path)
{
	int fd =
	    open(path, O_WRONLY | O_APPEND | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	bool borrowed = fd != -1 && dup2(fd, STDERR_FILENO) != -1;

	descriptors_close(&fd);
	return borrowed;
}

/* Returns whether FD was open. */
static bool
close_if_inherited(int fd)
{
	int flags = fcntl(fd, F_GETFD);

	if (fd > 2 && flags != -1 && !(flags & FD_CLOEXEC))
		close(fd);
	return flags != -1;
}

/* Reading /proc/self/fd is much slower, but close_range(2) needs Linux 5.9. */
void
descriptors_close_inherited(void)
{
	struct proc_listing all;
	int fd = 3;

	for (int unused = 0; unused < GAP; fd++)
		unused = close_if_inherited(fd) ? 0 : unused + 1;
	if (syscall(SYS_close_range, fd, ~0U, 0) == 0)
		return;
	if (!proc_list(&all, "self/fd")) {
		while (fd < BLIND_MAX)
			close_if_inherited(fd++);
		return;
	}
	while ((fd = proc_next(&all)) != -1)
		close_if_inherited(fd);
	proc_end(&all);
}

void
descriptors_close_own(int except)
{
	proc_close();
	for (int fd = 3, unused = 0; unused < GAP; fd++)
		unused = fd == except || close(fd) == 0 ? 0 : unused + 1;
}

int
descriptors_write(int fd, const char *data, size_t len)
{
	while (len > 0) {
		ssize_t n = write(fd, data, len);

		if (n > 0) {
			data += n;
			len -= (size_t)n;
		} else if (errno == EAGAIN || errno == EINTR) {
			poll(&(struct pollfd){ fd, POLLOUT, 0 }, 1, -1);
		} else {
			return -1;
		}
	}
	return 0;
}
