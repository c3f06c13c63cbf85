/* SPDX-License-Identifier: MIT */
/*
 * Key locks: a string whose value is the holder's token, and which expires by
 * itself.  Several libraries lock this way, each in a dialect of its own.  The
 * quorum is redis-py's dialect on several servers.
 *
 *     key_kind.c          the dialects, and which values are tokens
 *     key_client.c        requests to one server, and their replies (lua/)
 *     key_subscription.c  notifications that a key has changed
 *     key_wait.c          what a waiter reports, and when it asks again
 *     key.c               the backend for one server
 *     quorum*.c           the backend for several servers (quorum.h)
 *     key_operator.c      status, reset and listing, for both
 *     key_peek.c          a look at the keys of several protocols, for a hint
 */
#ifndef KEY_H
#define KEY_H

#include "lock/backend.h"

struct key_kind {
	const char *key;    /* the prefix of the lock's key */
	const char *signal; /* that of a list which waiters BLPOP, or NULL */
	const char *token;  /* that of "NAME:DIGITS" in a generated token; NULL:
			       the token is the digits alone */
	/* Whether the library or netflock generates this for the lock NAME. */
	bool (*is_token)(const char *name, const struct span *value);
	bool always_expires; /* so a key without an expiry is no lock */
	bool needs_match; /* any key may be a lock: a search needs a pattern */
	int64_t poll_ms;  /* how often to ask without notifications */
	const char *colon_warning; /* about a name with a colon, or NULL */
};

extern const struct key_kind key_kind_redis_py, key_kind_redilock,
    key_kind_python_redis_lock;

/*
 * Whether the VALUE of the lock NAME looks like data, and so is never printed:
 * JSON, binary, empty, longer than any token, a record of the protocol netflock,
 * or a number unless it EXPIRES.  A NUL follows its bytes.
 */
bool key_kind_is_data(const struct key_kind *kind, const char *name,
    const struct span *value, bool expires);
/*
 * Whether the protocol netflock has such a KEY.  Under another --prefix, this
 * finds only the keys whose values could pass for tokens.
 */
bool key_is_native(const char *key);

extern const struct lock_operator key_operator, key_quorum_operator;

#endif
