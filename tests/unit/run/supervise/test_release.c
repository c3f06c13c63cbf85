/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
/* When a release is retried, what it records, and what is said of a failure. */
#include "run/supervise/release.h"

#include "cmocka/clock.h"
#include "lock/backend.h"
#include "run/session.h"
#include "run/transcript.h"
#include "run/workload/relay.h"

#define TIME_LEFT (60000 * DEADLINE_MS)

static const struct row {
	bool unreplicated; /* the first attempt; else it times out */
	int64_t io_timeout;
	bool retried;
} rows[] = {
	{ .unreplicated = true, .io_timeout = TIME_LEFT / 10, .retried = true },
	{ .unreplicated = true, .io_timeout = TIME_LEFT, .retried = false },
	{ .unreplicated = false, .io_timeout = TIME_LEFT, .retried = true },
};

static const struct row *row;
static int attempts;

static enum result
perform(struct lock *, const struct lock_call *, struct lock_outcome *out)
{
	attempts++;
	if (attempts > 1)
		return RESULT_OK;
	out->unreplicated = row->unreplicated;
	return row->unreplicated ? RESULT_RETRY : RESULT_TIMEOUT;
}

TEST(an_unreplicated_release_is_retried_only_with_a_whole_timeout)
{
	static const struct lock_backend backend = { .perform = perform };

	for (row = rows; row < rows + COUNT(rows); row++) {
		struct lock lock = { .backend = &backend,
			.want.terms.io = row->io_timeout,
			.interrupt_fd = -1 };
		struct lock_outcome out;

		attempts = 0;
		assert_int_equal(
		    lock_release(&lock, NULL, deadline_now() + TIME_LEFT, &out),
		    row->retried ? RESULT_OK : RESULT_RETRY);
		assert_int_equal(attempts, row->retried ? 2 : 1);
		assert_int_equal(out.unreplicated, !row->retried);
	}
}

#define NOW MS(100000)
#define RAN .ran = true, .started = NOW - MS(300), .ended = NOW - MS(50)
#define DOWN { .result = RESULT_TIMEOUT }
#define UNRELEASED "warning: cannot release the lock: why; it expires in "
#define MAY_BE_LOST \
	"it was gone at the second attempt, so it may have been lost"
#define UNCOUNTED ", and this run does not count for --once-per"

/* A job's release.  Its own deadline leaves time for one attempt. */
struct job_end {
	const char *name;
	struct plan_policy policy;
	struct plan plan;
	int64_t lease;			    /* what is left of it; 0: 12 s */
	bool lease_ends;		    /* nothing is left of it */
	bool may_move, front_gone, forgets; /* the backend has no memory */
	struct answer {
		enum result result;
		enum lock_loss loss;
		bool unreplicated;
	} answers[2];
	bool unsent, retried; /* otherwise there is one attempt */
	enum plan_lock found;
	const char *why; /* NULL: the reason of the first answer */
	const char *said;
	struct lock_run run;
};

static struct fixture {
	const struct job_end *ending;
	struct loop loop;
	struct page page;
	struct lock lock;
	struct lock_backend backend;
	struct session session;
	int attempts, interrupt_fd;
	struct lock_call call;
	struct lock_run run;
} t;

static enum result
perform_ending(
    struct lock *lock, const struct lock_call *call, struct lock_outcome *out)
{
	assert_true(t.attempts < 2);
	const struct answer *a = &t.ending->answers[t.attempts++];

	t.interrupt_fd = lock->interrupt_fd;
	t.call = *call;
	if (call->run != NULL)
		t.run = *call->run;
	out->loss = a->loss;
	out->unreplicated = a->unreplicated;
	failure_set(&out->failure, STATUS_UNAVAILABLE, "%s",
	    t.attempts == 1 ? "why" : "again");
	return a->result;
}

static bool
say(struct loop *, enum message_event event, const char *text)
{
	transcript_add(event, text);
	return true;
}

static enum plan_lock
end(const struct job_end *e)
{
	static const struct loop_role role = { .say = say };
	static struct plan_policy policy;
	const struct terms terms = { .io = MS(2000) };

	clock_now = NOW;
	t = (struct fixture){ .ending = e,
		.backend = { .can = e->forgets ? 0 : LOCK_HAS_MEMORY,
		    .perform = perform_ending },
		.lock = { .backend = &t.backend,
		    .session = &t.session,
		    .want.terms = terms,
		    .interrupt_fd = -1 },
		.loop = { .role = &role,
		    .job = { .page = &t.page,
			.lock = &t.lock,
			.waited_ms = 40,
			.keep_output = 100 },
		    .plan = e->plan,
		    .failure = &t.page.failure,
		    .channel = e->front_gone ? -1 : 7,
		    .actions.until = NOW + 1,
		    .output = "tail",
		    .output_len = 4,
		    .why.status = STATUS_LOST } };
	policy = e->policy;
	policy.movable = e->may_move;
	t.loop.plan.policy = &policy;
	failure_set(&t.page.failure, STATUS_OS, "cannot fork");
	expiry_init(&t.page.lease, &terms,
	    NOW + (e->lease != 0 || e->lease_ends ? e->lease : MS(12000)));
	return release_lock(&t.loop);
}

static const struct job_end endings[] = {
	{ .name = "a success", .plan = { RAN }, .why = "" },
	{ .name = "a loss",
	    .plan = { RAN },
	    .answers = { { .result = RESULT_LOST } },
	    .found = PLAN_LOST },
	{ .name = "a reset",
	    .plan = { RAN },
	    .answers = { { .result = RESULT_LOST, .loss = LOCK_LOSS_RESET } },
	    .found = PLAN_RESET },
	{ .name = "an outage",
	    .plan = { RAN },
	    .answers = { DOWN },
	    .said = UNRELEASED "12s" },
	{ .name = "an outage after a loss",
	    .plan = { RAN, .lock = PLAN_LOST },
	    .may_move = true,
	    .answers = { DOWN } },
	{ .name = "a failover",
	    .plan = { RAN },
	    .may_move = true,
	    .answers = { DOWN },
	    .retried = true,
	    .why = "" },
	{ .name = "a success that must be recorded",
	    .policy.once = true,
	    .plan = { RAN },
	    .lease = MS(2000),
	    .answers = { DOWN },
	    .retried = true,
	    .why = "" },
	{ .name = "less than a timeout of the lease is left",
	    .policy.once = true,
	    .plan = { RAN },
	    .lease = MS(1999),
	    .answers = { DOWN },
	    .said = UNRELEASED "1.999s" UNCOUNTED },
	{ .name = "58 s after the end",
	    .plan = { .ran = true, .ended = NOW - MS(58000) },
	    .may_move = true,
	    .answers = { DOWN },
	    .retried = true,
	    .why = "" },
	{ .name = "later than that",
	    .plan = { .ran = true, .ended = NOW - MS(58001) },
	    .may_move = true,
	    .answers = { DOWN },
	    .said = UNRELEASED "12s" },
	{ .name = "a signal ends the retries",
	    .policy.once = true,
	    .plan = { RAN },
	    .answers = { DOWN, { .result = RESULT_INTERRUPTED } },
	    .retried = true,
	    .said = UNRELEASED "12s" UNCOUNTED },
	{ .name = "the front has died",
	    .plan = { RAN },
	    .may_move = true,
	    .front_gone = true,
	    .answers = { DOWN },
	    .said = UNRELEASED "12s" },
	{ .name = "the call has returned",
	    .plan = { RAN, .returns_early = true },
	    .may_move = true,
	    .front_gone = true,
	    .answers = { DOWN },
	    .retried = true,
	    .why = "" },
	{ .name = "too few replicas",
	    .policy.once = true,
	    .plan = { RAN },
	    .answers = { { .result = RESULT_RETRY, .unreplicated = true } },
	    .said = "warning: the lock is released, but why; after a failover "
		    "this run may not count for --once-per" },
	{ .name = "a key that is gone at the second attempt",
	    .plan = { RAN },
	    .may_move = true,
	    .forgets = true,
	    .answers = { DOWN, { .result = RESULT_LOST } },
	    .retried = true,
	    .why = MAY_BE_LOST,
	    .said = "warning: cannot release the lock: " MAY_BE_LOST },
	{ .name = "nothing has run",
	    .answers = { DOWN },
	    .said = UNRELEASED "12s" },
	{ .name = "nothing has run, and the lease is over",
	    .lease = -1,
	    .answers = { DOWN } },
	{ .name = "the same at the end of the lease",
	    .lease_ends = true,
	    .answers = { DOWN } },
	{ .name = "a key that is gone at the first attempt",
	    .plan = { RAN },
	    .forgets = true,
	    .answers = { { .result = RESULT_LOST } },
	    .found = PLAN_LOST },
	{ .name = "the lease is over after a run",
	    .plan = { RAN },
	    .lease = -1,
	    .answers = { DOWN },
	    .said = UNRELEASED "0s" },
	{ .name = "the front does not persist",
	    .plan = { RAN, .front = true },
	    .may_move = true,
	    .answers = { DOWN },
	    .said = "error: cannot release the lock: why" },
	{ .name = "the front, if nothing has run",
	    .plan.front = true,
	    .answers = { DOWN } },
	{ .name = "the front, after the keeper's release",
	    .plan = { RAN, .front = true },
	    .forgets = true,
	    .answers = { { .result = RESULT_LOST } },
	    .why = MAY_BE_LOST,
	    .said = "error: cannot release the lock: " MAY_BE_LOST },
	{ .name = "a takeover",
	    .plan = { RAN, .front = true, .cause = PLAN_KEEPER_DIED },
	    .forgets = true,
	    .answers = { { .result = RESULT_LOST } },
	    .found = PLAN_LOST },
	{ .name = "a takeover after the lease",
	    .plan = { RAN, .front = true, .cause = PLAN_KEEPER_DIED },
	    .lease = -1,
	    .why = "the lease has expired",
	    .unsent = true },
	{ .name = "the same at its very end",
	    .plan = { RAN, .front = true, .cause = PLAN_KEEPER_DIED },
	    .lease_ends = true,
	    .why = "the lease has expired",
	    .unsent = true },
	{ .name = "the same after a loss",
	    .plan = { RAN, .front = true, .cause = PLAN_KEEPER_DIED,
		.lock = PLAN_LOST },
	    .lease = -1,
	    .why = "" },
};

TEST(a_job_persists_in_its_release_only_where_that_matters)
{
	for (const struct job_end *e = endings; e < endings + COUNT(endings);
	    e++) {
		CHECK(e->name, end(e), e->found);
		CHECK(e->name, t.attempts, e->unsent ? 0 : 1 + e->retried);
		check_text(e->name,
		    t.loop.why.status != 0 ? t.loop.why.text : NULL,
		    e->why != NULL ? e->why : "why");
		check_transcript(e->name, e->said);
		CHECK(e->name, t.lock.interrupt_fd, -1);
		if (t.attempts == 1)
			CHECK(e->name, t.call.deadline, t.loop.actions.until);
		if (e->retried)
			CHECK(e->name, t.interrupt_fd, t.loop.channel);
	}
}

#define TAIL .ran_ms = 250, .output = "tail"

TEST(the_release_records_how_the_run_has_ended)
{
	static const struct job_end runs[] = {
		{ .name = "a failure",
		    .plan = { RAN, .wstatus = EXITED(3) },
		    .run = { .status = 3, TAIL } },
		{ .name = "a tolerated status",
		    .policy.tolerant = true,
		    .plan = { RAN, .wstatus = EXITED(3) },
		    .run = { .status = 3, TAIL } },
		{ .name = "a shutdown",
		    .plan = { RAN, .wstatus = EXITED(1), .shut_down = true },
		    .run = { .status = 1, .shut_down = true, TAIL } },
		{ .name = "a success in a shutdown",
		    .plan = { RAN, .shut_down = true },
		    .run = { TAIL } },
		{ .name = "a loss in a shutdown",
		    .plan = { RAN, .shut_down = true, .lock = PLAN_FILE_RESET },
		    .run = { .status = 76, .lost = true, TAIL } },
		{ .name = "an unknown start",
		    .plan = { .ran = true, .wstatus = -1 },
		    .run = { .status = -1, .output = "tail" } },
		{ .name = "a failed start",
		    .policy.foreground = true,
		    .plan.wstatus = EXITED(126),
		    .run = { .status = 126,
			.ran_ms = -1,
			.output = "netflock: cannot fork\n" } },
	};

	for (const struct job_end *e = runs; e < runs + COUNT(runs); e++) {
		end(e);
		CHECK(e->name, t.run.status, e->run.status);
		CHECK(e->name, t.run.shut_down, e->run.shut_down);
		CHECK(e->name, t.run.lost, e->run.lost);
		CHECK(e->name, t.run.ran_ms, e->run.ran_ms);
		CHECK(e->name, t.run.waited_ms, 40);
		CHECK(e->name, t.run.output_len, strlen(e->run.output));
		check_text(e->name, t.run.output, e->run.output);
	}
	end(&(struct job_end){ .name = "a script without its token" });
	assert_null(t.call.run);
}

TEST(a_failed_start_keeps_the_end_of_its_message)
{
	const struct failure f = { .status = 127, .text = "not found" };
	char line[RELEASE_LINE];
	struct lock_run run = release_failed_start(&f, line, 6);

	assert_int_equal(run.output_len, 6);
	assert_string_equal(run.output, "found\n");
	assert_string_equal(release_failed_start(&f, line, 1).output, "\n");
	assert_null(release_failed_start(&f, line, 0).output);
}

#define FULL_DISK 77 /* a relay that has lost output */

bool
relay_tail(int relay, char dst[static LIMIT_OUTPUT], struct lock_run *run,
    int64_t until)
{
	assert_int_equal(until, NOW + 1);
	dst[0] = 'x';
	*run = (struct lock_run){ .output = dst, .output_len = 1 };
	return relay == FULL_DISK;
}

TEST(the_output_is_collected_once_and_only_after_a_run)
{
	struct loop l = { .job.relay = FULL_DISK, .actions.until = NOW + 1 };

	assert_false(release_collect(&l));
	assert_null(l.output);
	l.plan.ran = true;
	assert_true(release_collect(&l));
	l.job.relay++;
	assert_false(release_collect(&l));
	l.job.relay = FULL_DISK;
	l.plan.collected = true;
	assert_false(release_collect(&l));
	assert_true(l.output_len == 1 && l.output[0] == 'x');
}

RUN_TESTS()
