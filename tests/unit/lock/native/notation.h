/* SPDX-License-Identifier: MIT */
/*
 * Stored texts, replies and results as strings, for the rows of a table.
 *
 * In all of them, '|' stands for NUL.  A reply is a word, a 'quoted text', an
 * integer, nil, an <ERR error>, or an [array of these].  A test describes a
 * result with print(), and then calls assert_printed().
 */
#ifndef NOTATION_H
#define NOTATION_H

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmocka/test.h"

#include "lock/snapshot.h"
#include "redis/session/reply.h"

#define NUMBER "%" PRId64
/* The arguments for "%.*s". */
#define TEXT(t) (int)(t).len, (t).at

/* The run of ann on the host webGRANTED, whose fence is the time GRANTED. */
#define RECORD(state, granted, ends, limit, notes)               \
	"2 " #state " " #granted "000 " #ends " 0 - id" #granted \
	" 30000 " #limit " 0 20 0 1 |c|ann|web" #granted "|7|job||" notes
/* The same within a reply. */
#define QUOTED(...) " '" RECORD(__VA_ARGS__) "' "

extern struct text printed;
#define print(...) text_format(&printed, __VA_ARGS__)

/* Inlining these into every test would only slow down the build. */
#define HELPER __attribute__((noinline))

HELPER void print_bytes(const char *data, size_t len);
HELPER void print_flag(bool is_set, const char *word);
/* Compare what was printed since the last call.  ROW names the case. */
HELPER void assert_printed(const char *expected, const char *row);
/* The result lasts for the next three calls. */
struct span text_of(const char *string);
/* The caller frees the result. */
struct reply *reply_of(const char *notation);

struct text printed;

void
print_bytes(const char *data, size_t len)
{
	for (size_t i = 0; i < len; i++)
		text_add(&printed, data[i] != '\0' ? data + i : "|", 1);
}

void
print_flag(bool is_set, const char *word)
{
	if (is_set)
		print(" %s", word);
}

void
assert_printed(const char *expected, const char *row)
{
	static char found[4096];

	snprintf(found, sizeof(found), "%s", text_string(&printed));
	text_free(&printed);
	if (strcmp(found, expected) != 0)
		fail_msg(
		    "%s\n   found: %s\nexpected: %s", row, found, expected);
}

struct span
text_of(const char *string)
{
	static char buffers[4][2048];
	static size_t turn;
	char *text = buffers[turn++ % COUNT(buffers)];
	size_t len = strlen(string);

	assert_true(len < sizeof(*buffers));
	for (size_t i = 0; i <= len; i++)
		text[i] = string[i] != '|' ? string[i] : '\0';
	return (struct span){ text, len };
}

static const char *encode_value(struct text *resp, const char *at);

/* These append the value at AT to RESP, and return its end. */
static const char *
encode_array(struct text *resp, const char *at)
{
	struct text elements = { 0 };
	size_t count = 0;

	for (; *(at += strspn(at, " ")) != ']'; count++)
		at = encode_value(&elements, at);
	text_format(resp, "*%zu\r\n", count);
	text_add(resp, text_string(&elements), elements.len);
	text_free(&elements);
	return at + 1;
}

static const char *
encode_value(struct text *resp, const char *at)
{
	bool quoted = *at == '\'' || *at == '<';
	const char *word = at + quoted;
	size_t len = strcspn(word, *at == '<' ? ">" : quoted ? "'" : " ]");

	assert_true(*at != '\0');
	if (*at == '[')
		return encode_array(resp, at + 1);
	if (*at == '<' || strchr("-0123456789", *at) != NULL) {
		text_format(resp, "%c%.*s", quoted ? '-' : ':', (int)len, word);
	} else if (strncmp(at, "nil", 3) == 0) {
		text_put(resp, "$-1");
	} else {
		text_format(resp, "$%zu\r\n", len);
		for (size_t i = 0; i < len; i++)
			text_add(resp, word[i] != '|' ? word + i : "", 1);
	}
	text_put(resp, "\r\n");
	return word + len + quoted;
}

struct reply *
reply_of(const char *notation)
{
	struct redisReader *reader = NULL;
	struct text resp = { 0 };
	struct reply *reply;

	(void)encode_value(&resp, notation + strspn(notation, " "));
	reply = reply_parse(&reader, resp.data, resp.len);
	reply_forget(&reader);
	text_free(&resp);
	assert_non_null(reply);
	return reply;
}

#endif
