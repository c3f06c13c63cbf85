/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
#include "crontab/jobs/overrun.h"

#include "cmocka/test.h"

#include "crontab/plan/due.h"

#define LOST .blocked = true, .last_chance = true

TEST(only_an_unintended_loss_is_reported)
{
	static const struct {
		struct overrun_facts facts;
		bool reported;
	} rows[] = {
		{ { LOST, .as_cron = true }, true },
		{ { LOST, .loop = true }, true },
		{ { LOST }, false },
		{ { LOST, .as_cron = true, .intended = true }, false },
		{ { .blocked = true, .as_cron = true }, false },
		{ { .last_chance = true, .as_cron = true }, false },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		assert_int_equal(
		    overrun_is_reported(&rows[i].facts), rows[i].reported);
}

TEST(a_due_time_expires_with_its_grace_or_at_the_next_one)
{
	static const struct {
		const char *times;
		int minutes_late;
		enum due_outage outage;
		bool expires;
	} rows[] = {
		{ .times = "* * * * *", .expires = true },
		{ .times = "*/2 * * * *" },
		{ .times = "*/2 * * * *", .minutes_late = 1, .expires = true },
		{ .times = "@daily", .minutes_late = 3 },
		{ .times = "@daily", .minutes_late = 4, .expires = true },
		{ .times = "@daily",
		    .outage = DUE_RUNS_UNCLAIMED,
		    .expires = true },
	};
	const int64_t midnight = DUE_MINUTE * 1440 * 20000;
	struct schedule s;

	assert_int_equal(zone_find(&s.zone, "UTC", NULL), 0);
	for (size_t i = 0; i < COUNT(rows); i++) {
		struct due_terms terms = { .grace_ms = 5 * DUE_MINUTE,
			.outage = rows[i].outage };
		struct due d = { .terms = &terms, .time = midnight };

		s.text = span_of(rows[i].times);
		assert_int_equal(
		    due_expires(
			&d, &s, midnight + rows[i].minutes_late * DUE_MINUTE),
		    rows[i].expires);
	}
}

RUN_TESTS()
