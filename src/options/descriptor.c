/* SPDX-License-Identifier: MIT */
/* The name of a descriptor's lock, and paths that are used as names. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/message.h"
#include "base/os/proc.h"
#include "lock/aliases.h"
#include "lock/file/file_wait.h"
#include "options/inner.h"

/* What the kernel appends to the path of a file that was unlinked. */
#define DELETED " (deleted)"

bool
options_descriptor_is_open(const struct options *o)
{
	int fd = o->operands.fd;
	bool was_closed = fd <= 2 && (o->caller.closed_fds >> fd & 1) != 0;

	/* The result -1 has that bit, too. */
	return !was_closed && (fcntl(fd, F_GETFL) & O_PATH) == 0;
}

/* A file can also have DELETED in its real name. */
static void
strip_deleted(char *path, int fd)
{
	size_t len = strlen(path), suffix = strlen(DELETED);

	if (len > suffix && strcmp(path + len - suffix, DELETED) == 0 &&
	    !file_wait_is_at(fd, path))
		path[len - suffix] = '\0';
}

/* A path can be longer than a name: its end is replaced by a hash. */
static void
shorten(char *path)
{
	size_t len = strlen(path), size = sizeof("...0123456789abcdef");

	if (len > LIMIT_NAME)
		snprintf(path + LIMIT_NAME + 1 - size, size, "...%016" PRIx64,
		    text_hash(TEXT_HASH, path, len));
}

/* An unlinked file keeps its name, so that it excludes its successor. */
int
options_descriptor_path(struct options *o)
{
	int fd = o->operands.fd;
	ssize_t n = readlink(PROC_FD_PATH(fd), o->path, sizeof(o->path) - 1);

	if (n == -1)
		return failure_set(&o->failure, STATUS_OS,
		    "cannot find the path of descriptor %d in /proc: %m", fd);
	o->path[n] = '\0';
	strip_deleted(o->path, fd);
	return 0;
}

int
options_descriptor_name(struct options *o, int status)
{
	const char *given = options_text(o, OPTION_NAME);
	struct stat st = { 0 };

	if (options_descriptor_path(o) == -1)
		return -1;
	shorten(o->path);
	fstat(o->operands.fd, &st);
	if (S_ISFIFO(st.st_mode) || o->path[0] != '/')
		return failure_set(&o->failure, status,
		    "cannot lock descriptor %d: it is %s, not a file or a "
		    "directory",
		    o->operands.fd,
		    S_ISFIFO(st.st_mode)   ? "a pipe"
		    : S_ISSOCK(st.st_mode) ? "a socket"
					   : o->path);
	o->operands.name = given != NULL ? given : o->path;
	return 0;
}

void
options_descriptor_warn(const struct options *o)
{
	const char *name = o->operands.name;
	bool has_alias =
	    aliases_is_path(name) && aliases_are_supported(o->server.backend);

	if (!has_alias && name[0] != '/' && strchr(name, '/') != NULL &&
	    access(name, F_OK) == 0)
		message_say(MESSAGE_WARNING, name,
		    "this NAME is a relative path, and another spelling of "
		    "that path is another lock: use the absolute path");
}
