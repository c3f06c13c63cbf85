/* SPDX-License-Identifier: MIT */
/*
 * The lock of python-redis-lock: a key with the token, and a list into which
 * whoever gives the lock back puts one element, for one of those who wait.
 */
#include "lock/key/key_lock.h"

static const struct key_kind kind = {
	.key = "lock:", .signal = "lock-signal:", .poll_ms = 100,
	.binary_token = 16 /* older versions do not encode their random id */
};

const struct lock_backend lock_python_redis_lock = {
	.name = "python-redis-lock",
	.can = KEY_CAN | LOCK_HAS_SIGNAL | LOCK_HAS_NO_END,
	.kind = &kind,
	KEY_LOCK
};
