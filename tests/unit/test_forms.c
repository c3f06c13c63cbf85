/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=options sanitized limit=60 */
/* The table of forms, and the job that each form makes of its values. */
#include "cmd/forms.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "options/job.h"
#include "options/options.h"

#define WORDS_MAX 20
#define MINUTE INT64_C(60000)

static struct options *o;

static int
set_up(void **state)
{
	(void)state;
	return setenv("NETFLOCK_CONFIG", "/dev/null", 1) ||
	       setenv("NETFLOCK_URL", "unix:///nonexistent", 1) ||
	       setenv("TZ", "UTC0", 1) || unsetenv("NETFLOCK_CHAIN") ||
	       freopen("/dev/null", "r", stdin) == NULL;
}

static int
tear_down(void **state)
{
	(void)state;
	options_free(o);
	return 0;
}

/* LINE is valid, and has one blank between its words. */
static void
parse(const char *line)
{
	static char text[200], *argv[WORDS_MAX];
	struct options_call call = { .forms = forms, .argv = argv };
	char *rest = text;

	options_free(o);
	snprintf(text, sizeof(text), "%s", line);
	while ((argv[call.argc] = strsep(&rest, " ")) != NULL)
		call.argc++;
	call.form = options_form_of_program(forms, argv[0]);
	assert_int_equal(options_parse(&o, &call), 0);
}

static void
the_words_choose_the_form(void **state)
{
	static const struct {
		const char *line, *form;
	} cases[] = {
		{ "netflock job true", "run" },
		{ "netflock 0 true", "run" },
		{ "netflock run status true", "run" },
		{ "netflock -- status true", "run" },
		{ "flocks job true", "run" },
		{ "netflock 0", "netflock FD" },
		{ "netflock run -n -- 0", "netflock FD" },
		{ "netflock --pause 1h 0", "netflock --pause" },
		{ "netflock run --resume job", "netflock --pause" },
		{ "netflock --resume status", "netflock --pause" },
		{ "netflock --crontab=f 0", "netflock --crontab" },
		{ "/usr/bin/flock 0", "flock" },
		{ "flock --help", "flock" },
		{ "netflock flock true", "run" },
		{ "netflock -q status 0", "status" },
		{ "netflock status --help", "help" },
		{ "netflock --version 0", "help" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		parse(cases[i].line);
		assert_string_equal(options_form(o)->name, cases[i].form);
	}
}

static void
every_option_belongs_to_a_form(void **state)
{
	(void)state;
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		const struct options_form *form = forms;

		while (
		    form->name != NULL && !options_table_has(form->options, id))
			form++;
		if (form->name == NULL && !options_table_in_file(id))
			fail_msg("no form takes %s", options_table_name(id));
	}
}

static void
a_schedule_changes_the_defaults(void **state)
{
	static const struct {
		const char *options;
		bool nonblock;
		int conflict, skip;
		int64_t jitter_ms, grace_ms;
	} cases[] = {
		{ .options = "--jitter=1m",
		    .conflict = 75,
		    .skip = 75,
		    .jitter_ms = MINUTE,
		    .grace_ms = 5 * MINUTE },
		{ .options = "--schedule=@daily --jitter=1m",
		    .nonblock = true,
		    .conflict = 75,
		    .jitter_ms = MINUTE,
		    .grace_ms = 6 * MINUTE },
		{ .options = "--schedule=@daily -w1 -E3 --grace=1m",
		    .conflict = 3,
		    .skip = 3,
		    .grace_ms = MINUTE },
		{ .options = "--schedule=@daily --replace",
		    .conflict = 75,
		    .grace_ms = 5 * MINUTE },
		{ .options = "--schedule=@daily --rerun -E0 --jitter=1m",
		    .nonblock = true,
		    .conflict = 75,
		    .grace_ms = 6 * MINUTE },
	};
	struct job_spec job;
	char line[100];

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		snprintf(line, sizeof(line), "netflock %s job true",
		    cases[i].options);
		parse(line);
		job = options_job_of_command(o);
		assert_int_equal(job.waiting.nonblock, cases[i].nonblock);
		assert_int_equal(
		    job.waiting.conflict_status, cases[i].conflict);
		assert_int_equal(job.waiting.skip_status, cases[i].skip);
		assert_int_equal(job.waiting.jitter_ms, cases[i].jitter_ms);
		assert_int_equal(job.lock.grace_ms, cases[i].grace_ms);
	}
}

static void
only_a_script_without_a_pid_has_a_lease_that_nobody_renews(void **state)
{
	struct job_spec job;

	(void)state;
	parse("netflock acquire job");
	job = options_job_of_script(o);
	assert_true(job.lock.handback);
	assert_false(job.lock.renewed || job.lock.default_ttl);
	parse("netflock acquire --pid 1 --on-lost warn job");
	job = options_job_of_script(o);
	assert_true(
	    job.lock.handback && job.lock.renewed && job.lock.default_ttl);
	parse("netflock 0");
	job = options_job_of_descriptor(o);
	assert_string_equal(job.lock.name, "/dev/null");
	assert_true(job.lock.renewed && !job.lock.handback);
}

static void
a_comment_changes_its_own_job_and_no_other(void **state)
{
	struct options *commented;
	struct job_spec job, all;

	(void)state;
	parse("netflock --crontab=f -t1m -T1h --with=shop/a --fallback=/other "
	      "shop");
	commented = options_of_comment(o, "a -t2m --with db", NULL);
	job = options_job_of_crontab(commented);
	all = options_job_of_crontab(o);
	assert_int_equal(job.lock.terms.ttl, 2 * MINUTE * DEADLINE_MS);
	assert_int_equal(all.lock.terms.ttl, MINUTE * DEADLINE_MS);
	assert_int_equal(job.policy.max_runtime, 60 * MINUTE * DEADLINE_MS);
	assert_int_equal(job.lock.with_count, 2);
	assert_string_equal(job.lock.with[1], "db");
	assert_int_equal(all.lock.with_count, 1);
	assert_string_equal(all.lock.with[0], "shop/a");
	assert_ptr_equal(job.server.url, all.server.url);
	assert_non_null(job.fallback.url);
	assert_ptr_equal(job.fallback.url, all.fallback.url);
	options_free(commented);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_words_choose_the_form),
		cmocka_unit_test(every_option_belongs_to_a_form),
		cmocka_unit_test(a_schedule_changes_the_defaults),
		cmocka_unit_test(
		    only_a_script_without_a_pid_has_a_lease_that_nobody_renews),
		cmocka_unit_test(a_comment_changes_its_own_job_and_no_other),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
