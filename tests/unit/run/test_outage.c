/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=schedule,crontab sanitized */
/* How long a scheduled job waits for an unreachable server. */
#include "run/outage.h"

#include "cmocka/test.h"

TEST(only_an_unattended_job_with_the_default_timeout_keeps_trying)
{
	static const struct {
		struct outage_facts facts;
		int64_t retry_ms;
	} rows[] = {
		{ { .left_ms = 53000 }, 53000 },
		{ { .left_ms = 1 }, 1 },
		{ { .left_ms = -1 }, 0 },
		{ { .left_ms = 9, .on_terminal = true }, 0 },
		{ { .left_ms = 9, .on_terminal = true, .loop = true }, 9 },
		{ { .left_ms = 9, .sets_timeout = true }, 0 },
		{ { .left_ms = 9, .sets_timeout = true, .loop = true }, 0 },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		assert_int_equal(
		    outage_retry_ms(&rows[i].facts), rows[i].retry_ms);
}

RUN_TESTS()
