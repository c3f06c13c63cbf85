/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "base/secret.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/failure.h"
#include "base/limits.h"

#define BOM "\xef\xbb\xbf"

static struct failure why;

/* The password in a pipe that contains these bytes, or NULL and "why". */
static char *
read_password(const char *bytes, size_t len)
{
	char path[32], *password;
	int ends[2];

	assert_int_equal(pipe(ends), 0);
	assert_int_equal(write(ends[1], bytes, len), len);
	close(ends[1]);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", ends[0]);
	password = secret_read_password(path, &why);
	close(ends[0]);
	return password;
}

static void
assert_refused(const char *bytes, size_t len, const char *fault)
{
	assert_null(read_password(bytes, len));
	assert_non_null(strstr(why.text, fault));
}

static void
only_a_byte_order_mark_and_one_line_end_are_removed(void **state)
{
	static const char *const rows[][2] = {
		{ "pw", "pw" },
		{ "pw\n", "pw" },
		{ "pw\r\n", "pw" },
		{ "pw\r", "pw" },
		{ BOM "pw", "pw" },
		{ BOM "pw\r\n", "pw" },
		{ " \"p w\" #\t\n", " \"p w\" #\t" },
		{ "pw\xc2\xa0\n", "pw\xc2\xa0" },
		{ "\xff\xfepw\n", "\xff\xfepw" },
		{ "pw\n\n", "pw\n" },
		{ "a\r\nb\r\n", "a\r\nb\r" },
		{ "a\rb\r", "a\rb\r" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char *password = read_password(rows[i][0], strlen(rows[i][0]));

		assert_non_null(password);
		assert_string_equal(password, rows[i][1]);
		secret_free(password);
	}
}

static void
a_file_without_a_usable_password_is_refused_with_the_cause(void **state)
{
	(void)state;
	assert_refused(BOM "\r\n", 5, "is empty");
	assert_refused("\xff\xfep\0w\0\r\0\n\0", 10, "is in UTF-16");
	assert_refused("\0p\0w", 4, "is in UTF-16");
	assert_refused("a\0bcd", 5, "contains a NUL byte");
}

static void
the_limit_does_not_count_the_byte_order_mark_and_the_line_end(void **state)
{
	static char bytes[LIMIT_PASSWORD + 10];
	char *password;
	int len =
	    snprintf(bytes, sizeof(bytes), BOM "%*s\r\n", LIMIT_PASSWORD, "");

	(void)state;
	password = read_password(bytes, (size_t)len);
	assert_non_null(password);
	assert_int_equal(strlen(password), LIMIT_PASSWORD);
	secret_free(password);
	bytes[len] = '\n';
	assert_refused(bytes, (size_t)len + 1, "is longer than 16 KiB");
	bytes[len - 2] = 'x';
	assert_refused(bytes, (size_t)len, "is longer than 16 KiB");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
		    only_a_byte_order_mark_and_one_line_end_are_removed),
		cmocka_unit_test(
		    a_file_without_a_usable_password_is_refused_with_the_cause),
		cmocka_unit_test(
		    the_limit_does_not_count_the_byte_order_mark_and_the_line_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
