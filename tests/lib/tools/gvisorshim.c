/* SPDX-License-Identifier: MIT */
/*
 * Quirks of gVisor, preloaded into netflock.  Changing a signalfd's mask
 * returns 0, a forked child gets no signal from an inherited one, and the value
 * of sigqueue(3) is reported as the status.  ECONNRESET on a local socket is
 * permanent; here it replaces each end of a packet socket.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "fortified.h"

#define FDS_MAX 64

int
signalfd(int fd, const sigset_t *mask, int flags)
{
	long result = syscall(SYS_signalfd4, fd, mask, sizeof(uint64_t), flags);

	return fd == -1 || result == -1 ? (int)result : 0;
}

static bool
is_signalfd(int fd)
{
	char path[32], target[32] = "";

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	return readlink(path, target, sizeof(target) - 1) > 0 &&
	       strstr(target, "[signalfd]") != NULL;
}

ssize_t
read(int fd, void *buf, size_t nbytes)
{
	ssize_t n = syscall(SYS_read, fd, buf, nbytes);
	struct signalfd_siginfo *info = buf;

	if (n == sizeof(*info) && is_signalfd(fd) && info->ssi_int != 0) {
		info->ssi_status = info->ssi_int;
		info->ssi_int = 0;
	}
	return n;
}
FORTIFIED(__read_chk, read);

ssize_t
recv(int fd, void *buf, size_t n, int flags)
{
	ssize_t len = recvfrom(fd, buf, n, flags, NULL, NULL);
	int type = 0;

	if (len == 0)
		getsockopt(fd, SOL_SOCKET, SO_TYPE, &type,
		    &(socklen_t){ sizeof(type) });
	if (type != SOCK_SEQPACKET)
		return len;
	errno = ECONNRESET;
	return -1;
}
FORTIFIED(__recv_chk, recv);

static void
silence_inherited(void)
{
	int ends[2];

	for (int fd = 0; fd < FDS_MAX; fd++) {
		if (!is_signalfd(fd) ||
		    pipe2(ends, O_CLOEXEC | O_NONBLOCK) == -1)
			continue;
		/* The other end stays open, so this one is never ready. */
		dup3(ends[0], fd, O_CLOEXEC);
		close(ends[0]);
	}
}

__attribute__((constructor)) static void
install(void)
{
	pthread_atfork(NULL, NULL, silence_inherited);
}
