/* SPDX-License-Identifier: MIT */
#include "lock/file/file_wait.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define STACK_SIZE ((size_t)256 * 1024)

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

bool
file_wait_is_remote(const char *path)
{
	struct statfs fs;

	if (statfs(path, &fs) == -1)
		return false;
	switch ((unsigned long)fs.f_type & 0xffffffff) {
	case 0x6969:		/* nfs */
	case 0x517b:		/* smb */
	case 0xff534d42:	/* cifs */
	case 0xfe534d42:	/* smb2 */
	case 0x00c36400:	/* ceph */
		return true;
	default:
		return false;
	}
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

/* ------------------------------------------------------------------ */

enum { WAITING, LOCKED, UNWANTED };

struct file_wait {
	_Atomic int state; /* UNWANTED: it is the thread's to free */
	int how, fd;
	int event;	   /* eventfd: LOCKED, or it failed */
	char path[];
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

	w->fd = file_wait_lock(w->path, w->how);
	if (atomic_compare_exchange_strong(&w->state, &state, LOCKED)) {
		while (write(w->event, &one, sizeof(one)) == -1 &&
		    errno == EINTR)
			;
		return NULL;	/* W may be gone by now */
	}
	/* A process that was forked meanwhile may have the descriptor, too. */
	if (w->fd != -1) {
		flock(w->fd, LOCK_UN);
		close(w->fd);
	}
	discard(w);
	return NULL;
}

static int
start(struct file_wait *w)
{
	pthread_attr_t attributes;
	pthread_t thread;
	int error;

	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, STACK_SIZE);
	pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	error = pthread_create(&thread, &attributes, wait_thread, w);
	pthread_attr_destroy(&attributes);
	return error;
}

struct file_wait *
file_wait_new(const char *path, int how)
{
	size_t size = strlen(path) + 1;
	struct file_wait *w = calloc(1, sizeof(*w) + size);

	if (w == NULL)
		return NULL;
	memcpy(w->path, path, size);
	w->how = how;
	w->event = eventfd(0, EFD_CLOEXEC);
	if (w->event != -1 && start(w) == 0)
		return w;
	discard(w);
	return NULL;
}

int
file_wait_fd(const struct file_wait *w)
{
	return w->event;
}

int
file_wait_end(struct file_wait *w)
{
	int state = WAITING, fd;
	uint64_t one;

	if (w == NULL ||
	    atomic_compare_exchange_strong(&w->state, &state, UNWANTED))
		return -1;
	/* The thread's last act is to write this. */
	while (read(w->event, &one, sizeof(one)) == -1 && errno == EINTR)
		;
	fd = w->fd;
	discard(w);
	return fd;
}
