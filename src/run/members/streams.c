/* SPDX-License-Identifier: MIT */
#include "run/members/streams.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/text/text.h"

/* The kernel's KCMP_FILE. */
#define COMPARE_FILES 0
/*
 * Only kcmp(2) tells two openings of /dev/null apart, and Docker denies it.
 * The job's then gets this flag, which fdinfo shows and that device ignores.
 */
#define JOB_FLAG O_APPEND

int
streams_keep_input(void)
{
	struct stat st;

	if (fstat(STDIN_FILENO, &st) == -1 || !S_ISCHR(st.st_mode) ||
	    st.st_rdev != makedev(1, 3))
		return -1;
	return fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

/* Returns 0 for the same opening, -1 if that is unknown. */
static long
compare_files(pid_t pid, int fd, struct streams_reference other)
{
	return syscall(
	    SYS_kcmp, pid, other.pid, COMPARE_FILES, (long)fd, (long)other.fd);
}

struct streams_reference
streams_of_job(int input)
{
	struct streams_reference job = { .pid = getpid(),
		.fd = input,
		.stream.kind = input == -1 ? PROCTAB_FILE : PROCTAB_NULL };
	int flags;

	if (input != -1 && compare_files(job.pid, input, job) == -1 &&
	    (flags = fcntl(input, F_GETFL)) != -1)
		fcntl(input, F_SETFL, flags | JOB_FLAG);
	return job;
}

bool
streams_read(pid_t pid, int fd, struct proctab_stream *stream)
{
	char target[256];
	ssize_t len =
	    proc_link(PROC_PATH("%d/fd/%d", pid, fd), target, sizeof(target));

	stream->id = 0;
	if (len == -1) {
		stream->kind =
		    errno == ENOENT ? PROCTAB_CLOSED : PROCTAB_HIDDEN;
		return errno == ENOENT || errno == EACCES || errno == EPERM;
	}
	if (strcmp(target, "/dev/null") == 0) {
		stream->kind = PROCTAB_NULL;
		return true;
	}
	stream->kind = strncmp(target, "pipe:", strlen("pipe:")) == 0
			   ? PROCTAB_PIPE
			   : PROCTAB_FILE;
	stream->id = text_hash(TEXT_HASH, target, (size_t)len);
	return true;
}

/* The access mode and JOB_FLAG, or -1. */
static long
read_flags(pid_t pid, int fd)
{
	char text[128];
	const char *flags;

	proc_read(PROC_PATH("%d/fdinfo/%d", pid, fd), text, sizeof(text));
	flags = strstr(text, "flags:");
	if (flags == NULL)
		return -1;
	return strtol(flags + strlen("flags:"), NULL, 8) &
	       (O_ACCMODE | JOB_FLAG);
}

/* The same result as compare_files(), for a /dev/null with those FLAGS. */
static long
compare_flags(long flags, struct streams_reference other)
{
	long others = read_flags(other.pid, other.fd);

	if (flags != others)
		return others == -1 ? -1 : 1;
	return (flags & JOB_FLAG) != 0 ? 0 : -1;
}

enum traits_input
streams_compare(const struct proctab_process *p, struct streams_reference other)
{
	long order = 1, flags;

	if (p->in.kind == PROCTAB_HIDDEN || other.stream.kind == PROCTAB_HIDDEN)
		return TRAITS_UNKNOWN;
	if (p->in.kind == PROCTAB_CLOSED || other.stream.kind == PROCTAB_CLOSED)
		return TRAITS_OTHER;
	if (p->in.kind != PROCTAB_NULL)
		return p->in.id == other.stream.id ? TRAITS_INHERITED
						   : TRAITS_OTHER;
	if (other.stream.kind == PROCTAB_NULL)
		order = compare_files(p->traits.pid, STDIN_FILENO, other);
	if (order == 0)
		return TRAITS_INHERITED;
	flags = read_flags(p->traits.pid, STDIN_FILENO);
	if (order == -1)
		order = compare_flags(flags, other);
	if (flags == -1 || order == -1)
		return TRAITS_UNKNOWN;
	if (order == 0)
		return TRAITS_INHERITED;
	return (flags & O_ACCMODE) == O_RDONLY ? TRAITS_NULL_READ : TRAITS_NULL;
}

/* No process reads the pipe that it writes to. */
static bool
may_be_read_by(
    struct proctab_stream stream, const struct proctab_process *reader)
{
	return stream.kind == PROCTAB_PIPE && stream.id != reader->out.id &&
	       stream.id != reader->err.id;
}

/* Add the pipes of PID to ALL.  Returns whether that is all of them. */
static bool
list_pipes(struct streams_pipes *all, pid_t pid)
{
	struct proc_listing fds;
	struct proctab_stream stream;
	bool complete = true;
	int fd;

	if (!proc_list(&fds, PROC_PATH("%d/fd", pid)))
		return false;
	while ((fd = proc_next(&fds)) != -1 && all->count < STREAMS_PIPES_MAX) {
		complete &= streams_read(pid, fd, &stream);
		if (stream.kind == PROCTAB_PIPE)
			all->pipes[all->count++] =
			    (struct streams_pipe){ .id = stream.id, .fd = fd };
	}

	return proc_end(&fds) && complete && fd == -1 &&
	       !traits_is_exiting(pid);
}

bool
streams_read_capture(struct streams_pipes *all,
    const struct proctab_process *writer, struct proctab_process *reader,
    bool *captured)
{
	struct proctab_pipes *own = &reader->pipes;
	bool complete;

	*captured = false;
	if (reader->out.kind == PROCTAB_HIDDEN ||
	    (!may_be_read_by(writer->out, reader) &&
		!may_be_read_by(writer->err, reader)))
		return true;
	if (!own->listed) {
		own->listed = true;
		own->first = all->count;
		own->complete = list_pipes(all, reader->traits.pid);
		own->end = all->count;
	}
	complete = own->complete;
	for (size_t i = own->first; i < own->end && !*captured; i++) {
		const struct streams_pipe *p = &all->pipes[i];
		long flags;

		if (p->id != writer->out.id && p->id != writer->err.id)
			continue;
		flags = read_flags(reader->traits.pid, p->fd);
		complete &= flags != -1;
		*captured = (flags & O_ACCMODE) == O_RDONLY;
	}
	return *captured || complete;
}
