/* SPDX-License-Identifier: MIT */
#include "run/supervise/ping.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text/text.h"
#include "base/time/deadline.h"

#define KEEPERS_MAX 1024

struct address {
	struct sockaddr_un un;
	socklen_t len;
};

/* An abstract address: it begins with a NUL byte. */
static struct address
address_of(const char *name, int index)
{
	struct address a = { .un.sun_family = AF_UNIX };
	int len = snprintf(a.un.sun_path + 1, sizeof(a.un.sun_path) - 1,
	    "netflock/%016" PRIx64 "/%d",
	    text_hash(TEXT_HASH, name, strlen(name)), index);

	a.len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 +
			    (size_t)len);
	return a;
}

static int
new_socket(void)
{
	return socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

int
ping_listen(const char *name, int *index)
{
	int fd = new_socket();

	if (fd == -1)
		return -1;
	for (*index = 0; *index < KEEPERS_MAX; ++*index) {
		struct address a = address_of(name, *index);

		if (bind(fd, (struct sockaddr *)&a.un, a.len) == 0 &&
		    listen(fd, SOMAXCONN) == 0)
			return fd;
		if (errno != EADDRINUSE)
			break;
	}
	close(fd);
	return -1;
}

bool
ping_answer(int listener)
{
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

	if (fd == -1)
		return errno == EAGAIN || errno == EINTR;
	close(fd);
	return true;
}

struct ucred
ping_peer(int fd)
{
	struct ucred peer = { .pid = 0, .uid = (uid_t)-1 };
	socklen_t len = sizeof(peer);

	getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len);
	return peer;
}

/* Any user can listen at such an address. */
static bool
has_replied(int fd)
{
	uid_t user = ping_peer(fd).uid;
	char byte;

	return (user == geteuid() || user == 0) && recv(fd, &byte, 1, 0) == 1;
}

bool
ping_keepers(const struct ping *ping)
{
	int fd = new_socket(), last = ping->first + ping->gap;
	bool replied = false;

	for (int index = ping->first; fd != -1 && index <= last; index++) {
		struct address a = address_of(ping->name, index);
		struct pollfd fds[2] = { { fd, POLLIN, 0 } };
		bool answered;

		if (connect(fd, (struct sockaddr *)&a.un, a.len) == -1)
			continue;
		last = index + ping->gap;
		if (ping->message != NULL)
			send(fd, ping->message, ping->size, MSG_NOSIGNAL);
		answered =
		    deadline_poll(fds, 1, ping->interrupt_fd, ping->until) == 1;
		replied |= ping->message != NULL && has_replied(fd);
		close(fd);
		fd = answered && index < last && index < KEEPERS_MAX
			 ? new_socket()
			 : -1;
	}
	if (fd != -1)
		close(fd);
	return replied;
}
