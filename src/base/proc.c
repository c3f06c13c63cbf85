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

#define STAT_SIZE 2048
#define STATE_FIELD 3

/* Read PID's stat into LINE.  Returns its field FIELD, or NULL. */
static const char *
find_field(pid_t pid, int field, char line[static STAT_SIZE])
{
	const char *at;

	proc_read(pid, "stat", line, STAT_SIZE);
	/* The second field, the name, may contain blanks and parentheses. */
	at = strrchr(line, ')');
	for (int i = 2; i < field && at != NULL; i++)
		at = strchr(at + 1, ' ');
	return at == NULL ? NULL : at + 1;
}

int64_t
proc_stat(pid_t pid, enum proc_field field)
{
	char line[STAT_SIZE];
	const char *at = find_field(pid, (int)field, line);

	return at == NULL ? -1 : strtoll(at, NULL, 10);
}

bool
proc_is_runnable(pid_t pid)
{
	char line[STAT_SIZE];
	const char *state = find_field(pid, STATE_FIELD, line);

	return state != NULL && (*state == 'R' || *state == 'D');
}

uint64_t
proc_pipe(pid_t pid, int fd)
{
	char path[48], target[32] = "";

	snprintf(path, sizeof(path), "/proc/%ld/fd/%d", (long)pid, fd);
	if (readlink(path, target, sizeof(target) - 1) == -1 ||
	    strncmp(target, "pipe:[", 6) != 0)
		return 0;
	return strtoull(target + 6, NULL, 10);
}

static bool
is_piped(pid_t writer, pid_t reader)
{
	uint64_t pipe = proc_pipe(writer, STDOUT_FILENO);

	return pipe != 0 && pipe == proc_pipe(reader, STDIN_FILENO);
}

size_t
proc_awaited_children(pid_t pid, pid_t *dst, size_t size)
{
	char text[4096], file[48];
	size_t len, count = 0;

	proc_read(pid, "wchan", text, sizeof(text));
	if (strstr(text, "do_wait") == NULL &&
	    strstr(text, "sigsuspend") == NULL)
		return 0;
	snprintf(file, sizeof(file), "task/%ld/children", (long)pid);
	len = proc_read(pid, file, text, sizeof(text));
	/* The youngest comes last, and each is followed by a blank. */
	while (len > 0 && len < sizeof(text) - 1 && count < size) {
		const char *blank = memrchr(text, ' ', len - 1);

		len = blank == NULL ? 0 : (size_t)(blank - text) + 1;
		dst[count] = (pid_t)strtol(text + len, NULL, 10);
		if (count > 0 && !is_piped(dst[count], dst[count - 1]))
			break;
		count++;
	}
	return count;
}

bool
proc_is_ancestor(pid_t pid)
{
	int64_t up = getppid();

	while (up > 0 && up != pid)
		up = proc_stat((pid_t)up, PROC_PARENT);
	return up > 0;
}
