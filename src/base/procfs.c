/* SPDX-License-Identifier: MIT */
#include "base/procfs.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/number.h"

/* The kernel's linux_dirent64, which libcs name differently. */
struct entry {
	uint64_t inode;
	int64_t offset;
	unsigned short size;
	unsigned char type;
	char name[];
};

static int
proc(void)
{
	static int fd = -1;

	if (fd == -1)
		fd = open("/proc", O_PATH | O_DIRECTORY | O_CLOEXEC);
	return fd;
}

static int
open_below(const char *path, int flags)
{
	int dir = proc();

	return dir == -1 ? -1 : openat(dir, path, flags | O_CLOEXEC);
}

ssize_t
procfs_read(const char *path, char *dst, size_t size)
{
	size_t used = 0;
	ssize_t n = 0;
	int fd = open_below(path, O_RDONLY), error;

	if (fd == -1)
		return -1;
	while (used < size - 1 &&
	       ((n = read(fd, dst + used, size - 1 - used)) > 0 ||
		   (n == -1 && errno == EINTR)))
		used += n > 0 ? (size_t)n : 0;
	dst[used] = '\0';
	error = errno;
	close(fd);
	errno = error;
	return n == -1 ? -1 : (ssize_t)used;
}

ssize_t
procfs_link(const char *path, char *dst, size_t size)
{
	ssize_t n = readlinkat(proc(), path, dst, size - 1);

	dst[n > 0 ? n : 0] = '\0';
	return n;
}

bool
procfs_exists(const char *path)
{
	return faccessat(proc(), path, F_OK, 0) == 0;
}

bool
procfs_list(struct procfs_listing *l, const char *path)
{
	l->fd = open_below(path, O_RDONLY | O_DIRECTORY);
	l->filled = l->at = 0;
	return l->fd != -1;
}

int
procfs_next(struct procfs_listing *l)
{
	const struct entry *entry;
	int64_t number;

	do {
		if (l->at >= l->filled) {
			l->filled = syscall(SYS_getdents64, l->fd, l->entries,
			    sizeof(l->entries));
			l->at = 0;
			if (l->filled <= 0)
				return -1;
		}
		entry = (const void *)(l->entries + l->at);
		l->at += entry->size;
		number =
		    number_parse(entry->name, strlen(entry->name), INT_MAX);
	} while (number == -1);
	return (int)number;
}

bool
procfs_end(struct procfs_listing *l)
{
	close(l->fd);
	return l->filled != -1;
}
