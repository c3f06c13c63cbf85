/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/os/ampersand.h"

#include "support/test.h"

static const struct {
	const char *script;
	const char *found; /* the rest of the script from there, or NULL */
} scripts[] = {
	{ .script = "" },
	{ .script = "job &>log", .found = "&>log" },
	{ .script = "job&>>log; b", .found = "&>>log; b" },
	{ .script = "a && b &> log", .found = "&> log" },
	{ .script = "job >log 2>&1" },
	{ .script = "job & >log" },
	{ .script = "a &&>log" },
	{ .script = "job &" },
	{ .script = "echo '&>' \"&>\" \\&>log" },
	{ .script = "echo 'a\\' &>log", .found = "&>log" },
	{ .script = "echo \"a\\\" &>log\"" },
	{ .script = "echo \"it's\" &>log", .found = "&>log" },
	{ .script = "bash -c 'job &>log'" },
	{ .script = "(job &>log)", .found = "&>log)" },
	{ .script = "echo \"$(job &>log)\"", .found = "&>log)\"" },
	{ .script = "echo \"$(echo \"&>\")&>\"" },
	{ .script = "echo ${x:-&>} &>log", .found = "&>log" },
	{ .script = "job # &>log" },
	{ .script = "# it's\njob &>log", .found = "&>log" },
	{ .script = "job a#b $# &>log", .found = "&>log" },
	{ .script = "cat <<END\n&>\nEND" },
	{ .script = "cat <<END &>log\nEND", .found = "&>log\nEND" },
	{ .script = "echo '&>" },
	{ .script = "job \\" },
	{ .script = "((((((((((((((((((((((((((((((((((((((((job" },
};

TEST(only_an_operator_is_found)
{
	for (size_t i = 0; i < COUNT(scripts); i++) {
		const char *found = ampersand_find(scripts[i].script);

		if ((found == NULL) != (scripts[i].found == NULL))
			fail_msg("wrong for: %s", scripts[i].script);
		if (found != NULL)
			assert_string_equal(found, scripts[i].found);
	}
}

RUN_TESTS()
