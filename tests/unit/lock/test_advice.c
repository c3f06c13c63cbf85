/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=operator sanitized limit=60 */
#include "lock/advice.h"

#include <string.h>

#include "cmocka/test.h"

#include "lock/connection.h"

static const struct {
	struct connection server;
	const char *name, *call;
} cases[] = {
	{ .call = "netflock reset" },
	{ .name = "shop/a-1.b", .call = "netflock reset shop/a-1.b" },
	{ .name = "shop/*", .call = "netflock reset \"shop/*\"" },
	{ .name = "it's on", .call = "netflock reset \"it's on\"" },
	{ .name = "App\\Job", .call = "netflock reset \"App\\Job\"" },
	{ .name = "$(id)", .call = "netflock reset '$(id)'" },
	{ .name = "now!", .call = "netflock reset 'now!'" },
	{ .name = "it's $1", .call = "netflock reset NAME" },
	{ .name = "a\nb", .call = "netflock reset NAME" },
	{ .name = "-n", .call = "netflock reset -- -n" },
	{ .server = { .server_options = " --url redis://db",
	      .lock_options = " --prefix app" },
	    .name = "job",
	    .call = "netflock reset --url redis://db --prefix app job" },
};

TEST(a_call_is_quoted_for_a_shell)
{
	char call[ADVICE_SIZE];

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_string_equal(advice_command(call, &cases[i].server,
					"reset", cases[i].name),
		    cases[i].call);
}

TEST(a_long_name_is_not_cut)
{
	const struct connection server = { .lock_options = " --prefix app" };
	char call[ADVICE_SIZE], name[ADVICE_SIZE] = "";

	memset(name, 'x', sizeof(name) - 1);
	assert_string_equal(advice_command(call, &server, "reset", name),
	    "netflock reset OPTION... NAME");
}

RUN_TESTS()
