/* SPDX-License-Identifier: MIT */
#include "run/workload/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/proc.h"

/* If /proc does not say what is open: no shell uses higher numbers. */
#define BLIND_MAX 4096
#define LOW_MAX 256

void
descriptors_null(int count)
{
	int fd = open("/dev/null", O_RDWR | O_CLOEXEC);

	for (int i = 0; i < count; i++)
		if (fd == -1)
			close(i);
		else
			dup2(fd, i);
	if (fd > 2)
		close(fd);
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

/*
 * Since Linux 6.2 the size of the directory is the number of descriptors.
 * Trying the low numbers is then much faster than reading it.
 */
void
descriptors_close_inherited(void)
{
	struct proc_listing all;
	struct stat st = { 0 };
	int fd, found = 0;

	if (!proc_list(&all, "self/fd")) {
		for (fd = 3; fd < BLIND_MAX; fd++)
			close_if_inherited(fd);
		return;
	}
	(void)fstat(all.fd, &st);
	for (fd = 0; found < st.st_size && fd < LOW_MAX; fd++)
		found += close_if_inherited(fd);
	if (found == 0 || found != st.st_size)
		while ((fd = proc_next(&all)) != -1)
			close_if_inherited(fd);
	proc_end(&all);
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
