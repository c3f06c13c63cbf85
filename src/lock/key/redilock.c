/* SPDX-License-Identifier: MIT */
/*
 * The lock of python-redilock: as that of redis-py (redis_py.c), but its token
 * tells the name, by which a Python program unlocks it.  Every lock has an end.
 */
#include <stdio.h>
#include <string.h>

#include "lock/key/key_lock.h"

#define TOKEN "_LOCK:"

static bool
is_token(const char *name, const struct snapshot_text *token)
{
	char start[TOKEN_ROOM];
	int len = snprintf(start, sizeof(start), TOKEN "%s:", name);

	return token->len == (size_t)len + TOKEN_SIZE - 1 &&
	       memcmp(token->data, start, (size_t)len) == 0;
}

/* They take the name out of the token, up to the first colon. */
static const char *
warning(const char *name)
{
	return strchr(name, ':') == NULL ? NULL
	    : "python-redilock cannot unlock a name with a colon: Python "
	      "programs keep this lock until its lease ends";
}

static const struct key_kind kind = { .key = "",
	.token = TOKEN,
	.is_token = is_token,
	.always_expires = true,
	.poll_ms = 250,
	.warning = warning };

const struct lock_backend lock_redilock = {
	.name = "redilock",
	.can = KEY_CAN | LOCK_HAS_POLLING,
	.kind = &kind,
	KEY_LOCK
};
