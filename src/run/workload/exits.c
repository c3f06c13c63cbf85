/* SPDX-License-Identifier: MIT */
#include "run/workload/exits.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/os/proc.h"

/* The kernel sends the event just after it has let the parent reap. */
#define PATIENCE_MS 20

/*
 * The kernel's interface, as in linux/netlink.h, connector.h, cn_proc.h and
 * filter.h.  A build with musl-gcc does not have those headers.
 */
#define NETLINK_CONNECTOR 11
#define NLMSG_DONE 3
#define CN_PROC 1 /* its index, value and multicast group */
#define PROC_EVENT_EXIT 0x80000000
enum { PROC_CN_MCAST_LISTEN = 1, PROC_CN_MCAST_IGNORE };
enum { BPF_RETURN = 0x06, BPF_JUMP_IF_EQUAL = 0x15, BPF_LOAD_WORD = 0x20 };

struct netlink_address {
	uint16_t family, unused;
	uint32_t port, groups;
};

struct packet {
	struct {
		uint32_t len;
		uint16_t type, flags;
		uint32_t sequence, port;
	} netlink;
	struct {
		uint32_t index, value, sequence, ack;
		uint16_t len, flags;
	} connector;
	uint32_t what; /* the operation of a request, or the kind of an event */
};

struct exit_event {
	struct packet packet;
	uint32_t cpu, time[2];
	int32_t pid, thread_group, wstatus;
};

struct instruction {
	uint16_t code;
	uint8_t skip_if_true, skip_if_false;
	uint32_t operand;
};

/* Without a filter, the host's other processes would overflow the socket. */
static bool
filter(int fd, pid_t pid)
{
	const struct instruction code[] = {
		{ BPF_LOAD_WORD, 0, 0, offsetof(struct packet, what) },
		{ BPF_JUMP_IF_EQUAL, 0, 3, htonl(PROC_EVENT_EXIT) },
		{ BPF_LOAD_WORD, 0, 0, offsetof(struct exit_event, pid) },
		{ BPF_JUMP_IF_EQUAL, 0, 1, htonl((uint32_t)pid) },
		{ BPF_RETURN, 0, 0, sizeof(struct exit_event) },
		{ BPF_RETURN, 0, 0, 0 },
	};
	struct {
		unsigned short len;
		const struct instruction *code;
	} program;

	memset(&program, 0, sizeof(program));
	program.len = sizeof(code) / sizeof(*code);
	program.code = code;
	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program,
		   sizeof(program)) == 0;
}

static bool
request(int fd, uint32_t operation)
{
	const struct packet p = {
		.netlink = { .len = sizeof(p), .type = NLMSG_DONE },
		.connector = { CN_PROC, CN_PROC, .len = sizeof(operation) },
		.what = operation,
	};

	return send(fd, &p, sizeof(p), 0) != -1;
}

int
exits_subscribe(pid_t pid)
{
	const struct netlink_address group = { AF_NETLINK, .groups = CN_PROC };
	int fd;

	/* The events have the host's pids, so PID would match a stranger. */
	if (proc_in_container())
		return -1;
	fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
	    NETLINK_CONNECTOR);
	if (fd == -1)
		return -1;
	if (filter(fd, pid) &&
	    bind(fd, (const struct sockaddr *)&group, sizeof(group)) == 0 &&
	    request(fd, PROC_CN_MCAST_LISTEN))
		return fd;
	close(fd);
	return -1;
}

int
exits_status(int fd)
{
	struct exit_event event;

	poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, PATIENCE_MS);
	if (recv(fd, &event, sizeof(event), 0) != (ssize_t)sizeof(event))
		return -1;
	return event.wstatus;
}

/* The kernel counts its subscribers, and does not notice a mere close. */
void
exits_unsubscribe(int fd)
{
	request(fd, PROC_CN_MCAST_IGNORE);
	close(fd);
}
