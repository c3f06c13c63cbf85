/* SPDX-License-Identifier: MIT */
/*
 * The connections of portalocker locks in the reply to CLIENT LIST.  They are
 * named "netflock/TOKEN/NAME" by netflock, "NAME-lock-TOKEN" by portalocker,
 * and "NAME-lock" before its version 4.0.  These are pure functions.
 */
#ifndef PORTALOCKER_CLIENTS_H
#define PORTALOCKER_CLIENTS_H

#include <stdint.h>

#include "base/error/limits.h"

/* A holder's id is the part of its connection's name that is not the lock's. */
#define PORTALOCKER_ID_NETFLOCK "netflock/"
#define PORTALOCKER_ID_PYTHON "lock"

struct portalocker_client {
	int64_t number; /* for CLIENT KILL */
	bool is_subscribed;
	char address[128]; /* "HOST:PORT", or "PATH:0" for a unix socket */
	char name[LIMIT_NAME + 192];
	const char *lock, *id, *token; /* parts of NAME; TOKEN may be "" */
};

bool portalocker_clients_is_netflock(const char *id);
/* Read the next such connection at *AT, and advance.  False: none is left. */
bool portalocker_clients_next(const char **at, struct portalocker_client *c);

#endif
