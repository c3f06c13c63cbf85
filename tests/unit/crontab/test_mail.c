/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/* The addresses and headers of a mail, and its way to sendmail. */
#include "crontab/mail/mail.h"

#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/error/failure.h"
#include "base/error/status.h"
#include "base/time/deadline.h"
#include "crontab/mail/sendmail.h"
#include "crontab/parse/call.h"
#include "crontab/parse/variables.h"

#include "cmocka/empty_environment.h"
#include "cmocka/scratch_directory.h"
#include "crontab/output.h"
#include "crontab/simulation.h"

static struct crontab_call call;
static struct variables variables;
static struct failure failure;
static struct mail mail;
static struct text found;

static int
set_up(void **state)
{
	(void)state;
	empty_environment();
	setenv("MAILTO_OTHER", "nobody", 1);
	simulation_reset(0);
	call.defaults.caller.search = scratch_path;
	scratch_write("sendmail", 0700, "#!/bin/sh\n");
	return 0;
}

static int
tear_down(void **state)
{
	(void)state;
	mail_free(&mail);
	mail = (struct mail){ 0 };
	variables_free(&variables);
	text_free(&found);
	return 0;
}

/* The file sets a variable. */
static void
set(const char *name, const char *value)
{
	variables_set(&variables, span_of(name), span_of(value));
}

static int
prepare(const char *command)
{
	const struct mail_source source = { .call = &call,
		.name = "shop/a",
		.command = command,
		.variables = variables.last };

	mail_free(&mail);
	return mail_prepare(&mail, &source, span_of(""), &failure);
}

static const char *
join(char *const *words)
{
	text_empty(&found);
	for (; *words != NULL; words++)
		text_format(&found, "[%s]", *words);
	return text_string(&found);
}

static void
assert_header(const char *line)
{
	text_empty(&found);
	text_format(&found, "\n%s", mail.head.data);
	if (strstr(found.data, line) == NULL)
		fail_msg("no '%s' in '%s'", line, found.data);
}

TEST(commas_and_blanks_separate_recipients)
{
	static const struct {
		const char *to, *arguments;
	} rows[] = {
		{ .to = "a,b c\td", .arguments = "[a][b][c][d]" },
		{ .to = " ,a,, ", .arguments = "[a]" },
		{ .to = "/dev/null,a", .arguments = "[a]" },
		{ .to = "a-b|c/d:e", .arguments = "[a-b|c/d:e]" },
		{ .to = "Ann Lee <a@x>, \tb",
		    .arguments = "[Ann Lee <a@x>][b]" },
		{ .to = "a@x (Ann Lee)", .arguments = "[a@x (Ann Lee)]" },
		{ .to = "jörg", .arguments = "[jörg]" },
	};
	static const char *const refused[] = { "-t", "|prog", "/file",
		":include:list", "\"-t\"", "\\/file", "<|prog>", "< -t>",
		"a\x7f", "a\x1f" };

	setenv("MAILTO", "caller", 1);
	for (size_t i = 0; i < COUNT(rows); i++) {
		set("MAILTO", rows[i].to);
		assert_int_equal(prepare("work"), 0);
		assert_string_equal(join(mail.argv.all + 5), rows[i].arguments);
	}
	for (size_t i = 0; i < COUNT(refused); i++) {
		set("MAILTO", refused[i]);
		assert_int_equal(prepare("work"), -1);
		text_empty(&found);
		text_format(
		    &found, "'%s' in MAILTO is not an address", refused[i]);
		assert_string_equal(failure.text, found.data);
	}
}

TEST(only_a_bare_address_becomes_the_envelope_sender)
{
	static const struct {
		const char *from, *header, *arguments;
	} rows[] = {
		{ .from = "c@x",
		    .header = "\nFrom: c@x\n",
		    .arguments = "[-f][c@x][ops]" },
		{ .from = "Cron <c@x>",
		    .header = "\nFrom: Cron <c@x>\n",
		    .arguments = "[ops]" },
		{ .from = "-oQ",
		    .header = "\nFrom: root (Cron Daemon)\n",
		    .arguments = "[ops]" },
		{ .from = "",
		    .header = "\nFrom: root (Cron Daemon)\n",
		    .arguments = "[ops]" },
	};

	setenv("MAILER", "other", 1);
	setenv("MAILTO", "ops", 1);
	setenv("MAILFROM", "caller", 1);
	for (size_t i = 0; i < COUNT(rows); i++) {
		set("MAILFROM", rows[i].from);
		assert_int_equal(prepare("work"), 0);
		assert_header(rows[i].header);
		assert_string_equal(join(mail.argv.all + 5), rows[i].arguments);
	}
}

TEST(variables_choose_the_type_and_are_listed_if_they_fit)
{
	char value[962] = "";

	set("MAILTO", "ops");
	set("CONTENT_TYPE", "");
	set("HOME", "/a\tb\x7f");
	set("USER", "\x80");
	set("PATH", memset(value, 'x', 960));
	set("SHELL", memset(value, 'x', 961));
	assert_int_equal(prepare("work"), 0);
	assert_header("\nContent-Type: text/plain; "
		      "charset=UTF-8\nContent-Transfer-Encoding: 8bit\n");
	assert_header("\nX-Cron-Env: <MAILTO=ops>\nX-Cron-Env: <HOME=/a b "
		      ">\nX-Cron-Env: <PATH=xx");
	assert_header("xx>\nX-Cron-Env: <LOGNAME=");
}

TEST(a_long_header_is_folded_or_else_replaced)
{
	/* Each value begins with a word of 958 bytes. */
	static const struct {
		const char *name, *after, *header;
	} rows[] = {
		{ .name = "MAILTO", .after = ",a", .header = "x,a\nSubject" },
		{ .name = "MAILTO",
		    .after = ",ab",
		    .header = "x,\n ab\nSubject" },
		{ .name = "MAILTO",
		    .after = ", a",
		    .header = "x, \n a\nSubject" },
		{ .name = "MAILTO",
		    .after = "abc",
		    .header = "\nTo: undisclosed-recipients:;\n" },
		{ .name = "MAILFROM", .after = "@a", .header = "x@a\nTo" },
		{ .name = "MAILFROM",
		    .after = "@ab",
		    .header = "\nFrom: root (Cron Daemon)\n" },
		{ .name = "CONTENT_TYPE",
		    .after = "; a=b",
		    .header = "x; \n a=b\n" },
		{ .name = "CONTENT_TYPE",
		    .after = "abc",
		    .header = "\nContent-Type: text/plain;" },
	};
	char value[970];

	for (size_t i = 0; i < COUNT(rows); i++) {
		memset(value, 'x', 958);
		snprintf(value + 958, sizeof(value) - 958, "%s", rows[i].after);
		set(rows[i].name, value);
		assert_int_equal(prepare("work"), 0);
		assert_header(rows[i].header);
	}
	assert_string_not_equal(mail.argv.all[5], "-f");
}

#define X10 "xxxxxxxxxx"
#define X44 X10 X10 X10 X10 "xxxx"

TEST(a_subject_is_encoded_only_where_it_must_be)
{
	static const struct {
		const char *command, *subject;
	} rows[] = {
		{ .command = "a\tb_c? d", .subject = "> shop/a - a b_c? d\n" },
		{ .command = "a =?b_",
		    .subject = " - =?UTF-8?Q?a_=3D=3Fb=5F?=\n" },
		{ .command = "ä\t€",
		    .subject = " - =?UTF-8?Q?=C3=A4_=E2=82=AC?=\n" },
		{ .command = "a\xff!", .subject = " - =?UTF-8?Q?a_!?=\n" },
		{ .command = "ä" X44 "😀y",
		    .subject = " - =?UTF-8?Q?=C3=A4" X44
			       "=F0=9F=98=80?=\n =?UTF-8?Q?y?=\n" },
		{ .command = "ä" X44 "x😀",
		    .subject = " - =?UTF-8?Q?=C3=A4" X44
			       "x?=\n =?UTF-8?Q?=F0=9F=98=80?=\n" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		assert_int_equal(prepare(rows[i].command), 0);
		assert_header(rows[i].subject);
	}
}

TEST(sendmail_gets_the_environment_of_the_job_without_the_password)
{
	setenv("A", "caller", 1);
	setenv("REDISCLI_AUTH", "secret", 1);
	assert_int_equal(prepare("work"), 0);
	assert_string_equal(join(mail.envp), "[MAILTO_OTHER=nobody][A=caller]");
	assert_null(strstr(mail.head.data, "MAILTO"));
	set("A", "old");
	set("A", "job");
	assert_int_equal(prepare("work"), 0);
	assert_string_equal(join(mail.envp), "[A=job][MAILTO_OTHER=nobody]");
}

TEST(the_path_of_the_caller_comes_before_that_of_the_job)
{
	assert_int_equal(mkdir("bin", 0700), 0);
	scratch_write("bin/sendmail", 0700, "#!/bin/sh\n");
	set("PATH", "bin");
	assert_int_equal(prepare("work"), 0);
	assert_memory_equal(mail.program, scratch_path, strlen(scratch_path));
	call.defaults.caller.search = "missing";
	assert_int_equal(prepare("work"), 0);
	assert_string_equal(mail.program, "bin/sendmail");
}

static bool
takes_no_time(int timeout_ms)
{
	(void)timeout_ms;
	return true;
}

/* Hand SIZE bytes to a sendmail that runs SCRIPT. */
static int
send_to(const char *script, size_t size, int64_t until)
{
	const _Atomic int64_t limit = until;

	text_empty(&found);
	text_format(&found, "#!/bin/sh\n%s\n", script);
	scratch_write("sendmail", 0700, found.data);
	set("PATH", "/usr/bin:/bin");
	assert_int_equal(prepare("work"), 0);
	text_empty(&found);
	text_pad(&found, size);
	failure.text[0] = '\0';
	return sendmail_run(
	    &mail, (struct span){ found.data, size }, &limit, &failure);
}

TEST(a_mail_is_sent_only_if_sendmail_reads_it_and_succeeds)
{
	static const struct {
		const char *script, *failure;
		size_t size;
	} rows[] = {
		{ .script = "exec cat", .size = 300000 },
		{ .script = "exit 0",
		    .size = 1,
		    .failure = "sendmail did not read all of it" },
		{ .script = "exit 0",
		    .size = 300000,
		    .failure = "sendmail did not read all of it" },
		{ .script = "exit 1",
		    .size = 1,
		    .failure = "sendmail failed with status 1" },
		{ .script = "printf o; echo ne >&2; echo two; exit 75",
		    .size = 1,
		    .failure = "sendmail failed with status 75: one" },
		{ .script = "kill $$",
		    .size = 1,
		    .failure = "sendmail failed with status 143" },
	};
	sigset_t term;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	signal(SIGTERM, SIG_DFL);
	sigprocmask(SIG_BLOCK, &term, NULL);
	simulation.expects_event = takes_no_time;
	for (size_t i = 0; i < COUNT(rows); i++) {
		int result =
		    send_to(rows[i].script, rows[i].size, DEADLINE_NEVER);

		assert_text(rows[i].script, failure.text, rows[i].failure);
		assert_int_equal(result, rows[i].failure != NULL ? -1 : 0);
	}
	sigprocmask(SIG_UNBLOCK, &term, NULL);
}

TEST(a_sendmail_that_hangs_is_killed)
{
	static const struct {
		int64_t until_ms, killed_ms;
	} rows[] = { { .until_ms = -1, .killed_ms = 30000 },
		{ .until_ms = 5000, .killed_ms = 5000 } };

	for (size_t i = 0; i < COUNT(rows); i++) {
		int wstatus = 0;

		set_elapsed_ms(0);
		assert_int_equal(send_to("exec sleep 600", 1,
				     deadline_after_ms(rows[i].until_ms)),
		    -1);
		assert_string_equal(
		    failure.text, "sendmail did not finish in time");
		assert_int_in_range(
		    elapsed_ms(), rows[i].killed_ms, rows[i].killed_ms + 100);
		assert_true(wait(&wstatus) > 0 && WTERMSIG(wstatus) == SIGKILL);
	}
}

/* BusyBox is in the working directory, if anywhere. */
int
stat(const char *restrict path, struct stat *restrict st)
{
	return fstatat(AT_FDCWD,
	    strcmp(path, "/bin/busybox") == 0 ? "busybox" : path, st, 0);
}

TEST(the_sendmail_of_busybox_is_passed_over)
{
	assert_int_equal(mkdir("alpine", 0700), 0);
	scratch_write("busybox", 0700, "#!/bin/sh\n");
	assert_int_equal(symlink("../busybox", "alpine/sendmail"), 0);
	call.defaults.caller.search = "alpine";
	set("PATH", ".");
	assert_int_equal(prepare("work"), 0);
	assert_string_equal(mail.program, "./sendmail");
}

TEST(a_sendmail_that_cannot_be_run_is_named)
{
	const _Atomic int64_t never = DEADLINE_NEVER;

	call.defaults.caller.search = ".";
	assert_int_equal(prepare("work"), 0);
	unlink("sendmail");
	assert_int_equal(
	    sendmail_run(&mail, span_of("text"), &never, &failure), -1);
	assert_string_equal(
	    failure.text, "cannot run './sendmail': No such file or directory");
}

static int gate;

/* Sendmail begins to read after 20 seconds, and that takes no time. */
static bool
reads_late(int timeout_ms)
{
	(void)timeout_ms;
	if (elapsed_ms() == 0) {
		set_elapsed_ms(20000);
		assert_int_equal(write(gate, "\n", 1), 1);
	}
	return access("has-read", F_OK) == -1;
}

TEST(a_sendmail_has_its_time_anew_whenever_it_reads)
{
	assert_int_equal(mkfifo("gate", 0600), 0);
	gate = open("gate", O_RDWR | O_CLOEXEC);
	simulation.expects_event = reads_late;
	assert_int_equal(send_to("read x <gate; head -c 1200000 >/dev/null; "
				 ": >has-read; exec sleep 600",
			     2400000, DEADLINE_NEVER),
	    -1);
	assert_int_in_range(elapsed_ms(), 50000, 50100);
	assert_true(wait(NULL) > 0);
	close(gate);
}

RUN_TESTS(.before_all = scratch_enter, .after_all = scratch_leave,
    .before_each = set_up, .after_each = tear_down)
