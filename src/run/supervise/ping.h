/* SPDX-License-Identifier: MIT */
/*
 * A background keeper releases its lock shortly after the workload has ended.
 * A client on the same host that will not wait pings these keepers first, so
 * that it does not find the lock busy in between (design.md: ping before -n).
 *
 * A ping is a connection to an abstract Unix socket.  The keeper closes it at
 * once if the workload still runs, otherwise after the release.  The address
 * consists of a hash of the lock's name and the lowest free index, because
 * several keepers can share a lock.
 */
#ifndef PING_H
#define PING_H

#include <stdint.h>
#include <sys/socket.h>

/* Keepers that have shared a lock leave gaps between the indexes. */
#define PING_WIDE_GAP 128

/* What the client is about to do.  This matters only to its own keeper. */
enum ping_request {
	PING_ACQUIRE,
	PING_OTHER, /* a request about another token */
	PING_QUERY, /* it wants to know if the keeper has taken on the release
		     */
	PING_RELEASE
};

struct ping {
	const char *name;
	int first;	  /* the index to begin with */
	int gap;	  /* stop after this many unused ones; 0: only FIRST */
	int64_t until;	  /* or at this instant */
	int interrupt_fd; /* or when this is readable; -1: none */
	enum ping_request request;
	const char *token; /* for a query or a release */
};

/*
 * Ping keepers one after another, and wait for each answer.  Returns whether
 * one of our user's, or of root's, has taken on the release of the token.
 */
bool ping_keepers(const struct ping *ping);

/*
 * Returns a socket that is readable while a ping is pending, and sets *INDEX;
 * or returns -1.  Closing the socket answers all pings.
 */
int ping_listen(const char *name, int *index);
/* The process at the other end of the connection FD; pid 0 if unknown. */
struct ucred ping_peer(int fd);
/* Read the request from FD for the holder of TOKEN, by UNTIL at the latest. */
enum ping_request ping_receive(int fd, const char *token, int64_t until);

#endif
