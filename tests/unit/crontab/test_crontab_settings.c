/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/* The resolved options of a crontab's jobs. */
#include "crontab/parse/settings.h"

#include <stdio.h>
#include <stdlib.h>

#include "cmocka/test.h"

#include "base/error/failure.h"
#include "crontab/parse/arena.h"
#include "forms.h"
#include "options/options.h"

static struct options *all;
static struct arena arena;
static struct settings_pool *pool;
static struct failure failure;

static int
set_up(void **state)
{
	static char words[][32] = { "netflock", "--crontab=FILE", "--dry-run",
		"shop" };
	static char *argv[] = { words[0], words[1], words[2], words[3], NULL };
	const struct options_call call = {
		.forms = forms, .form = forms, .argc = 4, .argv = argv
	};

	(void)state;
	setenv("NETFLOCK_CONFIG", "/dev/null", 1);
	setenv("TZ", "UTC0", 1);
	setenv("NETFLOCK_URL", "unix:///none/a", 1);
	if (options_parse(&all, &call) == STATUS_OK)
		pool = settings_open(all, &arena, &failure);
	return pool != NULL ? 0 : -1;
}

static int
tear_down(void **state)
{
	(void)state;
	settings_close(pool);
	arena_free(&arena);
	options_free(all);
	return 0;
}

static const struct settings *
job(const char *comment)
{
	const struct settings_comment *c =
	    settings_of_comment(pool, comment, &failure);

	assert_non_null(c);
	return settings_of_job(pool, c->settings, c->name, false);
}

TEST(jobs_with_the_same_options_share_their_settings)
{
	assert_ptr_equal(job("a"), settings_default(pool));
	assert_ptr_equal(job("a -T 1h"), job("-T  '1h' b # remark"));
	assert_ptr_not_equal(job("a -s -x"), job("a -x -s"));
	assert_ptr_not_equal(job("a --reason a"), job("b --reason b"));
	assert_ptr_not_equal(job("--reason 'a -s'"), job("--reason a -s"));
}

TEST(only_plain_jobs_start_copies)
{
	const struct settings *s = settings_default(pool);
	const struct settings *plain = settings_of_job(pool, s, "a", true);

	assert_ptr_equal(plain, settings_of_job(pool, s, "b", true));
	assert_true(plain->overlaps && plain->starts_copies);
	assert_false(s->overlaps || s->starts_copies);
	assert_true(job("-s")->overlaps && !job("-s")->starts_copies);
}

TEST(a_job_does_not_ask_twice_for_its_own_lock)
{
	const struct settings *a = job("a --with shop/a --with db");
	const struct settings *b = job("b --with shop/a --with db");

	assert_int_equal(a->spec.lock.with_count, 1);
	assert_string_equal(a->spec.lock.with[0], "db");
	assert_string_equal(a->text, "--with shop/a --with db");
	assert_int_equal(b->spec.lock.with_count, 2);
	assert_string_equal(b->spec.lock.with[0], "shop/a");
	assert_int_equal(job("a --with SHOP/a")->spec.lock.with_count, 1);
	assert_int_equal(job("a --with shop-a")->spec.lock.with_count, 1);
	assert_int_equal(job("a --with shop/ab")->spec.lock.with_count, 1);
	a = job("a --with x --with shop/a --with y");
	assert_int_equal(a->spec.lock.with_count, 2);
	assert_string_equal(a->spec.lock.with[0], "x");
	assert_string_equal(a->spec.lock.with[1], "y");
}

TEST(settings_have_their_own_strings)
{
	const struct settings *s = job("--reason one --report /one");

	(void)job("--reason two --report /two");
	assert_string_equal(s->spec.reason, "one");
	assert_string_equal(s->spec.report, "/one");
}

TEST(a_bad_comment_fails_each_time)
{
	for (int i = 0; i < 2; i++) {
		failure.status = STATUS_OK;
		assert_null(settings_of_comment(pool, "a b", &failure));
		assert_int_equal(failure.status, STATUS_USAGE);
	}
}

TEST(the_pass_gets_the_terms_of_each_job)
{
	const struct settings *s = job("--grace 2m --jitter 3s --attempts 4");

	assert_int_equal(s->terms.grace_ms, 120000);
	assert_int_equal(job("--jitter 3s")->terms.grace_ms, 303000);
	assert_int_equal(s->terms.jitter_ms, 3000);
	assert_int_equal(s->terms.attempts, 4);
	assert_int_equal(s->terms.outage, DUE_FAILS);
	assert_int_equal(job("--if-unreachable wait")->terms.outage, DUE_WAITS);
	assert_int_equal(
	    job("--if-unreachable run")->terms.outage, DUE_RUNS_UNCLAIMED);
	assert_true(job("--slots 2")->overlaps);
}

static const struct line_case {
	const char *option;
	int limit;
	bool advisory, unclaimed;
} line_cases[] = {
	{ .option = "-x", .limit = 1 },
	{ .option = "--slots=3", .limit = 3 },
	{ .option = "--replace", .limit = 1 },
	{ .option = "--min-hold=1m", .limit = 1 },
	{ .option = "--with=shop/b", .limit = 1 },
	{ .option = "--with=shop/a", .advisory = true },
	{ .option = "--on-lost=warn" },
	{ .option = "--fallback=unix:///none/b",
	    .advisory = true,
	    .unclaimed = true },
};

TEST(the_command_line_limits_the_overlap_of_a_plain_job)
{
	static char words[][32] = { "netflock", "--crontab=FILE", "", "shop" };
	static char *argv[] = { words[0], words[1], words[2], words[3], NULL };
	const struct options_call call = {
		.forms = forms, .form = forms, .argc = 4, .argv = argv
	};

	for (size_t i = 0; i < COUNT(line_cases); i++) {
		const struct line_case *row = &line_cases[i];
		const struct settings *s;
		struct settings_pool *own;
		struct options *o;

		snprintf(words[2], sizeof(words[2]), "%s", row->option);
		assert_int_equal(options_parse(&o, &call), STATUS_OK);
		own = settings_open(o, &arena, &failure);
		s = settings_of_job(own, settings_default(own), "a", true);
		if (s->spec.lock.limit != row->limit ||
		    s->spec.lock.advisory != row->advisory ||
		    (s->terms.outage == DUE_RUNS_UNCLAIMED) != row->unclaimed ||
		    s->text != NULL)
			fail_msg("%s", row->option);
		if (!row->advisory) {
			assert_int_equal(s->overlaps, row->limit != 1);
			assert_int_equal(s->starts_copies, row->limit == 0);
		}
		settings_close(own);
		options_free(o);
	}
}

RUN_TESTS(.before_all = set_up, .after_all = tear_down)
