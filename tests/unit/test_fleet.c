/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab,operator sanitized limit=60 */
#include "cmd/status/fleet.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define NOW INT64_C(1800000000000)
#define HOUR 3600000
#define UP(...)                         \
	{                               \
		.up = true, __VA_ARGS__ \
	}

static const struct {
	const char *name;
	struct roster_host hosts[3];
	int64_t differs_since;
	bool broken;
} cases[] = {
	{ .name = "no host is up" },
	{ .name = "a bad line",
	    .hosts = { UP(), UP(.bad_line = 3) },
	    .broken = true },
	{ .name = "a bad line on a host that is gone",
	    .hosts = { UP(), { .bad_line = 3 } } },
	{ .name = "one zone",
	    .hosts = { UP(.version = "a.1"), UP(.version = "b.1") } },
	{ .name = "a zone that no schedule uses",
	    .hosts = { UP(.version = "a.0"), UP(.version = "b.1") } },
	{ .name = "two zones, after a host that uses none",
	    .hosts = { UP(.version = "a.0"), UP(.version = "b.1"),
		UP(.version = "b.2") },
	    .broken = true },
	{ .name = "another zone on a legacy host",
	    .hosts = { UP(.version = "a.1"),
		UP(.version = "a.2", .legacy = true) },
	    .broken = true },
	{ .name = "another zone on a host that is gone",
	    .hosts = { { .version = "a.1" }, UP(.version = "a.2") } },
	{ .name = "two files for just under an hour",
	    .hosts = { UP(.content = 1), UP(.content = 2) },
	    .differs_since = NOW - HOUR + 1 },
	{ .name = "two files for an hour",
	    .hosts = { UP(.content = 1), UP(.content = 2) },
	    .differs_since = NOW - HOUR,
	    .broken = true },
	{ .name = "two files since an unknown time",
	    .hosts = { UP(.content = 1), UP(.content = 2) } },
	{ .name = "another file on a host that is gone",
	    .hosts = { UP(.content = 1), { .content = 2 } },
	    .differs_since = NOW - HOUR },
	{ .name = "the unknown file of a legacy host",
	    .hosts = { UP(.content = 1), UP(.legacy = true) },
	    .differs_since = NOW - HOUR },
};

static void
only_hosts_that_are_up_break_a_crontab(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct roster_host hosts[3];
		const struct roster roster = { .now = NOW,
			.hosts = hosts,
			.host_count = 3,
			.differs_since = cases[i].differs_since };

		memcpy(hosts, cases[i].hosts, sizeof(hosts));
		if (fleet_of(&roster).broken != cases[i].broken)
			fail_msg("%s", cases[i].name);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_hosts_that_are_up_break_a_crontab),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
