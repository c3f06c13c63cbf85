/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "cmd/print/table.h"

#include <stdio.h>
#include <string.h>

#include "cmocka/test.h"

#include "base/text/text.h"
#include "base/text/utf8.h"

#define ELLIPSIS "\xe2\x80\xa6"

static const struct table_column columns[] = {
	{ .title = "NAME", .least = 6, .yields = 2, .stays = true },
	{ .title = "WHO",
	    .least = 7,
	    .middle = true,
	    .yields = 2,
	    .stays = true },
	{ .title = "N", .right = true, .yields = 1 },
	{ .title = "COMMAND", .least = 7, .yields = 3 },
};

static struct table
made(const char *name, const char *who, const char *n, const char *command)
{
	struct table t = { .columns = columns, .count = 4, .header = true };
	struct table_cell *row = table_row(&t);

	assert_non_null(row);
	text_put(&row[0].text, name);
	text_put(&row[1].text, who);
	row[1].colour = "32";
	text_put(&row[2].text, n);
	text_put(&row[3].text, command);
	return t;
}

static void
check(struct table t, size_t width, bool colour, const char *want)
{
	struct text out = { 0 };

	t.width = width;
	t.colour = colour;
	table_write(&t, 10, &out);
	assert_string_equal(text_string(&out), want);
	text_free(&out);
}

static struct table
wide(void)
{
	return made("abcdefghij", "operator@host:4711", "1", "pg_dump production");
}

TEST(what_is_too_long_is_cut_and_the_pid_stays)
{
	check(wide(), 43, false,
	    "NAME       WHO                N COMMAND\n"
	    "abcdefghij operator@host:4711 1 pg_dump pr" ELLIPSIS "\n");
	check(wide(), 20, false,
	    "NAME     WHO       N\n"
	    "abcdefg" ELLIPSIS " oper" ELLIPSIS "4711 1\n");
}

TEST(what_matters_least_is_left_out)
{
	check(wide(), 35, false,
	    "NAME       WHO                N\n"
	    "abcdefghij operator@host:4711 1\n");
	check(wide(), 16, false,
	    "NAME   WHO     N\n"
	    "abcde" ELLIPSIS " ope" ELLIPSIS "711 1\n");
	check(wide(), 14, false,
	    "NAME   WHO\n"
	    "abcde" ELLIPSIS " ope" ELLIPSIS "711\n");
}

TEST(wide_characters_are_counted)
{
	check(made("\xe6\x97\xa5\xe6\x9c\xac", "u\xcc\x88", "1", "c"), 80, false,
	    "NAME  WHO  N  COMMAND\n"
	    "\xe6\x97\xa5\xe6\x9c\xac  u\xcc\x88    1  c\n");
}

TEST(no_line_is_longer_than_asked_for)
{
	const char *name = "\xe6\x97\xa5\xe6\x9c\xac\xe6\x97\xa5\xe6\x9c\xac";

	for (size_t width = 14; width < 90; width++) {
		struct table t = made(name, "operator@host.example.com:4711",
		    "12345", "/usr/bin/pg_dump --all --verbose");
		struct text out = { 0 };
		char *line, *rest;

		t.width = width;
		table_write(&t, 10, &out);
		for (line = strtok_r(out.data, "\n", &rest); line != NULL;
		     line = strtok_r(NULL, "\n", &rest))
			assert_true(utf8_columns(line, strlen(line)) <= width);
		text_free(&out);
	}
}

TEST(optional_parts_are_dropped_before_a_name_is_cut)
{
	static const struct {
		size_t width;
		const char *want;
	} cases[] = {
		{ 30, "abcdefghij ops@db3.lan:47 +1 1\n" },
		{ 29, "abcdefghij ops@db3:47 +1 1\n" },
		{ 25, "abcdefghij ops@db3 +1 1\n" },
		{ 22, "abcdefgh" ELLIPSIS " ops@db3 +1 1\n" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct table t = {
			.columns = columns, .count = 3, .width = cases[i].width
		};
		struct table_cell *row = table_row(&t);
		struct text out = { 0 };

		text_put(&row[0].text, "abcdefghij");
		text_put(&row[1].text, "ops@db3.lan:47 +1");
		row[1].optional[0] = (struct table_part){ 7, 4 };
		row[1].optional[1] = (struct table_part){ 11, 3 };
		text_put(&row[2].text, "1");
		table_write(&t, 1, &out);
		assert_string_equal(text_string(&out), cases[i].want);
		text_free(&out);
	}
}

TEST(columns_are_as_wide_as_their_text_without_its_colours)
{
	check(made("a", "b", "12", "c"), 80, true,
	    "\x1b[1mNAME\x1b[0m  \x1b[1mWHO\x1b[0m   \x1b[1mN\x1b[0m  "
	    "\x1b[1mCOMMAND\x1b[0m\n"
	    "a     \x1b[32mb\x1b[0m    12  c\n");
}

static void
add_row(struct table *t, const char *a, const char *b, const char *c)
{
	struct table_cell *row = table_row(t);

	assert_non_null(row);
	text_put(&row[0].text, a);
	text_put(&row[1].text, b);
	text_put(&row[2].text, c);
}

TEST(rows_are_sorted_and_only_the_first_are_written)
{
	static const struct table_column one[] = { { .title = "N" } };
	struct table t = { .columns = one, .count = 1, .width = 80 };
	struct text out = { 0 };
	char name[16];

	for (int n = 199; n >= 100; n--) {
		snprintf(name, sizeof(name), "%d", n);
		add_row(&t, name, "not shown", "");
	}
	table_sort(&t);
	table_write(&t, 3, &out);
	assert_string_equal(text_string(&out), "100\n101\n102\n");
	text_free(&out);
	add_row(&t, "b", "", "");
	add_row(&t, "a", "", "");
	table_sort(&t);
	check(t, 80, false, "a\nb\n");
}

TEST(a_sparse_column_is_shown_if_any_row_has_a_value)
{
	static const struct table_column sparse[] = { { .title = "A" },
		{ .title = "B", .sparse = true },
		{ .title = "C", .sparse = true } };
	struct table t = { .columns = sparse, .count = 3, .header = true };

	add_row(&t, "-", "-", "x");
	add_row(&t, "-", "", "-");
	check(t, 80, false, "A  C\n-  x\n-  -\n");
}

/* Three columns of ten characters, of which the second can drop three. */
static struct table
tens(const struct table_column *three, bool on_terminal)
{
	struct table t = {
		.columns = three, .count = 3, .on_terminal = on_terminal
	};

	add_row(&t, "0123456789", "klmnopqrst", "KLMNOPQRST");
	t.rows[0][1].optional[0] = (struct table_part){ .at = 7, .len = 3 };
	return t;
}

TEST(the_gaps_narrow_before_anything_is_cut)
{
	static const struct table_column fixed[] = { { .title = "" },
		{ .title = "" }, { .title = "" } };

	check(tens(fixed, false), 34, false,
	    "0123456789  klmnopqrst  KLMNOPQRST\n");
	check(tens(fixed, false), 33, false,
	    "0123456789 klmnopqrst KLMNOPQRST\n");
	check(
	    tens(fixed, false), 9, false, "0123456789 klmnopqrst KLMNOPQRST\n");
}

TEST(of_equal_columns_the_last_is_left_out_first)
{
	static const struct table_column equal[] = { { .title = "",
							 .yields = 1 },
		{ .title = "" }, { .title = "", .yields = 1 } };

	check(tens(equal, false), 32, false,
	    "0123456789 klmnopqrst KLMNOPQRST\n");
	check(tens(equal, false), 31, false, "0123456789 klmnopqrst\n");
	check(tens(equal, false), 21, false, "0123456789 klmnopqrst\n");
	check(tens(equal, false), 20, false, "klmnopqrst\n");
}

TEST(a_terminal_can_have_its_own_order_of_yielding)
{
	static const struct table_column order[] = {
		{ .title = "", .yields = 1, .terminal_yields = 3 },
		{ .title = "" }, { .title = "", .yields = 2 }
	};

	check(tens(order, false), 31, false, "0123456789 klmnopqrst\n");
	check(tens(order, true), 31, false, "klmnopqrst KLMNOPQRST\n");
	check(tens(order, true), 20, false, "klmnopqrst\n");
}

TEST(a_column_can_drop_its_optional_parts_before_its_turn)
{
	static const struct table_column early[] = { { .title = "" },
		{ .title = "", .yields = 1, .trims = 3 },
		{ .title = "", .yields = 2 } };

	check(tens(early, false), 29, false, "0123456789 klmnopq KLMNOPQRST\n");
	check(tens(early, false), 28, false, "0123456789 klmnopq\n");
	check(tens(early, false), 17, false, "0123456789\n");
}

TEST(a_cap_applies_on_a_terminal_whose_line_is_too_long)
{
	static const struct table_column capped[] = { { .title = "" },
		{ .title = "", .cap = 5 }, { .title = "", .yields = 1 } };
	static const struct table_column within[] = { { .title = "" },
		{ .title = "", .cap = 10 }, { .title = "", .yields = 1 } };

	check(tens(capped, true), 32, false,
	    "0123456789 klmnopqrst KLMNOPQRST\n");
	check(tens(capped, true), 31, false, "0123456789 klmnopq KLMNOPQRST\n");
	check(tens(capped, true), 28, false,
	    "0123456789 klmno" ELLIPSIS " KLMNOPQRST\n");
	check(tens(capped, true), 27, false,
	    "0123456789 klmn" ELLIPSIS " KLMNOPQRST\n");
	check(tens(capped, true), 26, false, "0123456789 klmnopq\n");
	check(tens(capped, false), 31, false, "0123456789 klmnopqrst\n");
	check(tens(within, true), 31, false, "0123456789 klmnopqrst\n");
}

TEST(a_part_that_a_cap_has_dropped_is_not_dropped_again)
{
	static const struct table_column both[] = { { .title = "" },
		{ .title = "", .cap = 8, .trims = 1 }, { .title = "" } };
	struct table t = tens(both, true);

	t.rows[0][1].optional[0].at = 2;
	check(t, 27, false, "0123456789 klpqrst KLMNOPQRST\n");
}

/* Whether the column SECOND is shown in a line that is too long. */
static bool
is_kept(struct table_column second, size_t width, bool on_terminal)
{
	struct table_column both[] = { { .title = "" }, second };
	struct table t = { .columns = both,
		.count = 2,
		.width = width,
		.on_terminal = on_terminal };
	struct text out = { 0 };
	bool kept;

	both[1].title = "";
	both[1].yields = 1;
	add_row(&t, "", "x", "");
	text_pad(&t.rows[0][0].text, width);
	table_write(&t, 1, &out);
	kept = strchr(text_string(&out), 'x') != NULL;
	text_free(&out);
	return kept;
}

TEST(some_columns_stay_from_a_certain_width_on)
{
	const struct table_column essential = { .essential = true };
	const struct table_column from_60 = { .stays_from = 60 };

	assert_true(is_kept(essential, 80, true));
	assert_false(is_kept(essential, 79, true));
	assert_false(is_kept(essential, 80, false));
	assert_true(is_kept(from_60, 60, false));
	assert_false(is_kept(from_60, 59, true));
	assert_false(
	    is_kept((struct table_column){ .stays = false }, 80, true));
}

TEST(the_widest_column_shrinks_first_and_its_title_with_it)
{
	static const struct table_column two[] = {
		{ .title = "A", .least = 2, .yields = 1 },
		{ .title = "LONGTITLE", .least = 2, .yields = 1 }
	};
	struct table t = { .columns = two, .count = 2, .header = true };

	add_row(&t, "12345", "x", "");
	check(t, 12, false, "A     LONGT" ELLIPSIS "\n12345 x\n");
}

TEST(optional_parts_may_be_in_any_order_but_not_beyond_the_text)
{
	static const struct table_column trimmed[] = { { .title = "" },
		{ .title = "", .trims = 1 }, { .title = "" } };
	struct table t = tens(trimmed, false);

	t.rows[0][1].optional[1] = (struct table_part){ .at = 4, .len = 2 };
	check(t, 27, false, "0123456789 klmnq KLMNOPQRST\n");
	t = tens(trimmed, false);
	t.rows[0][1].optional[0].len = 4;
	check(t, 27, false, "0123456789 klmnopqrst KLMNOPQRST\n");
}

RUN_TESTS()
