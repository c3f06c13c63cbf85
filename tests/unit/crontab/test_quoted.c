/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/* The encoding of the body of a mail. */
#include "crontab/mail/quoted.h"

#include <string.h>

#include "cmocka/test.h"

#define X8 "xxxxxxxx"
#define X72 X8 X8 X8 X8 X8 X8 X8 X8 X8

TEST(encoded_lines_are_short_and_printable_and_end_without_a_blank)
{
	static const struct {
		const char *body, *encoded;
	} rows[] = {
		{ .body = "", .encoded = "" },
		{ .body = "a b\t!~\n\n.\n", .encoded = "a b\t!~\n\n.\n" },
		{ .body = "=ä\x1f\x7f\r\n", .encoded = "=3D=C3=A4=1F=7F=0D\n" },
		{ .body = "a  \nb\t\n", .encoded = "a =20\nb=09\n" },
		{ .body = "a ", .encoded = "a =\n" },
		{ .body = X72 "abc\n", .encoded = X72 "abc\n" },
		{ .body = X72 "abcd\n", .encoded = X72 "abc=\nd\n" },
		{ .body = X72 "=a\n", .encoded = X72 "=3D=\na\n" },
		{ .body = X72 "a=\n", .encoded = X72 "a=\n=3D\n" },
		{ .body = X72 "a \n", .encoded = X72 "a=\n=20\n" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct span rest = span_of(rows[i].body);
		char all[200] = "", line[77];
		size_t len;

		assert_int_equal(quoted_length(rest), strlen(rows[i].encoded));
		while ((len = quoted_encode(line, sizeof(line), &rest)) > 0)
			memcpy(strchr(all, '\0'), line, len);
		assert_string_equal(all, rows[i].encoded);
	}
}

TEST(a_carriage_return_is_valid_8bit_only_before_a_newline)
{
	assert_false(quoted_is_needed((struct span){ "a\r\n", 3 }));
	assert_true(quoted_is_needed((struct span){ "a\r\n", 2 }));
	assert_true(quoted_is_needed(span_of("a\r\r\n")));
}

RUN_TESTS()
