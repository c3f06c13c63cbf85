/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/* The words of a crontab's line: comments, times, variables and users. */
#include "crontab/parse/comment.h"

#include <pwd.h>

#include "base/error/failure.h"
#include "base/error/status.h"
#include "crontab/parse/line.h"
#include "crontab/parse/name.h"
#include "crontab/parse/times.h"
#include "crontab/parse/user.h"

#include "cmocka/scratch_directory.h"
#include "crontab/output.h"

#define LIST(...) ((const char *const[]){ __VA_ARGS__, NULL })

static void
assert_all(
    bool (*predicate)(struct span), bool expected, const char *const *texts)
{
	for (; *texts != NULL; texts++)
		if (predicate(span_of(*texts)) != expected)
			fail_msg("'%s' does not give %d", *texts, expected);
}

static void
assert_span(const char *title, struct span found, const char *expected)
{
	if (!span_is(found, expected))
		fail_msg(
		    "%s: '%.*s', not '%s'", title, SPAN_ARGS(found), expected);
}

static bool
is_directive_for_a(struct span line)
{
	struct span options;

	return comment_is_directive(line, &options) && span_is(options, "-s a");
}

TEST(a_directive_has_one_hash_sign_the_keyword_and_a_colon)
{
	assert_all(is_directive_for_a, true,
	    LIST("#netflock:-s a", "#\tNetFlock\t: -s a \t"));
	assert_all(is_directive_for_a, false,
	    LIST("netflock: -s a", "# netflock -s a", "#: -s a",
		"## netflock: -s a", "# netflocks: -s a"));
}

TEST(a_disabled_job_has_four_to_seven_fields_and_a_command)
{
	assert_all(comment_is_disabled_job, true,
	    LIST("# 1 2 3 4 a", "#1 2 3 4 5 6 7 8", "# @REBOOT a",
		"# @every 5m", "#\xc2\xa0@daily a", "# 1 2 3 feb a",
		"# 1 2 3 fri a", "# 0 0 ? 1L 3#1 a", "# 1,2 3-4 */5 6 a"));
	assert_all(comment_is_disabled_job, false,
	    LIST("# 1 2 3 a", "# 1 2 3 4", "# 1 2 3 4 5 6 7", "# @reboot",
		"# @every", "# @daily", "# @often a", "# 1 2 3 7z a",
		"# 1 2 3 -4 a", "# a 1 2 3 4 5 b", "#", ""));
	assert_all(comment_mentions_job, true,
	    LIST("# a 1 2 3 4 b", "# a b #@daily c", "#@daily a"));
	assert_all(
	    comment_mentions_job, false, LIST("# a 1 2 3 b", "# a @daily", ""));
}

static bool
switches_job_off(struct span label)
{
	char text[512];

	snprintf(text, sizeof(text), "# %.*s 0 3 * * * dump", SPAN_ARGS(label));
	return comment_is_labelled_job(span_of(text));
}

static bool
is_command(struct span word)
{
	char text[64];

	snprintf(text, sizeof(text), "# OFF @daily %.*s x", SPAN_ARGS(word));
	return comment_is_labelled_job(span_of(text));
}

TEST(only_a_label_switches_a_job_off)
{
	char label[256] = "";

	assert_all(switches_job_off, true,
	    LIST("broken", "Deprecated:", "fixme", "hold", "inactive",
		"obsolete", "off", "paused", "removed", "skipped", "stopped",
		"suspended", "temporarily", "unused", "we Disabled it",
		"was deactivated by Ann", "[off] for now", "now off!", "(off)",
		"- off -", "please skip", "TODO", "NOTE OFF", "→ off"));
	assert_all(switches_job_off, false,
	    LIST("offset", "the off switch", "skip this", "disabl", "Todo",
		"TODo", "NOTE", "A JOB", "was:", ""));
	assert_all(is_command, true, LIST("dump", "install", "an", "if"));
	assert_all(is_command, false,
	    LIST("and", "before", "but", "in", "instead", "is", "means", "or",
		"was", "will", "would"));
	assert_all(comment_is_labelled_job, true,
	    LIST("# OFF 9 3 * * * a", "# OFF @Reboot a"));
	assert_all(comment_is_labelled_job, false,
	    LIST("# OFF @daily", "# OFF 0 3 * * a", "# OFF 0 24 * * * a"));
	assert_true(switches_job_off(span_of(memset(label, 'X', 252))));
	assert_false(switches_job_off(span_of(memset(label, 'X', 253))));
}

static bool
resembles_directive_for_a(struct span remark)
{
	struct span options;

	return comment_resembles_directive(remark, &options) &&
	       span_is(options, "-s a");
}

static bool
resembles_directive(struct span remark)
{
	struct span options;

	return comment_resembles_directive(remark, &options);
}

TEST(a_near_miss_differs_in_two_adjacent_letters_at_most)
{
	assert_all(resembles_directive_for_a, true,
	    LIST("# etflock: -s a", "# netflck: -s a", "# net-flock: -s a",
		"# net_flock -s a", "# NETFLCOK= -s a", "# xxtflock, -s a",
		"#!netflock; -s a", "# @netflock -s a", "#-s a"));
	assert_all(resembles_directive, false,
	    LIST("# netfck: a", "# net--flock: a", "# netfloc: a",
		"# netflocx: a", "# nxxxlock: a", "# nxtflxck: a",
		"# netflock:", "# netflock's job", "# netflock/a b",
		"# netflock.d a", "# --- a", "# - a", "#"));
}

TEST(a_doubtful_name_gets_its_advice)
{
	static const char
	    typography[] =
		"it has a special space, dash or quote, so type it again",
	    value[] = "if that belongs to an option, write its value as one "
		      "word, as in '-T 1h30m'",
	    option[] = "if that is an option, begin it with '--'",
	    punctuation[] = "the punctuation is part of that name",
	    prefix[] = "leave out the crontab's name, which netflock adds";
	const struct {
		const char *before, *advice, *const *names;
	} rows[] = {
		{ .advice = typography,
		    .names = LIST("a\u2010", "a\u201f", "\u2212s", "«a",
			"ä\u00a0", "a\u061c", "a\xff") },
		{ .before = "-T 2",
		    .advice = value,
		    .names = LIST("h", "hours", "k", "K", "kb", "kB", "KB",
			"KiB", "M", "MB", "MiB", "bytes", "times") },
		{ .before = "-n -T 1h",
		    .advice = value,
		    .names = LIST("30m", "3") },
		{ .advice = option,
		    .names = LIST("a=b", "shared", "exclusive", "nonblock") },
		{ .advice = punctuation,
		    .names = LIST(
			"a#b", "a,b", "a;b", "`a`", "a:", "a.", ".a", ":a") },
		{ .advice = prefix, .names = LIST("shop/a") },
		{ .before = "-T 2", .names = LIST("backup", "2fa") },
		{ .before = "-T 2 -s", .names = LIST("hours", "times") },
		{ .names = LIST("3", "a\u2020", "a.b:c", "shop", "shops/a",
		      "a/shop/b", "/a", "sharedx", "") },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		for (const char *const *name = rows[i].names; *name != NULL;
		    name++) {
			char options[64];
			const char *advice;

			snprintf(options, sizeof(options), "%s%s%s",
			    rows[i].before != NULL ? rows[i].before : "",
			    rows[i].before != NULL ? " " : "", *name);
			advice = comment_doubt_name(*name, options, "shop");
			assert_text(options, advice != NULL ? advice : "",
			    rows[i].advice);
		}
	}
}

#define OPEN_QUOTE                                                           \
	"the value of A begins with a quote, so the line must end with the " \
	"closing quote"

TEST(an_assignment_is_told_from_a_job)
{
	static const struct {
		const char *line, *name, *value, *error;
	} rows[] = {
		{ .line = "export=1", .name = "export", .value = "1" },
		{ .line = "export = 1", .name = "export", .value = "1" },
		{ .line = "\"A B\" = 'c' \t", .name = "A B", .value = "c" },
		{ .line = "A=\"''\"", .name = "A", .value = "" },
		{ .line = "A=\"'\"", .name = "A", .value = "'" },
		{ .line = "A=\"'b\"", .name = "A", .value = "'b" },
		{ .line = "A=bob", .name = "A", .value = "bob" },
		{ .line = "export A=1",
		    .name = "A",
		    .error = "expected NAME=VALUE, without 'export'" },
		{ .line = "A='b\"", .name = "A", .error = OPEN_QUOTE },
		{ .line = "A='b'c", .name = "A", .error = OPEN_QUOTE },
		{ .line = "export A" },
		{ .line = "=1" },
		{ .line = "'A=B'=1" },
		{ .line = "'A=1" },
		{ .line = "A B=1" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct failure f = { 0 };
		struct span name, value;
		int result =
		    line_variable(span_of(rows[i].line), &name, &value, &f);

		assert_text(rows[i].line, f.text, rows[i].error);
		assert_int_equal(
		    result, rows[i].error != NULL ? -1 : rows[i].name != NULL);
		if (rows[i].name != NULL)
			assert_span(rows[i].line, name, rows[i].name);
		if (rows[i].value != NULL)
			assert_span(rows[i].line, value, rows[i].value);
	}
}

TEST(the_expansions_of_a_command_are_found_in_order)
{
	struct span command = span_of("a $A_1/b ${B:-x}$$C $");

	for (const char *const *name = LIST("A_1", "B", "", "C", "");
	    *name != NULL; name++)
		assert_span("a name", line_take_expansion(&command), *name);
	assert_int_equal(command.len, 0);
}

TEST(the_times_end_before_the_command)
{
	static const struct {
		const char *line, *times, *command, *error;
	} rows[] = {
		{ .line = "?  2\t3 4 5 \t7z  a",
		    .times = "? 2 3 4 5",
		    .command = "7z  a" },
		{ .line = "@daily 5 a", .times = "@daily", .command = "5 a" },
		{ .line = "9 * * * * -n a;b",
		    .times = "9 * * * *",
		    .command = "-n a;b" },
		{ .line = "-1 * * * * a",
		    .error = "expected five time fields and a command, or "
			     "NAME=VALUE" },
		{ .line = "* * * * *",
		    .error = "the command or one of the five time fields is "
			     "missing" },
		{ .line = "*\u00a0*",
		    .error = "the times have a no-break space (type the blanks "
			     "again)" },
		{ .line = "* * * * *; a",
		    .error = "a time field has a ';' (use one line for each "
			     "schedule)" },
		{ .line = "* * * * * 2026 a",
		    .error = "more than five time fields (remove the seconds "
			     "or the year)" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct span line = span_of(rows[i].line);
		struct failure f = { 0 };
		char times[32];

		assert_int_equal(line_take_times(&line, times, &f),
		    rows[i].error != NULL ? -1 : 0);
		assert_text(rows[i].line, f.text, rows[i].error);
		if (rows[i].error != NULL)
			continue;
		assert_string_equal(times, rows[i].times);
		assert_span(rows[i].line, line, rows[i].command);
	}
}

TEST(the_input_ends_with_a_newline_unless_only_backslashes_follow_one)
{
	static const struct {
		const char *text, *input;
	} rows[] = {
		{ .text = "a%b\\", .input = "b\\\n" },
		{ .text = "a%b%\\", .input = "b\n\\" },
		{ .text = "a%\\\\", .input = "\\\\" },
		{ .text = "a%\\%", .input = "%\n" },
		{ .text = "a%%", .input = "\n" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		char text[16];

		snprintf(text, sizeof(text), "%s", rows[i].text);
		assert_text(
		    rows[i].text, line_split_input(text), rows[i].input);
		assert_string_equal(text, "a");
	}
}

TEST(only_what_cron_ignores_is_removed_from_the_times)
{
	static const struct {
		const char *times, *repaired;
	} rows[] = {
		{ .times = "59-58,7 * * * *", .repaired = "7 * * * *" },
		{ .times = "1-0/2,5-5,2-1 * * * *", .repaired = "5-5 * * * *" },
		{ .times = "*-5 */2-3 * jan-mar. 1-fri#2",
		    .repaired = "* */2 * jan-mar 1-fri" },
		{ .times = "1,2 3 * * *" },
		{ .times = "@daily" },
		{ .times = "@often" },
		{ .times = "60-5,7 * * * *" },
		{ .times = "1,,2 * * * *" },
		{ .times = "1. 24 * * *" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		const char *repaired = rows[i].repaired;
		char times[64];

		snprintf(times, sizeof(times), "%s", rows[i].times);
		assert_int_equal(times_repair(times), repaired != NULL);
		assert_string_equal(
		    times, repaired != NULL ? repaired : rows[i].times);
	}
}

static bool
has_hash(struct span name)
{
	return !span_equal(name_without_hash(name.at), name);
}

TEST(a_generated_name_ends_with_ten_hexadecimal_digits)
{
	assert_span("the program", name_without_hash("a-b-0123456789"), "a-b");
	assert_all(has_hash, true, LIST("a-abcdef0189"));
	assert_all(has_hash, false,
	    LIST("-0123456789", "0123456789", "a-012345678", "a-0123456789a",
		"a-0123456789x", "a-012345678g", "a-012345678A"));
}

#define NOT_IN_PATH "is not in PATH here"
#define ALSO_A_USER "a user has that name too"

/* The users are "me", "ann" and "git".  The programs are "git" and "tool". */
static const struct field_case {
	const char *command, *rest; /* NULL: nothing is taken */
	const char *doubt;
	bool has_fields, other, before_flag;
} field_cases[] = {
	{ .command = "me anything", .rest = "anything" },
	{ .command = "ann anything", .rest = "anything", .other = true },
	{ .command = "ann" },
	{ .command = "ann -v" },
	{ .command = "ann | tool" },
	{ .command = "ann && tool" },
	{ .command = "ann ; tool" },
	{ .command = "ann # remark" },
	{ .command = "ann %input" },
	{ .command = "ann -n " },
	{ .command = "./ann cd /" },
	{ .command = "-n cd /" },
	{ .command = "git gc" },
	{ .command = "git tool", .doubt = ALSO_A_USER },
	{ .command = "git /job", .doubt = ALSO_A_USER },
	{ .command = "git /usr/bin/git gc",
	    .rest = "/usr/bin/git gc",
	    .other = true },
	{ .command = "git cd /", .rest = "cd /", .other = true },
	{ .command = "git tool",
	    .has_fields = true,
	    .rest = "tool",
	    .other = true },
	{ .command = "git gc", .has_fields = true },
	{ .command = "tool /job" },
	{ .command = "tool cd" },
	{ .command = "time if" },
	{ .command = "b.o_b-1 if a", .rest = "if a", .other = true },
	{ .command = "bob [ a ]", .rest = "[ a ]", .other = true },
	{ .command = "bob tool", .doubt = NOT_IN_PATH },
	{ .command = "bob a", .has_fields = true, .doubt = NOT_IN_PATH },
	{ .command = "bob /job",
	    .has_fields = true,
	    .rest = "/job",
	    .other = true },
	{ .command = "bob (a)",
	    .has_fields = true,
	    .rest = "(a)",
	    .other = true },
	{ .command = "bob A=1",
	    .has_fields = true,
	    .rest = "A=1",
	    .other = true },
	{ .command = "me -n a", .before_flag = true },
	{ .command = "ann -n a", .doubt = NOT_IN_PATH },
	{ .command = "git -n a" },
};

static void
check_field(const struct field_case *row, bool thorough)
{
	struct users u = { .thorough = thorough,
		.has_fields = row->has_fields,
		.loaded = true };
	struct span command = span_of(row->command);
	int len = (int)strcspn(row->command, " ");
	enum user_field expected =
	    row->before_flag ? USER_BEFORE_FLAG : USER_CALLER;
	struct failure f = { 0 };
	char text[256] = "";

	if (row->other) {
		expected = USER_OTHER;
		snprintf(text, sizeof(text),
		    "'%.*s' is another user, and netflock changes no user "
		    "(move this line to a crontab of that user; if it is a "
		    "program, give its path)",
		    len, row->command);
	} else if (row->doubt != NULL && thorough) {
		expected = USER_DOUBTFUL;
		snprintf(text, sizeof(text),
		    "'%.*s' is taken for a program, but %s: if it is a user, "
		    "remove it",
		    len, row->command, row->doubt);
	}
	text_put(&u.own, " me ");
	text_put(&u.others, " ann  git ");
	if (user_take_field(&u, &command, ".", &f) != expected ||
	    u.has_fields != (row->has_fields || row->rest != NULL))
		fail_msg("%s", row->command);
	assert_text(row->command, f.text, text);
	assert_span(row->command, command,
	    row->rest != NULL ? row->rest : row->command);
	user_free(&u);
}

TEST(the_first_two_words_decide_whether_a_line_has_a_user)
{
	struct span
	    words = span_of(
		"cd . source export set umask ulimit exec eval command builtin "
		"time if "
		"for while until case exit trap read unset wait ! { [["),
	    word;

	scratch_write("git", 0700, "#!/bin/sh\n");
	scratch_write("tool", 0700, "#!/bin/sh\n");
	for (size_t i = 0; i < COUNT(field_cases); i++) {
		check_field(&field_cases[i], true);
		check_field(&field_cases[i], false);
	}
	while ((word = span_take_word(&words)).len > 0) {
		char line[32];

		snprintf(line, sizeof(line), "bob %.*s", SPAN_ARGS(word));
		check_field(&(struct field_case){ .command = line,
				.rest = line + 4,
				.has_fields = true,
				.other = true },
		    false);
	}
}

/* These two take the place of the system's accounts, which lack root. */
static uid_t caller;

uid_t
geteuid(void)
{
	return caller;
}

struct passwd *
fgetpwent(FILE *stream)
{
	static char ann[] = "ann", alias[] = "alias", bob[] = "bob";
	static struct passwd accounts[] = { { .pw_name = ann, .pw_uid = 7 },
		{ .pw_name = bob, .pw_uid = 8 },
		{ .pw_name = alias, .pw_uid = 7 } };
	static size_t next;

	(void)stream;
	if (next < COUNT(accounts))
		return &accounts[next++];
	next = 0;
	return NULL;
}

TEST(the_login_is_the_caller_only_if_the_system_has_no_name_for_it)
{
	static const struct {
		uid_t uid;
		const char *login, *name, *own;
	} rows[] = {
		{ .uid = 0, .login = "root", .name = "root", .own = "root" },
		{ .uid = 0, .login = "new", .name = "root", .own = "root" },
		{ .uid = 7, .login = "new", .name = "ann", .own = "ann alias" },
		{ .uid = 9, .login = "new", .name = "unset", .own = "new" },
		{ .uid = 9, .login = "bob", .name = "unset", .own = "" },
		{ .uid = 9, .login = "root", .name = "unset", .own = "" },
		{ .uid = 9, .name = "unset", .own = "" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct users u = { .login = rows[i].login };
		char name[64] = "unset";

		caller = rows[i].uid;
		user_find_name(name, sizeof(name));
		assert_string_equal(name, rows[i].name);
		for (const char *const *user =
			 LIST("root", "ann", "alias", "bob", "new");
		    *user != NULL; user++) {
			char line[32];
			struct span command;
			struct failure f;

			snprintf(line, sizeof(line), "%s cd /", *user);
			command = span_of(line);
			assert_int_equal(user_take_field(&u, &command, ".", &f),
			    strstr(rows[i].own, *user) != NULL ? USER_CALLER
							       : USER_OTHER);
			assert_span(line, command, "cd /");
		}
		user_free(&u);
	}
}

RUN_TESTS(.before_all = scratch_enter, .after_all = scratch_leave)
