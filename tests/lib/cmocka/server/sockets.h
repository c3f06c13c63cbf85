/* SPDX-License-Identifier: MIT */
/* A part of server.h: what takes the place of the kernel and the resolver. */
#include "cmocka/server.h"

#ifndef TESTS_SERVER_SOCKETS_H
#define TESTS_SERVER_SOCKETS_H

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>

/* Replace FD by a connection to PORT. */
static struct link *
sockets_accept(int fd, int port)
{
	assert(server.link_count < COUNT(server.links));
	struct link *link = &server.links[server.link_count++];
	int ends[2];

	assert_int_equal(
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
	assert_int_equal(dup2(ends[0], fd), fd);
	(void)close(ends[0]);
	*link = (struct link){ .fd = ends[1], .client_fd = fd, .port = port };
	return link;
}

/* The connection that FD is waiting for, or null. */
static struct link *
sockets_find_connecting(int fd)
{
	for (size_t i = 0; i < server.link_count; i++) {
		struct link *link = &server.links[i];

		if (link->fd != -1 && link->connecting)
			rules_serve_link(link);
		if (link->fd != -1 && link->connecting && link->client_fd == fd)
			return link;
	}
	return nullptr;
}

/* Only IPv4 addresses in digits are resolved, and THREE_ADDRESSES. */
int
getaddrinfo(const char *restrict host, const char *restrict port,
    const struct addrinfo *restrict hints, struct addrinfo **restrict found)
{
	static const char *const three[] = { "192.0.2.1", "192.0.2.2",
		"192.0.2.3" };
	static struct sockaddr_in in[COUNT(three)];
	static struct addrinfo list[COUNT(three)];
	size_t count = strcmp(host, THREE_ADDRESSES) == 0 ? COUNT(three) : 1;

	(void)hints;
	*found = list;
	for (size_t i = 0; i < count; i++) {
		in[i] = (struct sockaddr_in){ .sin_family = AF_INET,
			.sin_port =
			    htons((uint16_t)strtol(port, nullptr, 10)) };
		list[i] = (struct addrinfo){ .ai_addrlen = sizeof(in[i]),
			.ai_addr = (struct sockaddr *)&in[i],
			.ai_next = i + 1 < count ? &list[i + 1] : nullptr };
		if (inet_pton(AF_INET, count > 1 ? three[i] : host,
			&in[i].sin_addr) != 1)
			return EAI_FAIL;
	}
	return 0;
}

void
freeaddrinfo(struct addrinfo *found)
{
	(void)found;
}

/* While it is in progress, the socket is kept full, so it is not writable. */
int
connect(int fd, const struct sockaddr *address, socklen_t len)
{
	static const char filler[16384];
	struct link *link = sockets_find_connecting(fd);
	struct sockaddr_in in = { 0 };
	struct rule rule;

	if (link != nullptr) {
		link->connecting = clock_now < link->connected_at;
		errno = EALREADY;
		return link->connecting ? -1 : 0;
	}
	if (address->sa_family != AF_UNIX && len >= sizeof(in))
		memcpy(&in, address, sizeof(in));
	rule = rules_apply(log_add(ntohs(in.sin_port), nullptr, nullptr));
	if (rule.error != 0) {
		errno = rule.error;
		return -1;
	}
	link = sockets_accept(fd, ntohs(in.sin_port));
	if (rule.delay_ms == 0)
		return 0;
	link->connecting = true;
	link->connected_at = clock_now + rule.delay_ms * DEADLINE_MS;
	while (write(fd, filler, sizeof(filler)) > 0)
		;
	errno = EINPROGRESS;
	return -1;
}

int
wait_check(struct wait *w)
{
	int ready = 0;

	if (++server.polls > 5000)
		fail_msg("the client polls without end");
	w->next_event = rules_serve();
	(void)wait_really(w->fds, w->count, 0);
	for (struct pollfd *p = w->fds; p < w->fds + w->count; p++) {
		if (p->fd == INTERRUPT_FD || p->fd == EVENT_FD) {
			int64_t at = p->fd == EVENT_FD ? server.event_at
						       : server.interrupt_at;

			p->revents = at <= clock_now ? POLLIN : 0;
			w->next_event = deadline_min(w->next_event, at);
		}
		ready += p->revents != 0;
	}
	return ready;
}

#endif
