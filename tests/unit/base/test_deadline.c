/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor,protocol sanitized limit=60 */
#include "base/time/deadline.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/time/backoff.h"
#include "lock/expiry.h"

#define MS DEADLINE_MS

static struct terms
terms_of(int64_t ttl_ms)
{
	struct terms t;

	terms_init(&t, ttl_ms, -1, -1);
	return t;
}

TEST(the_defaults_are_those_of_the_manual)
{
	struct terms t = terms_of(30000);

	assert_int_equal(t.renew, 3000 * MS);
	assert_int_equal(terms_of(6000).renew, 2000 * MS);
	assert_int_equal(terms_of(60000).renew, 6000 * MS);
	assert_int_equal(terms_of(600000).renew, 10000 * MS);
	assert_int_equal(t.io, 2000 * MS);
	assert_int_equal(t.kill_after, 5000 * MS);
	assert_int_equal(t.slack, 300 * MS);
	assert_int_equal(t.drift, 302 * MS);
}

TEST(the_default_lease_survives_20_seconds_and_grows_for_more)
{
	struct terms t = terms_of(30000);

	assert_int_equal(terms_outage(&t), 21398 * MS);
	assert_false(terms_cover(&t, 20000));
	assert_true(terms_cover(&t, 35000));
	assert_int_equal(t.ttl, 44000 * MS);
	assert_int_equal(t.drift, 442 * MS);
	assert_int_equal(t.renew, 3000 * MS);
	assert_true(terms_cover(&t, INT64_MAX));
	assert_int_equal(t.ttl, 300000 * MS);
}

TEST(the_lease_counts_from_the_send_and_ends_before_the_servers)
{
	struct terms t = terms_of(30000);
	int64_t sent = 1000 * MS;
	struct expiry c;

	assert_int_equal(terms_lease_end(&t, sent), (1000 + 30000 - 302) * MS);
	assert_int_equal(terms_term_at(&t, 30000 * MS), 24700 * MS);
	expiry_init(&c, &t, 30000 * MS);
	assert_int_equal(expiry_kill_at(&c), 29700 * MS);
	assert_int_equal(expiry_term_at(&c), 24700 * MS);
}

TEST(a_command_is_not_started_once_term_would_be_due)
{
	struct terms t = terms_of(30000);
	int64_t end = 100000 * MS;

	assert_true(terms_may_start(&t, end, terms_term_at(&t, end) - 1));
	assert_false(terms_may_start(&t, end, terms_term_at(&t, end)));
}

TEST(a_ttl_of_one_second_is_refused_and_the_next_one_fits)
{
	struct terms t = terms_of(1000);

	assert_false(terms_fit(&t));
	t = terms_of(1001);
	assert_true(terms_fit(&t));
	assert_int_equal(terms_smallest_ttl_ms(-1, -1), 1001);
}

TEST(the_smallest_ttl_named_is_exactly_the_smallest)
{
	static const int64_t given[][2] = { { 10000, -1 }, { 0, 5000 },
		{ 600000, 60000 }, { -1, 1 }, { 86400000, -1 } };

	for (size_t i = 0; i < COUNT(given); i++) {
		struct terms t;
		int64_t ttl = terms_smallest_ttl_ms(given[i][0],
		    given[i][1]);

		terms_init(&t, ttl, given[i][0], given[i][1]);
		assert_true(terms_fit(&t));
		terms_init(&t, ttl - 1, given[i][0], given[i][1]);
		assert_false(terms_fit(&t));
	}
}

TEST(a_renewal_moves_the_deadline_forward_only)
{
	struct terms t = terms_of(30000);
	struct expiry c;

	expiry_init(&c, &t, 30000 * MS);
	assert_true(expiry_extend(&c, 40000 * MS, 10000 * MS));
	assert_int_equal(expiry_end(&c), 40000 * MS);
	assert_true(expiry_extend(&c, 35000 * MS, 10000 * MS));
	assert_int_equal(expiry_end(&c), 40000 * MS);
}

TEST(nothing_revives_a_lease_once_term_was_due)
{
	struct terms t = terms_of(30000);
	int64_t term = terms_term_at(&t, 30000 * MS);
	struct expiry c;

	expiry_init(&c, &t, 30000 * MS);
	assert_false(expiry_extend(&c, 60000 * MS, term));
	assert_int_equal(expiry_end(&c), 30000 * MS);
	assert_true(expiry_extend(&c, 60000 * MS, term - 1));
}

TEST(a_lease_that_never_ends_is_never_due)
{
	const int64_t year = INT64_C(365) * 24 * 3600 * 1000 * MS;
	struct terms t = terms_of(30000);
	struct expiry c;

	expiry_init(&c, &t, DEADLINE_NEVER);
	assert_true(expiry_renew_at(&c) > 100 * year);
	assert_true(expiry_term_at(&c) > 100 * year);
	assert_true(expiry_end(&c) + 100 * year > 0);
	assert_true(expiry_extend(&c, DEADLINE_NEVER, 100 * year));
	expiry_move(&c, DEADLINE_NEVER);
	assert_true(expiry_end(&c) > 100 * year);
}

/* A cell whose lease ends after 100 s, and three rehearsals, all the same. */
static void
rehearsed(struct expiry *c, const struct terms *t, int64_t late,
    int64_t found)
{
	expiry_init(c, t, 100000 * MS);
	for (int i = 0; i < 3; i++)
		expiry_rehearsed(c, late,
		    (struct expiry_cost){ .elapsed = found });
}

TEST(a_host_that_stood_still_once_changes_no_instant)
{
	struct terms t = terms_of(30000);
	struct expiry c;

	rehearsed(&c, &t, 0, 0);
	for (int i = 0; i < 4; i++) {
		int64_t late = i == 0 ? 900 * MS : 0;

		expiry_rehearsed(&c, late,
		    (struct expiry_cost){ .elapsed = late });
		assert_int_equal(expiry_term_at(&c),
		    terms_term_at(&t, 100000 * MS));
		assert_int_equal(expiry_kill_at(&c), 99700 * MS);
	}
}

TEST(a_tree_that_has_grown_counts_at_once)
{
	struct terms t = terms_of(30000);
	struct expiry c;

	rehearsed(&c, &t, 0, 0);
	expiry_rehearsed(&c, 0,
	    (struct expiry_cost){ .elapsed = 150 * MS, .used = 50 * MS });
	assert_int_equal(expiry_kill_at(&c), (99700 - 16 * 150) * MS);
	/* Most of this one was a pause. */
	rehearsed(&c, &t, 0, 0);
	expiry_rehearsed(&c, 0,
	    (struct expiry_cost){ .elapsed = 900 * MS, .used = 1 * MS });
	assert_int_equal(expiry_kill_at(&c), (99700 - 16 * 4) * MS);
}

TEST(who_is_slow_to_stop_a_tree_begins_earlier)
{
	struct terms t = terms_of(30000);
	struct expiry c;
	int64_t earlier;

	rehearsed(&c, &t, 10 * MS, 20 * MS);
	earlier = 99700 * MS - expiry_kill_at(&c);
	assert_true(earlier > 10 * 20 * MS);
	assert_int_equal(terms_term_at(&t, 100000 * MS) -
	    expiry_term_at(&c), earlier);
	assert_false(expiry_extend(&c, 0, expiry_term_at(&c)));
	assert_true(expiry_extend(&c, 0, expiry_term_at(&c) - 1));
}

/* However slow the host: what is sent when it is due has its time. */
TEST(no_renewal_is_cut_short_for_a_large_tree)
{
	struct terms t = terms_of(30000);
	struct expiry c;

	rehearsed(&c, &t, 100 * MS, 10000 * MS);
	assert_true(expiry_term_at(&c) >=
	    expiry_renew_at(&c) + 100 * MS + t.io);
	rehearsed(&c, &t, 10000 * MS, 10000 * MS);
	assert_int_equal(expiry_term_at(&c),
	    terms_term_at(&t, 100000 * MS));
}

TEST(the_ttl_that_is_named_to_a_slow_host_is_enough)
{
	srandom(1);
	for (int i = 0; i < 10000; i++) {
		struct terms t = terms_of(1001 + random() % 60000);
		int64_t late = random() % (20 * MS);
		int64_t found = random() % (1000 * MS), ttl;
		struct expiry c;

		rehearsed(&c, &t, late, found);
		ttl = expiry_needs_ttl_ms(&c);
		if (ttl == 0)
			continue;
		assert_true(ttl * MS > t.ttl);
		t = terms_of(ttl);
		rehearsed(&c, &t, late, found);
		assert_int_equal(expiry_needs_ttl_ms(&c), 0);
	}
}

TEST(poll_never_wakes_before_the_instant_nor_overflows)
{
	assert_int_equal(deadline_poll_ms(DEADLINE_NEVER, 0), -1);
	assert_int_equal(deadline_poll_ms(5, 5), 0);
	assert_int_equal(deadline_poll_ms(MS + 1, 0), 2);
	assert_int_equal(deadline_poll_ms(MS, 0), 1);
	assert_int_equal(deadline_poll_ms(INT64_MAX - 1, 0), 2147483647);
	assert_true(deadline_after_ms(-1) == DEADLINE_NEVER);
	assert_true(deadline_after_ms(INT64_MAX) == DEADLINE_NEVER);
}

/* Whatever the numbers: KILL, and what it may take, lie before the lease's end. */
TEST(for_random_terms_the_order_of_instants_holds)
{
	srandom(1);
	for (int i = 0; i < 100000; i++) {
		int64_t ttl = 1001 + random() % 100000000;
		struct terms t;
		int64_t sent = random(), end;
		struct expiry c;

		terms_init(&t, ttl, random() % 2 ? random() % ttl : -1,
		    random() % 2 ? 1 + random() % ttl : -1);
		if (!terms_fit(&t))
			continue;
		end = terms_lease_end(&t, sent);
		assert_true(end < sent + t.ttl);
		expiry_init(&c, &t, end);
		assert_true(expiry_kill_at(&c) < end);
		assert_true(expiry_term_at(&c) <=
		    expiry_kill_at(&c));
		assert_true(terms_may_start(&t, end,
		    sent + t.renew + t.io));
	}
}

TEST(short_and_long_leases_have_their_own_defaults)
{
	struct terms t = terms_of(3000);

	assert_int_equal(t.ttl, 3000 * MS);
	assert_int_equal(t.kill_after, 500 * MS);
	assert_int_equal(t.io, 300 * MS);
	assert_int_equal(t.slack, 50 * MS);
	assert_int_equal(t.drift, 32 * MS);
	assert_int_equal(terms_of(12000).renew, 3000 * MS);
	t = terms_of(600000);
	assert_int_equal(t.kill_after, 5000 * MS);
	assert_int_equal(t.io, 2000 * MS);
	assert_int_equal(t.slack, 6000 * MS);
}

static bool
fits(int64_t ttl_ms, int64_t kill_after_ms, int64_t io_ms)
{
	struct terms t;

	terms_init(&t, ttl_ms, kill_after_ms, io_ms);
	return terms_fit(&t);
}

TEST(given_times_are_kept_and_must_fit_the_lease)
{
	/* The lease without drift, renewal and twice the slack. */
	const int64_t room = 30000 - 302 - 3000 - 2 * 300;
	struct terms t;

	terms_init(&t, 30000, 0, 7);
	assert_int_equal(t.kill_after, 0);
	assert_int_equal(t.io, 7 * MS);
	assert_true(fits(30000, room - 2001, 2000));
	assert_false(fits(30000, room - 2000, 2000));
	assert_true(fits(30000, 0, room - 1));
	assert_false(fits(30000, 0, room));
	assert_true(fits(30000, 0, 1));
	assert_false(fits(30000, 0, 0));
}

TEST(a_lease_grows_only_if_the_outage_is_longer_than_it_survives)
{
	struct terms t = terms_of(30000);

	assert_false(terms_cover(&t, 21398));
	assert_true(terms_cover(&t, 21399));
	assert_int_equal(t.ttl, 31000 * MS);
	assert_int_equal(t.slack, 310 * MS);
	t = terms_of(300000);
	assert_false(terms_cover(&t, 400000));
}

TEST(a_renewal_is_due_one_interval_after_the_request_was_sent)
{
	struct terms t = terms_of(30000);
	struct expiry c;

	expiry_init(&c, &t, terms_lease_end(&t, 500 * MS));
	assert_int_equal(expiry_renew_at(&c), 3500 * MS);
}

TEST(only_renewals_that_move_the_deadline_are_counted)
{
	struct terms t = terms_of(30000);
	struct expiry c = { .advisory = true, .extended = 9 };

	expiry_init(&c, &t, 30000 * MS);
	assert_false(c.advisory);
	assert_true(expiry_extend(&c, 30000 * MS, 0));
	assert_int_equal(c.extended, 0);
	assert_true(expiry_extend(&c, 30000 * MS + 1, 0));
	assert_int_equal(c.extended, 1);
	expiry_move(&c, 50000 * MS);
	expiry_move(&c, 40000 * MS);
	assert_int_equal(expiry_end(&c), 50000 * MS);
}

TEST(an_advisory_lease_ends_but_its_command_is_not_stopped)
{
	const int64_t century = INT64_C(36500) * 24 * 3600 * 1000 * MS;
	struct terms t = terms_of(30000);
	struct expiry c;

	expiry_init(&c, &t, 30000 * MS);
	assert_int_equal(expiry_dead_at(&c), 30000 * MS);
	c.advisory = true;
	assert_int_equal(expiry_end(&c), 30000 * MS);
	assert_true(expiry_dead_at(&c) > century);
	assert_true(expiry_term_at(&c) > century);
	assert_true(expiry_kill_at(&c) > century);
}

TEST(the_median_of_three_rehearsals_decides_when_to_stop)
{
	static const struct {
		int64_t ms, median_ms;
	} steps[] = {
		{ .ms = 10, .median_ms = 0 },
		{ .ms = 30, .median_ms = 10 },
		{ .ms = 20, .median_ms = 20 },
		{ .ms = 5, .median_ms = 20 },
		{ .ms = 1, .median_ms = 5 },
		{ .ms = 40, .median_ms = 5 },
	};
	struct terms t = terms_of(30000);
	struct expiry late, slow;

	rehearsed(&late, &t, 0, 0);
	rehearsed(&slow, &t, 0, 0);
	for (size_t i = 0; i < COUNT(steps); i++) {
		const struct expiry_cost none = { 0 };
		const struct expiry_cost walk = { .elapsed =
							steps[i].ms * MS };

		expiry_rehearsed(&late, steps[i].ms * MS, none);
		expiry_rehearsed(&slow, 0, walk);
		assert_int_equal(expiry_kill_at(&late),
		    (99700 - 4 * steps[i].median_ms) * MS);
		assert_int_equal(expiry_kill_at(&slow),
		    (99700 - 16 * steps[i].median_ms) * MS);
	}
}

/* What a lease of 30 s has left for stopping after a renewal has failed. */
#define SPARE_MS 24098

TEST(the_latest_of_three_wake_ups_is_reserved_for_the_renewal)
{
	const struct expiry_cost huge = { .elapsed = 10000 * MS };
	struct terms t = terms_of(30000);
	struct expiry c;

	rehearsed(&c, &t, 0, huge.elapsed);
	for (int i = 0; i < 4; i++) {
		int64_t reserved_ms = i < 3 ? 4 * 100 : 0;

		expiry_rehearsed(&c, i == 0 ? 100 * MS : 0, huge);
		assert_int_equal(expiry_term_at(&c),
		    (99700 - SPARE_MS + reserved_ms) * MS);
	}
}

TEST(a_longer_ttl_is_named_as_soon_as_stopping_does_not_fit)
{
	struct terms t = terms_of(30000);
	struct expiry c;

	rehearsed(&c, &t, 0, SPARE_MS * MS / 16);
	assert_int_equal(expiry_needs_ttl_ms(&c), 0);
	rehearsed(&c, &t, 0, SPARE_MS * MS / 16 + 1);
	assert_int_equal(expiry_needs_ttl_ms(&c),
	    terms_smallest_ttl_ms(SPARE_MS + 1, -1));
	terms_init(&t, 30000, -1, 9000);
	rehearsed(&c, &t, 10 * MS, 2000 * MS);
	assert_int_equal(expiry_needs_ttl_ms(&c),
	    terms_smallest_ttl_ms(16 * 2000 + 8 * 10 + 1, 9000));
}

static int64_t
clock_ns(clockid_t clock)
{
	struct timespec now;

	assert_int_equal(clock_gettime(clock, &now), 0);
	return (int64_t)now.tv_sec * 1000 * MS + now.tv_nsec;
}

TEST(instants_are_nanoseconds_since_the_boot)
{
	int64_t before = clock_ns(CLOCK_BOOTTIME), now = deadline_now();
	int64_t at_once = deadline_after_ms(0),
		later = deadline_after_ms(60000);
	int64_t after = clock_ns(CLOCK_BOOTTIME);

	assert_true(before <= now && now <= at_once && at_once <= after);
	assert_true(
	    before <= later - 60000 * MS && later - 60000 * MS <= after);
	assert_int_equal(deadline_poll_ms(1, 0), 1);
	assert_int_equal(deadline_poll_ms(0, 5 * MS), 0);
	assert_int_equal(deadline_poll_ms(9 * MS, 2 * MS), 7);
}

TEST(the_wall_clock_is_in_microseconds)
{
	bool is_between = false;

	/* The clock may be set during an attempt. */
	for (int attempt = 0; attempt < 3 && !is_between; attempt++) {
		int64_t before = clock_ns(CLOCK_REALTIME) / 1000;
		int64_t now = deadline_wall_us();

		is_between =
		    before <= now && now <= clock_ns(CLOCK_REALTIME) / 1000;
	}
	assert_true(is_between);
}

TEST(an_interrupt_comes_before_a_descriptor_that_is_ready)
{
	int idle[2], ready[2];
	struct pollfd fds[2];
	int64_t until = deadline_after_ms(5);

	assert_int_equal(pipe(idle), 0);
	assert_int_equal(pipe(ready), 0);
	assert_int_equal(write(ready[1], "x", 1), 1);
	fds[0] = (struct pollfd){ .fd = idle[0], .events = POLLIN };
	assert_int_equal(deadline_poll(fds, 1, idle[0], until), 0);
	assert_true(deadline_now() >= until - MS);
	assert_int_equal(deadline_poll(fds, 1, ready[0], 0), -1);
	fds[0].fd = ready[0];
	assert_int_equal(deadline_poll(fds, 1, idle[0], 0), 1);
	assert_int_equal(deadline_poll(fds, 1, -1, DEADLINE_NEVER), 1);
	assert_int_equal(deadline_poll(fds, 1, ready[0], 0), -1);
	for (int i = 0; i < 2; i++) {
		close(idle[i]);
		close(ready[i]);
	}
}

TEST(a_timer_fires_at_its_instant_at_once_or_never)
{
	struct pollfd timer = { .fd = timerfd_create(CLOCK_BOOTTIME, 0),
		.events = POLLIN };
	const int64_t instants[] = { deadline_after_ms(20), 0, -1 };
	struct itimerspec left;

	for (size_t i = 0; i < COUNT(instants); i++) {
		deadline_arm(timer.fd, instants[i]);
		assert_int_equal(poll(&timer, 1, 30000), 1);
		assert_true(deadline_now() >= instants[i]);
		deadline_arm(timer.fd, DEADLINE_NEVER);
		assert_int_equal(poll(&timer, 1, 0), 0);
	}
	assert_int_equal(timerfd_gettime(timer.fd, &left), 0);
	assert_int_equal(left.it_value.tv_sec, 0);
	close(timer.fd);
}

TEST(retries_double_their_delay_up_to_a_limit_until_a_success)
{
	static const int64_t delays[] = { 3, 6, 12, 20, 20 };
	struct backoff backoff = backoff_start(3, 20);

	for (int round = 0; round < 2; round++) {
		for (size_t i = 0; i < COUNT(delays); i++)
			assert_int_equal(backoff_next(&backoff), delays[i]);
		backoff_reset(&backoff);
	}
}

RUN_TESTS()
