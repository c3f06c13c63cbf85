/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/table.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "base/utf8.h"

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

static void
columns_are_as_wide_as_what_is_in_them(void **state)
{
	(void)state;
	check(made("a", "ops@db3:1", "12", "sleep 1"), 80, false,
	    "NAME  WHO         N  COMMAND\n"
	    "a     ops@db3:1  12  sleep 1\n");
}

static void
what_is_too_long_is_cut_and_the_pid_stays(void **state)
{
	(void)state;
	check(made("abcdefghij", "operator@host:4711", "1", "pg_dump production"),
	    43, false,
	    "NAME       WHO                N COMMAND\n"
	    "abcdefghij operator@host:4711 1 pg_dump pr" ELLIPSIS "\n");
	check(made("abcdefghij", "operator@host:4711", "1", "pg_dump production"),
	    20, false,
	    "NAME     WHO       N\n"
	    "abcdefg" ELLIPSIS " oper" ELLIPSIS "4711 1\n");
}

static void
what_matters_least_is_left_out(void **state)
{
	(void)state;
	check(made("abcdefghij", "operator@host:4711", "1", "pg_dump production"),
	    35, false,
	    "NAME       WHO                N\n"
	    "abcdefghij operator@host:4711 1\n");
	check(made("abcdefghij", "operator@host:4711", "1", "pg_dump production"),
	    16, false,
	    "NAME   WHO     N\n"
	    "abcde" ELLIPSIS " ope" ELLIPSIS "711 1\n");
	check(made("abcdefghij", "operator@host:4711", "1", "pg_dump production"),
	    14, false,
	    "NAME   WHO\n"
	    "abcde" ELLIPSIS " ope" ELLIPSIS "711\n");
}

static void
wide_characters_are_counted(void **state)
{
	(void)state;
	check(made("\xe6\x97\xa5\xe6\x9c\xac", "u\xcc\x88", "1", "c"), 80, false,
	    "NAME  WHO  N  COMMAND\n"
	    "\xe6\x97\xa5\xe6\x9c\xac  u\xcc\x88    1  c\n");
}

static void
no_line_is_longer_than_asked_for(void **state)
{
	const char *name = "\xe6\x97\xa5\xe6\x9c\xac\xe6\x97\xa5\xe6\x9c\xac";

	(void)state;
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

static void
optional_parts_are_dropped_before_a_name_is_cut(void **state)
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

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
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

static void
colour_takes_no_room(void **state)
{
	(void)state;
	check(made("a", "b", "1", "c"), 80, true,
	    "\x1b[1mNAME\x1b[0m  \x1b[1mWHO\x1b[0m  \x1b[1mN\x1b[0m  "
	    "\x1b[1mCOMMAND\x1b[0m\n"
	    "a     \x1b[32mb\x1b[0m    1  c\n");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(columns_are_as_wide_as_what_is_in_them),
		cmocka_unit_test(what_is_too_long_is_cut_and_the_pid_stays),
		cmocka_unit_test(what_matters_least_is_left_out),
		cmocka_unit_test(wide_characters_are_counted),
		cmocka_unit_test(no_line_is_longer_than_asked_for),
		cmocka_unit_test(optional_parts_are_dropped_before_a_name_is_cut),
		cmocka_unit_test(colour_takes_no_room),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
