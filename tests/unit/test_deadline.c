/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor,protocol sanitized limit=60 */
#include "base/deadline.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#define MS DEADLINE_MS

static struct deadline_terms
terms_of(int64_t ttl_ms)
{
	struct deadline_terms t;

	deadline_terms(&t, ttl_ms, -1, -1);
	return t;
}

static void
the_defaults_are_those_of_the_manual(void **state)
{
	struct deadline_terms t = terms_of(30000);

	(void)state;
	assert_int_equal(t.renew, 3000 * MS);
	assert_int_equal(terms_of(6000).renew, 2000 * MS);
	assert_int_equal(terms_of(60000).renew, 6000 * MS);
	assert_int_equal(terms_of(600000).renew, 10000 * MS);
	assert_int_equal(t.io, 2000 * MS);
	assert_int_equal(t.kill_after, 5000 * MS);
	assert_int_equal(t.slack, 300 * MS);
	assert_int_equal(t.drift, 302 * MS);
}

static void
the_default_lease_survives_20_seconds_and_grows_for_more(void **state)
{
	struct deadline_terms t = terms_of(30000);

	(void)state;
	assert_int_equal(deadline_outage(&t), 21398 * MS);
	assert_false(deadline_terms_cover(&t, 20000));
	assert_true(deadline_terms_cover(&t, 35000));
	assert_int_equal(t.ttl, 44000 * MS);
	assert_int_equal(t.drift, 442 * MS);
	assert_int_equal(t.renew, 3000 * MS);
	assert_true(deadline_terms_cover(&t, INT64_MAX));
	assert_int_equal(t.ttl, 300000 * MS);
}

static void
the_lease_counts_from_the_send_and_ends_before_the_servers(void **state)
{
	struct deadline_terms t = terms_of(30000);
	int64_t sent = 1000 * MS;
	struct deadline_cell c;

	(void)state;
	assert_int_equal(deadline_lease(&t, sent), (1000 + 30000 - 302) * MS);
	assert_int_equal(deadline_term_at(&t, 30000 * MS), 24700 * MS);
	deadline_cell_init(&c, &t, 30000 * MS);
	assert_int_equal(deadline_cell_kill_at(&c), 29700 * MS);
	assert_int_equal(deadline_cell_term_at(&c), 24700 * MS);
}

static void
a_command_is_not_started_once_term_would_be_due(void **state)
{
	struct deadline_terms t = terms_of(30000);
	int64_t end = 100000 * MS;

	(void)state;
	assert_true(deadline_may_start(&t, end, deadline_term_at(&t, end) - 1));
	assert_false(deadline_may_start(&t, end, deadline_term_at(&t, end)));
}

static void
a_ttl_of_one_second_is_refused_and_the_next_one_fits(void **state)
{
	struct deadline_terms t = terms_of(1000);

	(void)state;
	assert_false(deadline_terms_fit(&t));
	t = terms_of(1001);
	assert_true(deadline_terms_fit(&t));
	assert_int_equal(deadline_smallest_ttl_ms(-1, -1), 1001);
}

static void
the_smallest_ttl_named_is_exactly_the_smallest(void **state)
{
	static const int64_t given[][2] = { { 10000, -1 }, { 0, 5000 },
		{ 600000, 60000 }, { -1, 1 }, { 86400000, -1 } };

	(void)state;
	for (size_t i = 0; i < sizeof(given) / sizeof(*given); i++) {
		struct deadline_terms t;
		int64_t ttl = deadline_smallest_ttl_ms(given[i][0],
		    given[i][1]);

		deadline_terms(&t, ttl, given[i][0], given[i][1]);
		assert_true(deadline_terms_fit(&t));
		deadline_terms(&t, ttl - 1, given[i][0], given[i][1]);
		assert_false(deadline_terms_fit(&t));
	}
}

static void
a_renewal_moves_the_deadline_forward_only(void **state)
{
	struct deadline_terms t = terms_of(30000);
	struct deadline_cell c;

	(void)state;
	deadline_cell_init(&c, &t, 30000 * MS);
	assert_true(deadline_cell_extend(&c, 40000 * MS, 10000 * MS));
	assert_int_equal(deadline_cell_end(&c), 40000 * MS);
	assert_true(deadline_cell_extend(&c, 35000 * MS, 10000 * MS));
	assert_int_equal(deadline_cell_end(&c), 40000 * MS);
}

static void
nothing_revives_a_lease_once_term_was_due(void **state)
{
	struct deadline_terms t = terms_of(30000);
	int64_t term = deadline_term_at(&t, 30000 * MS);
	struct deadline_cell c;

	(void)state;
	deadline_cell_init(&c, &t, 30000 * MS);
	assert_false(deadline_cell_extend(&c, 60000 * MS, term));
	assert_int_equal(deadline_cell_end(&c), 30000 * MS);
	assert_true(deadline_cell_extend(&c, 60000 * MS, term - 1));
}

static void
a_lease_that_never_ends_is_never_due(void **state)
{
	const int64_t year = INT64_C(365) * 24 * 3600 * 1000 * MS;
	struct deadline_terms t = terms_of(30000);
	struct deadline_cell c;

	(void)state;
	deadline_cell_init(&c, &t, DEADLINE_NEVER);
	assert_true(deadline_cell_renew_at(&c) > 100 * year);
	assert_true(deadline_cell_term_at(&c) > 100 * year);
	assert_true(deadline_cell_end(&c) + 100 * year > 0);
	assert_true(deadline_cell_extend(&c, DEADLINE_NEVER, 100 * year));
	deadline_cell_move(&c, DEADLINE_NEVER);
	assert_true(deadline_cell_end(&c) > 100 * year);
}

/* A cell whose lease ends after 100 s, and three rehearsals, all the same. */
static void
rehearsed(struct deadline_cell *c, const struct deadline_terms *t, int64_t late,
    int64_t found)
{
	deadline_cell_init(c, t, 100000 * MS);
	for (int i = 0; i < 3; i++)
		deadline_cell_rehearsed(c, late,
		    (struct deadline_cost){ .elapsed = found });
}

static void
a_host_that_stood_still_once_changes_no_instant(void **state)
{
	struct deadline_terms t = terms_of(30000);
	struct deadline_cell c;

	(void)state;
	rehearsed(&c, &t, 0, 0);
	for (int i = 0; i < 4; i++) {
		int64_t late = i == 0 ? 900 * MS : 0;

		deadline_cell_rehearsed(&c, late,
		    (struct deadline_cost){ .elapsed = late });
		assert_int_equal(deadline_cell_term_at(&c),
		    deadline_term_at(&t, 100000 * MS));
		assert_int_equal(deadline_cell_kill_at(&c), 99700 * MS);
	}
}

static void
a_tree_that_has_grown_counts_at_once(void **state)
{
	struct deadline_terms t = terms_of(30000);
	struct deadline_cell c;

	(void)state;
	rehearsed(&c, &t, 0, 0);
	deadline_cell_rehearsed(&c, 0,
	    (struct deadline_cost){ .elapsed = 150 * MS, .used = 50 * MS });
	assert_int_equal(deadline_cell_kill_at(&c), (99700 - 16 * 150) * MS);
	/* Most of this one was a pause. */
	rehearsed(&c, &t, 0, 0);
	deadline_cell_rehearsed(&c, 0,
	    (struct deadline_cost){ .elapsed = 900 * MS, .used = 1 * MS });
	assert_int_equal(deadline_cell_kill_at(&c), (99700 - 16 * 4) * MS);
}

static void
who_is_slow_to_stop_a_tree_begins_earlier(void **state)
{
	struct deadline_terms t = terms_of(30000);
	struct deadline_cell c;
	int64_t earlier;

	(void)state;
	rehearsed(&c, &t, 10 * MS, 20 * MS);
	earlier = 99700 * MS - deadline_cell_kill_at(&c);
	assert_true(earlier > 10 * 20 * MS);
	assert_int_equal(deadline_term_at(&t, 100000 * MS) -
	    deadline_cell_term_at(&c), earlier);
	assert_false(deadline_cell_extend(&c, 0, deadline_cell_term_at(&c)));
	assert_true(deadline_cell_extend(&c, 0, deadline_cell_term_at(&c) - 1));
}

/* However slow the host: what is sent when it is due has its time. */
static void
no_renewal_is_cut_short_for_a_large_tree(void **state)
{
	struct deadline_terms t = terms_of(30000);
	struct deadline_cell c;

	(void)state;
	rehearsed(&c, &t, 100 * MS, 10000 * MS);
	assert_true(deadline_cell_term_at(&c) >=
	    deadline_cell_renew_at(&c) + 100 * MS + t.io);
	rehearsed(&c, &t, 10000 * MS, 10000 * MS);
	assert_int_equal(deadline_cell_term_at(&c),
	    deadline_term_at(&t, 100000 * MS));
}

static void
the_ttl_that_is_named_to_a_slow_host_is_enough(void **state)
{
	(void)state;
	srandom(1);
	for (int i = 0; i < 10000; i++) {
		struct deadline_terms t = terms_of(1001 + random() % 60000);
		int64_t late = random() % (20 * MS);
		int64_t found = random() % (1000 * MS), ttl;
		struct deadline_cell c;

		rehearsed(&c, &t, late, found);
		ttl = deadline_cell_needs_ttl_ms(&c);
		if (ttl == 0)
			continue;
		assert_true(ttl * MS > t.ttl);
		t = terms_of(ttl);
		rehearsed(&c, &t, late, found);
		assert_int_equal(deadline_cell_needs_ttl_ms(&c), 0);
	}
}

static void
poll_never_wakes_before_the_instant_nor_overflows(void **state)
{
	(void)state;
	assert_int_equal(deadline_poll_ms(DEADLINE_NEVER, 0), -1);
	assert_int_equal(deadline_poll_ms(5, 5), 0);
	assert_int_equal(deadline_poll_ms(MS + 1, 0), 2);
	assert_int_equal(deadline_poll_ms(MS, 0), 1);
	assert_int_equal(deadline_poll_ms(INT64_MAX - 1, 0), 2147483647);
	assert_true(deadline_after_ms(-1) == DEADLINE_NEVER);
	assert_true(deadline_after_ms(INT64_MAX) == DEADLINE_NEVER);
}

/* Whatever the numbers: KILL, and what it may take, lie before the lease's end. */
static void
for_random_terms_the_order_of_instants_holds(void **state)
{
	(void)state;
	srandom(1);
	for (int i = 0; i < 100000; i++) {
		int64_t ttl = 1001 + random() % 100000000;
		struct deadline_terms t;
		int64_t sent = random(), end;
		struct deadline_cell c;

		deadline_terms(&t, ttl, random() % 2 ? random() % ttl : -1,
		    random() % 2 ? 1 + random() % ttl : -1);
		if (!deadline_terms_fit(&t))
			continue;
		end = deadline_lease(&t, sent);
		assert_true(end < sent + t.ttl);
		deadline_cell_init(&c, &t, end);
		assert_true(deadline_cell_kill_at(&c) < end);
		assert_true(deadline_cell_term_at(&c) <=
		    deadline_cell_kill_at(&c));
		assert_true(deadline_may_start(&t, end,
		    sent + t.renew + t.io));
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_defaults_are_those_of_the_manual),
		cmocka_unit_test(
		    the_default_lease_survives_20_seconds_and_grows_for_more),
		cmocka_unit_test(
		    the_lease_counts_from_the_send_and_ends_before_the_servers),
		cmocka_unit_test(
		    a_command_is_not_started_once_term_would_be_due),
		cmocka_unit_test(a_lease_that_never_ends_is_never_due),
		cmocka_unit_test(
		    a_ttl_of_one_second_is_refused_and_the_next_one_fits),
		cmocka_unit_test(
		    the_smallest_ttl_named_is_exactly_the_smallest),
		cmocka_unit_test(a_renewal_moves_the_deadline_forward_only),
		cmocka_unit_test(nothing_revives_a_lease_once_term_was_due),
		cmocka_unit_test(
		    a_host_that_stood_still_once_changes_no_instant),
		cmocka_unit_test(a_tree_that_has_grown_counts_at_once),
		cmocka_unit_test(who_is_slow_to_stop_a_tree_begins_earlier),
		cmocka_unit_test(no_renewal_is_cut_short_for_a_large_tree),
		cmocka_unit_test(
		    the_ttl_that_is_named_to_a_slow_host_is_enough),
		cmocka_unit_test(
		    poll_never_wakes_before_the_instant_nor_overflows),
		cmocka_unit_test(for_random_terms_the_order_of_instants_holds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
