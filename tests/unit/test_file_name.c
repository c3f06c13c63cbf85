/* SPDX-License-Identifier: MIT */
#include "lock/file/file_name.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"

/* NAME has that FILE, which is of no other lock. */
static void
both_ways(const char *name, const char *file)
{
	struct text path = { 0 }, back = { 0 };

	file_name_path(&path, "/d", name);
	assert_memory_equal(text_string(&path), "/d/", 3);
	assert_string_equal(text_string(&path) + 3, file);
	assert_true(file_name_lock(&back, file));
	assert_string_equal(text_string(&back), name);
	text_free(&path);
	text_free(&back);
}

static void
usual_names_are_names_of_files(void **state)
{
	(void)state;
	both_ways("backup", "backup");
	both_ways("db:1 x.y~", "db:1 x.y~");
	both_ways("\xc3\xa9\n*", "\xc3\xa9\n*");
}

static void
what_no_file_can_be_called_is_encoded(void **state)
{
	(void)state;
	both_ways("a/b", "a%2Fb");
	both_ways("/", "%2F");
	both_ways(".", "%2E");
	both_ways("..", "%2E.");
	both_ways(".hidden", "%2Ehidden");
	both_ways("100%", "100%25");
	both_ways("%2F", "%252F");
}

static void
other_files_are_no_locks(void **state)
{
	static const char *const files[] = { ".", "..", ".hidden", "100%",
		"a%2fb", "%41", "a%2Eb", "%2", "%" };
	struct text name = { 0 };

	(void)state;
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
		assert_false(file_name_lock(&name, files[i]));
	text_free(&name);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(usual_names_are_names_of_files),
		cmocka_unit_test(what_no_file_can_be_called_is_encoded),
		cmocka_unit_test(other_files_are_no_locks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
