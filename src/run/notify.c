/* SPDX-License-Identifier: MIT */
#include "run/notify.h"

#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/os/task.h"
#include "base/text/utf8.h"

#define MESSAGE_SIZE 1600

/*
 * Messages that the manager has not taken at once.  They wait in a socket pair,
 * which needs no mutex, so the process may fork at any time.
 */
static struct {
	pid_t owner; /* the process that has the thread */
	int ends[2];
	struct sockaddr_un address;
	socklen_t size;
	bool ends_with_status; /* the last message is only informative */
	_Atomic unsigned pending;
	_Atomic int error; /* of the last message that the thread has sent */
} backlog;

/* Returns 0, or errno. */
static int
deliver(const char *text, size_t len, int flags)
{
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0), error = 0;

	if (fd == -1)
		return errno;
	if (sendto(fd, text, len, flags | MSG_NOSIGNAL,
		(struct sockaddr *)&backlog.address, backlog.size) == -1)
		error = errno;
	close(fd);
	return error;
}

static void *
deliver_backlog(void *unused)
{
	char text[MESSAGE_SIZE];
	sigset_t all;
	ssize_t n;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	while ((n = read(backlog.ends[0], text, sizeof(text))) > 0) {
		backlog.error = deliver(text, (size_t)n, 0);
		backlog.pending--;
	}
	return unused;
}

/* Returns 0, or errno. */
static int
postpone(const char *text)
{
	int error;

	if (backlog.owner != getpid()) {
		if (socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0,
			backlog.ends) == -1)
			return errno;
		backlog.pending = 0;
		error = task_thread(deliver_backlog, NULL);
		if (error != 0) {
			close(backlog.ends[0]);
			close(backlog.ends[1]);
			return error;
		}
		backlog.owner = getpid();
	}
	backlog.pending++;
	if (send(backlog.ends[1], text, strlen(text), MSG_DONTWAIT) != -1)
		return 0;
	backlog.pending--;
	return errno;
}

int
notify_send(const char *path, const char *text)
{
	size_t len = path != NULL ? strlen(path) : 0;
	int error;

	if (len == 0)
		return 0;
	if (len > sizeof(backlog.address.sun_path))
		return ENAMETOOLONG;
	backlog.ends_with_status = false;
	if (backlog.owner == getpid() && backlog.pending > 0)
		return postpone(text);
	backlog.address.sun_family = AF_UNIX;
	memcpy(backlog.address.sun_path, path, len);
	if (path[0] == '@')
		backlog.address.sun_path[0] = '\0';
	backlog.size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len);
	backlog.error = 0;
	error = deliver(text, strlen(text), MSG_DONTWAIT);
	return error == EAGAIN ? postpone(text) : error;
}

int
notify_undelivered(void)
{
	if (backlog.owner != getpid() || backlog.ends_with_status)
		return 0;
	return backlog.pending > 0 ? EAGAIN : backlog.error;
}

void
notify_status(const char *path, const char *text)
{
	char line[MESSAGE_SIZE] = "STATUS=";
	size_t begin = strlen(line);

	/* After a newline the manager would read another message. */
	utf8_escape(line + begin, sizeof(line) - begin, text, strlen(text));
	notify_send(path, line);
	backlog.ends_with_status = true;
}
