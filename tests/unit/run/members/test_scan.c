/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
/* Searches of the real /proc, in which each of our children takes 1 ms. */
#include "run/members/scan.h"

#include "cmocka/clock.h"
#include "run/child.h"

static pid_t children[4]; /* in ascending order */
static struct visits {
	char order[16]; /* the children, as "a" to "d" */
	size_t count;
	int64_t takes;
	pid_t sought;
} visits;

static int
compare(const void *a, const void *b)
{
	return *(const pid_t *)a - *(const pid_t *)b;
}

static int
start_children(void **)
{
	for (size_t i = 0; i < COUNT(children); i++)
		children[i] = child_start(NULL);
	qsort(children, COUNT(children), sizeof(*children), compare);
	visits = (struct visits){ .takes = MS(1) };
	return 0;
}

static int
end_children(void **)
{
	for (size_t i = 0; i < COUNT(children); i++)
		if (children[i] != NOBODY)
			child_end(children[i]);
	return 0;
}

/* A scan_visit. */
static bool
visit(void *arg, pid_t pid)
{
	struct visits *v = arg;

	for (size_t i = 0; i < COUNT(children); i++) {
		if (pid != children[i])
			continue;
		assert_true(v->count < sizeof(v->order) - 1);
		v->order[v->count++] = (char)('a' + i);
		clock_now += v->takes;
	}
	return pid != v->sought;
}

static bool
run_for(struct scan *s, int64_t ms)
{
	return scan_run(s, clock_now + MS(ms), visit, &visits);
}

TEST(a_search_wraps_around_and_the_next_one_begins_anew)
{
	struct scan from_c = { .first = children[2] }, from_start = { 0 };

	assert_true(run_for(&from_c, 5) && run_for(&from_c, 5));
	assert_true(run_for(&from_start, 5));
	assert_string_equal(visits.order, "cdabcdababcd");
}

TEST(a_search_ends_at_its_deadline_and_resumes_without_a_gap)
{
	static const char *const orders[] = { "abcd", "bcda", "cdab", "dabc" };

	for (size_t first = 0; first < COUNT(children); first++) {
		struct scan s = { .first = children[first] };

		visits = (struct visits){ .takes = MS(1) };
		for (size_t done = 0; done < 3; done++) {
			assert_false(run_for(&s, 0));
			assert_int_equal(visits.count, done);
			assert_false(run_for(&s, 1));
		}
		assert_true(run_for(&s, 5));
		assert_string_equal(visits.order, orders[first]);
	}
}

TEST(a_search_resumes_after_a_process_that_has_ended)
{
	struct scan s = { .next = children[1] };

	child_end(children[1]);
	children[1] = NOBODY;
	assert_true(run_for(&s, 5));
	assert_string_equal(visits.order, "cd");
}

TEST(a_search_without_a_deadline_takes_one_slice)
{
	struct scan s = { 0 };

	visits.takes = SCAN_SLICE / 2;
	assert_false(scan_run(&s, DEADLINE_NEVER, visit, &visits));
	assert_string_equal(visits.order, "ab");
}

TEST(a_search_that_is_no_longer_needed_is_complete)
{
	struct scan s = { .first = children[1] };

	visits.sought = children[2];
	assert_true(run_for(&s, 5) && run_for(&s, 5));
	assert_string_equal(visits.order, "bcbc");
}

RUN_TESTS(.before_each = start_children, .after_each = end_children)
