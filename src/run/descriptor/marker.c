/* SPDX-License-Identifier: MIT */
#include "run/descriptor/marker.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/os/proc.h"

static_assert(sizeof(off_t) == 8, "compile with _FILE_OFFSET_BITS=64");

/* A marker is at FIRST + (tag, random bits); its state bytes follow. */
#define RANDOM_BITS 30
#define FIRST (INT64_C(1) << 62)
#define RANGE (INT64_C(1) << (MARKER_TAG_BITS + RANDOM_BITS))

static struct flock
range(int type, int64_t start, int64_t length)
{
	return (struct flock){ .l_type = (short)type,
		.l_whence = SEEK_SET,
		.l_start = start,
		.l_len = length };
}

static int64_t
state_byte(const struct marker *m, enum marker_state state)
{
	return m->offset + state * RANGE;
}

/* The type of the lock must match the access mode of FD. */
static int
lock_byte(int fd, int64_t offset)
{
	bool readable = (fcntl(fd, F_GETFL) & O_ACCMODE) != O_WRONLY;
	struct flock byte = range(readable ? F_RDLCK : F_WRLCK, offset, 1);

	return fcntl(fd, F_OFD_SETLK, &byte);
}

static void
unlock_byte(int fd, int64_t offset)
{
	struct flock byte = range(F_UNLCK, offset, 1);

	(void)fcntl(fd, F_OFD_SETLK, &byte);
}

/* Whether a description other than that of FD locks it; true if unknown. */
static bool
is_locked(int fd, int64_t offset)
{
	struct flock byte = range(F_WRLCK, offset, 1);

	return fcntl(fd, F_OFD_GETLK, &byte) == -1 || byte.l_type != F_UNLCK;
}

static int
reopen(int fd)
{
	const int flags = O_CLOEXEC | O_NOCTTY | O_NONBLOCK;
	const char *path = PROC_FD_PATH(fd);
	int copy = open(path, flags | O_RDONLY);

	return copy == -1 && errno == EACCES ? open(path, flags | O_WRONLY)
					     : copy;
}

int
marker_open(struct marker *m, int fd, struct failure *f)
{
	*m = (struct marker){ .fd = fd, .probe = reopen(fd) };
	if (m->probe != -1)
		return 0;
	return failure_set(f, errno == EACCES ? STATUS_REFUSED : STATUS_OS,
	    "cannot reopen the file of descriptor %d to watch it: %s", fd,
	    strerror(errno));
}

void
marker_close(struct marker *m)
{
	close(m->probe);
	m->probe = -1;
}

int
marker_choose(struct marker *m, uint32_t tag)
{
	uint32_t random;

	if (getrandom(&random, sizeof(random), 0) != sizeof(random))
		return -1;
	m->offset = FIRST + ((int64_t)tag << RANDOM_BITS) +
		    (random >> (32 - RANDOM_BITS));
	return 0;
}

int
marker_place(const struct marker *m)
{
	int error;

	/* In this order, so that the marker never looks stale. */
	if (lock_byte(m->probe, state_byte(m, MARKER_PENDING)) == 0 &&
	    lock_byte(m->fd, m->offset) == 0) {
		/* A read lock of the whole file would hide the marker. */
		if (!is_locked(m->fd, m->offset))
			return 0;
		errno = EAGAIN;
	}
	error = errno;
	marker_remove(m);
	errno = error;
	return -1;
}

void
marker_advance(const struct marker *m, enum marker_state state)
{
	(void)lock_byte(m->probe, state_byte(m, state));
}

void
marker_remove(const struct marker *m)
{
	unlock_byte(m->fd, m->offset);
	unlock_byte(m->probe, state_byte(m, MARKER_PENDING));
}

void
marker_notify(const struct marker *m)
{
	int fd = reopen(m->probe);

	if (fd != -1)
		close(fd);
}

uint32_t
marker_tag(const struct marker *m)
{
	return (uint32_t)((m->offset - FIRST) >> RANDOM_BITS);
}

enum marker_state
marker_state(const struct marker *m)
{
	enum marker_state state = MARKER_LOST;

	while (
	    state > MARKER_STALE && !is_locked(m->probe, state_byte(m, state)))
		state--;
	return state;
}

struct search {
	const struct marker *ours;
	struct marker *best;
	enum marker_state state; /* of the best one */
};

/* Only the locks of its own description are invisible to a descriptor. */
static void
consider(struct search *s, int64_t offset)
{
	struct marker m = { s->ours->fd, s->ours->probe, offset };
	enum marker_state state;

	if (offset == s->ours->offset || is_locked(m.fd, offset) ||
	    !marker_exists(&m))
		return;
	state = marker_state(&m);
	if (state == MARKER_STALE)
		marker_remove(&m);
	if (state > s->state) {
		s->state = state;
		*s->best = m;
	}
}

/*
 * F_OFD_GETLK reports any one lock of a range, so both sides of that lock are
 * searched in turn.  The process's own fdinfo would be simpler, but before
 * Linux 5.14 a process that is not dumpable cannot read it.
 */
static void
search_range(struct search *s, int64_t start, int64_t end)
{
	while (start < end) {
		struct flock found = range(F_WRLCK, start, end - start);

		if (fcntl(s->ours->probe, F_OFD_GETLK, &found) == -1 ||
		    found.l_type == F_UNLCK || found.l_len == 0)
			return;
		if (found.l_len == 1)
			consider(s, found.l_start);
		search_range(s, start, found.l_start);
		start = found.l_start + found.l_len;
	}
}

enum marker_state
marker_find(const struct marker *m, struct marker *other)
{
	struct search s = { m, other, MARKER_STALE };

	search_range(&s, FIRST, FIRST + RANGE);
	return s.state;
}

bool
marker_exists(const struct marker *m)
{
	return is_locked(m->probe, m->offset);
}

bool
marker_is_in(const struct marker *m, pid_t pid)
{
	char ending[64];

	snprintf(ending, sizeof(ending), " %" PRId64 " %" PRId64 "\n",
	    m->offset, m->offset);
	return proc_has_fdinfo(pid, m->fd, ending);
}

int
marker_watch(const struct marker *m)
{
	int fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);

	if (fd == -1 ||
	    inotify_add_watch(fd, PROC_FD_PATH(m->probe), IN_CLOSE) != -1)
		return fd;
	close(fd);
	return -1;
}
