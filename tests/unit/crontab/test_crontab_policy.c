/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/* How the run of a crontab's job differs from a call with --schedule. */
#include "crontab/parse/policy.h"

#include "cmocka/test.h"

#include "run/job_spec.h"

/* In each case, netflock.conf has "slots = 3" and "on-lost = warn". */
static const struct row {
	const char *title;
	struct policy_facts facts;
	size_t with_count;
	int retries;
	bool rerun;
	struct {
		int limit;
		bool warn_only, advisory, own_session;
	} expected;
} rows[] = {
	{ .title = "a job with a comment",
	    .expected = { .limit = 3, .warn_only = true } },
	{ .title = "a plain job",
	    .facts.plain = true,
	    .expected = { .advisory = true, .own_session = true } },
	{ .title = "--slots",
	    .facts = { .plain = true, .sets_exclusion = true },
	    .expected = { .limit = 3, .warn_only = true } },
	{ .title = "--with",
	    .facts.plain = true,
	    .with_count = 1,
	    .expected = { .limit = 3, .warn_only = true } },
	{ .title = "--on-lost",
	    .facts = { .plain = true, .sets_on_lost = true },
	    .expected.warn_only = true },
	{ .title = "--attempts", .facts.plain = true, .retries = 1 },
	{ .title = "--rerun",
	    .facts.plain = true,
	    .rerun = true,
	    .expected.advisory = true },
};

TEST(as_cron_overrides_the_configuration_but_not_the_command_line)
{
	for (size_t i = 0; i < COUNT(rows); i++) {
		const struct row *row = &rows[i];
		const struct job_spec given = { .policy.warn_only = true,
			.lock = { .limit = 3,
			    .with_count = row->with_count,
			    .attempts = 1 + row->retries,
			    .rerun = row->rerun } };
		struct job_spec spec = policy_apply(given, row->facts);

		if (spec.lock.limit != row->expected.limit ||
		    spec.policy.warn_only != row->expected.warn_only ||
		    spec.lock.advisory != row->expected.advisory ||
		    spec.program.own_session != row->expected.own_session ||
		    spec.policy.tolerant != row->facts.plain)
			fail_msg("%s", row->title);
	}
}

TEST(a_run_does_not_repeat_what_its_pass_has_done)
{
	const struct job_spec given = { .waiting.jitter_ms = 1000,
		.caller.closed_fds = 07 };
	struct job_spec spec = policy_apply(given, (struct policy_facts){ 0 });

	assert_int_equal(spec.waiting.jitter_ms, 0);
	assert_int_equal(spec.caller.closed_fds, 06);
	assert_true(spec.lock.keeps_definition);
	assert_true(spec.policy.foreground && spec.program.retries_fork);
	assert_true(spec.waiting.skip_succeeds);
}

RUN_TESTS()
