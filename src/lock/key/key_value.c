/* SPDX-License-Identifier: MIT */
#include "lock/key/key_value.h"

#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"

#define BLANKS " \t\r\n"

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
key_value_is_data(const struct key_kind *kind, const char *name,
    const struct snapshot_text *value)
{
	if (kind->always_expires || value->len == 0 || value->len >= TOKEN_ROOM)
		return true;
	if (kind->is_token != NULL && kind->is_token(name, value))
		return false;
	if (is_binary(value))
		return value->len != kind->binary_token;
	return is_number(value->data) || is_json(value->data);
}
