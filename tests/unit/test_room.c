/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
#include "crontab/jobs/room.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void
room_is_kept_for_the_new_job_and_those_that_grow(void **state)
{
	static const struct {
		size_t jobs, growing, reserve;
	} rows[] = {
		{ .jobs = 0, .growing = 0, .reserve = 4 },
		{ .jobs = 1, .growing = 0, .reserve = 10 },
		{ .jobs = 50, .growing = 0, .reserve = 10 },
		{ .jobs = 50, .growing = 3, .reserve = 40 },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		assert_int_equal(room_reserve(rows[i].jobs, rows[i].growing),
		    rows[i].reserve);
}

static void
a_pass_gives_up_before_the_next_one(void **state)
{
	(void)state;
	assert_int_equal(room_patience_ms(-2000), 42000);
	assert_int_equal(room_patience_ms(38000), 2000);
	assert_int_equal(room_patience_ms(55000), 1000);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
		    room_is_kept_for_the_new_job_and_those_that_grow),
		cmocka_unit_test(a_pass_gives_up_before_the_next_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
