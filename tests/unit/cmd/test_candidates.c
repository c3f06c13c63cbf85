/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=operator sanitized limit=60 */
#include "cmd/hints/candidates.h"

#include "cmocka/test.h"

#include "base/text/text.h"

#define LOCKS_MAX 6

static const struct {
	const char *typed, *resolved;
	bool is_known;
	const char *idle[LOCKS_MAX], *in_use[LOCKS_MAX];
	const char *meant;
} cases[] = {
	{ .typed = "backup",
	    .idle = { "shop/backup", "blog/backup", "shop/db-backup" },
	    .meant = "'blog/backup' or 'shop/backup'" },
	{ .typed = "shop/backup", .idle = { "backup" }, .meant = "'backup'" },
	{ .typed = "backup",
	    .idle = { "shop/backup-c3254e0038", "shop/backup-production" },
	    .meant = "'shop/backup-c3254e0038'" },
	{ .typed = "shop/backup",
	    .idle = { "shop/backup-c3254e0038", "blog/backup-c3254e0038" },
	    .meant = "'shop/backup-c3254e0038'" },
	{ .typed = "shop",
	    .idle = { "shop/d", "shop/c", "shop/a", "shop/b", "shopping/a" },
	    .in_use = { "shop/z" },
	    .meant = "'shop/z' (in use), 'shop/a', 'shop/b' or 2 more" },
	{ .typed = "shop/", .idle = { "shop/a" }, .meant = "'shop/a'" },
	{ .typed = "/var/lock/sync",
	    .resolved = "/run/lock/sync",
	    .idle = { "/tmp/sync", "/run/lock/sync", "sync" },
	    .meant = "'/run/lock/sync'" },
	{ .typed = "/current/job",
	    .resolved = "/releases/42/job",
	    .in_use = { "/releases/41/job" },
	    .meant = "'/releases/41/job' (in use)" },
	{ .typed = "/var/lock/*",
	    .resolved = "/run/lock/*",
	    .idle = { "/run/lock/a", "/run/b" },
	    .meant = "'/run/lock/a'" },
	{ .typed = "back*",
	    .idle = { "shop/backup", "backlog" },
	    .meant = "'shop/backup'" },
	{ .typed = "nighlty", .idle = { "nightly" }, .meant = "'nightly'" },
	{ .typed = "Nightly", .idle = { "nightly" }, .meant = "'nightly'" },
	/* The order and the separators, for each number of candidates. */
	{ .typed = "s",
	    .idle = { "s/c", "s/b", "s/a" },
	    .meant = "'s/a', 's/b' or 's/c'" },
	{ .typed = "s",
	    .idle = { "s/a", "s/b", "s/c", "s/d" },
	    .meant = "'s/a', 's/b', 's/c' or 1 more" },
	{ .typed = "s",
	    .idle = { "s/a" },
	    .in_use = { "s/z", "s/y" },
	    .meant = "'s/y' (in use), 's/z' (in use) or 's/a'" },
	/* Each rank displaces the next, whichever comes first. */
	{ .typed = "/a/sync",
	    .resolved = "/b/sync",
	    .idle = { "/a/sync/x", "/b/sync" },
	    .in_use = { "/a/sync/y" },
	    .meant = "'/b/sync'" },
	{ .typed = "shop",
	    .idle = { "a/shop", "b/shop", "shop/a" },
	    .in_use = { "c/shop" },
	    .meant = "'shop/a'" },
	{ .typed = "/a/sync",
	    .idle = { "/b/sync", "sync" },
	    .in_use = { "/c/sync" },
	    .meant = "'sync'" },
	{ .typed = "/a/sync",
	    .idle = { "/a/synk", "/bb/sync" },
	    .in_use = { "/a/snyc" },
	    .meant = "'/bb/sync'" },
	{ .typed = "b/c", .idle = { "x/a/b/c", "xb/c" }, .meant = "'x/a/b/c'" },
	{ .typed = "/a/b/c",
	    .idle = { "/x/y/c", "/x/b/d", "xx/y/c" },
	    .meant = "'/x/y/c'" },
	{ .typed = "aa/b/c", .idle = { "/x/y/c" }, .meant = "" },
	{ .typed = "a/b", .idle = { "a/b", "a/c/d" }, .meant = "" },
	/* A lock of the typed name exists. */
	{ .typed = "backup",
	    .is_known = true,
	    .idle = { "blog/backup" },
	    .in_use = { "shop/backup" },
	    .meant = "'shop/backup' (in use)" },
	{ .typed = "backup",
	    .is_known = true,
	    .in_use = { "backups" },
	    .meant = "" },
	/* These are other locks. */
	{ .typed = "staging/db", .in_use = { "prod/db" }, .meant = "" },
	{ .typed = "shard1", .in_use = { "shard2", "shard12" }, .meant = "" },
	{ .typed = "dev", .in_use = { "dex" }, .meant = "" },
	{ .typed = "/", .in_use = { "/run/lock/a" }, .meant = "" },
	{ .typed = "shop/backup", .in_use = { "*" }, .meant = "" },
	{ .typed = "shop/*", .idle = { "shop/backup" }, .meant = "" },
};

TEST(only_the_closest_locks_are_suggested)
{
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct candidates c = { .typed = cases[i].typed,
			.resolved = cases[i].resolved,
			.is_known = cases[i].is_known };
		struct text meant = { 0 };

		for (size_t n = 0; cases[i].idle[n] != NULL; n++)
			candidates_add(&c, cases[i].idle[n], false);
		for (size_t n = 0; cases[i].in_use[n] != NULL; n++)
			candidates_add(&c, cases[i].in_use[n], true);
		candidates_describe(&c, &meant);
		assert_string_equal(text_string(&meant), cases[i].meant);
		text_free(&meant);
	}
}

RUN_TESTS()
