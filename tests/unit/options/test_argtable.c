/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=options sanitized limit=60 */
/*
 * The defects of argtable2 that options/arguments.c works around.  If a test
 * fails with a later version, that workaround may no longer be needed.
 */
#include <stdlib.h>

#include "cmocka/test.h"
#include <argtable2.h>

static struct arg_lit *shared, *exclusive;
static struct arg_str *wait_time, *operands;
static struct arg_end *end;
static void *table[5];

static int
set_up(void **state)
{
	(void)state;
	table[0] = shared = arg_litn("s", "shared", 0, 9, NULL);
	table[1] = exclusive = arg_litn("x", "exclusive", 0, 9, NULL);
	table[2] = wait_time = arg_str0("w", "wait", NULL, NULL);
	table[3] = operands = arg_strn(NULL, NULL, NULL, 0, 9, NULL);
	table[4] = end = arg_end(2);
	return unsetenv("POSIXLY_CORRECT") == -1 || arg_nullcheck(table) != 0;
}

static int
tear_down(void **state)
{
	(void)state;
	arg_freetable(table, 5);
	return 0;
}

/* Returns the number of errors. */
static int
parse(const char *const *words)
{
	int count = 0;

	while (words[count] != NULL)
		count++;
	return arg_parse(count, (char **)(uintptr_t)words, table);
}

#define PARSE(...) parse((const char *[]){ "netflock", __VA_ARGS__, NULL })

TEST(it_takes_the_options_of_the_users_command)
{
	assert_int_equal(PARSE("backup", "ls", "-s"), 0);
	assert_int_equal(shared->count, 1);
	assert_int_equal(operands->count, 2);
}

TEST(it_accepts_abbreviations)
{
	assert_int_equal(PARSE("--sha"), 0);
	assert_int_equal(shared->count, 1);
}

TEST(its_types_do_not_tell_which_option_came_last)
{
	assert_int_equal(PARSE("-sx"), 0);
	assert_true(shared->count == 1 && exclusive->count == 1);
	assert_int_equal(PARSE("-xs"), 0);
	assert_true(shared->count == 1 && exclusive->count == 1);
}

TEST(its_types_count_anew_in_each_call)
{
	assert_int_equal(PARSE("-s"), 0);
	assert_int_equal(PARSE("-x"), 0);
	assert_int_equal(shared->count, 0);
}

TEST(its_error_records_are_aligned_only_in_even_numbers)
{
	struct arg_end *odd = arg_end(1);

	assert_int_equal((uintptr_t)end->parent % sizeof(void *), 0);
	assert_int_equal((uintptr_t)odd->parent % sizeof(void *),
	    sizeof(int) % sizeof(void *));
	free(odd);
}

TEST(it_reports_an_empty_value_only_for_a_long_option)
{
	assert_int_equal(PARSE("--wait", ""), 1);
	assert_int_equal(end->error[0], ARG_EMISSARG);
	assert_int_equal(PARSE("-w", ""), 0);
	assert_int_equal(wait_time->count, 1);
}

TEST(the_code_of_an_error_is_ambiguous)
{
	const char letter[] = { '-', ARG_EMALLOC, '\0' };

	assert_int_equal(PARSE(letter), 1);
	assert_int_equal(end->error[0], ARG_EMALLOC);
	/* A value for a flag gives the index of that flag ... */
	assert_int_equal(PARSE("--exclusive=yes"), 1);
	assert_int_equal(end->error[0], ARG_ELIMIT);
	/* ... unless that is 0. */
	assert_int_equal(PARSE("--shared=yes"), 1);
	assert_int_equal(end->error[0], ARG_ELONGOPT);
}

RUN_TESTS(.before_all = set_up, .after_all = tear_down)
