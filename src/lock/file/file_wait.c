/* SPDX-License-Identifier: MIT */
#include "lock/file/file_wait.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/error/memory.h"
#include "base/os/task.h"

/* ------------------------------------------------------------------ */

/*
 * Where everybody may write, as in /tmp, the kernel lets nobody open another
 * user's file with O_CREAT: so that is only for one that is not there, and if
 * it has come into being meanwhile it is opened without.
 */
static int
open_file(const char *path, int mode)
{
	int flags = mode | O_CLOEXEC | O_NOCTTY | O_NONBLOCK;
	int fd = open(path, flags);

	if (fd == -1 && errno == ENOENT)
		fd = open(path, flags | O_CREAT, 0666);
	if (fd == -1 && errno == EACCES) {
		fd = open(path, flags);
		/* It is not there, and we may not make it. */
		if (fd == -1 && errno == ENOENT)
			errno = EACCES;
	}
	return fd;
}

bool
file_wait_is_at(int fd, const char *path)
{
	struct stat ours, there;

	return fstat(fd, &ours) == 0 && stat(path, &there) == 0 &&
	    ours.st_dev == there.st_dev && ours.st_ino == there.st_ino;
}

/* 0 if it is unknown. */
static uint32_t
file_system(const char *path)
{
	struct statfs fs;

	return statfs(path, &fs) == -1 ? 0 : (uint32_t)fs.f_type;
}

bool
file_wait_is_emulated(const char *path)
{
	const uint32_t nfs = 0x6969, smb = 0x517b;
	const uint32_t cifs = 0xff534d42, smb2 = 0xfe534d42;
	uint32_t type = file_system(path);

	return type == nfs || type == smb || type == cifs || type == smb2;
}

bool
file_wait_is_remote(const char *path)
{
	const uint32_t ceph = 0x00c36400;

	return file_wait_is_emulated(path) || file_system(path) == ceph;
}

int
file_wait_lock(const char *path, int how)
{
	int mode = O_RDONLY, fd, error;

	for (;;) {
		fd = open_file(path, mode);
		if (fd == -1)
			return -1;
		error = flock(fd, how) == -1 ? errno : 0;
		/* Somebody may have deleted or replaced it while we waited. */
		if (error == 0 && file_wait_is_at(fd, path))
			return fd;
		close(fd);
		/* Some network file systems lock only what may be written. */
		if ((error == EBADF || error == EIO) && mode == O_RDONLY)
			mode = O_RDWR;
		else if (error != 0 && error != EINTR) {
			errno = error;
			return -1;
		}
	}
}

void
file_wait_unlock(struct file_locks *locks)
{
	/* The first file last, so that its waiters find the other one free. */
	for (int i = FILE_NAMES_MAX - 1; i >= 0; i--) {
		if (locks->fds[i] == -1)
			continue;
		flock(locks->fds[i], LOCK_UN);
		close(locks->fds[i]);
	}
	*locks = FILE_LOCKS_NONE;
}

/* Never blocks on one file while it holds the other, so it cannot deadlock. */
const char *
file_wait_lock_all(
    const struct file_names *names, int how, struct file_locks *locks)
{
	*locks = FILE_LOCKS_NONE;
	for (int first = 0;; first = !first) {
		const char *other = names->paths[!first];
		int error;

		locks->fds[first] = file_wait_lock(names->paths[first], how);
		if (locks->fds[first] == -1)
			return names->paths[first];
		/* One name may be a link to the other. */
		if (names->count == 1 ||
		    file_wait_is_at(locks->fds[first], other))
			return NULL;
		locks->fds[!first] = file_wait_lock(other, how | LOCK_NB);
		error = errno;
		/* A literal file that we may not create excludes nobody. */
		if (locks->fds[!first] != -1 || (first == 0 &&
		    (error == EACCES || error == EROFS) &&
		    access(other, F_OK) == -1))
			return NULL;
		file_wait_unlock(locks);
		errno = error;
		if (error != EWOULDBLOCK || (how & LOCK_NB) != 0)
			return other;
	}
}

/* ------------------------------------------------------------------ */

enum { WAITING, LOCKED, UNWANTED };

struct file_wait {
	_Atomic int state; /* UNWANTED: it is the thread's to free */
	int how;
	struct file_locks locks;
	int event;	   /* eventfd: LOCKED, or it failed */
	struct file_names names;
};

static void
discard(struct file_wait *w)
{
	close(w->event);
	free(w);
}

static void *
wait_thread(void *arg)
{
	struct file_wait *w = arg;
	const uint64_t one = 1;
	int state = WAITING;

	(void)file_wait_lock_all(&w->names, w->how, &w->locks);
	if (atomic_compare_exchange_strong(&w->state, &state, LOCKED)) {
		/* Nothing else wakes the waiter, and the lock is its by now. */
		while (write(w->event, &one, sizeof(one)) == -1)
			usleep(10000);
		return NULL;	/* W may be gone by now */
	}
	/* A process that was forked meanwhile may have the descriptor, too. */
	file_wait_unlock(&w->locks);
	discard(w);
	return NULL;
}

struct file_wait *
file_wait_new(const struct file_names *names, int how)
{
	struct file_wait *w = memory_zeroed(1, sizeof(*w));

	w->names = *names;
	w->how = how;
	w->event = eventfd(0, EFD_CLOEXEC);
	if (w->event != -1 && task_thread(wait_thread, w) == 0)
		return w;
	discard(w);
	return NULL;
}

int
file_wait_fd(const struct file_wait *w)
{
	return w->event;
}

struct file_locks
file_wait_end(struct file_wait *w)
{
	struct file_locks locks;
	int state = WAITING;
	uint64_t one;

	if (w == NULL ||
	    atomic_compare_exchange_strong(&w->state, &state, UNWANTED))
		return FILE_LOCKS_NONE;
	/* The thread's last act is to write this. */
	while (read(w->event, &one, sizeof(one)) == -1 && errno == EINTR)
		;
	locks = w->locks;
	discard(w);
	return locks;
}
