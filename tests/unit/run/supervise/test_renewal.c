/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor plain-only limit=60 */
/*
 * When a lock is renewed, and what is reported of that.  The test calls the
 * thread's function itself, and the clock jumps to each timer that this sets.
 * Times are ms since the lock was acquired, with the default terms.
 */
#include "run/supervise/renewal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/os/task.h"
#include "cmocka/clock.h"
#include "lock/backend.h"
#include "lock/expiry.h"
#include "run/session.h"
#include "run/transcript.h"

#define AT(ms) MS(100000 + (ms))
#define IO_MS 2000
#define TERM_MS 24398
#define END_MS 29698
#define REPLIES 8
/* The requests, unless a row has others. */
#define FIRST "listen 75, renew 75"

struct answer {
	enum result result;
	enum lock_loss loss;
	int takes, left; /* 0: the server does not say what is left */
	bool unsettled, restored, unsubscribed, recalled, unrecorded;
	const char *warning;
};

struct row {
	const char *name;
	bool outlasts, warns, confirms, advisory;
	int start, cancel; /* 0: at 75, and at 1500 */
	int message, wake; /* the backend has something to read; or 0 */
	struct answer renewals[REPLIES], listens[REPLIES];
	/* "/N" is a deadline other than the I/O timeout, "!" is "stopping". */
	const char *requests, *news;
};

static struct fixture {
	struct row row;
	struct lock lock;
	struct session session;
	struct expiry lease;
	struct renewal *renewal;
	struct answer reply;
	int renewals, listens, socket;
	char requests[1024];
	void *(*thread)(void *);
	int thread_error;
} t;

int
task_thread(void *(*run)(void *), void *arg)
{
	assert_ptr_equal(arg, t.renewal);
	assert_true(t.thread == NULL);
	if (t.thread_error == 0)
		t.thread = run;
	return t.thread_error;
}

void
task_lock(void)
{
}

void
task_unlock(void)
{
}

void
task_die_with(pid_t)
{
	abort();
}

int
timerfd_settime(int, int, const struct itimerspec *spec, struct itimerspec *)
{
	int64_t at = MS(1000) * spec->it_value.tv_sec + spec->it_value.tv_nsec;

	if (t.row.message != 0 && at > AT(t.row.message)) {
		clock_now = AT(t.row.message);
		t.row.message = 0;
		eventfd_write(t.socket, 1);
	} else if (at == 0 || at > AT(t.row.cancel)) {
		assert_int_equal(write(renewal_fd(t.renewal), "", 1), 1);
	} else if (at > clock_now) {
		clock_now = at;
	}
	return 0;
}

static void
receive_call(struct lock *lock, const struct lock_call *call)
{
	bool renews = call->operation == LOCK_RENEW;
	int *count = renews ? &t.renewals : &t.listens;
	int64_t limit = (call->deadline - clock_now) / MS(1);
	size_t len = strlen(t.requests);
	char deadline[24] = "";
	eventfd_t unread;

	assert_true(len < sizeof(t.requests) / 2);
	if (limit != IO_MS)
		snprintf(deadline, sizeof(deadline), "/%d", (int)limit);
	snprintf(t.requests + len, sizeof(t.requests) - len, "%s%s%s %d%s",
	    len > 0 ? ", " : "", renews ? "renew" : "listen",
	    call->stopping ? "!" : "", (int)((clock_now - AT(0)) / MS(1)),
	    deadline);
	t.reply = (struct answer){ .result = RESULT_OK };
	if (*count < REPLIES)
		t.reply = (renews ? t.row.renewals : t.row.listens)[(*count)++];
	if (renews && t.reply.result == RESULT_OK)
		lock->lease_end = terms_lease_end(&lock->want.terms, clock_now);
	if (clock_now >= AT(t.row.wake))
		t.row.wake = 0;
	eventfd_read(t.socket, &unread);
}

static enum result
perform(
    struct lock *lock, const struct lock_call *call, struct lock_outcome *out)
{
	receive_call(lock, call);
	clock_now += MS(t.reply.takes);
	t.session.unsettled = t.reply.unsettled;
	out->loss = t.reply.loss;
	out->restored = t.reply.restored;
	out->recalled = t.reply.recalled;
	out->recorded = lock->early_result != NULL && !t.reply.unrecorded;
	out->subscribed = !t.reply.unsubscribed;
	out->warning = t.reply.warning;
	out->server_left_ms = t.reply.left != 0 ? t.reply.left : -1;
	if (t.reply.result != RESULT_OK)
		failure_set(&out->failure, STATUS_UNAVAILABLE, "why");
	return t.reply.result;
}

static int
watch(const struct lock *, struct pollfd *fds, int64_t *wake_at)
{
	fds[0] = (struct pollfd){ t.socket, POLLIN, 0 };
	if (t.row.wake != 0)
		*wake_at = AT(t.row.wake);
	return 1;
}

static void
prepare(const struct row *row)
{
	static const struct lock_backend backend = { .perform = perform,
		.watch = watch };

	t = (struct fixture){ .row = *row,
		.lock = { .backend = &backend,
		    .session = &t.session,
		    .interrupt_fd = -1 },
		.socket = eventfd(0, EFD_NONBLOCK) };
	if (row->cancel == 0)
		t.row.cancel = 1500;
	clock_now = AT(row->start != 0 ? row->start : 75);
	terms_init(&t.lock.want.terms, 30000, -1, -1);
	expiry_init(&t.lease, &t.lock.want.terms, AT(END_MS));
	t.lease.advisory = row->advisory;
	t.renewal = renewal_new(&t.lock, &t.lease,
	    &(struct plan_policy){ .warn_only = row->warns }, NULL, NULL);
	assert_non_null(t.renewal);
	if (row->confirms)
		renewal_confirm_resets(t.renewal);
}

static void
run_thread(void)
{
	assert_true(t.thread != NULL && renewal_is_running(t.renewal));
	t.thread(t.renewal);
	t.thread = NULL;
	assert_false(renewal_is_running(t.renewal));
	assert_int_equal(t.lock.interrupt_fd, -1);
	/* Its end wakes the loop. */
	assert_int_equal(
	    poll(&(struct pollfd){ renewal_fd(t.renewal), POLLIN, 0 }, 1, 0),
	    1);
}

/* News for the plan stand in the transcript as notes. */
static void
check(const char *name, const char *requests, const char *expected)
{
	static const char *const kinds[PLAN_EVENT_KINDS] = {
		[PLAN_ON_LOSS] = "loss",
		[PLAN_ON_RETURNED] = "returned",
		[PLAN_ON_KEEPING] = "keeping",
		[PLAN_ON_RECORDED] = "recorded",
	};
	static const char *const locks[] = { [PLAN_HELD] = "held",
		[PLAN_RESET_PENDING] = "pending",
		[PLAN_RESET] = "reset",
		[PLAN_LOST] = "lost" };
	struct renewal_news news;
	char text[1024];

	while (renewal_next(t.renewal, &news)) {
		if (news.kind != PLAN_ON_TIME) {
			snprintf(text, sizeof(text), "%s %s (%s)",
			    kinds[news.kind], locks[news.lock],
			    news.failure.text);
			transcript_add(MESSAGE_NOTE, text);
		} else if (news.failure.text[0] != '\0') {
			transcript_add(news.message, news.failure.text);
		}
	}
	check_text(name, t.requests, requests);
	t.requests[0] = '\0';
	check_transcript(name, expected);
}

static void
play(const struct row *rows, size_t count)
{
	for (const struct row *row = rows; row < rows + count; row++) {
		prepare(row);
		CHECK(row->name,
		    renewal_tend(t.renewal,
			row->outlasts ? PLAN_RENEW_OUTLAST : PLAN_RENEW_HOLD),
		    DEADLINE_NEVER);
		run_thread();
		check(row->name, row->requests != NULL ? row->requests : FIRST,
		    row->news);
	}
}

#define OK { .result = RESULT_OK }
#define DOWN { .result = RESULT_BROKEN }
#define GONE { .result = RESULT_LOST, .loss = LOCK_LOSS_GONE }
#define RESET { .result = RESULT_LOST, .loss = LOCK_LOSS_RESET }
#define RECOVERED "outage: why\nrecovered: the lock is renewed again"

TEST(a_lease_is_renewed_at_each_interval)
{
	static const struct row rows[] = {
		{ .name = "counted from the request",
		    .cancel = 7000,
		    .renewals = { { .takes = 500 } },
		    .requests = FIRST ", renew 3075, renew 6075" },
		{ .name = "an unsettled server",
		    .renewals = { { .unsettled = true } },
		    .requests = FIRST ", renew 150" },
		{ .name = "a warning",
		    .renewals = { { .warning = "mind" } },
		    .news = "warning: mind" },
		{ .name = "a lease as long as expected",
		    .renewals = { { .left = END_MS - 75 } } },
		{ .name = "a shorter lease",
		    .renewals = { { .left = END_MS - 76 } },
		    .news = "warning: the lease was 1 ms shorter than "
			    "expected: the server's clock jumped ahead, or "
			    "another client shortened it" },
		{ .name = "a cancelled renewal",
		    .renewals = { { .result = RESULT_INTERRUPTED } } },
	};

	play(rows, COUNT(rows));
	play(rows, 1);
	assert_int_equal(expiry_end(&t.lease), AT(6075 + END_MS));
	assert_int_equal(t.lease.extended, 3);
}

TEST(a_failed_renewal_is_repeated_with_growing_pauses)
{
	static const struct row rows[] = {
		{ .name = "single failures are not reported",
		    .cancel = 4000,
		    .renewals = { DOWN, OK, DOWN },
		    .requests = FIRST ", renew 125, renew 3125, renew 3175" },
		{ .name = "an outage is reported once",
		    .cancel = 7000,
		    .renewals = { DOWN, DOWN, DOWN, DOWN, DOWN, DOWN, DOWN },
		    .requests =
			FIRST ", renew 125, renew 225, renew 425, renew 825, "
			      "renew 1625, renew 2625, renew 3625, renew 6625",
		    .news = RECOVERED },
		{ .name = "a timeout is reported at once",
		    .cancel = 3000,
		    .renewals = { { .result = RESULT_TIMEOUT,
			.takes = IO_MS } },
		    .requests = FIRST ", renew 2125",
		    .news = RECOVERED },
		{ .name = "a failover",
		    .renewals = { { .result = RESULT_RETRY,
			.unsettled = true } },
		    .requests = FIRST ", renew 150" },
		{ .name = "a restart",
		    .renewals = { DOWN, DOWN, { .restored = true } },
		    .requests = FIRST ", renew 125, renew 225",
		    .news = "outage: why\nrestored: the server had forgotten "
			    "the lock; it is held again" },
		{ .name = "the pauses shrink before TERM",
		    .start = TERM_MS - 80,
		    .cancel = END_MS,
		    .renewals = { DOWN, DOWN, DOWN, DOWN },
		    .requests = "renew 24318/80, renew 24358/40, renew "
				"24378/20, renew 24388/10, renew 24398/0",
		    .news = "outage: why\nnote: loss lost (renewed too late)" },
		{ .name = "an advisory lease waits for the other holder",
		    .advisory = true,
		    .renewals = { GONE },
		    .requests = FIRST ", renew 125" },
	};

	play(rows, COUNT(rows));
}

static const struct row losses[] = {
	{ .name = "gone",
	    .renewals = { GONE },
	    .news = "note: loss lost (why)" },
	{ .name = "released by its script",
	    .renewals = { { .result = RESULT_LOST,
		.loss = LOCK_LOSS_RELEASED } },
	    .news = "note: returned lost (why)" },
	{ .name = "reset, with --on-lost warn",
	    .warns = true,
	    .advisory = true,
	    .renewals = { RESET },
	    .news = "note: loss reset (why)" },
	{ .name = "a notification",
	    .warns = true,
	    .message = 1000,
	    .listens = { OK, RESET },
	    .requests = FIRST ", listen 1000",
	    .news = "note: loss reset (why)" },
	{ .name = "renewed while the command stops",
	    .cancel = 4000,
	    .message = 1000,
	    .renewals = { RESET },
	    .listens = { OK, RESET },
	    .requests =
		FIRST ", renew! 75, listen! 1000, renew! 1000, renew! 4000",
	    .news = "note: loss pending (why)" },
	{ .name = "reset --now",
	    .renewals = { RESET, RESET },
	    .requests = FIRST ", renew! 75",
	    .news = "note: loss pending (why)\nnote: loss reset (why)" },
	{ .name = "an advisory lease is not restored after a reset",
	    .advisory = true,
	    .renewals = { RESET, GONE },
	    .requests = FIRST ", renew! 75",
	    .news = "note: loss pending (why)\nnote: loss lost (why)" },
	{ .name = "a confirmed reset",
	    .confirms = true,
	    .cancel = 4000,
	    .renewals = { RESET },
	    .requests = FIRST ", renew! 75, renew! 3075",
	    .news = "note: loss pending (why)" },
	{ .name = "the same with a notification",
	    .confirms = true,
	    .message = 1000,
	    .renewals = { RESET },
	    .listens = { OK, RESET },
	    .requests = FIRST ", renew! 75, listen! 1000, renew! 1000",
	    .news = "note: loss pending (why)" },
	{ .name = "only a reset needs a confirmation",
	    .confirms = true,
	    .renewals = { GONE },
	    .news = "note: loss lost (why)" },
	{ .name = "a confirmed reset --now",
	    .confirms = true,
	    .renewals = { RESET, RESET },
	    .requests = FIRST ", renew! 75",
	    .news = "note: loss reset (why)" },
};

TEST(a_loss_is_reported_once_and_by_its_kind)
{
	play(losses, COUNT(losses));
}

TEST(a_recall_causes_a_renewal_but_no_loop_of_restorations)
{
	static const struct row rows[] = {
		{ .name = "at once",
		    .message = 100,
		    .listens = { OK, { .recalled = true } },
		    .requests = FIRST ", listen 100, renew 100" },
		{ .name = "a sharer that was just restored",
		    .message = 100,
		    .renewals = { { .restored = true } },
		    .listens = { OK, { .recalled = true } },
		    .requests = FIRST ", listen 100, renew 150",
		    .news = "restored: the server had forgotten the lock; it "
			    "is held again" },
	};

	play(rows, COUNT(rows));
}

TEST(a_subscription_is_kept_up_without_delaying_a_renewal)
{
	static const struct row rows[] = {
		{ .name = "refused",
		    .cancel = 4000,
		    .listens = { DOWN, DOWN, DOWN, DOWN, DOWN, DOWN },
		    .requests = "listen 75, listen 125, listen 225, listen "
				"425, listen 825, listen 1625/1375, renew "
				"3000, listen 3225, renew 3225" },
		{ .name = "broken",
		    .message = 1000,
		    .listens = { DOWN, OK, DOWN },
		    .requests = "listen 75, listen 125, renew 125, listen "
				"1000, renew 1000, listen 1050, renew 1050" },
		{ .name = "lost with a connection",
		    .renewals = { { .unsubscribed = true } },
		    .requests = FIRST ", " FIRST },
		{ .name = "another message",
		    .message = 1000,
		    .requests = FIRST ", listen 1000" },
		{ .name = "a backend that polls",
		    .wake = 1000,
		    .requests = FIRST ", listen 1000" },
		{ .name = "50 ms before a renewal",
		    .start = 2950,
		    .cancel = 4000,
		    .requests = "listen 2950/50, renew 2950" },
		{ .name = "49 ms before it",
		    .start = 2951,
		    .cancel = 4000,
		    .requests = "renew 3000, listen 3000, renew 3000" },
		{ .name = "a message just before it",
		    .message = 3070,
		    .cancel = 4000,
		    .requests = FIRST ", listen 3070/50, renew 3075" },
		{ .name = "cancelled",
		    .listens = { { .result = RESULT_INTERRUPTED } },
		    .requests = "listen 75" },
	};

	play(rows, COUNT(rows));
}

#define KEPT "note: keeping held ()"

TEST(survivors_keep_the_lock_until_its_lease_ends)
{
	static const struct row rows[] = {
		{ .name = "after TERM was due",
		    .outlasts = true,
		    .start = 29000,
		    .cancel = 33000,
		    .wake = 30000,
		    .renewals = { OK, DOWN },
		    .requests = "renew! 29000, renew! 32000, renew! 32050",
		    .news = KEPT "\n" KEPT "\n" KEPT },
		{ .name = "at once",
		    .outlasts = true,
		    .requests = "renew! 75",
		    .news = KEPT },
		{ .name = "a success after D",
		    .outlasts = true,
		    .start = END_MS,
		    .requests = "renew! 29698",
		    .news = KEPT },
		{ .name = "a failure at D",
		    .outlasts = true,
		    .start = END_MS,
		    .renewals = { DOWN },
		    .requests = "renew! 29698",
		    .news = "note: keeping lost (why)" },
		{ .name = "reset --now",
		    .outlasts = true,
		    .renewals = { RESET },
		    .requests = "renew! 75",
		    .news = "note: keeping reset (why)" },
		{ .name = "cancelled",
		    .outlasts = true,
		    .renewals = { { .result = RESULT_INTERRUPTED } },
		    .requests = "renew! 75" },
	};

	play(rows, COUNT(rows));
}

/* The thread sleeps before its first renewal, because it cannot subscribe. */
static const struct row waiting = { .cancel = 3100, .listens = { DOWN, DOWN } };

static bool
is_cancelled(enum plan_renewal mode)
{
	renewal_tend(t.renewal, mode);
	run_thread();
	return t.renewals == 0;
}

TEST(a_change_of_mode_restarts_the_thread)
{
	assert_false(renewal_is_running(NULL));
	prepare(&waiting);
	assert_int_equal(
	    renewal_tend(t.renewal, PLAN_RENEW_OFF), DEADLINE_NEVER);
	assert_false(renewal_is_running(t.renewal));
	renewal_tend(t.renewal, PLAN_RENEW_HOLD);
	assert_false(is_cancelled(PLAN_RENEW_HOLD));
	/* One that has ended by itself is not started again. */
	renewal_tend(t.renewal, PLAN_RENEW_HOLD);
	assert_false(renewal_is_running(t.renewal));

	prepare(&waiting);
	renewal_tend(t.renewal, PLAN_RENEW_HOLD);
	assert_true(is_cancelled(PLAN_RENEW_OUTLAST));
	renewal_tend(t.renewal, PLAN_RENEW_OUTLAST);
	run_thread();
	check("restarted", "listen 75, renew! 125", KEPT);
}

TEST(news_for_the_server_cause_one_renewal_at_once)
{
	prepare(&waiting);
	renewal_tend(t.renewal, PLAN_RENEW_HOLD);
	renewal_name_survivors(
	    t.renewal, &(struct lock_survivors){ .names = "" }, true);
	renewal_name_survivors(
	    t.renewal, &(struct lock_survivors){ .names = "1 (sh)" }, false);
	renewal_name_survivors(
	    t.renewal, &(struct lock_survivors){ .names = "2 (sh)" }, true);
	assert_string_equal(t.lock.survivors.names, "");
	assert_false(is_cancelled(PLAN_RENEW_HOLD));
	assert_string_equal(t.lock.survivors.names, "2 (sh)");
	renewal_name_survivors(
	    t.renewal, &(struct lock_survivors){ .names = "3 (sh)" }, false);
	assert_string_equal(t.lock.survivors.names, "3 (sh)");

	for (int status = 0; status < 2; status++) {
		prepare(&waiting);
		renewal_tend(t.renewal, PLAN_RENEW_HOLD);
		if (status == 0)
			renewal_name_survivors(t.renewal,
			    &(struct lock_survivors){ .names = "1 (sh)" },
			    true);
		else
			renewal_record(
			    t.renewal, &(struct lock_run){ .status = status });
		assert_true(is_cancelled(PLAN_RENEW_HOLD));
		renewal_tend(t.renewal, PLAN_RENEW_HOLD);
		if (status != 0)
			renewal_record(
			    t.renewal, &(struct lock_run){ .status = 2 });
		assert_false(is_cancelled(PLAN_RENEW_HOLD));
		check("hurried",
		    "listen 75, renew 125, listen 125, listen 175, renew 175",
		    status != 0 ? "note: recorded held ()" : NULL);
		assert_true(
		    status == 0 || t.lock.early_result->status == status);
	}
}

TEST(a_result_is_sent_again_soon_until_the_server_has_it)
{
	static const struct row moving = { .renewals = { { .unrecorded = true },
					       { .unrecorded = true },
					       { .unrecorded = true } } };

	prepare(&moving);
	renewal_record(t.renewal, &(struct lock_run){ .status = 3 });
	renewal_tend(t.renewal, PLAN_RENEW_HOLD);
	run_thread();
	check("moving",
	    "renew 75, listen 75/75, renew 75, renew 150, renew 225",
	    "note: recorded held ()");
}

static int64_t
tend_at(int ms, enum plan_renewal mode)
{
	clock_now = AT(ms);
	return (renewal_tend(t.renewal, mode) - AT(0)) / MS(1);
}

TEST(without_a_thread_there_is_one_attempt_for_each_lease)
{
	const int last = TERM_MS - 2 * IO_MS;
	char warning[128];

	snprintf(warning, sizeof(warning),
	    "warning: cannot start the renewal: %s; still trying",
	    strerror(EAGAIN));
	prepare(&(struct row){ .renewals = { OK, DOWN } });
	t.thread_error = EAGAIN;
	assert_int_equal(tend_at(75, PLAN_RENEW_HOLD), 825);
	assert_int_equal(tend_at(824, PLAN_RENEW_HOLD), 825);
	assert_int_equal(tend_at(last - 1, PLAN_RENEW_HOLD), last);
	assert_false(renewal_is_running(t.renewal));
	check("early", NULL, warning);
	assert_int_equal(tend_at(last, PLAN_RENEW_HOLD), last + 749);
	check("a success", "renew 20398", NULL);
	tend_at(2 * last, PLAN_RENEW_HOLD);
	assert_int_equal(
	    tend_at(2 * last + 1, PLAN_RENEW_HOLD), 2 * last + 750);
	check("a failure", "renew 40796", "outage: why");
	tend_at(41000, PLAN_RENEW_OUTLAST);
	tend_at(43999, PLAN_RENEW_OUTLAST);
	tend_at(44000, PLAN_RENEW_OUTLAST);
	check("survivors", "renew! 41000, renew! 44000", KEPT "\n" KEPT);
	t.thread_error = 0;
	tend_at(45000, PLAN_RENEW_OUTLAST);
	assert_true(renewal_is_running(t.renewal));
}

TEST(a_renewal_without_descriptors_is_a_failure_of_the_system)
{
	struct failure f = { .status = 0 };
	struct rlimit files, few;
	int lowest = dup(STDERR_FILENO);

	close(lowest);
	getrlimit(RLIMIT_NOFILE, &files);
	for (rlim_t spare = 0; spare < 2; spare++) {
		few = (struct rlimit){ (rlim_t)lowest + spare, files.rlim_max };
		setrlimit(RLIMIT_NOFILE, &few);
		t.renewal = renewal_new(&t.lock, &t.lease, NULL, NULL, &f);
		setrlimit(RLIMIT_NOFILE, &files);
		assert_true(t.renewal == NULL && f.status == STATUS_OS);
		assert_int_equal(fcntl(lowest, F_GETFD), -1);
	}
	assert_non_null(strstr(f.text, "cannot prepare the renewal: "));
}

RUN_TESTS()
