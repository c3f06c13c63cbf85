/* SPDX-License-Identifier: MIT */
/*
 * Key locks: a string whose value is the holder's token, and which expires by
 * itself.  Several libraries lock this way.  Each has a dialect, a struct
 * key_kind in a file of its own.  The quorum is redis-py's on several servers.
 *
 *     key_client.c    requests to one server, and their replies (lua/)
 *     key_value.c     which values are data, and not tokens
 *     key_ear.c       notifications that a key has changed
 *     key_wait.c      what a waiter reports, and when it asks again
 *     key.c           the backend for one server (key_lock.h)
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
	size_t binary_token; /* length of generated binary tokens; 0: none */
	bool always_expires; /* so a key without an expiry is no lock */
	bool needs_match; /* any key may be a lock: a search needs a pattern */
	int64_t poll_ms;  /* how often to ask without notifications */
	/* What Python programs cannot do with the lock NAME, or NULL. */
	const char *(*warning)(const char *name);
};

extern const struct key_kind redis_py_kind;
extern const struct lock_operator key_operator, key_quorum_operator;

#endif
