/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/* Which host runs a crontab.  Host "a" is active, and host "b" stands by. */
#include "crontab/plan/role.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof(*(array)))
#define MINUTE INT64_C(60000)
#define NOW (100 * MINUTE)

static const struct standby_case {
	int64_t waited_ms, silent_ms, ahead_ms, failures;
	enum role_kind role;
	bool idle, claimed, dispatched, vacant, expired, missed;
	bool after_outage;
	bool working; /* on an earlier minute */
} standby_cases[] = {
	{ .waited_ms = 4999, .role = ROLE_WAIT },
	{ .waited_ms = 5000, .role = ROLE_TAKE_OVER },
	{ .dispatched = true, .role = ROLE_WAIT },
	{ .claimed = true, .dispatched = true, .role = ROLE_STANDBY },
	{ .claimed = true, .waited_ms = 9000, .role = ROLE_WAIT },
	{ .claimed = true, .silent_ms = 5000, .role = ROLE_TAKE_OVER },
	{ .claimed = true,
	    .after_outage = true,
	    .silent_ms = 30000,
	    .waited_ms = 4999,
	    .role = ROLE_WAIT },
	{ .claimed = true,
	    .after_outage = true,
	    .silent_ms = 30000,
	    .waited_ms = 5000,
	    .role = ROLE_TAKE_OVER },
	{ .working = true,
	    .waited_ms = 9000,
	    .silent_ms = 4999,
	    .role = ROLE_WAIT },
	{ .working = true,
	    .waited_ms = 9000,
	    .silent_ms = 5000,
	    .role = ROLE_TAKE_OVER },
	{ .working = true,
	    .waited_ms = 5000,
	    .silent_ms = -1,
	    .role = ROLE_TAKE_OVER },
	{ .working = true,
	    .idle = true,
	    .expired = true,
	    .missed = true,
	    .role = ROLE_STANDBY },
	{ .vacant = true, .role = ROLE_TAKE_OVER },
	{ .expired = true, .role = ROLE_WAIT },
	{ .idle = true, .expired = true, .role = ROLE_STANDBY },
	{ .idle = true, .missed = true, .role = ROLE_STANDBY },
	{ .idle = true,
	    .expired = true,
	    .missed = true,
	    .role = ROLE_TAKE_OVER },
	{ .failures = 3, .vacant = true, .role = ROLE_WAIT },
	{ .failures = 3, .waited_ms = 7000, .role = ROLE_TAKE_OVER },
	{ .failures = 3,
	    .ahead_ms = 30000,
	    .waited_ms = 36000,
	    .role = ROLE_WAIT },
	{ .failures = 3,
	    .ahead_ms = 30000,
	    .claimed = true,
	    .waited_ms = 37000,
	    .role = ROLE_WAIT },
};

static void
a_standby_waits_for_the_head_start_if_something_is_due(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(standby_cases); i++) {
		const struct standby_case *row = &standby_cases[i];
		struct roster_host hosts[] = { { .id = "a",
						   .up = !row->expired },
			{ .id = "b",
			    .up = true,
			    .clock = row->ahead_ms,
			    .failures = row->failures } };
		struct roster r = { .now = NOW,
			.hosts = hosts,
			.host_count = 2,
			.active = { row->vacant ? '\0' : 'a' },
			.minute = row->claimed ? NOW : NOW - 2 * MINUTE,
			.updated =
			    NOW - (row->claimed || row->working ? row->silent_ms
								: MINUTE),
			.missed = row->missed ? NOW - MINUTE : NOW,
			.progress.dispatched = row->dispatched };
		struct role_facts facts = { .roster = &r,
			.self = "b",
			.minute = NOW,
			.due = !row->idle,
			.after_outage = row->after_outage,
			.waited_ms = row->waited_ms };
		struct role role = role_decide(&facts);

		assert_int_equal(role.kind, row->role);
		assert_true(row->waited_ms + role.wait_ms < MINUTE);
	}
}

static void
a_failing_host_hands_over_to_one_that_may_do_better(void **state)
{
	static const struct {
		int failures;
		bool moves;
		struct roster_host other;
	} rows[] = {
		{ 2, false, { .up = true } },
		{ 3, true, { .up = true, .failures = 2 } },
		{ 3, false, { .up = false } },
		{ 3, false, { .up = true, .legacy = true } },
		{ 9, false, { .up = true, .failures = 3 } },
		{ 3, true, { .up = true, .failures = 3, .excused = true } },
		{ 3, true, { .up = true, .failures = 3, .succeeded = 1 } },
		/* One job keeps failing. */
		{ 0, true, { .up = true, .untried = true } },
		{ 0, false, { .up = false, .untried = true } },
		{ 0, false, { .up = true, .untried = true, .failures = 3 } },
	};

	(void)state;
	for (size_t i = 0; i < COUNT(rows); i++) {
		struct roster_host hosts[] = { rows[i].other,
			{ .id = "a",
			    .up = true,
			    .active = true,
			    .failures = rows[i].failures } };
		struct roster r = { .hosts = hosts, .host_count = 2 };

		assert_ptr_equal(
		    role_successor(&r, "a"), rows[i].moves ? hosts : NULL);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
		    a_standby_waits_for_the_head_start_if_something_is_due),
		cmocka_unit_test(
		    a_failing_host_hands_over_to_one_that_may_do_better),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
