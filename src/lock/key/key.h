/* SPDX-License-Identifier: MIT */
/*
 * Key locks: a string whose value is the holder's token, and which expires by
 * itself.  Several libraries lock this way, each in a dialect of its own.  The
 * quorum is redis-py's dialect on several servers.
 *
 *     key_kind.c      the dialects, and which values are tokens
 *     key_client.c    requests to one server, and their replies (lua/)
 *     key_ear.c       notifications that a key has changed
 *     key_wait.c      what a waiter reports, and when it asks again
 *     key.c           the backend for one server
 *     quorum*.c       the backend for several servers (quorum.h)
 *     key_operator.c  status, reset and listing, for both
 */
#ifndef KEY_H
#define KEY_H

#include "lock/backend.h"

struct key_kind {
	const char *key;    /* the prefix of the lock's key */
	const char *signal; /* that of a list which waiters BLPOP, or NULL */
	const char *token;  /* that of "NAME:DIGITS" in a generated token; NULL:
			       the token is the digits alone */
	/*
	 * Whether the library generates such a value for the lock NAME.  NULL:
	 * the prefix of the key shows that it is a lock.
	 */
	bool (*is_token)(const char *name, const struct snapshot_text *value);
	bool binary_tokens;  /* the library has generated such tokens */
	bool always_expires; /* so a key without an expiry is no lock */
	bool needs_match; /* any key may be a lock: a search needs a pattern */
	int64_t poll_ms;  /* how often to ask without notifications */
	const char *colon_warning; /* about a name with a colon, or NULL */
};

extern const struct key_kind key_kind_redis_py, key_kind_redilock,
    key_kind_python_redis_lock;

/*
 * Whether the key of the lock NAME, which has no expiry, plainly holds data: a
 * number, JSON, binary, or a text that is empty or longer than any token.  A
 * NUL follows the bytes of VALUE.
 */
bool key_kind_is_data(const struct key_kind *kind, const char *name,
    const struct snapshot_text *value);

extern const struct lock_operator key_operator, key_quorum_operator;

#endif
