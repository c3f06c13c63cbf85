/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor,crontab sanitized limit=60 */
/* What the plan does when an advisory lease has long expired. */
#include "run/supervise/page.h"

#include "cmocka/test.h"

#define SECOND (1000 * DEADLINE_MS)
#define LATE (3600 * SECOND)
#define SIGNALS (PLAN_TERMINATE | PLAN_KILL_KEEPER)

static const struct row {
	const char *name;
	struct plan_event event;
	int64_t max_runtime;
	bool front;
	unsigned signals;
	enum plan_cause cause;
} rows[] = {
	{ .name = "the keeper goes on" },
	{ .name = "the front goes on", .front = true },
	{ .name = "a stopped keeper is resumed",
	    .front = true,
	    .event.kind = PLAN_ON_KEEPER_STOPPED },
	{ .name = "a reset stops the job",
	    .event = { .kind = PLAN_ON_LOSS, .lock = PLAN_RESET },
	    .signals = PLAN_TERMINATE,
	    .cause = PLAN_LOCK_LOSS },
	{ .name = "--max-runtime stops it",
	    .max_runtime = LATE / 2,
	    .signals = PLAN_TERMINATE,
	    .cause = PLAN_TIMEOUT },
	{ .name = "a shutdown stops it",
	    .event.kind = PLAN_ON_SHUTDOWN,
	    .signals = PLAN_TERMINATE,
	    .cause = PLAN_INTERRUPTED },
};

static unsigned
step(struct page *page, struct plan *plan, struct plan_event e, int64_t now)
{
	e.keeper = page_plan(page);
	e.lease = page_lease(page);
	return plan_step(plan, &e, now).todo & SIGNALS;
}

static bool
behaves_as(const struct row *row, bool advisory)
{
	const struct plan_event start = { .kind = PLAN_ON_STARTED, .began = 1 };
	struct plan_policy policy = { .max_runtime = row->max_runtime,
		.stop_timeout = SECOND,
		.shutdown_grace = SECOND,
		.foreground = true,
		.locked = true,
		.losable = true,
		.advisory = advisory };
	struct plan plan = plan_new(&policy, false);
	struct page *page;
	unsigned signals;

	terms_init(&policy.terms, 30000, -1, -1);
	page = page_new(&policy, policy.terms.ttl);
	assert_non_null(page);
	step(page, &plan, start, start.began);
	page_publish(page, &plan);
	if (row->front)
		plan = plan_new(&policy, true);
	signals = step(page, &plan, row->event, LATE);
	signals |= step(page, &plan, row->event, LATE + SECOND);
	return signals == row->signals && plan.cause == row->cause;
}

/* With any other lease, the job is killed at once. */
TEST(the_end_of_an_advisory_lease_changes_nothing)
{
	for (size_t i = 0; i < COUNT(rows); i++)
		if (!behaves_as(&rows[i], true) || behaves_as(&rows[i], false))
			fail_msg("%s", rows[i].name);
}

RUN_TESTS()
