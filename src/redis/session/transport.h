/* SPDX-License-Identifier: MIT */
/*
 * Bytes to and from one server: TCP, unix sockets, TLS over TCP.  Nothing here
 * waits: what cannot go on gives RESULT_PENDING, and transport_watch() says
 * when to call again.  Every descriptor is close-on-exec and non-blocking;
 * SIGPIPE is never raised.
 *
 * Steps of use: begin with { .fd = -1 }; transport_open() until it gives
 * something else than RESULT_PENDING; send and receive; transport_shut(), and
 * transport_open() again to reconnect.
 */
#ifndef TRANSPORT_H
#define TRANSPORT_H

#include <poll.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error/result.h"
#include "redis/tls/tls.h"
#include "redis/url/locator.h"

/* How far the last transport_open() came. */
enum transport_stage {
	TRANSPORT_NOWHERE,
	TRANSPORT_CONNECTED, /* but no TLS, where there should be */
	TRANSPORT_READY
};

/* Only transport.c writes to it. */
struct transport {
	int fd;		 /* -1 when closed */
	struct tls *tls; /* NULL if the connection has none */
	/* What is waited for: */
	struct pollfd wait;
	int64_t wake_at;
	/* The present opening, or the last one: */
	bool opening;
	enum transport_stage stage;
	struct locator *locator;
	int64_t deadline;
	int64_t budget; /* from the beginning to the deadline, for messages */
	int64_t until;	/* for the name, or for one address */
	struct resolve_list addresses;
	int tried;		 /* of them ... */
	int errors[RESOLVE_MAX]; /* ... and their errno; 0: it is connected */
	struct tls_security security;
};

/*
 * Connect to the server of LOCATOR, or go on with it, until DEADLINE: every
 * address in turn, each with its share of the time left, so that a dead first
 * address does not eat it all.  To wait for the addresses (addresses.h) and to
 * agree on TLS are part of it.
 *
 * RESULT_BROKEN: it did not work ("cannot connect to 'db1:6379': connection
 * refused").  RESULT_REFUSED: to try again would not help: the server is not to
 * be trusted, or does not trust us, or a file is bad, or there is no TLS here.
 * Both set F and close what there was.
 */
enum result transport_open(struct transport *t, struct locator *locator,
    int64_t deadline, struct failure *f);
/* The address to which T is connected. */
const struct resolve_address *transport_peer(const struct transport *t);
/* Close the connection, or give up making it.  Without saying goodbye. */
void transport_shut(struct transport *t);

/* Tell the peer that no more will come from us, nor from others who have it. */
void transport_finish(struct transport *t);

/*
 * Send LEN bytes; *SENT is how many were taken.  RESULT_PENDING: call again
 * with the rest.  RESULT_BROKEN: the peer closed, or the connection broke.
 */
enum result transport_send(
    struct transport *t, const void *buf, size_t len, size_t *sent);
/*
 * Receive at least one byte, at most SIZE; *LEN is how many.  RESULT_REFUSED
 * sets F: the server has closed the connection because it refuses us, as one
 * does that wants a client's certificate.
 */
enum result transport_recv(struct transport *t, void *buf, size_t size,
    size_t *len, struct failure *f);
/*
 * What the last call that gave RESULT_PENDING waits for: FD, or the instant
 * that is returned.  On an open connection otherwise: something to receive.
 */
int64_t transport_watch(const struct transport *t, struct pollfd *fd);
/* Whether bytes wait inside (TLS) that poll(2) does not show. */
bool transport_pending(const struct transport *t);

#endif
