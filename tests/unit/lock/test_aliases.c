/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=protocol sanitized limit=60 */
#include "lock/aliases.h"

#include <stdio.h>

#include "cmocka/test.h"

#include "base/text/patterns.h"
#include "base/text/text.h"

static struct aliases aliases;

/* "/v" and "/w" are links to "/run", which is two bytes longer. */
void
patterns_resolve(char dst[static PATH_MAX], const char *path)
{
	bool is_link = path[1] == 'v' || path[1] == 'w';

	snprintf(dst, PATH_MAX, "%s%s", is_link ? "/run" : "",
	    path + (is_link ? 2 : 0));
}

static const struct {
	const char *name, *with[3];
	const char *locks; /* besides the name */
} requests[] = {
	{ .name = "/v/a", .locks = "/run/a " },
	{ .name = "/run/a", .locks = "" },
	{ .name = "av/a", .locks = "" },
	{ .name = ".v/a", .locks = "" },
	{ .name = "job", .with = { "/v/a", "b" }, .locks = "/v/a b /run/a " },
	{ .name = "/v/a", .with = { "/v/b" }, .locks = "/v/b /run/a /run/b " },
	{ .name = "/v/a", .with = { "/run/a" }, .locks = "/run/a " },
	{ .name = "/run/a", .with = { "/v/a" }, .locks = "/v/a " },
	{ .name = "/v/a", .with = { "/w/a" }, .locks = "/w/a /run/a " },
};

TEST(each_resolved_path_is_added_once)
{
	for (size_t i = 0; i < COUNT(requests); i++) {
		struct lock_request want = { .name = requests[i].name,
			.with = requests[i].with };
		struct text locks = { 0 };

		while (want.with[want.with_count] != NULL)
			want.with_count++;
		aliases_find(&aliases, &want, NULL, DEADLINE_NEVER);
		for (size_t n = 0; n < want.with_count + aliases.count; n++)
			text_format(&locks, "%s ", aliases.with[n]);
		assert_string_equal(text_string(&locks), requests[i].locks);
		text_free(&locks);
	}
}

TEST(an_alias_that_exceeds_a_limit_is_left_out)
{
	static const struct {
		int name_len, with_len;
		size_t with_count, aliases;
	} sizes[] = {
		{ .name_len = 510, .aliases = 1 },
		{ .name_len = 511 },
		{ .name_len = 9,
		    .with_len = 1,
		    .with_count = 98,
		    .aliases = 1 },
		{ .name_len = 9, .with_len = 1, .with_count = 99 },
		{ .name_len = 47,
		    .with_len = 500,
		    .with_count = 8,
		    .aliases = 1 },
		{ .name_len = 48, .with_len = 500, .with_count = 8 },
	};
	char name[LIMIT_NAME + 1], other[LIMIT_NAME + 1];
	const char *with[LOCK_NAMES_MAX];

	for (size_t i = 0; i < COUNT(with); i++)
		with[i] = other;
	for (size_t i = 0; i < COUNT(sizes); i++) {
		const struct lock_request want = { .name = name,
			.with = with,
			.with_count = sizes[i].with_count };

		snprintf(
		    name, sizeof(name), "/v/%0*d", sizes[i].name_len - 3, 0);
		snprintf(other, sizeof(other), "%0*d", sizes[i].with_len, 0);
		aliases_find(&aliases, &want, NULL, DEADLINE_NEVER);
		assert_int_equal(aliases.count, sizes[i].aliases);
	}
}

RUN_TESTS()
