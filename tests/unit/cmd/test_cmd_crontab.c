/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/*
 * When --crontab makes its passes, and what it exits with.  This file takes the
 * place of the passes, their children and the runs, and lists their events.
 */
#include "cmd/call/cmd.h"

#include <inttypes.h>

#include "cmd/hints/probe.h"
#include "crontab/handover.h"
#include "crontab/reload.h"
#include "options/hint.h"
#include "run/job.h"
#include "run/report.h"
#include "run/supervise/front.h"

#include "crontab/shop.h"
#include "crontab/simulation.h"

static const struct invocation {
	const char *title, *options, *operand;
	const char *file;   /* by default, the job "a" */
	const char *edited; /* the file after the first pass */
	int64_t wall_ms;
	int64_t wakes_ms[4]; /* the time after each wait; then TERM arrives */
	int busy_waits;	     /* the jobs end after so many more */
	int run_status;
	bool removes_file, is_unlisted, is_job, has_other_user;
	/* What is expected.  Times are in milliseconds after PASS_MINUTE. */
	const char *events, *messages;
	int status;
} *current;

static struct text events;
static size_t waits;
static int busy_waits;
static struct report report;

static void
note(const char *event)
{
	text_format(&events, "%s%s", events.len > 0 ? " " : "", event);
}

/* ------------------------------------------------------------------ */
/* The passes and their children. */

void
pass_make(struct passes *all, const struct crontab *c, struct due_clock clock)
{
	assert_true(all->client.call->makes_passes && c->count == 1);
	assert_int_equal(all->client.interrupt_fd, all->children.stops.fd);
	assert_true(all->children.run == cmd_crontab_child);
	note("pass");
	text_format(&events, "(%s %" PRId64 " %" PRId64 ")", c->jobs[0]->name,
	    clock.minute - PASS_MINUTE, clock.now - PASS_MINUTE);
	children_fail(&all->children, current->run_status);
	busy_waits = current->busy_waits;
	if (current->edited != NULL)
		scratch_write("shop.cron", 0700, current->edited);
	if (current->removes_file)
		unlink("shop.cron");
}

void
handover_consider(struct passes *all)
{
	(void)all;
	note("consider");
}

/* The end of the last job leaves a result, and the next call reports it. */
void
handover_wait(struct passes *all, int64_t until)
{
	struct children *c = &all->children;

	note(c->results.len > 0 ? "report" : "wait");
	if (until != DEADLINE_NEVER)
		text_format(&events, "(%" PRId64 ")",
		    (until - deadline_now()) / DEADLINE_MS);
	if (c->results.len > 0)
		text_free(&c->results);
	else if (!all->client.call->loop || c->ended_by != 0)
		text_put(&c->results, --busy_waits == 0 ? "+0 a\n" : "");
	else if (current->wakes_ms[waits] != 0)
		simulation_set_wall(current->wakes_ms[waits++]);
	else
		c->ended_by = SIGTERM;
}

void
handover_leave(struct passes *all)
{
	(void)all;
	note("leave");
}

void
reload_settings(struct reload *r, struct passes *all)
{
	assert_ptr_equal(r->call, all->client.call);
	note("reload");
}

void
reload_free(struct reload *r)
{
	(void)r;
}

bool
client_notify(struct client *client, struct roster_request q)
{
	(void)client;
	(void)q;
	return false;
}

void
client_disconnect(struct client *client)
{
	(void)client;
	note("disconnect");
}

void
client_free(struct client *client)
{
	(void)client;
	note("close");
}

int
children_open(struct children *c, const struct crontab_call *of)
{
	(void)of;
	c->stops.fd = 77;
	return 0;
}

void
children_fail(struct children *c, int status)
{
	c->status = status > c->status ? status : c->status;
}

void
children_wait(struct children *c, int64_t until)
{
	(void)c;
	assert_int_equal(until, 0);
}

bool
children_are_busy(const struct children *c)
{
	(void)c;
	return busy_waits > 0;
}

void
children_finish(struct children *c)
{
	(void)c;
	note("finish");
}

int64_t
output_mail_held(struct outputs *all)
{
	(void)all;
	return deadline_after_ms(5000);
}

void
output_fail(const struct output *o)
{
	(void)o;
	note("mail");
}

/* ------------------------------------------------------------------ */
/* The runs. */

int
cmd_run(const struct options *o)
{
	(void)o;
	return STATUS_OS;
}

const struct report *
cmd_run_job(const struct job_spec *spec, const struct options_typed *typed)
{
	static struct job job;

	assert_string_equal(typed->name, spec->lock.name);
	assert_true(typed->separated && typed->argv == spec->program.argv);
	note("run");
	text_format(&events, "(%s %" PRId64 ")", spec->lock.name,
	    spec->lock.due_ms - PASS_MINUTE);
	job.spec = spec;
	report.job = &job;
	report.outcome = "ended";
	return &report;
}

bool
probe_is_unscheduled(const struct job_spec *spec, struct roster *roster)
{
	(void)spec;
	assert_string_equal(roster->name, "shop");
	if (current->has_other_user) {
		roster->hosts = malloc(sizeof(*roster->hosts));
		assert_non_null(roster->hosts);
		roster->hosts[0] =
		    (struct roster_host){ .uid = -1, .user = "deployer" };
		roster->host_count = 1;
	}
	return current->is_unlisted;
}

bool
probe_is_job_of(const struct job_spec *spec, const char *crontab)
{
	(void)spec;
	assert_string_equal(crontab, "shop");
	return current->is_job;
}

uid_t
getuid(void)
{
	return 0;
}

/* ------------------------------------------------------------------ */
/* The tests. */

#define FIRST_PASS "pass(a 0 0) consider "
#define BAD_LINE                                                            \
	"always: shop.cron:3: expected five time fields and a command, or " \
	"NAME=VALUE\n"
#define NO_JOB                                                           \
	"always: shop/b: shop.cron has no valid job of this name (give " \
	"NAME/JOB, as --dry-run lists it)\n"
#define RERUN .options = "--rerun", .operand = "shop/a"

static const struct invocation invocations[] = {
	{ .title = "a pass more than two seconds before its minute",
	    .wall_ms = -2001,
	    .events = "pass(a -60000 -2001) consider close finish" },
	{ .title = "a pass two seconds before its minute",
	    .wall_ms = -2000,
	    .events = "pass(a 0 -2000) consider close finish" },
	{ .title = "a pass with jobs that take their time",
	    .busy_waits = 2,
	    .run_status = 1,
	    .events = FIRST_PASS "disconnect wait(5000) disconnect wait(5000) "
				 "report close finish",
	    .status = 1 },
	{ .title = "a bad line",
	    .file = JOB("a") "bad",
	    .events = FIRST_PASS "close finish",
	    .messages = BAD_LINE,
	    .status = STATUS_CONFIG },
	{ .title = "a loop is never early",
	    .options = "--loop",
	    .wall_ms = -2000,
	    .wakes_ms = { -1, 1 },
	    .events = "pass(a -60000 -2000) consider wait(2000) wait(1) reload "
		      "pass(a 0 1) consider wait(59999) leave close finish" },
	{ .title = "a loop follows its file and a clock that steps back",
	    .options = "--loop",
	    .edited = JOB("b"),
	    .wakes_ms = { -100000 },
	    .events = FIRST_PASS "wait(60000) reload pass(b -120000 -100000) "
				 "consider wait(40000) leave close finish" },
	{ .title = "a loop skips a minute without its file",
	    .options = "--loop",
	    .removes_file = true,
	    .wakes_ms = { 60000 },
	    .events =
		FIRST_PASS "wait(60000) reload wait(60000) leave close finish",
	    .messages = "always: shop.cron: cannot open it: No such file or "
			"directory\n" },
	{ .title = "a loop leaves before its jobs end, and succeeds",
	    .options = "--loop",
	    .file = JOB("a") "bad",
	    .busy_waits = 1,
	    .events = FIRST_PASS
	    "wait(60000) leave disconnect wait(5000) report close finish",
	    .messages = BAD_LINE },
	{ .title = "a job's name without --rerun",
	    .operand = "shop/a",
	    .is_job = true,
	    .messages = "always: shop/a: this is a job of the crontab 'shop'; "
			"add --rerun to run it now\n",
	    .status = STATUS_USAGE },
	{ .title = "a crontab whose name only looks like that",
	    .operand = "shop/a",
	    .events = FIRST_PASS "close finish" },
	{ .title = "a rerun of the latest due time",
	    RERUN,
	    .file = "# netflock: a\n13 * * * * work\n",
	    .is_job = true,
	    .run_status = 3,
	    .events = "run(shop/a -120000)",
	    .status = 3 },
	{ .title = "a rerun of a job that is never due",
	    RERUN,
	    .file = "# netflock: a\n0 0 31 2 * work\n",
	    .wall_ms = 30000,
	    .events = "run(shop/a 0)" },
	{ .title = "a rerun does not report the lines that are left to cron",
	    .options = "--rerun --as-cron",
	    .operand = "shop/a",
	    .file = JOB("a") "@reboot other\n",
	    .events = "run(shop/a 0)" },
	{ .title = "a rerun that no pass knows",
	    RERUN,
	    .is_unlisted = true,
	    .events = "run(shop/a 0)",
	    .messages =
		"warning: shop/a: no pass has listed this job; if the passes "
		"use another NAME, this run does not share their lock\n" },
	{ .title = "a rerun as another user",
	    RERUN,
	    .has_other_user = true,
	    .events = "run(shop/a 0)",
	    .messages = "warning: shop/a: running as root, but the passes run "
			"as deployer; files that this run creates may make "
			"later runs fail\n" },
	{ .title = "a rerun of an unknown job",
	    .options = "--rerun",
	    .operand = "shop/b",
	    .messages = NO_JOB,
	    .status = STATUS_USAGE },
	{ .title = "a bad line may be that job",
	    .options = "--rerun",
	    .operand = "shop/b",
	    .file = JOB("a") "bad",
	    .messages = BAD_LINE NO_JOB,
	    .status = STATUS_CONFIG },
};

static void
check(const char *title, const char *expected, const char *said)
{
	assert_text(title, text_string(&events), expected);
	assert_text(title, text_string(&messages), said);
	text_free(&events);
	close_shop();
}

TEST(a_call_makes_a_pass_a_loop_or_a_rerun)
{
	for (size_t i = 0; i < COUNT(invocations); i++) {
		const struct invocation *row = current = &invocations[i];
		int status;

		simulation_reset(row->wall_ms);
		waits = 0;
		report = (struct report){ .status = row->run_status };
		open_with_operand(
		    row->options, row->operand != NULL ? row->operand : "shop");
		scratch_write(
		    call.path, 0700, row->file != NULL ? row->file : JOB("a"));
		status = cmd_crontab(options);
		check(row->title, row->events, row->messages);
		assert_int_equal(status, row->status);
	}
}

static const struct front_result ended = { .verdict.outcome = PLAN_ENDED };
static const struct front_result stopped = { .verdict.outcome =
						 PLAN_LOST_LOCK };

#define FAILED_WITH(status) \
	"error: shop/a: failed with status " status " (line 2 of shop.cron)\n"

static const struct job_end {
	const char *title, *message;
	struct report report;
	int status;
} endings[] = {
	{ .title = "a success", .report.result = &ended },
	{ .title = "a tolerated status",
	    .report = { .result = &ended, .status = 3, .tolerated = true },
	    .status = CHILDREN_JOB_TOLERATED },
	{ .title = "a failure",
	    .report = { .result = &ended, .status = 69 },
	    .message = FAILED_WITH("69"),
	    .status = 1 },
	{ .title = "a killed command",
	    .report = { .result = &ended, .status = 143, .signal = SIGTERM },
	    .message = FAILED_WITH("143"),
	    .status = 1 },
	{ .title = "a stop that the run has explained",
	    .report = { .result = &stopped, .status = 76, .message = "lost" },
	    .status = 1 },
	{ .title = "a shutdown during the wait",
	    .report = { .status = 143, .signal = SIGTERM } },
	{ .title = "a wait that runs out", .report.status = 75, .status = 1 },
	{ .title = "a server that is down",
	    .report = { .status = STATUS_UNAVAILABLE, .message = "down" },
	    .status = STATUS_UNAVAILABLE },
	{ .title = "a shell that cannot be run",
	    .report = { .status = STATUS_NOEXEC, .message = "denied" },
	    .status = 1 },
};

TEST(a_pass_gets_a_status_of_netflock_but_never_that_of_a_command)
{
	for (const struct job_end *e = endings; e < endings + COUNT(endings);
	    e++) {
		struct start s = {
			.call = &call, .name = "shop/a", .due_ms = PASS_MINUTE
		};
		int status;

		open_shop(NULL);
		read_shop(JOB("a"));
		s.job = file.jobs[0];
		report = e->report;
		status = cmd_crontab_child(&s);
		check(e->title,
		    e->report.status != 0 ? "run(shop/a 0) mail"
					  : "run(shop/a 0)",
		    e->message);
		assert_int_equal(status, e->status);
	}
}

#define X10 "xxxxxxxxxx"
#define X67 X10 X10 X10 X10 X10 X10 "xxxxxxx"
#define INDENT "             "
#define AT_MIDNIGHT "    next:    2026-03-03 00:00 UTC\n"
#define DAILY_WORK "    command: work\n" AT_MIDNIGHT

static const struct listing {
	const char *options, *file, *list;
} listings[] = {
	{ .options = "--dry-run",
	    .file = "# netflock: " X67 "\n@daily work\n",
	    .list = "shop/" X67 "  @daily\n" DAILY_WORK },
	{ .options = "--dry-run",
	    .file = "# netflock: " X67 "y\n@daily work\n",
	    .list = "shop/" X67 "y  \n" INDENT "@daily\n" DAILY_WORK },
	{ .options = "--dry-run",
	    .file = "# netflock: a\n@daily ./" X67 X67 "\n",
	    .list = "shop/a  @daily\n    command: ./" X10 X10 X10 X10 X10 X10
		    "xxxxx\n" INDENT X67 "\n" INDENT "xx\n" AT_MIDNIGHT },
	{ .options = "--dry-run --as-cron",
	    .file = "# netflock: --slots 2 a\n@daily work\n# netflock: a\n"
		    "@yearly work\n# netflock: a\n@yearly work\n",
	    .list = "shop/a  @daily; @yearly (starts once)\n    command: work\n"
		    "    options: --slots 2\n"
		    "    mode:    shared (runs may overlap)\n" AT_MIDNIGHT },
};

TEST(a_dry_run_folds_its_lines_at_80_columns)
{
	simulation_reset(0);
	for (size_t i = 0; i < COUNT(listings); i++) {
		int list = open("list", O_RDWR | O_CREAT | O_TRUNC, 0600);
		int real_stdout = dup(STDOUT_FILENO), status;

		open_shop(listings[i].options);
		scratch_write(call.path, 0700, listings[i].file);
		fflush(stdout);
		dup2(list, STDOUT_FILENO);
		status = cmd_crontab(options);
		dup2(real_stdout, STDOUT_FILENO);
		close(real_stdout);
		lseek(list, 0, SEEK_SET);
		assert_text("the list", read_available(list), listings[i].list);
		close(list);
		check(listings[i].file, NULL, NULL);
		assert_int_equal(status, STATUS_OK);
	}
}

RUN_TESTS(.before_all = scratch_enter, .after_all = scratch_leave)
