/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "lock/key/key.h"

#define REDILOCK_TOKEN "_LOCK:"
#define BLANKS " \t\r\n"

/* redis-py's class Lock: the key is the name, and a token is 32 hex digits. */
static bool
is_redis_py_token(const char *name, const struct snapshot_text *value)
{
	(void)name;
	return value->len == 32 &&
	       strspn(value->data, "0123456789abcdef") == 32;
}

const struct key_kind key_kind_redis_py = { .key = "",
	.is_token = is_redis_py_token,
	.needs_match = true,
	.poll_ms = 100 };

/* python-redilock: the same, but it unlocks by the name in the token. */
static bool
is_redilock_token(const char *name, const struct snapshot_text *value)
{
	char start[TOKEN_ROOM];
	int len = snprintf(start, sizeof(start), REDILOCK_TOKEN "%s:", name);

	return value->len == (size_t)len + TOKEN_SIZE - 1 &&
	       memcmp(value->data, start, (size_t)len) == 0;
}

const struct key_kind key_kind_redilock = { .key = "",
	.token = REDILOCK_TOKEN,
	.is_token = is_redilock_token,
	.always_expires = true,
	.poll_ms = 250,
	.colon_warning =
	    "python-redilock cannot unlock a name with a colon: "
	    "Python programs keep this lock until its lease ends" };

/* python-redis-lock.  Its older versions do not encode their random id. */
const struct key_kind key_kind_python_redis_lock = { .key = "lock:",
	.signal = "lock-signal:",
	.binary_tokens = true,
	.poll_ms = 100 };

static bool
is_binary(const struct snapshot_text *value)
{
	uint32_t character;

	for (size_t at = 0, len; at < value->len; at += len) {
		len =
		    utf8_decode(value->data + at, value->len - at, &character);
		if (len == 0 || character < ' ' || character == 0x7f)
			return true;
	}
	return false;
}

/* strtod() alone would accept hexadecimal, "inf" and "nan" too. */
static bool
is_number(const char *text)
{
	char *end;

	(void)strtod(text, &end);
	return end != text && end[strspn(end, BLANKS)] == '\0' &&
	       text[strspn(text, BLANKS "+-.0123456789eE")] == '\0';
}

/* Only the outermost characters count: "{app}web1" is a token. */
static bool
is_json(const char *text)
{
	const char *first = text + strspn(text, BLANKS);
	const char *last = first + strlen(first);

	while (last > first && strchr(BLANKS, *last) != NULL)
		last--;
	return (*first == '{' && *last == '}') ||
	       (*first == '[' && *last == ']') ||
	       (*first == '"' && *last == '"') || strcmp(text, "true") == 0 ||
	       strcmp(text, "false") == 0 || strcmp(text, "null") == 0;
}

bool
key_kind_is_data(const struct key_kind *kind, const char *name,
    const struct snapshot_text *value)
{
	if (kind->always_expires || value->len == 0 || value->len >= TOKEN_ROOM)
		return true;
	if (kind->is_token != NULL && kind->is_token(name, value))
		return false;
	if (is_binary(value))
		return !kind->binary_tokens;
	return is_number(value->data) || is_json(value->data);
}
