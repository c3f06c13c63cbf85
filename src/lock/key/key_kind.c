/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "base/text/span.h"
#include "base/text/utf8.h"
#include "lock/key/key.h"

#define REDILOCK_TOKEN "_LOCK:"
#define NATIVE_KEY "netflock:{"

/* redis-py's class Lock: the key is the name, and a token is 32 hex digits. */
static bool
is_redis_py_token(const char *name, const struct span *value)
{
	(void)name;
	return value->len == 32 && strspn(value->at, "0123456789abcdef") == 32;
}

const struct key_kind key_kind_redis_py = { .key = "",
	.is_token = is_redis_py_token,
	.needs_match = true,
	.poll_ms = 100 };

/* python-redilock: the same, but it unlocks by the name in the token. */
static bool
is_redilock_token(const char *name, const struct span *value)
{
	char start[TOKEN_ROOM];
	int len = snprintf(start, sizeof(start), REDILOCK_TOKEN "%s:", name);

	return value->len == (size_t)len + TOKEN_SIZE - 1 &&
	       memcmp(value->at, start, (size_t)len) == 0;
}

const struct key_kind key_kind_redilock = { .key = "",
	.token = REDILOCK_TOKEN,
	.is_token = is_redilock_token,
	.always_expires = true,
	.poll_ms = 250,
	.colon_warning =
	    "python-redilock cannot unlock a name with a colon: "
	    "Python programs keep this lock until its lease ends" };

static bool
is_binary(const struct span *value)
{
	uint32_t character;

	for (size_t at = 0, len; at < value->len; at += len) {
		len = utf8_decode(value->at + at, value->len - at, &character);
		if (len == 0 || character < ' ' || character == 0x7f)
			return true;
	}
	return false;
}

/* python-redis-lock: 18 bytes in base64, or in older versions 16 raw ones. */
static bool
is_python_redis_lock_token(const char *name, const struct span *value)
{
	bool is_base64 = span_only(*value, "+/") && !is_binary(value);

	return (value->len == 24 && is_base64) ||
	       (value->len == 16 && is_binary(value)) ||
	       is_redis_py_token(name, value);
}

const struct key_kind key_kind_python_redis_lock = { .key = "lock:",
	.signal = "lock-signal:",
	.is_token = is_python_redis_lock_token,
	.poll_ms = 100 };

/* Of the protocol netflock.  That of a shared lock is plain text. */
static bool
is_record(const char *text)
{
	int end = 0;

	(void)sscanf(text, "2 %*[a-z] %*[0-9] %*[0-9.] %*[0-9.] %n", &end);
	return end > 0;
}

bool
key_kind_is_data(const struct key_kind *kind, const char *name,
    const struct span *value, bool expires)
{
	const char *text = value->at;
	bool is_number = text[strspn(text, "+-.0123456789")] == '\0';
	bool is_json = text[0] == '[' || strchr(text, '"') != NULL;

	if (kind->is_token(name, value))
		return false;
	if (!expires && (is_number || kind->always_expires))
		return true;
	return is_json || is_binary(value) || is_record(text) ||
	       value->len == 0 || value->len >= TOKEN_ROOM;
}

bool
key_is_native(const char *key)
{
	return strncmp(key, NATIVE_KEY, strlen(NATIVE_KEY)) == 0 ||
	       strstr(key, "}:freed:") != NULL || strstr(key, "}:home") != NULL;
}
