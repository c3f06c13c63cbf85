/* SPDX-License-Identifier: MIT */
/*
 * A server's reply, written as a string.  These can be nested:
 *
 *	held   'two words'   ''   a bulk string, in which "|" stands for NUL
 *	7   -1                    an integer; '7' is a string
 *	nil                       no value
 *	[ok 7 [a b]]              an array
 *
 * These take the rest of the string as it is:
 *
 *	+OK                       a status
 *	-ERR no such key          an error
 *	$any text                 a bulk string
 *	!bytes                    exactly these bytes, to violate the protocol
 */
#ifndef TESTS_NOTATION_H
#define TESTS_NOTATION_H

#include <string.h>

#include "cmocka/test.h"

#include "base/text/text.h"
#include "redis/session/reply.h"

/* Append the bytes of REPLY to OUT. */
void notation_encode(struct text *out, const char *reply);
/* REPLY as a session would return it.  The caller frees it. */
struct reply *notation_parse(const char *reply);

/* Whether the word at AT is an integer. */
static bool
notation_is_integer(const char *at)
{
	size_t sign = *at == '-', digits = strspn(at + sign, "0123456789");

	return digits > 0 && sign + digits == strcspn(at, " ]");
}

static const char *notation_put_value(struct text *out, const char *at);

/* These two append the value at AT to OUT, and return its end. */
static const char *
notation_put_array(struct text *out, const char *at)
{
	struct text elements = {};
	size_t count = 0;

	for (at++; *(at += strspn(at, " ")) != ']'; count++)
		at = notation_put_value(&elements, at);
	text_format(out, "*%zu\r\n", count);
	text_add(out, text_string(&elements), elements.len);
	text_free(&elements);
	return at + 1;
}

static const char *
notation_put_value(struct text *out, const char *at)
{
	bool quoted = *at == '\'';
	const char *word = at + quoted;
	size_t len = strcspn(word, quoted ? "'" : " ]");

	assert_true(*at != '\0');
	if (*at == '[')
		return notation_put_array(out, at);
	if (notation_is_integer(at)) {
		text_format(out, ":%.*s", (int)len, word);
	} else if (len == 3 && strncmp(at, "nil", 3) == 0) {
		text_put(out, "$-1");
	} else {
		text_format(out, "$%zu\r\n", len);
		for (size_t i = 0; i < len; i++)
			text_add(out, word[i] != '|' ? word + i : "", 1);
	}
	text_put(out, "\r\n");
	return word + len + quoted;
}

void
notation_encode(struct text *out, const char *reply)
{
	if (*reply == '!')
		text_put(out, reply + 1);
	else if (*reply == '$')
		text_format(
		    out, "$%zu\r\n%s\r\n", strlen(reply + 1), reply + 1);
	else if (*reply == '+' ||
		 (*reply == '-' && !notation_is_integer(reply)))
		text_format(out, "%s\r\n", reply);
	else
		(void)notation_put_value(out, reply + strspn(reply, " "));
}

struct reply *
notation_parse(const char *reply)
{
	struct redisReader *reader = nullptr;
	struct text bytes = {};

	notation_encode(&bytes, reply);
	struct reply *parsed = reply_parse(&reader, bytes.data, bytes.len);

	reply_forget(&reader);
	text_free(&bytes);
	assert_non_null(parsed);
	return parsed;
}

#endif
