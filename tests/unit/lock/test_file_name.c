/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=backends sanitized limit=60 */
#include "lock/file/file_name.h"

#include <string.h>

#include "cmocka/test.h"

#include "base/error/limits.h"

/* NAME has that FILE, which is of no other lock. */
static void
both_ways(const char *name, const char *file)
{
	struct file_names names;
	char back[NAME_MAX + 1];

	file_name_all(&names, "/d", name);
	assert_memory_equal(names.paths[0], "/d/", 3);
	assert_string_equal(names.paths[0] + 3, file);
	assert_string_equal(file_name_lock(back, file), name);
}

TEST(usual_names_are_names_of_files)
{
	both_ways("backup", "backup");
	both_ways("db:1 x.y~", "db:1 x.y~");
	both_ways("\xc3\xa9\n*", "\xc3\xa9\n*");
}

TEST(what_no_file_can_be_called_is_encoded)
{
	both_ways("a/b", "a%2Fb");
	both_ways("/", "%2F");
	both_ways(".", "%2E");
	both_ways("..", "%2E.");
	both_ways(".hidden", "%2Ehidden");
	both_ways("100%", "100%25");
	both_ways("%2F", "%252F");
}

TEST(other_files_stand_for_their_own_name)
{
	static const char *const files[] = { ".", "..", ".hidden", "100%",
		"a%2fb", "%41", "a%2Eb", "%2", "%" };
	char name[NAME_MAX + 1];

	for (size_t i = 0; i < COUNT(files); i++)
		assert_string_equal(file_name_lock(name, files[i]), files[i]);
}

/* The file that flock(1) is to be given for NAME. */
static void
last_file_is(const char *name, int count, const char *path)
{
	struct file_names names;

	file_name_all(&names, "/d", name);
	assert_int_equal(names.count, count);
	assert_string_equal(names.paths[count - 1], path);
}

TEST(an_encoded_name_has_its_literal_file_too_if_there_can_be_one)
{
	last_file_is("backup", 1, "/d/backup");
	last_file_is(".app.lock", 2, "/d/.app.lock");
	last_file_is("50%", 2, "/d/50%");
	last_file_is("...", 2, "/d/...");
	last_file_is(".", 1, "/d/%2E");
	last_file_is("..", 1, "/d/%2E.");
	last_file_is(".a/b", 1, "/d/%2Ea%2Fb");
}

TEST(the_longest_names_are_not_cut)
{
	char name[LIMIT_NAME + 1] = "", file[NAME_MAX + 1] = "";
	struct file_names names;

	memset(file, 'x', NAME_MAX);
	both_ways(file, file);
	memset(name, '/', LIMIT_NAME);
	file_name_all(&names, "/d", name);
	assert_int_equal(strlen(names.paths[0]), 3 + 3 * LIMIT_NAME);
}

RUN_TESTS()
