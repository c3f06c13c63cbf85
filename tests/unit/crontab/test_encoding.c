/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
#include "crontab/mail/encoding.h"

#include <string.h>

#include "cmocka/test.h"

#define X4(s) s s s s
#define LONG_BASE64 X4(X4("YWJjZGVm"))
#define LONG_TEXT X4(X4("abcdef"))

static void
assert_decodes(enum encoding e, const char *encoded, const char *decoded)
{
	struct encoding_decoder d = { .encoding = e };
	struct text out = {};

	encoding_decode(&d, &out, span_of(encoded));
	encoding_flush(&d, &out);
	assert_string_equal(text_string(&out), decoded);
	text_free(&out);
	text_free(&d.pending);
}

TEST(an_encoding_is_known_in_any_spelling)
{
	static const struct {
		const char *value;
		enum encoding encoding;
	} rows[] = {
		{ "Base64", ENCODING_BASE64 },
		{ " \"BASE64\"\r", ENCODING_BASE64 },
		{ "base64(report)", ENCODING_BASE64 },
		{ "Quoted-Printable ", ENCODING_QUOTED },
		{ "base64url", ENCODING_NONE },
		{ "8bit", ENCODING_NONE },
		{ nullptr, ENCODING_NONE },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		assert_int_equal(
		    encoding_parse(rows[i].value), rows[i].encoding);
}

TEST(valid_text_is_decoded_and_an_error_message_is_kept)
{
	static const struct {
		enum encoding encoding;
		const char *encoded, *decoded;
	} rows[] = {
		{ ENCODING_BASE64, "YWJ\r\njZA==\n\nZWY=Zw", "abcdefg" },
		{ ENCODING_BASE64, "no: a\nYQo=\nno: b", "no: a\na\nno: b" },
		{ ENCODING_BASE64, LONG_BASE64 "sh: no", LONG_TEXT "sh: no" },
		{ ENCODING_BASE64, LONG_BASE64 "Cg==error: no",
		    LONG_TEXT "\nerror: no" },
		{ ENCODING_BASE64, "  YWJj\n\tZA==\n", "abcd" },
		{ ENCODING_BASE64, X4(X4("YWJj")) " ZA==\n",
		    X4(X4("abc")) "d" },
		{ ENCODING_QUOTED, "=C3=a4=\nb= \r\nc\r\nd=", "äbc\nd" },
		{ ENCODING_QUOTED, "a=x =4\n=4", "a=x =4\n=4" },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		assert_decodes(
		    rows[i].encoding, rows[i].encoded, rows[i].decoded);
}

TEST(a_long_line_is_not_cut_within_an_escape)
{
	for (size_t shift = 0; shift < 3; shift++) {
		struct text encoded = {}, decoded = {};

		text_pad(&encoded, shift);
		text_pad(&decoded, shift);
		for (int i = 0; i < 5000; i++) {
			text_put(&encoded, "=3D");
			text_put(&decoded, "=");
		}
		assert_decodes(ENCODING_QUOTED, encoded.data, decoded.data);
		text_free(&encoded);
		text_free(&decoded);
	}
}

TEST(base64_is_padded_and_has_lines_of_76_digits)
{
	static const struct {
		const char *body, *encoded;
	} rows[] = {
		{ "a", "YQ==\n" },
		{ "\xff\xfe", "//4=\n" },
		{ X4("abcabcabcabc") "abcabcabcd",
		    X4("YWJjYWJjYWJjYWJj") "YWJjYWJjYWJj\nZA==\n" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct span rest = span_of(rows[i].body);
		char all[200] = "";

		encoding_encode(ENCODING_BASE64, all, sizeof(all), &rest);
		assert_string_equal(all, rows[i].encoded);
	}
}

RUN_TESTS()
