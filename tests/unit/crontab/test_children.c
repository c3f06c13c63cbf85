/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/* The processes of a crontab's jobs: their start, their locks and their end. */
#include "crontab/jobs/children.h"

#include <errno.h>
#include <pthread.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "base/error/status.h"
#include "base/os/task.h"
#include "crontab/jobs/old_locks.h"
#include "crontab/jobs/overrun.h"
#include "crontab/jobs/start.h"
#include "run/job.h"
#include "run/report.h"

#include "crontab/shop.h"
#include "crontab/simulation.h"

static struct children children;
static int gate[2]; /* a run that hangs ends when this pipe is closed */

/* What the next child does. */
static struct conduct {
	bool starts, hangs;
	int status, signal;
} conduct;

/* What the latest child has found. */
static struct observation {
	int runs;
	int64_t elapsed_ms;
	bool leads_session, blocks_term, ignores_term, has_output;
	int death_signal;
	char title[16];
} *observed;

static int
run_job(const struct start *s)
{
	sigset_t mask;
	char byte;

	sigprocmask(SIG_BLOCK, NULL, &mask);
	*observed = (struct observation){ .runs = observed->runs + 1,
		.elapsed_ms = elapsed_ms(),
		.leads_session = getsid(0) == getpid(),
		.blocks_term = sigismember(&mask, SIGTERM) == 1,
		.ignores_term = signal(SIGTERM, SIG_DFL) == SIG_IGN,
		.has_output = s->output != NULL };
	prctl(PR_GET_PDEATHSIG, &observed->death_signal);
	prctl(PR_GET_NAME, observed->title);
	if (conduct.starts)
		s->started(s->arg);
	close(gate[1]);
	if (conduct.hangs)
		(void)!read(gate[0], &byte, 1);
	if (conduct.signal != 0)
		raise(conduct.signal);
	return conduct.status;
}

static void
begin(const char *extra, const char *text)
{
	open_shop(extra);
	read_shop(text);
	*observed = (struct observation){ 0 };
	conduct = (struct conduct){ 0 };
	children = (struct children){ .run = run_job };
	assert_int_equal(pipe(gate), 0);
	assert_int_equal(children_open(&children, &call), 0);
}

static void
end(void)
{
	close(gate[0]);
	close(gate[1]);
	close_children(&children);
	close_shop();
	simulation_reset(0);
}

static struct start
start_of(size_t index)
{
	struct start s = { .call = &call,
		.job = file.jobs[index],
		.due_ms = PASS_MINUTE,
		.awaited = true };

	snprintf(s.name, sizeof(s.name), "shop/%s", s.job->name);
	return s;
}

static void
start_job(size_t index)
{
	struct start s = start_of(index);

	assert_true(children_start(&children, &s));
}

static void
await_starts(void)
{
	while (children.tally.pending > 0)
		children_wait(&children, DEADLINE_NEVER);
}

static const struct job_end {
	const char *title;
	struct conduct conduct;
	bool unawaited;
	const char *results, *messages;
	size_t skipped, failed;
	int status;
} endings[] = {
	{ .title = "a success", .conduct.starts = true, .results = "+1" },
	{ .title = "a skip", .skipped = 1 },
	{ .title = "a skip that nobody awaits", .unawaited = true },
	{ .title = "a failure",
	    .conduct = { .starts = true, .status = 1 },
	    .results = "-1",
	    .status = 1 },
	{ .title = "a tolerated status",
	    .conduct = { .starts = true, .status = CHILDREN_JOB_TOLERATED },
	    .results = "=1" },
	{ .title = "a refused login",
	    .conduct.status = STATUS_REFUSED,
	    .results = "-1",
	    .failed = 1,
	    .status = STATUS_REFUSED },
	{ .title = "a server that is down",
	    .conduct.status = STATUS_UNAVAILABLE,
	    .failed = 1,
	    .status = STATUS_UNAVAILABLE },
	{ .title = "a failure that nobody awaits",
	    .conduct.status = 1,
	    .unawaited = true,
	    .results = "-1",
	    .status = 1 },
	{ .title = "a killed front",
	    .conduct.signal = SIGKILL,
	    .results = "-1",
	    .failed = 1,
	    .status = 1,
	    .messages = "error: shop/b: its netflock was killed by SIGKILL\n" },
};

TEST(the_end_of_a_run_counts_for_the_pass_and_for_the_host)
{
	for (const struct job_end *e = endings; e < endings + COUNT(endings);
	    e++) {
		struct start s;

		begin(NULL, JOB("a") JOB("b"));
		conduct = e->conduct;
		s = start_of(1);
		s.awaited = !e->unawaited;
		assert_true(children_start(&children, &s));
		assert_int_equal(children.tally.pending, s.awaited);
		reap(&children);
		assert_text(
		    e->title, text_string(&children.results), e->results);
		assert_text(e->title, text_string(&messages), e->messages);
		if (children.tally.pending != 0 ||
		    children.tally.skipped != e->skipped ||
		    children.tally.failed != e->failed ||
		    children.status != e->status)
			fail_msg("%s", e->title);
		end();
	}
}

TEST(a_job_that_is_given_up_fails_and_the_highest_status_stays)
{
	struct start s;

	begin(NULL, JOB("a") JOB("b"));
	s = start_of(1);
	children_give_up(&children, &s);
	s.awaited = false;
	children_give_up(&children, &s);
	children_fail(&children, STATUS_UNAVAILABLE);
	assert_int_equal(children.status, STATUS_OS);
	assert_int_equal(children.tally.failed, 1);
	assert_string_equal(children.results.data, "-1-1");
	children_fail(&children, STATUS_CONFIG);
	assert_int_equal(children.status, STATUS_CONFIG);
	end();
}

TEST(a_run_begins_after_its_delay_in_a_session_of_its_own)
{
	struct start s;

	begin(NULL, JOB("a"));
	s = start_of(0);
	s.delay_ms = 1234;
	assert_true(children_start(&children, &s));
	children_reset_tally(&children);
	reap(&children);
	assert_int_equal(observed->elapsed_ms, 1234);
	assert_true(observed->leads_session && observed->has_output);
	assert_false(observed->blocks_term);
	assert_int_equal(observed->death_signal, SIGKILL);
	assert_string_equal(observed->title, "crontab-job");
	assert_int_equal(children.tally.pending, 0);
	assert_int_equal(children.tally.skipped, 0);
	assert_true(children_sleep(&children, 700));
	assert_int_equal(elapsed_ms(), 700);
	end();
}

static rlim_t limit_in_fork, limit_in_previous_fork;

static void
note_limit(void)
{
	struct rlimit limit;

	getrlimit(RLIMIT_NPROC, &limit);
	limit_in_previous_fork = limit_in_fork;
	limit_in_fork = limit.rlim_cur;
}

TEST(room_is_kept_for_a_run_until_half_a_second_after_its_start)
{
	static const struct {
		int64_t at_ms;
		rlim_t reserve;
	} rows[] = { { .at_ms = 0, .reserve = 4 },
		{ .at_ms = 499, .reserve = 20 },
		{ .at_ms = 500, .reserve = 20 },
		{ .at_ms = 1000, .reserve = 10 } };
	struct rlimit limit;

	getrlimit(RLIMIT_NPROC, &limit);
	if (limit.rlim_cur == RLIM_INFINITY)
		limit.rlim_cur = 1000000;
	assert_int_equal(setrlimit(RLIMIT_NPROC, &limit), 0);
	assert_int_equal(pthread_atfork(note_limit, NULL, NULL), 0);
	begin(NULL, JOB("a"));
	conduct = (struct conduct){ .starts = true, .hangs = true };
	for (size_t i = 0; i < COUNT(rows); i++) {
		set_elapsed_ms(rows[i].at_ms);
		start_job(0);
		await_starts();
		assert_int_equal(
		    limit.rlim_cur - limit_in_fork, rows[i].reserve);
	}
	end();
	/* The fork of a collector keeps room for its front too. */
	begin("--as-cron --loop", JOB("a"));
	start_job(0);
	assert_int_equal(limit.rlim_cur - limit_in_previous_fork, 5);
	assert_int_equal(limit.rlim_cur, limit_in_fork);
	reap(&children);
	children_finish(&children);
	end();
}

static bool
stands_still(int timeout_ms)
{
	return timeout_ms != -1;
}

TEST(a_shutdown_stops_the_runs_and_lets_no_other_begin)
{
	struct start delayed;

	begin(NULL, JOB("a") JOB("b"));
	conduct = (struct conduct){ .starts = true, .hangs = true };
	start_job(0);
	await_starts();
	simulation.expects_event = stands_still;
	delayed = start_of(1);
	delayed.delay_ms = 1;
	assert_true(children_start(&children, &delayed));
	receive_signal(SIGINT);
	start_job(1);
	assert_int_equal(children.ended_by, SIGINT);
	receive_signal(SIGTERM);
	children_wait(&children, 0);
	reap(&children);
	children_finish(&children);
	assert_int_equal(children.ended_by, SIGINT);
	assert_int_equal(observed->runs, 1);
	assert_string_equal(
	    messages.data, "shutdown: shop: shutting down on SIGINT\n");
	end();
}

TEST(a_loop_ignores_reload_signals_but_not_the_end_of_its_terminal)
{
	static const struct {
		const char *options;
		int signal;
		bool on_terminal, ends;
	} rows[] = {
		{ .signal = SIGHUP, .ends = true },
		{ .signal = SIGUSR1, .ends = true },
		{ .options = "--loop", .signal = SIGHUP },
		{ .options = "--loop", .signal = SIGUSR1 },
		{ .options = "--loop", .signal = SIGUSR2, .on_terminal = true },
		{ .options = "--loop",
		    .signal = SIGHUP,
		    .on_terminal = true,
		    .ends = true },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		simulation.on_terminal = rows[i].on_terminal;
		signal(rows[i].signal, SIG_DFL);
		begin(rows[i].options, "");
		receive_signal(rows[i].signal);
		children_wait(&children, 0);
		assert_int_equal(
		    children.ended_by, rows[i].ends ? rows[i].signal : 0);
		signal(rows[i].signal, SIG_IGN); /* which discards it */
		end();
	}
}

static const struct rivalry {
	const char *running, *wanted; /* their comments */
	bool has_not_started, excludes;
} rivalries[] = {
	{ .running = "a", .wanted = "a", .excludes = true },
	{ .running = "a", .wanted = "ab" },
	{ .running = "-s a", .wanted = "-s a" },
	{ .running = "-s a", .wanted = "a", .excludes = true },
	{ .running = "a", .wanted = "-s a", .excludes = true },
	{ .running = "--slots 2 a", .wanted = "--slots 2 a", .excludes = true },
	{ .running = "--with x --with db a",
	    .wanted = "--with y --with db b",
	    .excludes = true },
	{ .running = "--with x a", .wanted = "--with y b" },
	{ .running = "--with shop/b a", .wanted = "b", .excludes = true },
	{ .running = "a",
	    .wanted = "a",
	    .has_not_started = true,
	    .excludes = true },
	{ .running = "--if-unreachable wait a",
	    .wanted = "a",
	    .excludes = true },
	{ .running = "--if-unreachable wait a",
	    .wanted = "a",
	    .has_not_started = true },
};

static void
read_job(const char *comment)
{
	char text[128];

	snprintf(text, sizeof(text), JOB("%s") JOB("other"), comment);
	read_shop(text);
}

TEST(a_run_on_the_former_server_excludes_the_jobs_that_need_its_locks)
{
	for (size_t i = 0; i < COUNT(rivalries); i++) {
		const struct rivalry *row = &rivalries[i];
		const char *rival;

		begin(NULL, "");
		read_job(row->running);
		conduct = (struct conduct){ .starts = !row->has_not_started,
			.hangs = true };
		start_job(0);
		start_job(1);
		if (conduct.starts)
			await_starts();
		read_job(row->wanted);
		assert_null(
		    old_locks_find_rival(&children, &call, file.jobs[0]));
		children_mark_former(&children);
		rival = old_locks_find_rival(&children, &call, file.jobs[0]);
		assert_text(row->running, rival != NULL ? rival : "",
		    row->excludes ? "shop/a" : "");
		end();
	}
}

TEST(copies_start_only_after_the_first_run)
{
	struct copies single = { 0 };

	begin(NULL, "* * * * * a\n15 3 * * * a\n14 3 * * * a\n* * * * * a\n");
	assert_int_equal(
	    copies_open(&single, file.jobs[0], PASS_MINUTE + DUE_MINUTE), 0);
	assert_int_equal(single.count, 1);
	copies_follow(&single);
	copies_close(&single);
	for (int started = 0; started < 2; started++) {
		struct copies c = { 0 };

		assert_int_equal(copies_open(&c, file.jobs[0], PASS_MINUTE), 0);
		assert_int_equal(c.count, 2);
		if (started)
			copies_release(&c);
		copies_follow(&c);
		assert_true(c.is_copy);
		assert_int_equal(copies_await(&c, &children.stops), started);
		receive_signal(SIGTERM);
		assert_false(copies_await(&c, &children.stops));
		copies_close(&c);
		assert_int_equal(fcntl(c.pipe[0], F_GETFD), -1);
	}
	end();
}

static const struct preparation {
	const char *options, *file, *directory;
	bool repeated, copy, alone, waits_for_server;
} preparations[] = {
	{ .file = "HOME=/srv\n" JOB("a") },
	{ .options = "--as-cron",
	    .file = "HOME=/srv\n" JOB("a"),
	    .directory = "/srv" },
	{ .options = "--as-cron", .file = "HOME=\n" JOB("a") },
	{ .options = "--as-cron",
	    .file = JOB("a") "HOME=/srv\n",
	    .copy = true },
	{ .file = JOB("a"), .repeated = true },
	{ .file = JOB("-w 1h a") },
	{ .file = JOB("-w 1h a"), .repeated = true, .alone = true },
	{ .file = JOB("-w 1h --if-waiting skip a"), .alone = true },
	{ .file = JOB("--if-unreachable wait a"), .waits_for_server = true },
};

TEST(a_job_becomes_a_scheduled_run)
{
	for (size_t i = 0; i < COUNT(preparations); i++) {
		const struct preparation *row = &preparations[i];
		const struct output output = { .pipe = row->copy ? 9 : -1 };
		struct start_run run;
		const struct job_spec *spec = &run.spec;
		struct start s;

		open_shop(row->options);
		read_shop(row->file);
		s = start_of(0);
		s.repeated = row->repeated;
		s.copies.is_copy = row->copy;
		s.retry_until = deadline_after_ms(77);
		s.output = &output;
		assert_int_equal(start_prepare(&run, &s), 0);
		assert_string_equal(spec->lock.name, "shop/a");
		assert_string_equal(spec->lock.argv[2], "work");
		assert_int_equal(spec->lock.due_ms, PASS_MINUTE);
		assert_ptr_equal(
		    spec->lock.schedule, row->copy ? NULL : &run.schedule);
		assert_int_equal(spec->waiting.alone, row->alone);
		assert_int_equal(
		    spec->waiting.retry_ms, row->waits_for_server ? 0 : 77);
		assert_int_equal(spec->program.output, row->copy ? 9 : 0);
		assert_int_equal(
		    spec->program.directory == NULL, row->directory == NULL);
		if (row->directory != NULL)
			assert_string_equal(
			    spec->program.directory, row->directory);
		start_free(&run);
		close_shop();
	}
}

#define OVERRUN                                                              \
	"warning: shop/a: skipped the run of 2026-03-02 03:15 UTC, because " \
	"the previous one is still running"
#define ADVICE                                                                \
	" (in the job's '# netflock:' comment, -s lets runs overlap, and -n " \
	"skips them silently)\n"

static const struct overrun {
	const char *title, *comment, *outcome, *message;
	bool unscheduled, cooling, can_be_made_up;
} overruns[] = {
	{ .title = "its own run", .message = OVERRUN ADVICE },
	{ .title = "a shared job",
	    .comment = "-s a",
	    .message = OVERRUN " with an exclusive lock\n" },
	{ .title = "-n", .comment = "-n a" },
	{ .title = "-w", .comment = "-w 1m a" },
	{ .title = "a claimed due time", .outcome = "skipped" },
	{ .title = "another command", .unscheduled = true },
	{ .title = "--min-hold", .cooling = true },
	{ .title = "a later pass", .can_be_made_up = true },
};

TEST(only_a_due_time_that_is_lost_to_the_previous_run_is_reported)
{
	static struct job job;

	for (size_t i = 0; i < COUNT(overruns); i++) {
		const struct overrun *row = &overruns[i];
		const struct report r = { .name = "shop/a",
			.outcome = row->outcome != NULL ? row->outcome : "busy",
			.job = &job };
		struct start s;

		open_shop("--loop");
		read_job(row->comment != NULL ? row->comment : "a");
		s = start_of(0);
		s.last_chance = !row->can_be_made_up;
		job.spec = &s.job->settings->spec;
		job.outcome.holder =
		    (struct lock_holder){ .same_job = !row->unscheduled,
			    .state = row->cooling ? SNAPSHOT_COOLING
						  : SNAPSHOT_HELD };
		overrun_report(&s, &r);
		assert_text(row->title, text_string(&messages), row->message);
		close_shop();
	}
}

TEST(a_run_can_be_shut_down_although_the_caller_ignores_term)
{
	signal(SIGTERM, SIG_IGN);
	begin(NULL, JOB("a"));
	start_job(0);
	end();
	signal(SIGTERM, SIG_DFL);
	assert_int_equal(observed->runs, 1);
	assert_false(observed->ignores_term);
}

TEST(a_copy_runs_only_if_the_first_run_has_started)
{
	for (int started = 0; started < 2; started++) {
		struct start s;

		begin(NULL, "* * * * * a\n* * * * * a\n");
		s = start_of(0);
		assert_int_equal(copies_open(&s.copies, s.job, PASS_MINUTE), 0);
		if (started)
			copies_release(&s.copies);
		copies_follow(&s.copies);
		assert_true(children_start(&children, &s));
		copies_close(&s.copies);
		end();
		assert_int_equal(observed->runs, started);
		assert_int_equal(children.status, STATUS_OK);
	}
}

TEST(a_job_is_given_up_at_once_if_descriptors_run_out)
{
	struct rlimit usual, low;
	struct text expected = { 0 };
	struct start s;
	bool handled;

	begin("--as-cron --loop", JOB("a"));
	s = start_of(0);
	getrlimit(RLIMIT_NOFILE, &usual);
	low = (struct rlimit){ .rlim_cur = 3, .rlim_max = usual.rlim_max };
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &low), 0);
	handled = children_start(&children, &s);
	setrlimit(RLIMIT_NOFILE, &usual);
	assert_true(handled && !children_are_busy(&children));
	assert_int_equal(children.status, STATUS_OS);
	assert_string_equal(text_string(&children.results), "-0");
	text_format(&expected,
	    "error: shop/a: cannot fork: %s" MESSAGE_NOT_RUN "\n",
	    strerror(EMFILE));
	assert_text("the message", text_string(&messages), expected.data);
	text_free(&expected);
	end();
}

TEST(the_tally_counts_each_run_of_a_pass)
{
	begin(NULL, JOB("a"));
	for (int i = 0; i < 5; i++) {
		conduct.status = i % 2;
		start_job(0);
	}
	reap(&children);
	assert_int_equal(children.tally.skipped, 3);
	assert_int_equal(children.tally.failed, 2);
	end();
}

TEST(a_shutdown_ends_a_sleep_and_reaches_the_collectors)
{
	begin("--as-cron --loop", "");
	receive_signal(SIGTERM);
	assert_false(children_sleep(&children, 700));
	assert_int_equal(elapsed_ms(), 0);
	assert_int_equal(children.outputs.shared->stopped_at, deadline_now());
	end();
}

static int
set_up(void **state)
{
	sigset_t none;

	observed = task_share(sizeof(*observed));
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	signal(SIGINT, SIG_DFL);
	signal(SIGTERM, SIG_DFL);
	return scratch_enter(state);
}

RUN_TESTS(.before_all = set_up, .after_all = scratch_leave)
