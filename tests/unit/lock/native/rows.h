/* SPDX-License-Identifier: MIT */
/*
 * Stored texts and results as strings, for the rows of a table.
 *
 * In both, '|' stands for NUL.  A test describes a result with print(), and
 * then calls assert_printed().
 */
#ifndef ROWS_H
#define ROWS_H

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmocka/notation.h"

#include "lock/snapshot.h"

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

#endif
