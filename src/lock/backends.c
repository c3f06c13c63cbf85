/* SPDX-License-Identifier: MIT */
#include "lock/backend.h"

#include <stddef.h>

/* Nobody else needs to know them by name. */
extern const struct lock_backend lock_python_redis_lock, lock_redilock;

const struct lock_backend *const lock_backends[] = {
	&lock_netflock,
	&lock_python_redis_lock,
	&lock_redis_py,
	&lock_redilock,
	&lock_portalocker,
	NULL,
};
