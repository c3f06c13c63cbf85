/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=options sanitized limit=60 */
/* The table of forms, the job that each makes, and what they share (cmd.h). */
#include "forms.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmocka/test.h"

#include "base/error/failure.h"
#include "base/owner.h"
#include "cmd/call/cmd.h"
#include "crontab/output.h"
#include "lock/backend.h"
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

TEST(the_words_choose_the_form)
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

	for (size_t i = 0; i < COUNT(cases); i++) {
		parse(cases[i].line);
		assert_string_equal(options_form(o)->name, cases[i].form);
	}
}

TEST(every_option_belongs_to_a_form)
{
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		const struct options_form *form = forms;

		while (
		    form->name != NULL && !options_table_has(form->options, id))
			form++;
		if (form->name == NULL && !options_table_in_file(id))
			fail_msg("no form takes %s", options_table_name(id));
	}
}

TEST(a_schedule_changes_the_defaults)
{
	static const struct {
		const char *options;
		bool nonblock;
		int conflict;
		int64_t jitter_ms, grace_ms;
	} cases[] = {
		{ .options = "--jitter=1m",
		    .conflict = 75,
		    .jitter_ms = MINUTE,
		    .grace_ms = 5 * MINUTE },
		{ .options = "--schedule=@daily --jitter=1m",
		    .nonblock = true,
		    .conflict = 75,
		    .jitter_ms = MINUTE,
		    .grace_ms = 6 * MINUTE },
		{ .options = "--schedule=@daily -w1 -E3 --grace=1m",
		    .conflict = 3,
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

	for (size_t i = 0; i < COUNT(cases); i++) {
		snprintf(line, sizeof(line), "netflock %s job true",
		    cases[i].options);
		parse(line);
		job = options_job_of_command(o);
		assert_int_equal(job.waiting.nonblock, cases[i].nonblock);
		assert_int_equal(
		    job.waiting.conflict_status, cases[i].conflict);
		assert_false(job.waiting.skip_succeeds);
		assert_int_equal(job.waiting.jitter_ms, cases[i].jitter_ms);
		assert_int_equal(job.lock.grace_ms, cases[i].grace_ms);
	}
}

TEST(only_a_script_without_a_pid_has_a_lease_that_nobody_renews)
{
	struct job_spec job;

	parse("netflock acquire -t30 job");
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

TEST(a_comment_changes_its_own_job_and_no_other)
{
	struct options *commented;
	struct job_spec job, all;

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

TEST(a_name_is_surely_a_pattern_unless_it_looks_like_a_subscript)
{
	static const char *const sure[] = { "*", "a?b", "[ab]c", "a/[bc]",
		"a:[bc]", "a.[bc]", "a_[bc]", "a-[bc]d", "a[1-3]b" };
	static const char *const doubtful[] = { "cache[eu]", "a[", "[a",
		"a[1-23]" };

	for (size_t i = 0; i < COUNT(sure); i++)
		assert_true(
		    cmd_is_glob(sure[i]) && cmd_is_surely_glob(sure[i]));
	for (size_t i = 0; i < COUNT(doubtful); i++) {
		assert_true(cmd_is_glob(doubtful[i]));
		assert_false(cmd_is_surely_glob(doubtful[i]));
	}
	assert_false(cmd_is_glob("a]{b}\\"));
}

TEST(names_are_compared_as_a_whole)
{
	assert_true(cmd_matches(NULL, "a\0b", 3));
	assert_true(cmd_matches("*b", ".a/b", 4));
	assert_false(cmd_matches("a", "a\0b", 3));
	assert_false(cmd_matches("a", "A", 1));
	assert_false(cmd_matches("a", "a/b", 3));
}

TEST(a_name_fits_if_it_is_short_enough_and_its_protocol_takes_it)
{
	char name[514] = "";

	memset(name, 'x', sizeof(name) - 1);
	assert_false(cmd_name_fits(&lock_netflock, name));
	assert_true(cmd_name_fits(&lock_netflock, name + 1));
	parse("netflock status --protocol=portalocker");
	assert_true(cmd_name_fits(options_server(o)->backend, "a"));
	assert_false(cmd_name_fits(options_server(o)->backend, "a b"));
}

static void
assert_said(const char *expected)
{
	assert_string_equal(text_string(&messages), expected);
	text_free(&messages);
}

TEST(a_refusal_names_its_lock_and_has_its_own_status)
{
	const struct span key = { .at = "keys", .len = 3 };
	const struct span type = { .at = "lists", .len = 4 };
	const struct failure f = { .status = 77, .text = "100%s" };

	keep_messages();
	assert_int_equal(cmd_fail("a", &f), 77);
	assert_said("error: a: 100%s\n");
	assert_int_equal(cmd_refuse_key("a", key, type, "lock"), 78);
	assert_said("error: a: key 'key' is a list, not a lock of this version "
		    "of netflock\n");
}

TEST(skipped_keys_are_counted_by_reason)
{
	size_t counts[OPERATOR_SKIPS] = { 0 };

	keep_messages();
	cmd_warn_skipped(counts);
	assert_said("");
	counts[OPERATOR_SKIP_DATA] = 1;
	cmd_warn_skipped(counts);
	assert_said("warning: skipped 1 matching key: 1 with data\n");
	counts[OPERATOR_SKIP_TOKEN] = 1;
	counts[OPERATOR_SKIP_DATA] = 2;
	counts[OPERATOR_SKIP_NAME] = 4;
	cmd_warn_skipped(counts);
	assert_said(
	    "warning: skipped 7 matching keys: 1 with a chosen token or data "
	    "(use the exact name for such a lock; -v lists the "
	    "names), 2 with data, 4 with a name "
	    "that no lock can have\n");
}

TEST(an_operator_signs_with_login_and_host)
{
	const struct caller caller = { .login = "ann" };
	char by[400], expected[400];
	struct owner me;

	owner_self(&me, "ann", NULL, NULL);
	snprintf(expected, sizeof(expected), "%s@%s", me.user, me.host);
	assert_string_equal(cmd_by(by, sizeof(by), &caller), expected);
}

TEST(a_failed_write_does_not_kill_a_subcommand)
{
	signal(SIGPIPE, SIG_DFL);
	signal(SIGXFSZ, SIG_DFL);
	cmd_ignore_write_signals();
	assert_true(signal(SIGPIPE, SIG_DFL) == SIG_IGN);
	assert_true(signal(SIGXFSZ, SIG_DFL) == SIG_IGN);
}

RUN_TESTS(.before_all = set_up, .after_all = tear_down)
