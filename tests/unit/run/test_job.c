/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor plain-only limit=60 */
/*
 * A job from its spec to its report: what the lock, the supervisor, the command
 * and the service manager get.  The test stands in for the front and the relay.
 */
#include "run/job.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "cmocka/clock.h"
#include "lock/backend.h"
#include "run/environment.h"
#include "run/notify.h"
#include "run/report.h"
#include "run/stand_in.h"
#include "run/supervise/front.h"
#include "run/testing.h"
#include "run/workload/relay.h"

#define NOW MS(100000)
#define RELAY 77
#define WORDS(...)                           \
	(char **)(uintptr_t)(const char *[]) \
	{                                    \
		__VA_ARGS__, NULL            \
	}

static struct fixture {
	struct job_spec spec;
	struct job job;
	struct lock_backend backend;
	/* What the stand-ins do: */
	struct plan_verdict verdict;
	uint64_t received;
	int relay_error, fork_error;
	/* What they were given: */
	struct loop_job supervised;
	struct lock_call release;
	struct lock_run run;
	char output[256];
	int64_t output_until;
} t;

int
front_run(const struct loop_job *job, struct front_result *result)
{
	t.supervised = *job;
	job->page->received = t.received;
	result->verdict = t.verdict;
	return 0;
}

int
stand_in(struct job *)
{
	errno = t.fork_error;
	return errno == 0 ? 0 : -1;
}

int
relay_start(struct lock *, size_t, int[static 2])
{
	errno = t.relay_error;
	return errno == 0 ? RELAY : -1;
}

bool
relay_tail(int, char[static LIMIT_OUTPUT], struct lock_run *, int64_t)
{
	abort();
}

void
relay_finish(int relay, struct signals *, int64_t until)
{
	assert_int_equal(relay, RELAY);
	t.output_until = until;
}

static void
open_lock(struct lock *lock, const struct session_settings *)
{
	lock->lease_end = NOW + MS(29000);
	lock->fence = 41;
	lock->slot = 2;
}

static enum result
perform(struct lock *, const struct lock_call *call, struct lock_outcome *)
{
	t.release = *call;
	if (call->run == NULL)
		return RESULT_OK;
	t.run = *call->run;
	snprintf(t.output, sizeof(t.output), "%.*s", (int)t.run.output_len,
	    t.run.output_len > 0 ? t.run.output : "");
	return RESULT_OK;
}

static int
set_up(void **)
{
	static char shell[] = "/bin/sh", *argv[] = { shell, NULL };

	t = (struct fixture){ .backend = { .can = LOCK_HAS_FENCE |
						  LOCK_HAS_SLOTS |
						  LOCK_HAS_MEMORY,
				  .size = sizeof(struct lock),
				  .open = open_lock,
				  .perform = perform },
		.spec = { .server = { .backend = &t.backend,
			      .prefix = "p",
			      .connect_ms = 5000 },
		    .lock = { .name = "job",
			.token = "token",
			.limit = 3,
			.terms = { .ttl = MS(30000), .io = MS(2000) } },
		    .policy.foreground = true,
		    .program.argv = argv,
		    .caller.chain = "" } };
	clock_now = NOW;
	return 0;
}

/* The job has waited from 3 s ago until 1 s ago. */
static struct job *
hold(void)
{
	assert_int_equal(job_open(&t.job, &t.spec, NULL), 0);
	close(t.job.signals.fd);
	assert_int_equal(job_make_lock(&t.job, NULL), 0);
	t.job.began = NOW - MS(3000);
	t.job.acquired = NOW - MS(1000);
	t.job.waited_ms = 2000;
	return &t.job;
}

TEST(a_cluster_is_detected_only_for_a_lease_that_is_renewed)
{
	t.backend.can = LOCK_HAS_NODES;
	t.spec.lock.renewed = false;
	assert_false(hold()->lock->settings.detects_cluster);
	t.spec.lock.renewed = true;
	assert_true(hold()->lock->settings.detects_cluster);
}

TEST(a_session_knows_every_name_of_its_lock)
{
	static const char *const with[] = { "db" };

	t.spec.lock.with = with;
	t.spec.lock.with_count = 1;
	assert_int_equal(hold()->lock->settings.with_count, 1);
}

TEST(slots_count_only_for_a_backend_that_has_them)
{
	assert_int_equal(hold()->lock->want.limit, 3);
	t.backend.can = LOCK_HAS_NODES;
	assert_int_equal(hold()->lock->want.limit, 1);
	t.spec.lock.limit = 0;
	assert_int_equal(hold()->lock->want.limit, 0);
}

TEST(a_contact_takes_no_longer_than_the_wait)
{
	static const struct {
		int64_t wait_ms, contact_ms;
	} rows[] = { { .wait_ms = -1, .contact_ms = 5000 },
		{ .wait_ms = 0, .contact_ms = 5000 },
		{ .wait_ms = 1, .contact_ms = 1 },
		{ .wait_ms = 5001, .contact_ms = 5000 } };

	for (size_t i = 0; i < COUNT(rows); i++)
		assert_int_equal(
		    job_contact_ms(&(struct job_budget){
			.wait_ms = rows[i].wait_ms, .connect_ms = 5000 }),
		    rows[i].contact_ms);
}

static void
check_facts(const char *row, struct message_facts expected)
{
	struct message_facts facts = job_facts(&t.job, expected.status);

	CHECK(row, facts.holder == expected.holder, true);
	CHECK(row, facts.waited_ms, expected.waited_ms);
	CHECK(row, facts.held_ms, expected.held_ms);
	CHECK(row, facts.fence, expected.fence);
	CHECK(row, facts.status, expected.status);
}

TEST(messages_have_the_facts_that_are_known_by_then)
{
	hold()->outcome.holder.known = true;
	check_facts("held",
	    (struct message_facts){
		.waited_ms = 2000, .held_ms = 1000, .fence = 41, .status = 3 });
	t.job.acquired = 0;
	check_facts("waiting",
	    (struct message_facts){ .holder = &t.job.outcome.holder.owner,
		.waited_ms = 3000,
		.held_ms = -1,
		.fence = -1 });
	t.job.began = 0;
	check_facts(
	    "before", (struct message_facts){
			  .waited_ms = -1, .held_ms = -1, .fence = -1 });
}

TEST(a_job_that_runs_without_its_lock_cannot_lose_it)
{
	hold()->lock->lease_end = DEADLINE_NEVER;
	t.job.acquired = 0;
	assert_int_equal(job_share(&t.job), 0);
	assert_true(!t.job.policy.locked && !t.job.policy.losable);
}

TEST(a_job_keeps_the_page_that_it_has_shared)
{
	const struct page *page;

	job_share(hold());
	page = t.job.page;
	job_share(&t.job);
	assert_ptr_equal(t.job.page, page);
}

static struct front_result *
run(void)
{
	static struct front_result result;

	job_run(&t.job, &result);
	return &result;
}

/* What --log json has of an EVENT of the supervisor. */
static const char *
logged(enum message_event event)
{
	static char line[MESSAGE_LINE];
	int ends[2], errors = dup(STDERR_FILENO);
	ssize_t len;

	assert_int_equal(pipe(ends), 0);
	dup2(ends[1], STDERR_FILENO);
	message_form(true, false);
	t.supervised.log(t.supervised.arg, event, "text");
	dup2(errors, STDERR_FILENO);
	close(errors);
	close(ends[1]);
	len = read(ends[0], line, sizeof(line) - 1);
	line[len > 0 ? len : 0] = '\0';
	close(ends[0]);
	return line;
}

TEST(the_log_has_the_status_of_a_loss_and_of_a_timeout)
{
	static const struct {
		enum message_event event;
		const char *status;
	} logs[] = { { .event = MESSAGE_LOST, .status = "76" },
		{ .event = MESSAGE_RESET, .status = "76" },
		{ .event = MESSAGE_TIMED_OUT, .status = "124" },
		{ .event = MESSAGE_OUTAGE, .status = "null" } };
	char facts[64];

	hold();
	run();
	for (size_t i = 0; i < COUNT(logs); i++) {
		snprintf(facts, sizeof(facts),
		    "\"held_ms\":1000,\"status\":%s,", logs[i].status);
		assert_non_null(strstr(logged(logs[i].event), facts));
	}
}

TEST(output_is_kept_only_where_there_is_a_history)
{
	t.spec.program.keep_output = 10;
	hold();
	run();
	assert_int_equal(t.supervised.relay, RELAY);
	assert_int_equal(t.supervised.keep_output, 10);
	t.backend.can = LOCK_HAS_FENCE;
	hold();
	run();
	assert_int_equal(t.supervised.relay, -1);
}

TEST(the_supervisor_knows_that_flock_waits_for_its_command)
{
	t.spec.policy.foreground = false;
	hold()->attended = true;
	run();
	assert_true(t.supervised.attended);
}

TEST(only_a_job_that_was_not_stopped_waits_for_a_slow_reader)
{
	static const struct {
		const char *name;
		struct plan_verdict verdict;
		int received, limit_ms;
		int64_t until;
	} rows[] = {
		{ .name = "a success", .until = DEADLINE_NEVER },
		{ .name = "HUP", .received = SIGHUP, .until = DEADLINE_NEVER },
		{ .name = "a trapped TERM",
		    .received = SIGTERM,
		    .limit_ms = 500000,
		    .until = NOW + MS(1000) },
		{ .name = "a signal",
		    .verdict.signal = SIGKILL,
		    .until = NOW + MS(1000) },
		{ .name = "a loss",
		    .verdict.outcome = PLAN_LOST_LOCK,
		    .until = NOW + MS(1000) },
		{ .name = "--max-runtime",
		    .verdict.started = NOW - MS(2000),
		    .limit_ms = 5000,
		    .until = NOW + MS(3000) },
		{ .name = "just before it",
		    .verdict.started = NOW - MS(4900),
		    .limit_ms = 5000,
		    .until = NOW + MS(1000) },
	};

	t.spec.program.keep_output = 1;
	for (size_t i = 0; i < COUNT(rows); i++) {
		t.verdict = rows[i].verdict;
		t.received =
		    rows[i].received != 0 ? SIGNAL_BIT(rows[i].received) : 0;
		t.spec.policy.max_runtime = MS(rows[i].limit_ms);
		hold();
		run();
		CHECK(rows[i].name, t.output_until, rows[i].until);
	}
}

static void
check_not_started(int status, const char *what, int error)
{
	const struct front_result *result = run();
	char expected[256];

	snprintf(expected, sizeof(expected), "netflock: %s: %s\n", what,
	    strerror(error));
	assert_int_equal(result->verdict.outcome, PLAN_NOT_STARTED);
	assert_int_equal(result->verdict.status, status);
	assert_int_equal(t.release.operation, LOCK_RELEASE);
	assert_int_equal(t.release.deadline, NOW + MS(2000));
	assert_int_equal(t.run.status, status);
	assert_string_equal(t.output, expected);
	t.run.status = 0;
}

TEST(a_failed_start_is_recorded_with_the_release)
{
	t.spec.program.keep_output = 200;
	t.fork_error = EAGAIN;
	hold();
	check_not_started(STATUS_OS, "cannot fork", EAGAIN);
	t.relay_error = EMFILE;
	hold();
	check_not_started(
	    STATUS_OS, "cannot prepare to keep the output", EMFILE);
	t.spec.policy.foreground = false;
	hold();
	run();
	assert_null(t.release.run);
}

TEST(the_command_is_looked_for_again_only_after_a_wait)
{
	char **gone = WORDS("/dev/null/gone");

	t.spec.program.keep_output = 200;
	for (int wait = 0; wait < 3; wait++) {
		t.spec.waiting.jitter_ms = wait == 2;
		assert_int_equal(job_find_command(hold(), NULL), 0);
		t.job.retried = wait == 1;
		t.job.command.argv = gone;
		if (wait == 0)
			assert_int_equal(run()->verdict.outcome, PLAN_ENDED);
		else
			check_not_started(STATUS_NOTFOUND,
			    "cannot run '/dev/null/gone'", ENOTDIR);
	}
}

/* The entries of the command's environment, if the caller's are THEIRS. */
static const char *
environment(char **theirs)
{
	static char text[1024];
	char **own = environ, **made;
	size_t len = 0;
	int pids;

	environ = theirs;
	made = environment_make(&t.job, &pids);
	environ = own;
	for (int i = 0; made[i] != NULL; i++) {
		size_t name = strcspn(made[i], "=") + 1;

		if (i < pids)
			assert_int_equal(
			    strlen(made[i]), name + COMMAND_PID_SIZE);
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%.*s ",
		    (int)(i < pids ? name : strlen(made[i])), made[i]);
	}
	return text;
}

#define OURS                                                             \
	"NETFLOCK_NAME=job NETFLOCK_TOKEN=token NETFLOCK_FENCE=41 "      \
	"NETFLOCK_SLOT=2 NETFLOCK_TTL_MS=30000 NETFLOCK_WAITED_MS=2000 " \
	"NETFLOCK_HELD=1 NETFLOCK_FALLBACK=0 NETFLOCK_CHAIN=token "

TEST(the_environment_describes_this_lock_and_no_other)
{
	char **stale = WORDS("NETFLOCK_NAME=x", "NETFLOCK_TOKEN=x",
	    "NETFLOCK_FENCE=x", "NETFLOCK_SLOT=x", "NETFLOCK_TTL_MS=x",
	    "NETFLOCK_WAITED_MS=x", "NETFLOCK_HELD=x", "NETFLOCK_FALLBACK=x",
	    "NETFLOCK_CHAIN=x", "NETFLOCK_DUE=x", "NETFLOCK_NAMES=y");

	hold();
	assert_string_equal(environment(NULL), OURS);
	assert_string_equal(environment(stale), "NETFLOCK_NAMES=y " OURS);
	t.backend.can = LOCK_HAS_SLOTS;
	t.spec.lock = (struct lock_request){ .name = "job",
		.token = "token",
		.endless = true,
		.due_ms = 60000 };
	t.spec.caller.chain = "outer";
	hold()->acquired = 0;
	t.job.fallback = true;
	assert_string_equal(environment(stale),
	    "NETFLOCK_NAMES=y NETFLOCK_NAME=job NETFLOCK_DUE=60 "
	    "NETFLOCK_WAITED_MS=2000 NETFLOCK_HELD=0 NETFLOCK_FALLBACK=1 "
	    "NETFLOCK_CHAIN=outer,token ");
	t.backend.can = LOCK_HAS_FENCE;
	t.job.lock->want.limit = 1;
	assert_null(strstr(environment(NULL), "SLOT"));
}

TEST(the_variables_of_a_job_replace_those_of_the_same_name)
{
	char **variables = WORDS("AB=new", "NETFLOCK_HELD=0", "REDIS_URL=own");

	t.spec.program.variables = variables;
	t.spec.program.scrub = true;
	snprintf(hold()->owner.pid, sizeof(t.job.owner.pid), "12");
	assert_string_equal(
	    environment(WORDS("A=1", "AB=old", "ABC=3", "NETFLOCK_URL=x",
		"REDISCLI_AUTH=x", "LISTEN_PID=123", "WATCHDOG_PID=12",
		"LISTEN_PIDFDID=5")),
	    "WATCHDOG_PID= A=1 ABC=3 LISTEN_PID=123 AB=new "
	    "REDIS_URL=own " OURS);
	assert_true(environment_is_secret("REDIS_URL="));
	assert_false(environment_is_secret("REDIS_URLS=x"));
	assert_false(environment_is_secret("LISTEN_PID=1"));
}

/* R as it is written, without white space. */
static const char *
written(const struct report *r)
{
	static char text[2048];
	FILE *file;
	size_t len = 0;
	int c, last = 0;

	assert_int_equal(report_write(r, NULL), 0);
	file = fopen(r->path, "r");
	assert_non_null(file);
	for (; (c = getc(file)) != EOF && len < sizeof(text) - 1; last = c)
		if (c > ' ')
			text[len++] = (char)(c == '"' ? '\'' : c);
	text[len] = '\0';
	fclose(file);
	unlink(r->path);
	assert_int_equal(last, '\n');
	return text;
}

static const char ended[] =
    "{'name':'job','name_hex':null,'outcome':'ended','exit_status':143,"
    "'signal':'TERM','message':null,'user':'ann','host':'web','pid':7,"
    "'command':'dump','reason':'why','locked':true,'fallback':true,"
    "'token':'token','fence':41,'due':'2026-03-02T00:01:00.000Z',"
    "'began':'2026-03-02T00:01:37.000Z','acquired':'2026-03-02T00:01:39.000Z',"
    "'started':'2026-03-02T00:01:39.250Z','ended':'2026-03-02T00:01:40.000Z',"
    "'waited_ms':2000,'held_ms':1000,'ran_ms':600,'renewals':4,'holder':null}";
static const char refused[] =
    "{'name':'job','name_hex':null,'outcome':'refused','exit_status':77,"
    "'signal':null,'message':'no','user':'ann','host':'web','pid':7,"
    "'command':'dump','reason':'why','locked':false,'fallback':false,"
    "'token':null,'fence':null,'due':null,'began':null,'acquired':null,"
    "'started':null,'ended':'2026-03-02T00:01:40.000Z','waited_ms':null,"
    "'held_ms':null,'ran_ms':null,'renewals':null,'holder':{'user':'ann',"
    "'host':'web','pid':8,'command':'dump','reason':'why'}}";

TEST(a_report_has_each_fact_under_its_key)
{
	static const struct owner ann = { .user = "ann",
		.host = "web",
		.pid = "7",
		.command = "dump",
		.reason = "why" };
	const struct front_result result = { .renewals = 4,
		.failure.text = "old",
		.verdict = { .status = 143,
		    .signal = SIGTERM,
		    .started = NOW - MS(750),
		    .ran_ms = 600 } };
	const struct failure refusal = { .status = STATUS_REFUSED,
		.text = "no" };
	char directory[] = "/tmp/netflock.XXXXXX", path[64];
	struct report r;

	assert_non_null(mkdtemp(directory));
	snprintf(path, sizeof(path), "%s/report", directory);
	t.spec.report = path;
	hold()->owner = ann;
	t.job.outcome.holder.owner = ann;
	t.job.outcome.holder.owner.pid[0] = '8';
	t.job.outcome.holder.known = t.job.fallback = true;
	t.job.lock->want.schedule = (const struct schedule *)&t;
	t.job.lock->want.due_ms = BOOTED_MS + 60000;
	assert_int_equal(report_open(&r, &t.job, NULL), 0);
	report_ended(&r, &result);
	assert_string_equal(written(&r), ended);
	t.job.lock = NULL;
	t.job.began = t.job.acquired = t.job.fallback = 0;
	report_open(&r, &t.job, NULL);
	report_refused(&r, &refusal);
	assert_string_equal(written(&r), refused);
	t.job.outcome.holder.known = false;
	assert_non_null(strstr(written(&r), "'holder':null"));
	t.job.acquired = NOW;
	t.job.lock = &(struct lock){ .fence = 1 };
	assert_non_null(strstr(written(&r), "'held_ms':null"));
	t.job.acquired = 0;
	t.job.lock = NULL;
	/* A directory is in the way, and no temporary file is left. */
	assert_int_equal(mkdir(path, 0700), 0);
	assert_int_equal(report_write(&r, NULL), -1);
	assert_int_equal(rmdir(path), 0);
	assert_int_equal(rmdir(directory), 0);
}

TEST(only_failures_that_nobody_has_reported_are_left_to_the_caller)
{
	static const struct {
		const char *outcome;
		bool reported;
	} rows[] = {
		[PLAN_ENDED] = { .outcome = "ended", .reported = true },
		[PLAN_NOT_STARTED] = { .outcome = "not_started" },
		[PLAN_TIMED_OUT] = { .outcome = "timed_out", .reported = true },
		[PLAN_LOST_LOCK] = { .outcome = "lost", .reported = true },
		[PLAN_FAILED] = { .outcome = "failed" },
	};
	struct report r = { .job = &t.job };

	for (enum plan_outcome o = 0; o < COUNT(rows); o++) {
		const struct front_result result = {
			.verdict = { .outcome = o,
			    .tolerated = o == PLAN_ENDED }
		};

		assert_int_equal(report_ended(&r, &result), rows[o].reported);
		assert_string_equal(r.outcome, rows[o].outcome);
		assert_int_equal(r.tolerated, o == PLAN_ENDED);
		assert_ptr_equal(
		    r.message, o == PLAN_ENDED ? NULL : result.failure.text);
	}
	report_given_up(&r, RESULT_CROWDED);
	assert_string_equal(r.outcome, "skipped");
}

TEST(the_service_manager_can_have_the_longest_address)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	char path[sizeof(address.sun_path) + 2] = "@", got[32] = "";
	int fd = socket(AF_UNIX, SOCK_DGRAM, 0);

	assert_int_equal(token_random(path + 1), 0);
	while (strlen(path) < sizeof(address.sun_path))
		path[strlen(path)] = 'x';
	memcpy(address.sun_path + 1, path + 1, sizeof(address.sun_path) - 1);
	assert_int_equal(
	    bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
	t.spec.program.ready = true;
	t.spec.caller.notify = path;
	hold();
	run();
	t.supervised.started(t.supervised.arg, NULL);
	assert_int_equal(recv(fd, got, sizeof(got) - 1, MSG_DONTWAIT), 7);
	assert_string_equal(got, "READY=1");
	path[strlen(path)] = 'x';
	assert_int_equal(notify_send(path, "READY=1"), ENAMETOOLONG);
	assert_int_equal(notify_send("", "READY=1"), 0);
	close(fd);
}

TEST(each_refusal_has_its_outcome)
{
	static const struct {
		int status;
		const char *outcome;
	} rows[] = { { .status = STATUS_UNAVAILABLE, .outcome = "unreachable" },
		{ .status = STATUS_NOEXEC, .outcome = "not_started" },
		{ .status = STATUS_NOTFOUND, .outcome = "not_started" },
		{ .status = STATUS_CONFIG, .outcome = "failed" } };
	struct report r = { .job = &t.job };

	for (size_t i = 0; i < COUNT(rows); i++) {
		static struct failure f;

		f.status = rows[i].status;
		report_refused(&r, &f);
		assert_string_equal(r.outcome, rows[i].outcome);
		assert_int_equal(report_exit(&r), rows[i].status);
	}
	report_given_up(&r, RESULT_BUSY);
	assert_string_equal(r.outcome, "busy");
	report_given_up(&r, RESULT_SENT_HOME);
	assert_string_equal(r.outcome, "busy");
	t.job.ended_by = SIGHUP;
	report_given_up(&r, RESULT_BUSY);
	assert_string_equal(r.outcome, "interrupted");
	assert_int_equal(r.signal, SIGHUP);
}

TEST(secrets_and_the_variables_of_other_processes_stay_by_default)
{
	snprintf(hold()->owner.pid, sizeof(t.job.owner.pid), "12");
	assert_string_equal(environment(WORDS("A=12", "NETFLOCK_URL=x",
				"LISTEN_PID=1", "LISTEN_PIDFDID=5")),
	    "A=12 NETFLOCK_URL=x LISTEN_PID=1 LISTEN_PIDFDID=5 " OURS);
	assert_string_equal(
	    environment(WORDS("SYSTEMD_EXEC_PID=12", "LISTEN_PID=12")),
	    "SYSTEMD_EXEC_PID= LISTEN_PID= " OURS);
}

RUN_TESTS(.before_each = set_up)
