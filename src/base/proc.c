/* SPDX-License-Identifier: MIT */
#include "base/proc.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

size_t
proc_read(pid_t pid, const char *file, char *dst, size_t size)
{
	char path[64];
	ssize_t len = 0;
	int fd;

	snprintf(path, sizeof(path), "/proc/%ld/%s", (long)pid, file);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd != -1) {
		len = read(fd, dst, size - 1);
		close(fd);
	}
	len = len > 0 ? len : 0;
	dst[len] = '\0';
	return (size_t)len;
}

const char *
proc_fd_path(char path[static PROC_FD_PATH], int fd)
{
	snprintf(path, PROC_FD_PATH, "/proc/self/fd/%d", fd);
	return path;
}

int64_t
proc_stat(pid_t pid, enum proc_field field)
{
	char line[2048];
	const char *at;

	proc_read(pid, "stat", line, sizeof(line));
	/* The second field, the name, may contain blanks and parentheses. */
	at = strrchr(line, ')');
	for (int i = 2; i < (int)field && at != NULL; i++)
		at = strchr(at + 1, ' ');
	return at == NULL ? -1 : strtoll(at, NULL, 10);
}

bool
proc_is_ancestor(pid_t pid)
{
	int64_t up = getppid();

	while (up > 0 && up != pid)
		up = proc_stat((pid_t)up, PROC_PARENT);
	return up > 0;
}
