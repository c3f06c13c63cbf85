/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/secrets/group.h"

#include <unistd.h>

#include "cmocka/test.h"

#define ANN "ann:x:1000:1000::/:/bin/sh\n"
#define ROOT "root:x:0:0::/:/bin/sh\n"

static FILE *
file_with(const char *text)
{
	FILE *file = tmpfile();

	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fseek(file, 0, SEEK_SET), 0);
	return file;
}

/* Whether group 1000 is private to user 1000. */
static bool
is_private(const char *passwd, const char *group)
{
	FILE *users = file_with(passwd), *groups = file_with(group);
	bool result = group_is_private_in(users, groups, 1000, 1000);

	(void)fclose(users);
	(void)fclose(groups);
	return result;
}

TEST(the_primary_group_with_the_name_of_its_only_member_is_private)
{
	assert_true(is_private(ROOT ANN, "root:x:0:\nann:x:1000:\n"));
	assert_true(is_private(ANN ROOT, "ann:x:1000:ann\nusers:x:100:bob\n"));
}

TEST(a_group_with_another_member_is_shared)
{
	assert_false(is_private(ANN, "ann:x:1000:ann,bob\n"));
	assert_false(is_private(ANN, "ann:x:1000:\nalias:x:1000:bob\n"));
	assert_false(
	    is_private(ANN "bob:x:1001:1000::/:/bin/sh\n", "ann:x:1000:\n"));
}

TEST(a_group_that_is_not_known_as_the_users_own_is_shared)
{
	assert_false(is_private(ANN, "users:x:1000:\n"));
	assert_false(is_private(ANN, "root:x:0:\n"));
	assert_false(is_private(ROOT, "ann:x:1000:\n"));
	assert_false(
	    is_private("ann:x:1000:100::/:/bin/sh\n", "ann:x:1000:\n"));
}

TEST(other_names_of_the_user_or_the_group_add_no_member)
{
	const char *alias = ANN "anne:x:1000:1000::/:/bin/sh\n";

	assert_true(is_private(alias, "ann:x:1000:\n"));
	assert_false(is_private(alias, "anne:x:1000:\n"));
	assert_true(is_private(ANN, "ann:x:1000:\nalias:x:1000:ann\n"));
	assert_true(is_private(ANN, "alias:x:1000:\nann:x:1000:\n"));
}

TEST(the_group_need_not_have_the_number_of_its_user)
{
	FILE *users = file_with("ann:x:1000:2000::/:/bin/sh\n");
	FILE *groups = file_with("bob:x:1000:bob\nann:x:2000:\n");

	assert_true(group_is_private_in(users, groups, 1000, 2000));
	(void)fclose(users);
	(void)fclose(groups);
}

TEST(the_files_of_this_host_decide_for_the_effective_user)
{
	FILE *users = fopen("/etc/passwd", "r");
	FILE *groups = fopen("/etc/group", "r");
	bool want = users != NULL && groups != NULL &&
		    group_is_private_in(users, groups, geteuid(), getegid());

	if (users != NULL)
		(void)fclose(users);
	if (groups != NULL)
		(void)fclose(groups);
	assert_int_equal(group_is_private(getegid()), want);
	assert_false(group_is_private((gid_t)-3));
}

RUN_TESTS()
