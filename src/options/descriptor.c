/* SPDX-License-Identifier: MIT */
/* The name of a descriptor's lock, and paths that are used as names. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/message.h"
#include "base/proc.h"
#include "lock/file/file_wait.h"
#include "options/inner.h"

/* What the kernel appends to the path of a file that was unlinked. */
#define DELETED " (deleted)"

static bool
is_open(const struct options *o)
{
	bool was_closed = o->fd <= 2 && (o->closed_fds >> o->fd & 1) != 0;

	/* The result -1 has that bit, too. */
	return !was_closed && (fcntl(o->fd, F_GETFL) & O_PATH) == 0;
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
options_descriptor_path(const struct options *o, struct options_memory *m)
{
	ssize_t n;

	if (!is_open(o))
		return o->flock.called
			   ? failure_set(&m->failure, STATUS_DATA, "%d: %s",
				 o->fd, strerror(EBADF))
			   : options_refuse(m,
				 "descriptor %d is not open: redirect it to "
				 "the lock file, or give a COMMAND",
				 o->fd);
	if (o->flock.called && o->unlock) /* that must work without /proc */
		return 0;
	n = readlink(PROC_FD_PATH(o->fd), m->path, sizeof(m->path) - 1);
	if (n == -1)
		return failure_set(&m->failure, STATUS_OS,
		    "cannot find the path of descriptor %d in /proc: %m",
		    o->fd);
	m->path[n] = '\0';
	strip_deleted(m->path, o->fd);
	return 0;
}

int
options_descriptor_check(struct options *o, struct options_memory *m)
{
	struct stat st = { 0 };

	if (options_descriptor_path(o, m) == -1)
		return -1;
	shorten(m->path);
	fstat(o->fd, &st);
	if (S_ISFIFO(st.st_mode) || m->path[0] != '/')
		return failure_set(&m->failure,
		    o->flock.called ? STATUS_DATA : STATUS_USAGE,
		    "cannot lock descriptor %d: it is %s, not a file or a "
		    "directory",
		    o->fd,
		    S_ISFIFO(st.st_mode)   ? "a pipe"
		    : S_ISSOCK(st.st_mode) ? "a socket"
					   : m->path);
	o->name_given = o->name != NULL;
	if (!o->name_given)
		o->name = m->path;
	return 0;
}

void
options_descriptor_warn(const struct options *o)
{
	bool acquires = (o->command->groups & OPTIONS_GETTING) != 0;

	if (acquires && o->fd == -1 && o->crontab == NULL &&
	    o->name[0] != '/' && strchr(o->name, '/') != NULL &&
	    access(o->name, F_OK) == 0)
		message_say(MESSAGE_WARNING, o->name,
		    "this NAME is a relative path, and another spelling of "
		    "that path is another lock: use the absolute path");
}
