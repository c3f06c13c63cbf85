/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/json.h"
#include "base/text/utf8.h"

#define JSON_VALUE_MAX 4096
#define BLANKS " \t\r\n"

static const char *
skip(const char *at, const char *bytes)
{
	return at + strspn(at, bytes);
}

/* The UTF-16 code unit that "\uXXXX" at AT stands for, or -1. */
static long
code_unit(const char *at)
{
	char digits[5] = "";

	if (strncmp(at, "\\u", 2) != 0 ||
	    strspn(at + 2, "0123456789abcdefABCDEF") < 4)
		return -1;
	memcpy(digits, at + 2, 4);
	return strtol(digits, NULL, 16);
}

/* Decode the escape at *AT, and advance behind it.  Returns the character. */
static uint32_t
read_escape(const char **at)
{
	static const char letters[] = "bfnrt";
	const char *letter = strchr(letters, (*at)[1]);
	long high = code_unit(*at), low;

	if (high == -1) {
		*at += 2;
		return (unsigned char)(letter != NULL
					   ? "\b\f\n\r\t"[letter - letters]
					   : (*at)[-1]);
	}
	*at += 6;
	low = code_unit(*at);
	if (high >> 10 != 0x36 || low >> 10 != 0x37)
		return high == 0 || high >> 11 == 0x1b ? 0xfffd
						       : (uint32_t)high;
	*at += 6;
	return (uint32_t)(0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff));
}

/*
 * Decode the string at AT into DST, which stays empty if it is too small.
 * Returns what follows the string, or NULL.
 */
static const char *
read_string(const char *at, char *dst, size_t size)
{
	size_t n = 0;

	if (*at++ != '"')
		return NULL;
	while (*at != '"') {
		char bytes[4] = { *at };
		size_t len = 1;

		if (*at == '\0' || (*at == '\\' && at[1] == '\0'))
			return NULL;
		if (*at == '\\')
			len = utf8_encode(bytes, read_escape(&at));
		else
			at++;
		if (n + len < size)
			memcpy(dst + n, bytes, len);
		n += len;
	}
	dst[n < size ? n : 0] = '\0';
	return at + 1;
}

/* A number, or a word as "true". */
static const char *
read_word(const char *at, char *dst, size_t size)
{
	size_t n = strspn(at, "+-.0123456789abcdefghijklmnopqrstuvwxyzE");

	snprintf(dst, size, "%.*s", n < size ? (int)n : 0, at);
	return n > 0 ? at + n : NULL;
}

static const char *
read_member(const char *at, const struct json_member *members)
{
	char key[32], value[JSON_VALUE_MAX];
	bool quoted;

	at = read_string(skip(at, BLANKS), key, sizeof(key));
	if (at == NULL || *(at = skip(at, BLANKS)) != ':')
		return NULL;
	at = skip(at + 1, BLANKS);
	quoted = *at == '"';
	at = quoted ? read_string(at, value, sizeof(value))
		    : read_word(at, value, sizeof(value));
	for (; at != NULL && members->key != NULL; members++)
		if (strcmp(members->key, key) == 0 &&
		    (members->type != JSON_BARE) == quoted &&
		    (members->type == JSON_PROSE ||
			strlen(value) < members->size))
			snprintf(members->value, members->size, "%s", value);
	return at != NULL ? skip(at, BLANKS) : NULL;
}

bool
json_read_object(const char *text, const struct json_member *members)
{
	const char *at = skip(text, BLANKS);

	for (const struct json_member *m = members; m->key != NULL; m++)
		m->value[0] = '\0';
	if (*at != '{')
		return false;
	do
		at = read_member(at + 1, members);
	while (at != NULL && *at == ',');
	return at != NULL && *at == '}' && *skip(at + 1, BLANKS) == '\0';
}
