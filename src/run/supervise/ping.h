/* SPDX-License-Identifier: MIT */
/*
 * A background keeper releases its lock shortly after the workload has ended.
 * A client on the same host that will not wait pings these keepers first, so
 * that it does not find the lock busy in between (design.md: ping before -n).
 *
 * A ping is a connection to an abstract Unix socket, and needs no data.  The
 * keeper closes it at once if the workload still runs, otherwise after the
 * release.  The address consists of a hash of the lock's name and the lowest
 * free index, because several keepers can share a lock.  Any local user can
 * bind such an address, and so delay each ping until its timeout.
 */
#ifndef PING_H
#define PING_H

#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

/*
 * Returns a socket that is readable while a ping is pending, and sets *INDEX;
 * or returns -1.  Closing the socket answers all pings.
 */
int ping_listen(const char *name, int *index);
/* Answer the oldest ping.  Returns false if LISTENER must be closed instead. */
bool ping_answer(int listener);
/* The process at the other end of the connection FD; pid 0 if unknown. */
struct ucred ping_peer(int fd);

struct ping {
	const char *name;
	int first;	  /* the index to begin with */
	int gap;	  /* stop after this many unused ones; 0: only FIRST */
	int64_t until;	  /* or at this instant */
	int interrupt_fd; /* or when this is readable; -1: none */
	const void *message; /* for handback.c; or NULL */
	size_t size;
};

/*
 * Ping keepers one after another, and wait for each answer.  Returns whether
 * one of our user's, or of root's, has replied to the message.
 */
bool ping_keepers(const struct ping *ping);

#endif
