/* SPDX-License-Identifier: MIT */
/*
 * A simulated server with one lock, which the job holds at first.  The server
 * counts the lease itself, and another client acquires the lock when it
 * expires.
 */
#ifndef SIMULATED_SERVER_H
#define SIMULATED_SERVER_H

#include <stdint.h>

enum server_lock {
	SERVER_HELD,
	SERVER_RESET, /* others are excluded until the release or the expiry */
	SERVER_RESET_NOW,
	SERVER_TAKEN,
	SERVER_EXPIRED,
	SERVER_RELEASED,
	SERVER_NO_REPLY /* only as a result */
};

struct server {
	int64_t expires;
	enum server_lock lock;
	bool down;
};

/* Whether no other client can acquire the lock. */
bool server_excludes(const struct server *s);
void server_advance(struct server *s, int64_t now);

/* Requests return the state in which they found the lock. */
enum server_lock server_inspect(const struct server *s);
/* After a reset, the lease is extended only for a job that is STOPPING. */
enum server_lock server_renew(struct server *s, int64_t until, bool stopping);
enum server_lock server_release(struct server *s);

#endif
