/* SPDX-License-Identifier: MIT */
/*
 * The lock of redis-py's class Lock: a key that is named as the lock.  Nobody is
 * told when it is free.
 */
#include <string.h>

#include "lock/key/key.h"
#include "lock/snapshot.h"

/* Its own tokens are 32 hexadecimal digits, which other values may be, too. */
static bool
is_lock(const char *name, const struct snapshot_text *token)
{
	(void)name;
	return token->len == 32 &&
	       strspn(token->data, "0123456789abcdef") == 32;
}

static const struct key_kind kind = {
	.key = "", .is_lock = is_lock, .needs_match = true, .poll_ms = 100
};

const struct lock_backend lock_redis_py = {
	.name = "redis-py",
	.can = KEY_CAN | LOCK_HAS_POLLING | LOCK_HAS_NO_END,
	.kind = &kind,
	KEY_LOCK
};
