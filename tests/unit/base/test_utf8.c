/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/text/utf8.h"

#include <stdlib.h>
#include <string.h>

#include "cmocka/test.h"

TEST(characters_are_as_wide_as_terminals_show_them)
{
	assert_int_equal(utf8_columns("abc", 3), 3);
	assert_int_equal(utf8_columns("\xc3\xbc", 2), 1);		  /* u-umlaut */
	assert_int_equal(utf8_columns("u\xcc\x88", 3), 1);		  /* u, diaeresis */
	assert_int_equal(utf8_columns("\xe6\x97\xa5\xe6\x9c\xac", 6), 4); /* two of CJK */
	assert_int_equal(utf8_columns("\xf0\x9f\x94\x92", 4), 2);	  /* a lock */
	assert_int_equal(utf8_columns("\xff\xfe", 2), 2);
	assert_int_equal(utf8_columns("", 0), 0);
}

TEST(nothing_is_cut_inside_a_character)
{
	const char *text = "a\xe6\x97\xa5u\xcc\x88";

	assert_int_equal(utf8_fit(text, 7, 0), 0);
	assert_int_equal(utf8_fit(text, 7, 1), 1);
	assert_int_equal(utf8_fit(text, 7, 2), 1);
	assert_int_equal(utf8_fit(text, 7, 3), 4);
	/* A mark stays with what it sits on. */
	assert_int_equal(utf8_fit(text, 7, 4), 7);
	assert_int_equal(utf8_fit(text, 7, 99), 7);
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

TEST(text_that_can_be_read_stays_as_it_is)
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

	for (size_t i = 0; i < COUNT(texts); i++) {
		row.raw = row.escaped = texts[i];
		check_rows(&row, 1);
	}
}

TEST(what_could_fool_a_terminal_is_escaped)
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
		/* Bidi and a tag; all hidden characters are listed below. */
		{ "x\xe2\x80\xaegnp", "x\\xe2\\x80\\xaegnp" },
		{ "\xf3\xa0\x81\x81", "\\xf3\\xa0\\x81\\x81" },
	};

	check_rows(rows, COUNT(rows));
}

TEST(bytes_that_are_no_utf_8_are_escaped)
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

	check_rows(rows, COUNT(rows));
}

TEST(a_nul_in_the_middle_is_one_more_control_character)
{
	char text[16];

	assert_int_equal(utf8_escape(text, sizeof(text), "a\0b", 3), 6);
	assert_string_equal(text, "a\\x00b");
}

TEST(nothing_is_cut_in_two_when_room_runs_out)
{
	static const char raw[] = "a\xe2\x82\xac\x1b\\b";
	/* what fits in 0, 1, ... bytes behind which NUL has its place */
	static const char *const want[] = { "", "a", "a", "a", "a\xe2\x82\xac",
		"a\xe2\x82\xac", "a\xe2\x82\xac", "a\xe2\x82\xac",
		"a\xe2\x82\xac\\x1b", "a\xe2\x82\xac\\x1b",
		"a\xe2\x82\xac\\x1b\\\\", "a\xe2\x82\xac\\x1b\\\\b",
		"a\xe2\x82\xac\\x1b\\\\b" };
	char text[16];

	for (size_t i = 0; i < COUNT(want); i++) {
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

/* ------------------------------------------------------------------ */
/* Classes of characters. */

TEST(every_character_is_encoded_in_its_shortest_form)
{
	for (uint32_t c = 0; c <= 0x10ffff; c += c < 0x10100 ? 1 : 0xff) {
		size_t want = 1U + (c >= 0x80) + (c >= 0x800) + (c >= 0x10000);
		bool is_surrogate = c >= 0xd800 && c <= 0xdfff;
		uint32_t decoded = c;
		char bytes[4];

		assert_int_equal(utf8_encode(bytes, c), want);
		assert_int_equal(utf8_decode(bytes, want, &decoded),
		    is_surrogate ? 0 : want);
		assert_int_equal(decoded, c);
		assert_int_equal(utf8_is_valid(bytes, want), !is_surrogate);
		assert_int_equal(utf8_is_valid(bytes, want - 1), want == 1);
	}
	assert_false(utf8_is_valid("a\xc3\xbc\xff", 4));
}

/* Each pair in ENDS is the first and last character of a run with PROPERTY. */
static void
check_runs(bool (*property)(uint32_t), const uint32_t *ends, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		uint32_t outside = i % 2 == 0 ? ends[i] - 1 : ends[i] + 1;

		if (!property(ends[i]) || property(outside))
			fail_msg("U+%04X\n", (unsigned)ends[i]);
	}
}

#define CHECK_RUNS(property, ends) \
	check_runs(property, ends, sizeof(ends) / sizeof(*(ends)))

static bool
is_space(uint32_t c)
{
	char text[5] = "";
	size_t len = utf8_encode(text, c);

	return utf8_spaces(text) == len;
}

TEST(controls_and_invisible_formatting_are_hidden_but_not_their_neighbours)
{
	static const uint32_t ends[] = { 0, 0x1f, 0x7f, 0x9f, 0x61c, 0x61c,
		0x200e, 0x200f, 0x2028, 0x202e, 0x2066, 0x206f, 0xfeff, 0xfeff,
		0xfff9, 0xfffb, 0xe0000, 0xe007f };

	CHECK_RUNS(utf8_hidden, ends);
}

TEST(spaces_include_the_invisible_ones_but_no_line_ends)
{
	static const uint32_t ends[] = { '\t', '\t', '\v', '\f', ' ', ' ', 0xa0,
		0xa0, 0x2000, 0x200b, 0x202f, 0x202f, 0x205f, 0x2060, 0x3000,
		0x3000, 0xfeff, 0xfeff };

	CHECK_RUNS(is_space, ends);
	assert_int_equal(utf8_spaces(" \xc2\xa0\t" UTF8_BOM "x "), 7);
	assert_int_equal(utf8_spaces(" \xe2\x80"), 1);
	assert_int_equal(utf8_spaces(""), 0);
}

TEST(the_width_of_a_character_does_not_depend_on_the_locale)
{
	static const struct {
		uint32_t character;
		size_t columns;
	} rows[] = {
		{ .character = 0x001b, .columns = 1 },	 /* a control */
		{ .character = 0x009b, .columns = 1 },	 /* a C1 control */
		{ .character = 0x0300, .columns = 0 },	 /* grave accent */
		{ .character = 0x05c1, .columns = 0 },	 /* Hebrew shin dot */
		{ .character = 0x0bcd, .columns = 0 },	 /* Tamil virama */
		{ .character = 0x1161, .columns = 0 },	 /* Hangul vowel */
		{ .character = 0x200d, .columns = 0 },	 /* zero-width joiner */
		{ .character = 0x2026, .columns = 1 },	 /* ellipsis */
		{ .character = 0x2705, .columns = 2 },	 /* check mark button */
		{ .character = 0x274c, .columns = 2 },	 /* cross mark */
		{ .character = 0x2b50, .columns = 2 },	 /* star */
		{ .character = 0xac00, .columns = 2 },	 /* Hangul syllable */
		{ .character = 0xfe0f, .columns = 0 },	 /* emoji selector */
		{ .character = 0xff21, .columns = 2 },	 /* fullwidth A */
		{ .character = 0xff71, .columns = 1 },	 /* halfwidth katakana */
		{ .character = 0x1f321, .columns = 1 },	 /* thermometer */
		{ .character = 0x20000, .columns = 2 },	 /* CJK extension B */
		{ .character = 0x50000, .columns = 1 },	 /* unassigned */
		{ .character = 0x10ffff, .columns = 1 }, /* noncharacter */
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		char bytes[4];
		size_t len = utf8_encode(bytes, rows[i].character);

		if (utf8_columns(bytes, len) != rows[i].columns)
			fail_msg("U+%04X\n", (unsigned)rows[i].character);
	}
	/* The locale is still "C", in which glob characters match bytes. */
	assert_int_equal(MB_CUR_MAX, 1);
}

TEST(utf_16_is_known_by_its_mark_or_by_alternating_nul_bytes)
{
	assert_true(utf8_is_utf16("\xff\xfex\0", 4));
	assert_true(utf8_is_utf16("\xfe\xff\0x", 4));
	assert_true(utf8_is_utf16("x\0y\0", 4));
	assert_true(utf8_is_utf16("\0x\0y", 4));
	assert_false(utf8_is_utf16("x\0y", 3));
	assert_false(utf8_is_utf16("\xff\xfexy", 4));
	assert_false(utf8_is_utf16("\xff\xffx\0", 4));
	assert_false(utf8_is_utf16("x\0yz", 4));
	assert_false(utf8_is_utf16("x\0\0\0", 4));
	assert_false(utf8_is_utf16("\0\0\0\0", 4));
	assert_false(utf8_is_utf16("wxyz\0", 5));
}

RUN_TESTS()
