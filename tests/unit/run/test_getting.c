/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor,schedule plain-only limit=60 */
/*
 * What a call asks for, says and returns while it acquires its lock.  The test
 * stands in for lock_acquire(), the messages, the terminal and other processes.
 */
#include "run/getting.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/time/schedule.h"
#include "cmocka/clock.h"
#include "lock/backend.h"
#include "redis/url/url.h"
#include "run/job.h"
#include "run/notify.h"
#include "run/outage.h"
#include "run/supervise/ping.h"
#include "run/transcript.h"

#define NOW MS(100000)
#define TAKES MS(1500) /* each lock_acquire() */
#define NOT_RUN MESSAGE_NOT_RUN

static const char name[] = "job";
static struct schedule schedule;

static struct fixture {
	struct job_spec spec;
	struct job job;
	bool verbose, terminal, background, real_time;
	/* What lock_acquire() does at its first and second call: */
	enum result results[2];
	struct lock_outcome outcomes[2];
	void (*meanwhile)(const struct lock_patience *patience);
	/* What was done: */
	int calls, releases, rises, status, index;
	struct lock_patience patience;
	struct message_facts facts;
	struct ping ping;
	char drawn[1600], notified[1600], address[256];
	struct failure failure;
} t;

void
message_tell(enum message_event event, const char *lock,
    const struct message_facts *facts, const char *format, ...)
{
	char text[2048];
	va_list args;

	assert_string_equal(lock, name);
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (facts != NULL)
		t.facts = *facts;
	transcript_add(event, text);
}

bool
message_verbose(void)
{
	return t.verbose;
}

bool
message_in_foreground(void)
{
	return !t.background;
}

bool
message_live(const char *text)
{
	snprintf(t.drawn, sizeof(t.drawn), "%s", text);
	return t.terminal;
}

void
message_erase_live(void)
{
	t.drawn[0] = '\0';
}

int
isatty(int fd)
{
	return fd == STDERR_FILENO && t.terminal;
}

/* Each number is 2001. */
ssize_t
getrandom(void *buffer, size_t size, unsigned)
{
	const uint64_t number = 2001;

	memset(buffer, 0, size);
	memcpy(buffer, &number, size < sizeof(number) ? size : sizeof(number));
	return (ssize_t)size;
}

int
notify_send(const char *, const char *text)
{
	snprintf(t.notified, sizeof(t.notified), "%s", text);
	return 0;
}

void
notify_status(const char *path, const char *text)
{
	notify_send(path, text);
}

bool
ping_keepers(const struct ping *ping)
{
	t.ping = *ping;
	return false;
}

int
ping_listen(const char *address, int *index)
{
	snprintf(t.address, sizeof(t.address), "%s", address);
	*index = t.index;
	return open("/dev/null", O_RDONLY);
}

void
scheduling_take(struct scheduling *s)
{
	s->priority = 99;
}

int
scheduling_rise(struct scheduling *)
{
	t.rises++;
	return t.real_time ? -1 : 0;
}

void
scheduling_give_back(const struct scheduling *)
{
}

enum result
lock_acquire(struct lock *lock, const struct lock_patience *patience,
    struct lock_outcome *out)
{
	assert_true(t.calls < 2);
	assert_int_equal(lock->interrupt_fd, t.job.signals.fd);
	t.patience = *patience;
	clock_now += TAKES;
	*out = t.outcomes[t.calls];
	if (t.meanwhile != NULL)
		t.meanwhile(patience);
	return t.results[t.calls++];
}

static void
open_lock(struct lock *lock, const struct session_settings *)
{
	lock->fence = 0;
}

static enum result
perform(struct lock *, const struct lock_call *call, struct lock_outcome *)
{
	t.releases += call->operation == LOCK_RELEASE;
	return RESULT_OK;
}

static const struct lock_backend backend = {
	.size = sizeof(struct lock), .open = open_lock, .perform = perform
};
static const struct url first = { .endpoint = "db1", .db = 3 },
			second = { .endpoint = "db2" };

static int
set_up(void **)
{
	static char word[] = "true", *argv[] = { word, NULL };

	t = (struct fixture){
		.spec = { .server = { .backend = &backend,
			      .url = &first,
			      .prefix = "p",
			      .connect_ms = 5000 },
		    .lock = { .name = name,
			.renewed = true,
			.terms.io = MS(2000) },
		    .waiting = { .wait_ms = -1, .conflict_status = 75 },
		    .program.argv = argv,
		    .caller.chain = "" },
		.outcomes = { { .holder.name = name }, { .holder.name = name } }
	};
	transcript[0] = '\0';
	return 0;
}

static void
open_job(void)
{
	clock_now = NOW;
	t.calls = 0;
	t.status = -1;
	assert_int_equal(job_open(&t.job, &t.spec, NULL), 0);
	assert_int_equal(job_make_lock(&t.job, NULL), 0);
}

static enum result
acquire(void)
{
	enum result result;

	open_job();
	result = getting_acquire(&t.job, &t.status, &t.failure);
	assert_int_equal(t.job.lock->interrupt_fd, -1);
	close(t.job.signals.fd);
	return result;
}

#define ANN                                                                 \
	.known = true, .owner = {                                           \
		.user = "ann", .host = "web", .pid = "7", .command = "dump" \
	}
#define WHO "ann@web pid 7"
/* The reply came 1 s before the end of the first call. */
#define SEEN(how)                                                   \
	.state = SNAPSHOT_##how, .learned = NOW + TAKES - MS(1000), \
	.since_ms = 4250, .ends_ms = 8500
#define HELD "held by " WHO " for 5.25s (dump)"

static const struct {
	struct lock_holder holder;
	const char *text;
} rivals[] = {
	{ .holder = { ANN, SEEN(HELD) }, .text = HELD },
	{ .holder = { ANN, SEEN(HELD), .also = 1, .ahead = 1 },
	    .text = HELD " and 1 more, 1 ahead" },
	{ .holder = { ANN, SEEN(HELD), .survivors = "8 (sh)", .token = "t" },
	    .text = HELD ", kept for 8 (sh)" },
	{ .holder = { .known = true,
	      .owner = { .user = "ann",
		  .host = "web",
		  .pid = "7",
		  .command = "dump",
		  .reason = "backup" },
	      SEEN(GRANTED) },
	    .text = "just granted to " WHO " (backup)" },
	{ .holder = { ANN, SEEN(COOLING) },
	    .text = "kept by --min-hold for 7.5s more after " WHO " (dump)" },
	{ .holder = { ANN, SEEN(REVOKED), .survivors = "8 (sh)" },
	    .text = "reset, but still held by " WHO
		    " (dump), kept for 8 (sh); 'netflock reset --now job' "
		    "frees it" },
	{ .holder = { SEEN(FORGOTTEN) },
	    .text = "the server forgot who held it: free in 7.5s" },
	{ .holder = { SEEN(HELD), .token = "t" },
	    .text = "held by token t, its lease ends in 7.5s" },
	{ .holder = { .token = "t" },
	    .text = "held by token t, its lease ends in 0s" },
	{ .holder = { .token = "t", .ends_ms = -1 },
	    .text = "held by token t, which never expires (if its "
		    "program is gone, use 'netflock reset job')" },
	{ .holder = { SEEN(HELD), .also = 2 },
	    .text = "held by an unknown process" },
	{ .holder = { .ahead = 2 }, .text = "no holder, 2 ahead" },
	{ .holder = { .local = true },
	    .text = "its file is locked by another process on this host" },
	{ .holder = { .data = true, .token = "secret" },
	    .text = MESSAGE_HOLDS_DATA },
	{ .holder = { .name = "db", ANN, SEEN(FREE) },
	    .text = "'db' is " HELD },
	{ .holder = { .name = "db", SEEN(HELD) },
	    .text = "'db' is held by an unknown process" },
	{ .holder = { .name = "db" }, .text = "'db' has no holder" },
	{ .holder = { .name = "db", SEEN(FORGOTTEN) },
	    .text = "'db': the server forgot who held it: free in 7.5s" },
};

TEST(a_busy_lock_is_described_as_far_as_it_is_known)
{
	char expected[256];

	t.spec.waiting.nonblock = true;
	t.results[0] = RESULT_BUSY;
	for (size_t i = 0; i < COUNT(rivals); i++) {
		t.outcomes[0].holder = rivals[i].holder;
		if (rivals[i].holder.name == NULL)
			t.outcomes[0].holder.name = name;
		(void)acquire();
		snprintf(expected, sizeof(expected), "busy: busy: %s" NOT_RUN,
		    rivals[i].text);
		check_transcript("-n", expected);
		assert_int_equal(
		    t.facts.holder != NULL, rivals[i].holder.known);
	}
}

static const struct refusal {
	const char *name;
	enum result result;
	bool nonblock, scheduled, rerun, verbose, terminal, silent, cooling,
	    expired;
	bool tolerates; /* -E 0 */
	bool in_crontab;
	bool succeeds; /* otherwise the status is 75 */
	const char *said;
} refusals[] = {
	{ .name = "-w",
	    .result = RESULT_BUSY,
	    .terminal = true,
	    .said = "busy: gave up after 3s: " HELD NOT_RUN },
	{ .name = "-E 0",
	    .result = RESULT_BUSY,
	    .tolerates = true,
	    .terminal = true,
	    .succeeds = true },
	{ .name = "-E 0 -v",
	    .result = RESULT_BUSY,
	    .nonblock = true,
	    .tolerates = true,
	    .verbose = true,
	    .said = "busy: busy: " HELD NOT_RUN,
	    .succeeds = true },
	{ .name = "flock", .result = RESULT_BUSY, .silent = true },
	{ .name = "cancelled",
	    .result = RESULT_SENT_HOME,
	    .silent = true,
	    .said = "busy: why after 1.5s" NOT_RUN },
	{ .name = "--skip-waiting",
	    .result = RESULT_CROWDED,
	    .said =
		"skipped: skipped: another process is already waiting: " HELD
		    NOT_RUN },
	{ .name = "--once-per",
	    .result = RESULT_NEEDLESS,
	    .said = "skipped: skipped: the run that " WHO
		    " started 4.25s ago succeeded (dump), and counts for this "
		    "one; the next run is allowed in 8.5s" NOT_RUN },
	{ .name = "--once-per at its end",
	    .result = RESULT_NEEDLESS,
	    .expired = true,
	    .said = "skipped: skipped: the run that another process started "
		    "4.25s ago succeeded (dump), and counts for this one; the "
		    "next run is allowed now" NOT_RUN },
	{ .name = "a claimed due time",
	    .result = RESULT_NEEDLESS,
	    .scheduled = true },
	{ .name = "the same with -v",
	    .result = RESULT_NEEDLESS,
	    .scheduled = true,
	    .verbose = true,
	    .said = "skipped: skipped: why" NOT_RUN },
	{ .name = "the same by hand",
	    .result = RESULT_NEEDLESS,
	    .scheduled = true,
	    .terminal = true,
	    .said =
		"skipped: skipped: why (add --rerun to run it now)" NOT_RUN },
	{ .name = "a scheduled call behind a waiter",
	    .result = RESULT_CROWDED,
	    .scheduled = true },
	{ .name = "a scheduled call with -n",
	    .result = RESULT_BUSY,
	    .scheduled = true,
	    .nonblock = true },
	{ .name = "that by hand",
	    .result = RESULT_BUSY,
	    .scheduled = true,
	    .nonblock = true,
	    .terminal = true,
	    .said = "busy: busy: " HELD
		    " (add --rerun to run it once the lock is free)" NOT_RUN },
	{ .name = "that during --min-hold",
	    .result = RESULT_BUSY,
	    .scheduled = true,
	    .nonblock = true,
	    .terminal = true,
	    .cooling = true,
	    .said = "busy: busy: kept by --min-hold for 7.5s more after " WHO
		    " (dump) (add --rerun to run it now)" NOT_RUN },
	{ .name = "a scheduled call with -w",
	    .result = RESULT_BUSY,
	    .scheduled = true,
	    .said = "busy: gave up after 3s: " HELD NOT_RUN },
	{ .name = "a crontab's claimed due time",
	    .result = RESULT_NEEDLESS,
	    .scheduled = true,
	    .in_crontab = true,
	    .succeeds = true },
	{ .name = "a crontab's busy lock",
	    .result = RESULT_BUSY,
	    .scheduled = true,
	    .nonblock = true,
	    .in_crontab = true,
	    .succeeds = true },
	{ .name = "a crontab's job with -w",
	    .result = RESULT_BUSY,
	    .scheduled = true,
	    .in_crontab = true,
	    .said = "busy: gave up after 3s: " HELD NOT_RUN },
	{ .name = "a rerun",
	    .in_crontab = true,
	    .result = RESULT_NEEDLESS,
	    .scheduled = true,
	    .rerun = true,
	    .terminal = true,
	    .said = "busy: busy: why" NOT_RUN },
};

TEST(each_way_of_giving_up_has_its_status_and_message)
{
	for (const struct refusal *r = refusals; r < refusals + COUNT(refusals);
	    r++) {
		int status = r->succeeds ? 0 : 75;

		set_up(state);
		t.spec.waiting = (struct job_waiting){ .nonblock = r->nonblock,
			.wait_ms = 3000,
			.conflict_status = r->tolerates ? 0 : 75,
			.skip_succeeds = r->in_crontab,
			.silent = r->silent };
		t.spec.lock.schedule = r->scheduled ? &schedule : NULL;
		t.spec.lock.rerun = r->rerun;
		t.verbose = r->verbose;
		t.terminal = r->terminal;
		t.results[0] = r->result;
		t.outcomes[0] = (struct lock_outcome){
			.failure = { .status = STATUS_BUSY, .text = "why" },
			.holder = { .name = name, ANN, SEEN(HELD) }
		};
		if (r->cooling)
			t.outcomes[0].holder.state = SNAPSHOT_COOLING;
		if (r->expired) {
			t.outcomes[0].holder.ends_ms = 0;
			t.outcomes[0].holder.known = false;
		}
		CHECK(r->name, acquire(), r->rerun ? RESULT_BUSY : r->result);
		CHECK(r->name, t.status, status);
		CHECK(r->name, t.failure.status, 0);
		CHECK(r->name, t.job.acquired, 0);
		CHECK(r->name, t.facts.status, r->said != NULL ? status : 0);
		check_transcript(r->name, r->said);
	}
}

TEST(a_refusal_says_once_that_the_command_was_not_run)
{
	open_job();
	assert_int_equal(
	    getting_refuse(&t.job,
		&(struct failure){ .status = 78, .text = "why" }, " (do)"),
	    78);
	check_transcript("78", "failed: why (do)" NOT_RUN);
	assert_int_equal(t.facts.status, 78);
	getting_refuse(
	    &t.job, &(struct failure){ .status = 126, .text = "a" }, "");
	getting_refuse(
	    &t.job, &(struct failure){ .status = 127, .text = "b" }, "");
	t.job.command.argv = NULL;
	getting_refuse(
	    &t.job, &(struct failure){ .status = 78, .text = "c" }, "");
	check_transcript("others", "failed: a\nfailed: b\nfailed: c");
}

#define LOCKED "acquired: locked after 1.5s, fence 0"

TEST(an_acquired_lock_is_reported_with_its_warnings)
{
	t.outcomes[0].disagreement = "other schedule";
	t.real_time = true;
	assert_int_equal(acquire(), RESULT_OK);
	check_transcript("all",
	    "hazard: other schedule\n" LOCKED
	    "\nwarning: netflock cannot run above the command's real-time "
	    "priority 99, so a command that never sleeps can outlive the lock; "
	    "lower that priority, or raise ulimit -r");
	assert_string_equal(t.notified, "the lock is held");
	assert_int_equal(t.job.began, NOW);
	assert_int_equal(t.job.acquired, NOW + TAKES);
	assert_int_equal(t.job.waited_ms, 1500);
	assert_false(t.job.retried);
	t.outcomes[0] = (struct lock_outcome){ .retried = true };
	t.spec.lock.renewed = false;
	(void)acquire();
	check_transcript("a lease that nobody renews", LOCKED);
	assert_true(t.job.retried);
}

static const struct {
	const char *name;
	struct job_waiting how;
	bool fallback, pings;
	int cut_ms; /* taken off the 5 s for a connection */
} waits[] = {
	{ .name = "for ever",
	    .how = { .wait_ms = -1, .full_attempt = true },
	    .fallback = true },
	{ .name = "-n",
	    .how = { .nonblock = true },
	    .fallback = true,
	    .pings = true },
	{ .name = "-w", .how = { .wait_ms = 3000 } },
	{ .name = "flock -w",
	    .how = { .wait_ms = 3000, .full_attempt = true },
	    .pings = true },
	{ .name = "half of -w is for --fallback",
	    .how.wait_ms = 3000,
	    .fallback = true,
	    .cut_ms = 3500 },
	{ .name = "a long -w", .how.wait_ms = 30000, .fallback = true },
};

TEST(the_options_decide_how_long_the_call_waits)
{
	for (size_t i = 0; i < COUNT(waits); i++) {
		const struct job_waiting *how = &waits[i].how;
		const struct lock_patience *p = &t.patience;
		const char *row = waits[i].name;

		set_up(state);
		t.spec.waiting = *how;
		t.spec.fallback.url = waits[i].fallback ? &second : NULL;
		(void)acquire();
		CHECK(row, p->full_attempt, how->full_attempt);
		CHECK(row, p->wait_until,
		    how->wait_ms == -1 ? DEADLINE_NEVER
				       : NOW + MS(how->wait_ms));
		CHECK(row, p->connect_ns, MS(5000 - waits[i].cut_ms));
		CHECK(row, t.ping.name != NULL, waits[i].pings);
		if (!waits[i].pings)
			continue;
		CHECK(row, t.ping.until, NOW + t.spec.lock.terms.io);
		CHECK(row, t.ping.interrupt_fd, t.job.signals.fd);
	}
}

#define UNREACHABLE \
	{ .failure = { .status = STATUS_UNAVAILABLE, .text = "down" } }
#define FALLING_BACK "fallback: down; falling back to 'db2'"
#define UNLOCKED "unlocked: down; running the command WITHOUT THE LOCK"

static void
fail_with(struct lock_outcome outcome)
{
	t.results[0] = RESULT_FAILED;
	t.outcomes[0] = outcome;
	t.spec.fallback = (struct connection){
		.backend = &backend, .url = &second, .connect_ms = 4000
	};
}

TEST(the_fallback_gets_the_rest_of_the_wait)
{
	fail_with((struct lock_outcome)UNREACHABLE);
	t.spec.waiting.wait_ms = 3000;
	assert_int_equal(acquire(), RESULT_OK);
	check_transcript(
	    "unreachable", FALLING_BACK "\nacquired: locked after 3s, fence 0");
	assert_true(t.job.fallback);
	assert_ptr_equal(t.job.lock->settings.url, &second);
	assert_int_equal(t.patience.wait_until, NOW + MS(3000));
	assert_int_equal(t.patience.connect_ns, MS(4000));
}

TEST(a_server_that_refuses_is_not_unreachable)
{
	static const struct lock_outcome outcomes[] = {
		{ .failure.status = STATUS_UNAVAILABLE, .reached = true },
		{ .failure.status = STATUS_CONFIG }
	};

	t.spec.waiting.if_unreachable = UNREACHABLE_RUN;
	for (size_t i = 0; i < COUNT(outcomes); i++) {
		fail_with(outcomes[i]);
		assert_int_equal(acquire(), RESULT_FAILED);
		assert_int_equal(t.failure.status, outcomes[i].failure.status);
		check_transcript("reached", NULL);
	}
	/* An interruption does not make it forget that. */
	t.results[0] = RESULT_INTERRUPTED;
	t.results[1] = RESULT_FAILED;
	t.outcomes[0] =
	    (struct lock_outcome){ .reached = true, .retried = true };
	t.outcomes[1] = (struct lock_outcome)UNREACHABLE;
	assert_int_equal(acquire(), RESULT_FAILED);
	assert_int_equal(t.calls, 2);
	assert_true(t.job.retried);
	check_transcript("reached before", NULL);
}

TEST(the_command_runs_without_a_lock_only_if_both_are_unreachable)
{
	fail_with((struct lock_outcome)UNREACHABLE);
	t.results[1] = RESULT_FAILED;
	t.outcomes[1] = (struct lock_outcome)UNREACHABLE;
	assert_int_equal(acquire(), RESULT_FAILED);
	check_transcript("by default", FALLING_BACK);
	t.spec.waiting.if_unreachable = UNREACHABLE_RUN;
	t.outcomes[1].failure.status = STATUS_CONFIG;
	assert_int_equal(acquire(), RESULT_FAILED);
	check_transcript("a wrong server", FALLING_BACK);
	t.spec.fallback.backend = &lock_file;
	assert_int_equal(acquire(), RESULT_OK);
	check_transcript("no directory", FALLING_BACK "\n" UNLOCKED);
	assert_ptr_equal(t.job.lock->backend, &lock_none);
	assert_int_equal(t.job.acquired, 0);
	assert_false(t.job.fallback);
	assert_int_equal(t.rises, 1);
}

static void
get_signal(const struct lock_patience *)
{
	pid_t parent = getpid(), child = fork();

	if (child == 0)
		_exit(kill(parent, SIGUSR1));
	waitpid(child, NULL, 0);
}

TEST(a_signal_ends_the_wait_even_together_with_the_grant)
{
	t.meanwhile = get_signal;
	t.outcomes[0].failure.status = STATUS_UNAVAILABLE;
	for (int granted = 0; granted < 2; granted++) {
		t.results[0] = granted == 1 ? RESULT_OK : RESULT_INTERRUPTED;
		assert_int_equal(acquire(), RESULT_INTERRUPTED);
		assert_int_equal(t.job.ended_by, SIGUSR1);
		assert_int_equal(t.status, 128 + SIGUSR1);
		assert_int_equal(t.failure.status, 0);
		assert_int_equal(t.releases, granted);
		check_transcript("a signal", NULL);
	}
}

TEST(the_jitter_can_reach_its_limit_and_ends_with_a_signal)
{
	t.spec.waiting.jitter_ms = 1000;
	open_job();
	get_signal(NULL);
	assert_int_equal(
	    getting_acquire(&t.job, &t.status, &t.failure), RESULT_INTERRUPTED);
	check_transcript(
	    "--jitter", "note: sleeping for 1s before the first attempt");
	assert_int_equal(t.calls, 0);
}

static void
leave_a_child(const struct lock_patience *)
{
	if (fork() == 0)
		_exit(0);
	assert_int_equal(waitpid(-1, NULL, 0), -1);
}

TEST(the_children_of_others_are_reaped_only_during_the_wait)
{
	siginfo_t info;
	pid_t child = fork();

	if (child == 0)
		_exit(0);
	assert_int_equal(
	    waitid(P_PID, (id_t)child, &info, WEXITED | WNOWAIT), 0);
	t.meanwhile = leave_a_child;
	(void)acquire();
	assert_true(signal(SIGCHLD, SIG_DFL) == SIG_DFL);
}

TEST(an_ancestor_that_holds_the_lock_is_asked_about_once_more)
{
	t.results[0] = t.results[1] = RESULT_FAILED;
	t.outcomes[0].nested = t.outcomes[1].nested = true;
	assert_int_equal(acquire(), RESULT_FAILED);
	assert_int_equal(t.calls, 2);
	assert_ptr_equal(t.job.lock->want.chain, t.job.waiting_chain);
}

static const struct lock_holder ann = {
	.name = name, ANN, SEEN(HELD), .ahead = 2
};
#define WAITING "waiting: " HELD ", 2 ahead"

static void
wait_for_minutes(const struct lock_patience *p)
{
	struct lock_holder h = ann;

	assert_true(p->waiting(p->waiting_arg, &h));
	check_transcript("at first", "waiting: " WAITING);
	assert_string_equal(t.notified, WAITING);
	for (int i = 0; i < 2; i++) {
		clock_now += MS(30000) - i;
		h.learned += MS(30000) - i;
		assert_true(p->waiting(p->waiting_arg, &h));
	}
	check_transcript("within a minute", NULL);
	clock_now++;
	p->waiting(p->waiting_arg, &h);
	check_transcript("after a minute", "waiting: " WAITING);
	h.owner.pid[0] = '8';
	p->waiting(p->waiting_arg, &h);
	check_transcript("another holder", "waiting: waiting: held by ann@web "
					   "pid 8 for 5.25s (dump), 2 ahead");
	p->outage(p->waiting_arg, &(struct failure){ .text = "down" });
	assert_string_equal(t.notified, "down");
	p->outage(p->waiting_arg, NULL);
	p->waiting(p->waiting_arg, &h);
	check_transcript("after an outage",
	    "outage: down; still trying\nrecovered: the "
	    "server answers again\nwaiting: waiting: held "
	    "by ann@web pid 8 for 5.25s (dump), 2 ahead");
}

TEST(verbose_names_the_holder_each_minute_and_when_it_changes)
{
	t.verbose = true;
	t.meanwhile = wait_for_minutes;
	(void)acquire();
}

static const struct audience {
	const char *name;
	bool terminal, dumb, background, script, silent, notify;
	bool answered, nonblock, persistent;
	bool draws, tells, notified, tells_outage;
} audiences[] = {
	{ .name = "cron" },
	{ .name = "systemd", .notify = true, .notified = true },
	{ .name = "a terminal",
	    .terminal = true,
	    .background = true,
	    .draws = true,
	    .tells_outage = true },
	{ .name = "a dumb terminal",
	    .terminal = true,
	    .dumb = true,
	    .tells = true,
	    .tells_outage = true },
	{ .name = "a script",
	    .terminal = true,
	    .script = true,
	    .draws = true,
	    .tells_outage = true },
	{ .name = "a script under timeout",
	    .terminal = true,
	    .script = true,
	    .background = true,
	    .tells = true,
	    .tells_outage = true },
	{ .name = "flock", .terminal = true, .silent = true },
	{ .name = "a queued call", .answered = true, .tells_outage = true },
	{ .name = "-n", .answered = true, .nonblock = true },
	{ .name = "--if-unreachable wait",
	    .persistent = true,
	    .tells_outage = true },
};
static const struct audience *audience;

static void
wait_before_audience(const struct lock_patience *p)
{
	const struct audience *a = audience;
	struct lock_holder cooling = ann;

	CHECK(a->name, p->waiting(p->waiting_arg, &ann),
	    a->draws || a->tells || a->notified);
	check_text(a->name, t.drawn,
	    a->draws ? "waiting, 2 ahead: held by " WHO
		       " for 5s (dump); lock 'job'"
		     : NULL);
	check_transcript(a->name, a->tells ? "waiting: " WAITING : NULL);
	cooling.state = SNAPSHOT_COOLING;
	cooling.ahead = 0;
	p->waiting(p->waiting_arg, &cooling);
	check_text(a->name, t.drawn,
	    a->draws ? "waiting: kept by --min-hold for 7s more after " WHO
		       " (dump); lock 'job'"
		     : NULL);
	p->outage(p->waiting_arg, &(struct failure){ .text = "down" });
	p->outage(p->waiting_arg, NULL);
	check_transcript(
	    a->name, a->tells_outage ? "outage: down; still trying\nrecovered: "
				       "the server answers again"
				     : NULL);
}

TEST(a_wait_is_shown_only_to_those_who_look_on)
{
	for (audience = audiences; audience < audiences + COUNT(audiences);
	    audience++) {
		set_up(state);
		t.terminal = audience->terminal;
		t.background = audience->background;
		t.spec.caller.dumb = audience->dumb;
		t.spec.caller.notify = audience->notify ? "manager" : NULL;
		t.spec.waiting.silent = audience->silent;
		t.spec.waiting.nonblock = audience->nonblock;
		if (audience->persistent)
			t.spec.waiting.if_unreachable = UNREACHABLE_WAIT;
		if (audience->script)
			t.spec.program.argv = NULL;
		t.outcomes[0].answered = audience->answered;
		t.meanwhile = wait_before_audience;
		(void)acquire();
		check_text(audience->name, t.drawn, NULL);
	}
}

static bool
outlasts(struct outage *outage, int64_t lasted)
{
	failure_set(&t.failure, STATUS_UNAVAILABLE, "down");
	return outage_keep_waiting(outage, &t.job, lasted, &t.failure);
}

/* At NOW, the latest due time is 60 s after boot. */
static void
schedule_job(int64_t due_ms)
{
	assert_int_equal(
	    schedule_parse(&schedule, (struct span){ "* * * * *", 9 }, NULL),
	    0);
	assert_int_equal(zone_find(&schedule.zone, "UTC0", NULL), 0);
	t.spec.lock.schedule = &schedule;
	t.spec.lock.due_ms = BOOTED_MS + due_ms;
	open_job();
}

TEST(an_outage_ends_a_scheduled_wait_at_the_next_due_time)
{
	struct outage outage = OUTAGE_INIT;

	schedule_job(0);
	assert_true(outlasts(&outage, MS(10000) - 1));
	assert_false(outlasts(&outage, MS(10000)));
	assert_int_equal(t.failure.status, STATUS_UNAVAILABLE);
	assert_string_equal(t.failure.text, "down; the next due time has come");
}

TEST(one_call_for_a_due_time_outlasts_a_long_outage)
{
	struct outage outage = OUTAGE_INIT;
	int fd;

	schedule_job(60000);
	t.index = 1;
	assert_true(outlasts(&outage, MS(50000) - 1));
	assert_false(outlasts(&outage, MS(50000)));
	assert_string_equal(
	    t.failure.text, "down; another call on this host keeps waiting");
	assert_string_equal(t.address, "db1\n3\np\njob\n1772409660000");
	fd = outage.socket;
	outage_end(&outage);
	assert_int_equal(fcntl(fd, F_GETFD), -1);
	assert_int_equal(outage.socket, -1);
	t.index = 0;
	assert_true(outlasts(&outage, MS(50000)));
	t.index = 1; /* it would now find itself */
	assert_true(outlasts(&outage, MS(50000)));
	assert_string_equal(t.failure.text, "down");
}

static const char *
warn(const struct lock *lock)
{
	return lock == t.job.lock ? "careful" : NULL;
}

TEST(a_warning_of_the_backend_precedes_the_wait)
{
	static struct lock_backend wary;

	wary = backend;
	wary.warning = warn;
	t.spec.server.backend = &wary;
	(void)acquire();
	check_transcript("a warning", "warning: careful\n" LOCKED);
}

TEST(only_a_failure_leads_to_the_fallback_and_only_if_there_is_one)
{
	fail_with((struct lock_outcome)UNREACHABLE);
	t.results[0] = RESULT_BUSY;
	assert_int_equal(acquire(), RESULT_BUSY);
	assert_true(t.calls == 1 && !t.job.fallback);
	transcript[0] = '\0';
	t.results[0] = RESULT_FAILED;
	t.spec.fallback.url = NULL;
	assert_int_equal(acquire(), RESULT_FAILED);
	assert_int_equal(t.calls, 1);
	check_transcript("no fallback", NULL);
	t.spec.waiting.if_unreachable = UNREACHABLE_RUN;
	assert_int_equal(acquire(), RESULT_OK);
	check_transcript("without a lock", UNLOCKED);
}

static void
draw_later(const struct lock_patience *p)
{
	clock_now += MS(400);
	p->waiting(p->waiting_arg, &ann);
	assert_string_equal(t.drawn,
	    "waiting, 2 ahead: held by " WHO " for 5s (dump); lock 'job'");
	clock_now += MS(350);
	p->waiting(p->waiting_arg, &ann);
	assert_non_null(strstr(t.drawn, " for 6s ("));
}

TEST(the_live_line_counts_whole_seconds)
{
	t.terminal = true;
	t.meanwhile = draw_later;
	(void)acquire();
}

RUN_TESTS(.before_each = set_up)
