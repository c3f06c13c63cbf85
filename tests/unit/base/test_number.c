/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/text/number.h"

#include <string.h>

#include "cmocka/test.h"

#include "base/error/limits.h"

static int64_t
parse(const char *text, int64_t max)
{
	return number_parse(text, strlen(text), max);
}

TEST(digits_are_a_number_and_nothing_else_is)
{
	static const char *const bad[] = { "", "-1", "+1", " 1", "1 ", "1.0",
		"0x1", "1e3", "\xd9\xa1" /* an Arabic one */ };

	assert_int_equal(parse("0", 9), 0);
	assert_int_equal(parse("4711", LIMIT_NUMBER), 4711);
	assert_int_equal(parse("007", 9), 7);
	for (size_t i = 0; i < COUNT(bad); i++)
		assert_int_equal(parse(bad[i], LIMIT_NUMBER), -1);
	assert_int_equal(number_parse("1\0002", 3, 999), -1);
	assert_int_equal(number_parse("123", 2, 999), 12);
}

TEST(the_limit_itself_is_a_number_and_one_more_is_none)
{
	assert_int_equal(parse("9007199254740992", LIMIT_NUMBER), LIMIT_NUMBER);
	assert_int_equal(parse("9007199254740993", LIMIT_NUMBER), -1);
	assert_int_equal(parse("9223372036854775807", INT64_MAX), INT64_MAX);
	assert_int_equal(parse("9223372036854775808", INT64_MAX), -1);
	assert_int_equal(parse("99999999999999999999999", INT64_MAX), -1);
	for (int max = 0; max < 120; max++)
		for (int n = 0; n < 300; n++) {
			char text[] = { (char)('0' + n / 100),
				(char)('0' + n / 10 % 10), (char)('0' + n % 10),
				'\0' };

			assert_int_equal(parse(text, max), n <= max ? n : -1);
		}
}

TEST(a_text_may_begin_with_a_number)
{
	const char *text = "12.5s", *none = "s", *large = "99999x";
	int64_t n;

	assert_ptr_equal(number_leading(text, 99, &n), text + 2);
	assert_int_equal(n, 12);
	assert_ptr_equal(number_leading(none, 99, &n), none);
	assert_int_equal(n, -1);
	assert_ptr_equal(number_leading(large, 99, &n), large + 5);
	assert_int_equal(n, -1);
}

TEST(the_neighbours_of_the_digits_are_no_digits)
{
	int64_t n;

	assert_int_equal(parse("1/", 999), -1);
	assert_int_equal(parse("1:", 999), -1);
	assert_string_equal(number_leading("9876543210:", INT64_MAX, &n), ":");
	assert_int_equal(n, 9876543210);
}

RUN_TESTS()
