/* SPDX-License-Identifier: MIT */
/*
 * The lock of redis-py's class Lock: a key that is named as the lock.  Nobody is
 * told when it is free.
 */
#include <string.h>

#include "lock/key/key_lock.h"

/* Its own tokens are 32 hexadecimal digits, which other values may be, too. */
static bool
is_token(const char *name, const struct snapshot_text *token)
{
	(void)name;
	return token->len == 32 &&
	       strspn(token->data, "0123456789abcdef") == 32;
}

const struct key_kind redis_py_kind = {
	.key = "", .is_token = is_token, .needs_match = true, .poll_ms = 100
};

const struct lock_backend lock_redis_py = {
	.name = "redis-py",
	.can = KEY_CAN | LOCK_HAS_POLLING | LOCK_HAS_NO_END,
	.kind = &redis_py_kind,
	KEY_LOCK
};
