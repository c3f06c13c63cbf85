/* SPDX-License-Identifier: MIT */
/* Where locks are kept, of which kind, and how long the server may take. */
#ifndef CONNECTION_H
#define CONNECTION_H

#include <stdint.h>

#include "redis/session/session.h"

struct lock_backend;

struct connection {
	const struct lock_backend *backend;
	const struct url *url; /* with its login and TLS; NULL: no server */
	const char *prefix;    /* of the keys; "" for those of other programs */
	int64_t connect_ms;    /* until the first reply */
	bool sets_connect;     /* that is not just the default */
	int64_t io_ms;	     /* for one request; -1: the user has not set it */
	int replicas;	     /* that must confirm a lock ... */
	int64_t replicas_ms; /* ... within this time */
	/* What a suggested call repeats (advice.h): " --url URL", or NULL. */
	const char *server_options, *lock_options;
};

/*
 * The settings of a session with C whose requests may take IO_NS.  The caller
 * adds the names of its locks.
 */
struct session_settings connection_settings(
    const struct connection *c, int64_t io_ns);
/* For the sessions of a lease of TTL_NS (redis/topology/relocation.h). */
void connection_follow_name(struct session_settings *settings, int64_t ttl_ns);
/* Whether both lead to the same locks.  Each has a single URL. */
bool connection_is_same(const struct connection *a, const struct connection *b);
/* Where its locks are, for a message; without secrets.  Returns DST. */
char *connection_describe(char *dst, size_t size, const struct connection *c);

#endif
