/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/abbreviate.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/utf8.h"

#define ELLIPSIS "\xe2\x80\xa6"
#define SUN "\xe6\x97\xa5"
#define ROOT "\xe6\x9c\xac"
#define COUNT 24

static void
check_pair(const char *a, const char *b, size_t width, const char *want)
{
	struct text x = { 0 }, y = { 0 };
	struct text *texts[] = { &x, &y };

	text_put(&x, a);
	text_put(&y, b);
	assert_int_equal(abbreviate_middles(texts, 2, width), 0);
	text_format(&x, " %s", text_string(&y));
	assert_string_equal(text_string(&x), want);
	text_free(&x);
	text_free(&y);
}

static void
the_middle_is_cut_if_the_ends_differ(void **state)
{
	(void)state;
	check_pair("eu-1/billing/export", "eu-2/billing/export", 11,
	    "eu-1/" ELLIPSIS "xport eu-2/" ELLIPSIS "xport");
	check_pair("billing/export", "short", 5, "bi" ELLIPSIS "rt short");
}

static void
a_difference_in_the_middle_is_kept(void **state)
{
	(void)state;
	check_pair("production/eu-1/billing/export",
	    "production/eu-2/billing/export", 20,
	    "produc" ELLIPSIS "u-1/bi" ELLIPSIS "export "
	    "produc" ELLIPSIS "u-2/bi" ELLIPSIS "export");
}

/* Twelve numbers, each with the letters A and B at a distant place. */
static void
check_many(const char *filler, const char *a, const char *b, size_t width)
{
	struct text names[COUNT] = { 0 };
	struct text *texts[COUNT];

	for (size_t i = 0; i < COUNT; i++) {
		texts[i] = &names[i];
		text_format(texts[i], "%s%zu%s%s%s", filler, i / 2, filler,
		    i % 2 == 0 ? a : b, filler);
	}
	assert_int_equal(abbreviate_middles(texts, COUNT, width), 0);
	for (size_t i = 0; i < COUNT; i++) {
		assert_true(utf8_columns(names[i].data, names[i].len) <= width);
		for (size_t j = 0; j < i && width >= 14; j++)
			assert_true(strcmp(names[i].data, names[j].data) != 0);
	}
	for (size_t i = 0; i < COUNT; i++)
		text_free(&names[i]);
}

static void
names_with_several_differences_fit_and_differ(void **state)
{
	(void)state;
	for (size_t width = 1; width < 70; width++) {
		check_many("/production/billing/", "a", "b", width);
		check_many(
		    SUN ROOT SUN ROOT "/" SUN ROOT SUN ROOT, SUN, ROOT, width);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_middle_is_cut_if_the_ends_differ),
		cmocka_unit_test(a_difference_in_the_middle_is_kept),
		cmocka_unit_test(names_with_several_differences_fit_and_differ),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
