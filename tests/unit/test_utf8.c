/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/utf8.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void
characters_are_as_wide_as_terminals_show_them(void **state)
{
	(void)state;
	assert_int_equal(utf8_columns("abc", 3), 3);
	assert_int_equal(utf8_columns("\xc3\xbc", 2), 1);		  /* u-umlaut */
	assert_int_equal(utf8_columns("u\xcc\x88", 3), 1);		  /* u, diaeresis */
	assert_int_equal(utf8_columns("\xe6\x97\xa5\xe6\x9c\xac", 6), 4); /* two of CJK */
	assert_int_equal(utf8_columns("\xf0\x9f\x94\x92", 4), 2);	  /* a lock */
	assert_int_equal(utf8_columns("\xff\xfe", 2), 2);
	assert_int_equal(utf8_columns("", 0), 0);
}

static void
nothing_is_cut_inside_a_character(void **state)
{
	const char *text = "a\xe6\x97\xa5u\xcc\x88";

	(void)state;
	assert_int_equal(utf8_fit(text, 7, 0), 0);
	assert_int_equal(utf8_fit(text, 7, 1), 1);
	assert_int_equal(utf8_fit(text, 7, 2), 1);
	assert_int_equal(utf8_fit(text, 7, 3), 4);
	/* A mark stays with what it sits on. */
	assert_int_equal(utf8_fit(text, 7, 4), 7);
	assert_int_equal(utf8_fit(text, 7, 99), 7);
}

static void
what_is_not_well_formed_is_no_character(void **state)
{
	static const char *const bad[] = { "\x80", "\xc0\x80", "\xc1\xbf",
		"\xe0\x80\x80", "\xed\xa0\x80", "\xf0\x80\x80\x80",
		"\xf4\x90\x80\x80", "\xf5\x80\x80\x80", "\xff", "\xe2\x82" };
	uint32_t c;

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		assert_int_equal(utf8_decode(bad[i], strlen(bad[i]), &c), 0);
	assert_int_equal(utf8_decode("\xf4\x8f\xbf\xbf", 4, &c), 4);
	assert_int_equal(c, 0x10ffff);
}

/* ------------------------------------------------------------------ */
/* Escaping. */

struct row {
	const char *raw;
	const char *escaped;
};

static void
check_rows(const struct row *rows, size_t count)
{
	char text[256];
	size_t len;

	for (size_t i = 0; i < count; i++) {
		len = utf8_escape(
		    text, sizeof(text), rows[i].raw, strlen(rows[i].raw));
		assert_string_equal(text, rows[i].escaped);
		assert_int_equal(len, strlen(rows[i].escaped));
	}
}

static void
text_that_can_be_read_stays_as_it_is(void **state)
{
	static const char *const texts[] = {
		"", "report:daily", " !\"#$%&'()*+,-./09:;<=>?@AZ[]^_`az{|}~",
		"gr\xc3\xbcn", "\xc2\xa0",	    /* U+00A0 */
		"\xdf\xbf",			    /* U+07FF */
		"\xe0\xa0\x80",			    /* U+0800 */
		"\xe2\x82\xac",			    /* U+20AC */
		"\xed\x9f\xbf",			    /* U+D7FF */
		"\xee\x80\x80",			    /* U+E000 */
		"\xef\xbf\xbd",			    /* U+FFFD */
		"\xf0\x90\x80\x80",		    /* U+10000 */
		"\xf4\x8f\xbf\xbf",		    /* U+10FFFF */
		"\xd7\xa9\xd7\x9c\xd7\x95\xd7\x9d", /* Hebrew */
	};
	struct row row;

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		row.raw = row.escaped = texts[i];
		check_rows(&row, 1);
	}
}

static void
what_could_fool_a_terminal_is_escaped(void **state)
{
	static const struct row rows[] = {
		{ "a\nb\tc\rd", "a\\x0ab\\x09c\\x0dd" },
		{ "\x01\x1f\x7f", "\\x01\\x1f\\x7f" },
		{ "\x1b[31mred", "\\x1b[31mred" },
		{ "back\\slash", "back\\\\slash" },
		{ "\\x41", "\\\\x41" },
		/* C1: U+0080, U+009B is CSI to some terminals */
		{ "\xc2\x80", "\\xc2\\x80" },
		{ "\xc2\x9b"
		  "31m",
		    "\\xc2\\x9b31m" },
		{ "\xc2\x9f", "\\xc2\\x9f" },
		/* bidi */
		{ "\xd8\x9c", "\\xd8\\x9c" },
		{ "\xe2\x80\x8e", "\\xe2\\x80\\x8e" },
		{ "\xe2\x80\x8f", "\\xe2\\x80\\x8f" },
		{ "\xe2\x80\xaa", "\\xe2\\x80\\xaa" },
		{ "x\xe2\x80\xaegnp", "x\\xe2\\x80\\xaegnp" },
		{ "\xe2\x81\xa6", "\\xe2\\x81\\xa6" },
		{ "\xe2\x81\xa9", "\\xe2\\x81\\xa9" },
		/* line and paragraph separator, BOM, tags */
		{ "\xe2\x80\xa8", "\\xe2\\x80\\xa8" },
		{ "\xe2\x80\xa9", "\\xe2\\x80\\xa9" },
		{ "\xef\xbb\xbf", "\\xef\\xbb\\xbf" },
		{ "\xf3\xa0\x81\x81", "\\xf3\\xa0\\x81\\x81" },
	};

	(void)state;
	check_rows(rows, sizeof(rows) / sizeof(rows[0]));
}

static void
bytes_that_are_no_utf_8_are_escaped(void **state)
{
	static const struct row rows[] = {
		{ "\x80", "\\x80" },
		{ "\xbf"
		  "a",
		    "\\xbfa" },
		{ "\xff\xfe", "\\xff\\xfe" },
		/* overlong */
		{ "\xc0\x80", "\\xc0\\x80" },
		{ "\xc1\xbf", "\\xc1\\xbf" },
		{ "\xe0\x9f\xbf", "\\xe0\\x9f\\xbf" },
		{ "\xf0\x8f\xbf\xbf", "\\xf0\\x8f\\xbf\\xbf" },
		/* surrogates, too large */
		{ "\xed\xa0\x80", "\\xed\\xa0\\x80" },
		{ "\xed\xbf\xbf", "\\xed\\xbf\\xbf" },
		{ "\xf4\x90\x80\x80", "\\xf4\\x90\\x80\\x80" },
		{ "\xf5\x80\x80\x80", "\\xf5\\x80\\x80\\x80" },
		/* cut short: at the end, by a letter, by another character */
		{ "\xc3", "\\xc3" },
		{ "\xe2\x82", "\\xe2\\x82" },
		{ "\xf0\x9f\x94", "\\xf0\\x9f\\x94" },
		{ "\xe2\x82z", "\\xe2\\x82z" },
		{ "\xe2\xc3\xbc", "\\xe2\xc3\xbc" },
	};

	(void)state;
	check_rows(rows, sizeof(rows) / sizeof(rows[0]));
}

static void
a_nul_in_the_middle_is_one_more_control_character(void **state)
{
	char text[16];

	(void)state;
	assert_int_equal(utf8_escape(text, sizeof(text), "a\0b", 3), 6);
	assert_string_equal(text, "a\\x00b");
}

static void
nothing_is_cut_in_two_when_room_runs_out(void **state)
{
	static const char raw[] = "a\xe2\x82\xac\x1b\\b";
	/* what fits in 0, 1, ... bytes behind which NUL has its place */
	static const char *const want[] = { "", "a", "a", "a", "a\xe2\x82\xac",
		"a\xe2\x82\xac", "a\xe2\x82\xac", "a\xe2\x82\xac",
		"a\xe2\x82\xac\\x1b", "a\xe2\x82\xac\\x1b",
		"a\xe2\x82\xac\\x1b\\\\", "a\xe2\x82\xac\\x1b\\\\b",
		"a\xe2\x82\xac\\x1b\\\\b" };
	char text[16];

	(void)state;
	for (size_t i = 0; i < sizeof(want) / sizeof(want[0]); i++) {
		memset(text, '#', sizeof(text));
		assert_int_equal(
		    utf8_escape(text, i + 1, raw, sizeof(raw) - 1),
		    strlen(want[i]));
		assert_string_equal(text, want[i]);
		assert_int_equal(text[i + 1], '#');
	}
	memset(text, '#', sizeof(text));
	assert_int_equal(utf8_escape(text, 0, raw, 3), 0);
	assert_int_equal(text[0], '#');
}

/* Whatever comes in: printable ASCII or long characters come out. */
static void
no_bytes_at_all_get_a_control_character_through(void **state)
{
	char raw[24], text[4 * sizeof(raw) + 1];
	size_t len, i;

	(void)state;
	srandom(1);
	for (int round = 0; round < 100000; round++) {
		for (i = 0; i < sizeof(raw); i++)
			raw[i] = (char)(random() >> 7);
		len = utf8_escape(text, sizeof(text), raw, sizeof(raw));
		assert_int_equal(len, strlen(text));
		assert_true(len >= sizeof(raw));
		for (i = 0; i < len; i++) {
			unsigned char c = (unsigned char)text[i];

			assert_true(c >= 0x20 && c != 0x7f);
			if (c == 0xc2) /* no C1 */
				assert_true((unsigned char)text[i + 1] > 0x9f);
		}
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(characters_are_as_wide_as_terminals_show_them),
		cmocka_unit_test(nothing_is_cut_inside_a_character),
		cmocka_unit_test(what_is_not_well_formed_is_no_character),
		cmocka_unit_test(text_that_can_be_read_stays_as_it_is),
		cmocka_unit_test(what_could_fool_a_terminal_is_escaped),
		cmocka_unit_test(bytes_that_are_no_utf_8_are_escaped),
		cmocka_unit_test(
		    a_nul_in_the_middle_is_one_more_control_character),
		cmocka_unit_test(nothing_is_cut_in_two_when_room_runs_out),
		cmocka_unit_test(
		    no_bytes_at_all_get_a_control_character_through),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
