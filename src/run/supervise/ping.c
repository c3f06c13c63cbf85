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
/* How long a client may take to send its message after it has connected. */
#define MESSAGE_TIME (1000 * DEADLINE_MS)

/* Any user can listen, so the token is sent only as a hash. */
struct message {
	uint64_t request, token;
};

struct address {
	struct sockaddr_un un;
	socklen_t len;
};

static uint64_t
hash_of(const char *text)
{
	return text_hash(TEXT_HASH, text, strlen(text));
}

/* An abstract address: it begins with a NUL byte. */
static struct address
address_of(const char *name, int index)
{
	struct address a = { .un.sun_family = AF_UNIX };
	int len = snprintf(a.un.sun_path + 1, sizeof(a.un.sun_path) - 1,
	    "netflock/%016" PRIx64 "/%d", hash_of(name), index);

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

struct ucred
ping_peer(int fd)
{
	struct ucred peer = { .uid = (uid_t)-1 };

	getsockopt(
	    fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) });
	return peer;
}

enum ping_request
ping_receive(int fd, const char *token, int64_t until)
{
	struct pollfd fds[2] = { { fd, POLLIN, 0 } };
	struct message m = { PING_ACQUIRE, 0 };

	deadline_poll(
	    fds, 1, -1, deadline_min(deadline_now() + MESSAGE_TIME, until));
	recv(fd, &m, sizeof(m), MSG_DONTWAIT);
	if (m.request == PING_ACQUIRE || m.token == hash_of(token))
		return (enum ping_request)m.request;
	return PING_OTHER;
}

static bool
has_replied(int fd)
{
	uid_t user = ping_peer(fd).uid;

	return (user == geteuid() || user == 0) &&
	       recv(fd, &(char){ 0 }, 1, 0) == 1;
}

bool
ping_keepers(const struct ping *ping)
{
	int fd = new_socket(), last = ping->first + ping->gap;
	const struct message m = { ping->request,
		hash_of(ping->token != NULL ? ping->token : "") };
	bool replied = false;

	for (int index = ping->first; fd != -1 && index <= last; index++) {
		struct address a = address_of(ping->name, index);
		struct pollfd fds[2] = { { fd, POLLIN, 0 } };
		bool answered;

		if (connect(fd, (struct sockaddr *)&a.un, a.len) == -1)
			continue;
		last = index + ping->gap;
		send(fd, &m, sizeof(m), MSG_NOSIGNAL);
		answered =
		    deadline_poll(fds, 1, ping->interrupt_fd, ping->until) == 1;
		replied |= ping->token != NULL && has_replied(fd);
		close(fd);
		fd = answered && index < last && index < KEEPERS_MAX
			 ? new_socket()
			 : -1;
	}
	if (fd != -1)
		close(fd);
	return replied;
}
