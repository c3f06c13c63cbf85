/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/* The planner, for a file whose one job is due each minute. */
#include "crontab/plan/planner.h"

#include "cmocka/test.h"

#include "crontab/parse/settings.h"

#define NOW (1000 * DUE_MINUTE)

/* The zeros mean the active host, and the first pass for the due time. */
struct facts {
	enum role_kind role;
	enum roster_state state;
	enum due_outage outage;
	int delay_ms;
	bool in_grace, late, no_duty, retries, hourly;
	bool named, bad_line, incomplete;
	bool defines, paused, leftovers, blocked, rival, moved;
	bool transfer_failed;
};

static struct due_terms terms;
static struct zone zone;
static struct crontab_job job;
static struct crontab file;
static struct planner_job planned;

static struct planner
arrange(const struct facts *f)
{
	terms = (struct due_terms){ .grace_ms = 5 * DUE_MINUTE,
		.attempts = f->retries ? 2 : 1,
		.outage = f->outage };
	text_free(&job.schedule);
	job = (struct crontab_job){ .name = "job",
		.zone = &zone,
		.named = f->named,
		.has_bad_line = f->bad_line };
	text_put(&job.schedule, f->hourly ? "40 * * * *" : "* * * * *");
	file = (struct crontab){ .count = 1, .incomplete = f->incomplete };
	planned = (struct planner_job){ .job = &job,
		.due = { .terms = &terms,
		    .time = NOW,
		    .delay_ms = f->delay_ms,
		    .phase = f->in_grace ? DUE_GRACE : DUE_FIRST },
		.duty = f->role == ROLE_STANDBY ? DUE_BACKUP : DUE_OWN,
		.blocked = f->blocked,
		.transfer_failed = f->transfer_failed,
		.state = f->state,
		.has_rival = f->rival };
	if (f->late)
		planned.due.phase = DUE_LATE;
	if (f->no_duty)
		planned.duty = DUE_NONE;
	return (struct planner){ .file = &file,
		.jobs = &planned,
		.minute = NOW,
		.former_minute = f->moved ? NOW : 0,
		.role = f->role,
		.fleet.progress = { .dispatched = true,
		    .leftovers = f->leftovers },
		.paused = f->paused,
		.defines = f->defines };
}

static const struct duty_case {
	struct facts facts;
	enum due_duty duty;
	bool in_sync, other_content, needs_names, has_extras, vacant;
	bool needs_catalog;
} duty_cases[] = {
	{ .in_sync = true, .duty = DUE_OWN },
	{ .needs_catalog = true },
	{ .facts.role = ROLE_ISOLATED, .duty = DUE_OWN },
	{ .facts.role = ROLE_STANDBY, .in_sync = true, .duty = DUE_BACKUP },
	{ .facts.role = ROLE_STANDBY, .duty = DUE_NONE },
	{ .facts.role = ROLE_STANDBY,
	    .other_content = true,
	    .needs_catalog = true },
	{ .facts.role = ROLE_STANDBY,
	    .needs_names = true,
	    .needs_catalog = true },
	{ .facts.role = ROLE_STANDBY,
	    .has_extras = true,
	    .needs_catalog = true },
	{ .facts.role = ROLE_STANDBY, .vacant = true, .needs_catalog = true },
	{ .facts = { .role = ROLE_STANDBY, .leftovers = true },
	    .needs_catalog = true },
};

TEST(the_catalog_is_needed_only_if_the_roster_leaves_the_duties_open)
{
	for (size_t i = 0; i < COUNT(duty_cases); i++) {
		const struct duty_case *row = &duty_cases[i];
		struct planner p = arrange(&row->facts);
		struct roster_host active = { .id = "a" };
		const struct roster_host self = { .content =
						      row->other_content };
		const struct roster r = { .hosts = &active,
			.host_count = !row->vacant,
			.active = "a",
			.in_sync = row->in_sync,
			.needs_names = row->needs_names,
			.has_extras = row->has_extras };

		planned.duty = DUE_NONE;
		if (planner_assign_duties(&p, &r, &self) ==
			row->needs_catalog ||
		    planned.duty != row->duty)
			fail_msg("row %zu", i);
	}
}

static const struct request_case {
	struct facts facts;
	enum roster_action action;
	bool none;
} request_cases[] = {
	{ .action = ROSTER_REPLACE },
	{ .facts.bad_line = true, .action = ROSTER_AMEND },
	{ .facts.incomplete = true, .action = ROSTER_AMEND },
	{ .facts.late = true, .none = true },
	{ .facts = { .late = true, .defines = true },
	    .action = ROSTER_REPLACE },
	{ .facts = { .no_duty = true, .defines = true }, .none = true },
	{ .facts = { .role = ROLE_STANDBY, .defines = true }, .none = true },
	{ .facts = { .role = ROLE_STANDBY, .leftovers = true },
	    .action = ROSTER_ASK },
	{ .facts.role = ROLE_ISOLATED, .action = ROSTER_ASK },
	{ .facts = { .role = ROLE_ISOLATED, .named = true },
	    .action = ROSTER_KEEP },
};

TEST(a_host_defines_only_its_own_jobs)
{
	for (size_t i = 0; i < COUNT(request_cases); i++) {
		const struct request_case *row = &request_cases[i];
		const struct planner p = arrange(&row->facts);
		const struct roster_job q = planner_request(&p, &planned);

		if (q.state != (row->none ? ROSTER_DONE : ROSTER_UNKNOWN) ||
		    q.action != row->action)
			fail_msg("row %zu", i);
	}
}

static const struct edit_case {
	struct facts facts;
	int seconds;
	bool late;
} edit_cases[] = {
	{ .facts.defines = true, .seconds = 119 },
	{ .facts.defines = true, .seconds = 120, .late = true },
	{ .facts = { .defines = true, .hourly = true }, .seconds = 120 },
	{ .facts = { .defines = true, .paused = true }, .seconds = 120 },
	{ .facts = { .defines = true, .role = ROLE_STANDBY }, .seconds = 120 },
	{ .seconds = 120 },
};

TEST(an_edit_is_late_only_if_it_outlasts_a_minute_with_work)
{
	for (size_t i = 0; i < COUNT(edit_cases); i++) {
		const struct edit_case *row = &edit_cases[i];
		const struct planner p = arrange(&row->facts);

		if (planner_edit_was_late(
			&p, NOW + row->seconds * INT64_C(1000)) != row->late)
			fail_msg("row %zu", i);
	}
}

enum { FIRST = 1, AWAITED = 2, LAST_CHANCE = 4, ZONES = 8, ALL = 15 };

static const struct step_case {
	struct facts facts;
	enum planner_action action;
	int flags;
} step_cases[] = {
	{ { .state = ROSTER_UNCLAIMED }, PLANNER_START, ALL },
	{ { .state = ROSTER_UNCLAIMED, .hourly = true }, PLANNER_START,
	    ALL - LAST_CHANCE },
	{ { .state = ROSTER_UNCLAIMED, .delay_ms = 1 }, PLANNER_START,
	    ALL - AWAITED },
	{ { .state = ROSTER_UNCLAIMED, .late = true }, PLANNER_NOTHING, 0 },
	{ { .state = ROSTER_DONE }, PLANNER_NOTHING, 0 },
	{ { .state = ROSTER_PAUSED }, PLANNER_START, ZONES },
	{ { .state = ROSTER_FAILED, .retries = true }, PLANNER_START, ZONES },
	{ { .state = ROSTER_FAILED_HERE, .retries = true }, PLANNER_YIELD,
	    ZONES },
	/* Without a server. */
	{ { .state = ROSTER_UNKNOWN }, PLANNER_UNANSWERED, 0 },
	{ { .no_duty = true, .transfer_failed = true }, PLANNER_UNANSWERED, 0 },
	{ { .no_duty = true, .transfer_failed = true, .late = true },
	    PLANNER_NOTHING, 0 },
	{ { .state = ROSTER_UNKNOWN, .outage = DUE_WAITS }, PLANNER_START,
	    ALL - AWAITED },
	/* On a standby. */
	{ { .state = ROSTER_UNCLAIMED, .role = ROLE_STANDBY }, PLANNER_NOTHING,
	    0 },
	{ { .state = ROSTER_UNCLAIMED,
	      .role = ROLE_STANDBY,
	      .leftovers = true },
	    PLANNER_START, ALL - LAST_CHANCE },
	/* During an edit. */
	{ { .no_duty = true }, PLANNER_NOTHING, ZONES },
	{ { .no_duty = true, .late = true }, PLANNER_NOTHING, 0 },
	{ { .no_duty = true, .blocked = true }, PLANNER_BLOCKED,
	    LAST_CHANCE | ZONES },
	{ { .no_duty = true, .blocked = true, .hourly = true }, PLANNER_BLOCKED,
	    ZONES },
	{ { .no_duty = true, .blocked = true, .paused = true }, PLANNER_NOTHING,
	    ZONES },
	/* After a change of server. */
	{ { .state = ROSTER_UNCLAIMED, .in_grace = true }, PLANNER_START, ALL },
	{ { .state = ROSTER_UNCLAIMED, .in_grace = true, .moved = true },
	    PLANNER_NOTHING, 0 },
	{ { .state = ROSTER_UNCLAIMED, .rival = true }, PLANNER_EXCLUDED, 0 },
	{ { .state = ROSTER_UNCLAIMED, .rival = true, .in_grace = true },
	    PLANNER_NOTHING, 0 },
	{ { .state = ROSTER_PAUSED, .rival = true }, PLANNER_START, ZONES },
	{ { .state = ROSTER_OPEN, .rival = true }, PLANNER_NOTHING, 0 },
	{ { .state = ROSTER_UNCLAIMED, .moved = true }, PLANNER_START, ALL },
	{ { .state = ROSTER_FAILED,
	      .retries = true,
	      .in_grace = true,
	      .moved = true },
	    PLANNER_START, ZONES },
	{ { .no_duty = true, .blocked = true, .late = true }, PLANNER_BLOCKED,
	    0 },
};

TEST(each_answer_becomes_a_step)
{
	for (size_t i = 0; i < COUNT(step_cases); i++) {
		const struct step_case *row = &step_cases[i];
		const struct planner p = arrange(&row->facts);
		const struct planner_step step = planner_step(&p, &planned);
		int flags =
		    step.first_attempt * FIRST + step.awaited * AWAITED +
		    step.last_chance * LAST_CHANCE + step.checks_zones * ZONES;

		if (step.action != row->action || flags != row->flags)
			fail_msg("row %zu: action %d, flags %d", i,
			    (int)step.action, flags);
	}
}

static const struct progress_case {
	struct planner_tally tally;
	struct facts facts;
	bool needs_start, needs_retry, leftovers;
} progress_cases[] = {
	{ .facts.state = ROSTER_UNCLAIMED },
	{ .facts.state = ROSTER_UNCLAIMED,
	    .tally.skipped = 1,
	    .needs_start = true },
	{ .facts.state = ROSTER_UNCLAIMED,
	    .tally.pending = 1,
	    .needs_start = true,
	    .leftovers = true },
	{ .facts.state = ROSTER_UNCLAIMED,
	    .tally.failed = 1,
	    .needs_start = true,
	    .leftovers = true },
	{ .facts = { .state = ROSTER_UNCLAIMED, .delay_ms = 1 },
	    .needs_start = true },
	{ .facts = { .state = ROSTER_UNCLAIMED, .retries = true },
	    .needs_retry = true },
	{ .facts = { .state = ROSTER_DONE, .retries = true } },
	{ .facts = { .state = ROSTER_DONE, .no_duty = true },
	    .needs_start = true },
	{ .facts = { .state = ROSTER_UNCLAIMED,
	      .in_grace = true,
	      .moved = true } },
	{ .facts = { .state = ROSTER_UNCLAIMED, .rival = true } },
	{ .facts.state = ROSTER_UNKNOWN,
	    .needs_start = true,
	    .leftovers = true },
};

TEST(the_standbys_learn_what_is_left)
{
	for (size_t i = 0; i < COUNT(progress_cases); i++) {
		const struct progress_case *row = &progress_cases[i];
		const struct planner p = arrange(&row->facts);
		const struct roster_progress got =
		    planner_progress(&p, &row->tally);

		if (got.start_from != NOW + !row->needs_start ||
		    got.retry_from != NOW + !row->needs_retry ||
		    got.leftovers != row->leftovers || !got.dispatched)
			fail_msg("row %zu", i);
	}
}

TEST(a_request_has_the_terms_of_its_job)
{
	const struct planner p =
	    arrange(&(struct facts){ .retries = true, .defines = true });
	struct roster_job q;

	planned.due.time = NOW - DUE_MINUTE;
	q = planner_request(&p, &planned);
	assert_string_equal(q.name, "job");
	assert_string_equal(q.schedule, "* * * * *");
	assert_ptr_equal(q.zone, &zone);
	assert_int_equal(q.due_ms, NOW - DUE_MINUTE);
	assert_int_equal(q.grace_ms, 5 * DUE_MINUTE);
	assert_int_equal(q.attempts, 2);
	planned.due =
	    (struct due){ .terms = &terms, .time = -1, .phase = DUE_LATE };
	assert_int_equal(planner_request(&p, &planned).state, ROSTER_DONE);
}

TEST(only_progress_in_this_minute_counts_as_dispatched)
{
	struct planner p = arrange(&(struct facts){ 0 });
	struct roster r = { .minute = NOW,
		.pause.current = true,
		.progress = { .dispatched = true, .retry_from = 7 } };

	planner_set_role(&p, ROLE_STANDBY, &r);
	assert_true(
	    p.role == ROLE_STANDBY && p.paused && p.fleet.progress.dispatched);
	assert_int_equal(p.fleet.progress.retry_from, 7);
	r.progress.dispatched = false;
	planner_set_role(&p, ROLE_STANDBY, &r);
	assert_false(p.fleet.progress.dispatched);
	r.progress.dispatched = true;
	r.minute -= DUE_MINUTE;
	planner_set_role(&p, ROLE_ISOLATED, &r);
	assert_false(p.fleet.progress.dispatched);
	assert_int_equal(p.fleet.progress.retry_from, INT64_MAX);
}

/* NOW is 16:40. */
static const struct visit_case {
	const char *times[3]; /* the first two jobs have several attempts */
	int due_ago, retryable_ago; /* in minutes; -1: none */
} visit_cases[] = {
	{ .times = { "", "", "" }, .due_ago = -1, .retryable_ago = -1 },
	{ .times = { "", "", "38 * * * *" },
	    .due_ago = 2,
	    .retryable_ago = -1 },
	{ .times = { "30 * * * *", "20 * * * *", "34 * * * *" },
	    .due_ago = -1,
	    .retryable_ago = 10 },
	{ .times = { "39 * * * *", "36 * * * *", "" },
	    .due_ago = 1,
	    .retryable_ago = 1 },
	{ .times = { "20 * * * *", "36 * * * *", "* * * * *" },
	    .due_ago = 0,
	    .retryable_ago = 4 },
};

TEST(a_visit_has_the_latest_due_times_of_all_jobs)
{
	static struct settings settings[3];
	static struct crontab_job jobs[3];
	struct crontab_job *list[] = { &jobs[0], &jobs[1], &jobs[2] };
	const struct crontab three = { .jobs = list, .count = 3 };
	struct planner_job plans[3];
	struct planner p = { .file = &three, .jobs = plans, .minute = NOW };

	for (size_t i = 0; i < COUNT(visit_cases); i++) {
		const struct visit_case *row = &visit_cases[i];
		struct roster_request q;

		for (size_t n = 0; n < 3; n++) {
			settings[n].terms =
			    (struct due_terms){ .grace_ms = 5 * DUE_MINUTE,
				    .attempts = n < 2 ? 2 : 1 };
			text_free(&jobs[n].schedule);
			jobs[n] = (struct crontab_job){ .name = "job",
				.zone = &zone,
				.settings = &settings[n] };
			text_put(&jobs[n].schedule, row->times[n]);
		}
		planner_find_due_times(&p, due_clock(NOW, 0), "host");
		q = planner_visit(&p);
		assert_int_equal(q.ms, 210000);
		assert_int_equal(q.latest_due,
		    row->due_ago == -1 ? -1 : NOW - row->due_ago * DUE_MINUTE);
		assert_int_equal(q.latest_retryable,
		    row->retryable_ago == -1
			? -1
			: NOW - row->retryable_ago * DUE_MINUTE);
		assert_int_equal(
		    planner_needs_active_host(&p, &(struct roster){ 0 }),
		    row->due_ago != -1);
	}
}

static int64_t
delay_of(const char *host, const char *name)
{
	static const struct settings settings = { .terms.jitter_ms = 50000 };
	struct planner p = arrange(&(struct facts){ 0 });
	static struct crontab_job *list[] = { &job };

	file.jobs = list;
	job.name = name;
	job.settings = &settings;
	planner_find_due_times(&p, due_clock(NOW, 0), host);
	return planned.due.delay_ms;
}

TEST(the_jitter_depends_on_the_host_and_the_job)
{
	int64_t delay_ms = delay_of("one", "a");

	assert_int_equal(delay_of("one", "a"), delay_ms);
	assert_int_not_equal(delay_of("two", "a"), delay_ms);
	assert_int_not_equal(delay_of("one", "b"), delay_ms);
}

static int
find_utc(void **state)
{
	(void)state;
	return zone_find(&zone, "UTC", NULL);
}

RUN_TESTS(.before_all = find_utc)
