/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor plain-only limit=60 */
/*
 * The event loop between a scripted plan and stand-ins for its neighbours: what
 * the plan is told, and how each of its actions is carried out.
 */
#include "run/supervise/loop.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/os/signals.h"
#include "cmocka/wait.h"
#include "run/supervise/notice.h"
#include "run/supervise/renewal.h"
#include "run/supervise/survivors.h"
#include "run/testing.h"
#include "run/workload/script.h"
#include "run/workload/workload.h"

#define NOW MS(100000)
#define STEPS 8
#define TIMER 90
#define RENEWAL 91
#define SIGNALS 92

static struct fixture {
	struct loop loop;
	struct plan_policy policy;
	struct page page;
	struct workload work;
	struct signals signals;
	/* What the stand-ins answer: */
	struct plan_actions actions[STEPS];
	struct renewal_news news;
	int news_count, told, survivors;
	int64_t tend_at, role_at;
	bool signalled;
	/* What they were given: */
	struct plan_event events[STEPS];
	struct pollfd fds[LOOP_FDS + 1];
	int steps;
	int64_t until, armed;
	char calls[512];
} t;

static void
called(const char *name, int number)
{
	size_t len = strlen(t.calls);

	snprintf(t.calls + len, sizeof(t.calls) - len, "%s%s%s%.0d",
	    len > 0 ? ", " : "", name, number != 0 ? " " : "", number);
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"
struct plan
plan_new(const struct plan_policy *policy, bool front)
{
	return (struct plan){ .policy = policy, .front = front };
}

struct plan_actions
plan_step(struct plan *p, const struct plan_event *event, int64_t now)
{
	assert_true(t.steps < STEPS && now == NOW);
	t.events[t.steps] = *event;
	p->survivors++;
	return t.actions[t.steps++];
}

int
wait_check(struct wait *w)
{
	memcpy(t.fds, t.loop.fds, sizeof(t.fds));
	called("poll", w->timeout_ms);
	t.loop.fds[LOOP_RENEWAL].revents = t.news_count > 0 ? POLLIN : 0;
	t.loop.fds[w->count - 1].revents = t.signalled ? POLLIN : 0;
	return 1;
}

int
timerfd_settime(
    int fd, int flags, const struct itimerspec *spec, struct itimerspec *old)
{
	if (fd == TIMER)
		t.armed =
		    MS(1000) * spec->it_value.tv_sec + spec->it_value.tv_nsec;
	return 0;
}

void
notice_record_loss(struct loop *l)
{
	assert_int_equal(t.page.version, 0);
	called("record", 0);
}

void
notice_actions(struct loop *l)
{
	if (l->actions.todo & PLAN_SAY_LOST)
		called("say", 0);
}

void
notice_renewal(struct loop *l, enum message_event event, const char *text)
{
	assert_int_equal(event, t.news.message);
	called(text, 0);
}

void
survivors_say(struct loop *l, const struct plan_event *event)
{
	if (l->actions.todo & PLAN_SAY_SURVIVORS)
		called("survivors", event->number);
}

void
survivors_say_stopped(struct loop *l)
{
}

void
survivors_publish(struct loop *l)
{
	called("publish", 0);
}

struct renewal *
renewal_new(struct lock *lock, struct expiry *lease,
    const struct plan_policy *policy, struct renewal_report *report,
    struct failure *f)
{
	assert_true(lease == &t.page.lease && report == NULL);
	called("new", 0);
	return (struct renewal *)&t;
}

int64_t
renewal_tend(struct renewal *r, enum plan_renewal mode)
{
	assert_int_equal(mode, t.actions[0].renew);
	called("tend", 0);
	return t.tend_at;
}

void
renewal_confirm_resets(struct renewal *r)
{
	called("confirm", 0);
}

bool
renewal_is_running(const struct renewal *r)
{
	return r != NULL;
}

int
renewal_fd(const struct renewal *r)
{
	return RENEWAL;
}

bool
renewal_next(struct renewal *r, struct renewal_news *news)
{
	assert_non_null(r);
	*news = t.news;
	return t.news_count-- > 0;
}

int
script_told(int link)
{
	return t.told;
}

void
workload_begin_stop(struct workload *w, enum ending ending)
{
	w->ending = ending;
}

int
workload_signal(const struct workload *w, int signal)
{
	called("main", signal);
	return 0;
}

int
workload_signal_all(struct workload *w, int signal)
{
	called("all", signal);
	return 0;
}

void
workload_terminate(struct workload *w, int signal, int64_t kill_at)
{
	t.until = kill_at;
	called("terminate", signal);
}

int
workload_kill(struct workload *w, int64_t until)
{
	return t.survivors;
}

static void
mark_lost(struct workload *w)
{
	called("lost", 0);
}

static int64_t
prepare(struct loop *l)
{
	return t.role_at;
}

static void
receive(struct loop *l)
{
	called("receive after step", t.steps);
}

static void
act(struct loop *l, struct plan_event *reply)
{
	assert_true(reply->kind == PLAN_ON_TIME && reply->number == 0);
}
#pragma GCC diagnostic pop

static void
reset(void)
{
	static const struct workload_kind kind = { .lost = mark_lost };
	static const struct loop_role role = {
		.prepare = prepare, .receive = receive, .act = act
	};

	t = (struct fixture){ .policy.stop_signal = SIGINT,
		.work.kind = &kind,
		.signals.fd = SIGNALS,
		.tend_at = DEADLINE_NEVER,
		.role_at = DEADLINE_NEVER,
		.loop = { .role = &role,
		    .job = { .page = &t.page,
			.work = &t.work,
			.signals = &t.signals,
			.link = -1 },
		    .plan.policy = &t.policy,
		    .timer = TIMER } };
	clock_now = NOW;
}

static void
feed(void)
{
	loop_feed(&t.loop,
	    (struct plan_event){ .kind = PLAN_ON_SIGNAL, .number = SIGHUP });
}

TEST(the_front_publishes_its_plan_only_in_place_of_an_overdue_keeper)
{
	static const struct {
		const char *name;
		struct plan plan;
		bool published;
	} rows[] = {
		{ .name = "the keeper", .published = true },
		{ .name = "the front", .plan.front = true },
		{ .name = "a takeover",
		    .plan = { .front = true, .overdue = true },
		    .published = true },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		reset();
		t.loop.plan = rows[i].plan;
		feed();
		CHECK(rows[i].name, page_plan(&t.page).survivors,
		    rows[i].published);
	}
}

TEST(each_action_is_carried_out_and_messages_precede_signals)
{
	static const struct {
		unsigned todo;
		const char *calls;
	} rows[] = {
		{ .todo = 0 },
		{ .todo = PLAN_RECORD_LOSS, .calls = "record" },
		{ .todo = PLAN_SIGNAL_MAIN, .calls = "main 1" },
		{ .todo = PLAN_SIGNAL_ALL, .calls = "all 1" },
		{ .todo = PLAN_SAY_SURVIVORS, .calls = "survivors 1" },
		{ .todo = PLAN_MARK_LOST | PLAN_SAY_LOST | PLAN_TERMINATE,
		    .calls = "say, lost, terminate 2" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		reset();
		t.loop.plan.kill_at = NOW + 5;
		t.actions[0].todo = rows[i].todo;
		feed();
		check_text("an action", t.calls, rows[i].calls);
	}
	assert_int_equal(t.until, NOW + 5);
}

TEST(the_workload_follows_the_stage_of_the_plan)
{
	static const struct {
		const char *name;
		struct plan plan;
		bool ends;
	} rows[] = {
		{ .name = "syncing", .plan.stage = PLAN_SYNCING },
		{ .name = "draining",
		    .plan.stage = PLAN_DRAINING,
		    .ends = true },
		{ .name = "outlasting",
		    .plan = { .stage = PLAN_OUTLASTING, .cause = PLAN_TIMEOUT },
		    .ends = true },
		{ .name = "releasing", .plan.stage = PLAN_RELEASING },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		const struct plan *p = &rows[i].plan;
		const char *row = rows[i].name;

		reset();
		t.loop.plan = *p;
		t.loop.plan.ending = ENDING_INTERRUPTED;
		feed();
		CHECK(row, t.work.ending,
		    rows[i].ends ? ENDING_INTERRUPTED : ENDING_NONE);
		CHECK(row, t.work.record != NULL, p->cause != PLAN_NO_CAUSE);
	}
}

TEST(a_kill_is_denied_only_if_no_survivor_could_be_signalled)
{
	for (int denied = 2; denied <= 3; denied++) {
		reset();
		t.actions[0].request = PLAN_KILL;
		t.survivors = 3;
		t.work.denied = denied;
		t.work.wstatus = SIGKILL;
		feed();
		assert_int_equal(t.events[1].kind, PLAN_ON_KILLED);
		assert_int_equal(t.events[1].wstatus, SIGKILL);
		assert_int_equal(t.events[1].denied, denied == 3);
	}
}

static bool
settles_as_confirmed(void)
{
	t.actions[0].request = PLAN_SETTLE;
	feed();
	assert_int_in_range(
	    t.events[1].kind, PLAN_ON_CONFIRMED, PLAN_ON_CANCELLED);
	return t.events[1].kind == PLAN_ON_CONFIRMED;
}

TEST(an_offer_is_cancelled_only_if_nothing_can_rely_on_the_lock)
{
	int ends[2];

	for (int executing = 0; executing < 2; executing++) {
		reset();
		t.told = !executing;
		t.page.command.executing = executing == 1;
		assert_int_equal(settles_as_confirmed(), executing);
	}
	for (int told = -1; told <= 1; told++) {
		reset();
		assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
		t.loop.job.link = ends[0];
		t.told = told;
		assert_int_equal(settles_as_confirmed(), told != 0);
		assert_int_equal(send(ends[1], "x", 1, MSG_NOSIGNAL), -1);
		close(ends[0]);
		close(ends[1]);
	}
}

/* The plan wants RENEW and a step in 30 ms, and exits in step number LAST. */
static void
run(enum plan_renewal renew, int last)
{
	for (int i = 0; i < last; i++)
		t.actions[i] = (struct plan_actions){ .renew = renew,
			.wake_at = NOW + MS(30) };
	t.actions[last - 1].todo = PLAN_EXIT;
	loop_run(&t.loop);
	assert_int_equal(t.steps, last);
}

TEST(the_loop_waits_for_the_earliest_deadline)
{
	reset();
	run(PLAN_RENEW_OFF, 3);
	check_text("no renewal", t.calls, "poll 30, receive after step 2");
	assert_true(t.armed == NOW + MS(30) && !t.loop.signalled);
	assert_true(t.fds[LOOP_TIMER].fd == TIMER &&
		    t.fds[LOOP_TIMER].events == POLLIN &&
		    t.fds[LOOP_FDS].fd == SIGNALS);
	assert_true(
	    t.fds[LOOP_CHANNEL].fd == -1 && t.fds[LOOP_RENEWAL].fd == -1);
	reset();
	t.role_at = NOW + MS(20);
	t.signalled = t.loop.plan.kept = t.policy.warn_only = true;
	run(PLAN_RENEW_HOLD, 3);
	check_text("the role", t.calls,
	    "new, publish, tend, poll 20, receive after step 2");
	assert_true(t.loop.signalled && t.fds[LOOP_RENEWAL].fd == RENEWAL);
	reset();
	t.tend_at = NOW + MS(10);
	t.loop.timer = -1;
	t.loop.renewal = (struct renewal *)&t;
	t.loop.plan.kept = true;
	run(PLAN_RENEW_HOLD, 3);
	check_text("the renewal", t.calls,
	    "publish, confirm, tend, poll 10, receive after step 2");
}

TEST(news_of_the_renewal_go_to_the_plan_or_to_the_user)
{
#define WAIT "new, publish, tend, poll 30, receive after step 2"
	static const struct {
		const char *name, *calls, *why;
		enum plan_event_kind kind;
		enum plan_renewal renew;
		enum plan_keeping keeping;
		int status;
	} rows[] = {
		{ .name = "an outage",
		    .renew = PLAN_RENEW_HOLD,
		    .calls = WAIT ", news, news" },
		{ .name = "an outage after KILL",
		    .renew = PLAN_RENEW_OUTLAST,
		    .status = STATUS_UNAVAILABLE,
		    .calls = WAIT,
		    .why = "news" },
		{ .name = "the first reason stays",
		    .renew = PLAN_RENEW_OUTLAST,
		    .keeping = PLAN_DROPPED,
		    .status = STATUS_UNAVAILABLE,
		    .calls = WAIT },
		{ .name = "a loss",
		    .kind = PLAN_ON_LOSS,
		    .renew = PLAN_RENEW_HOLD,
		    .status = STATUS_UNAVAILABLE,
		    .calls = WAIT,
		    .why = "news" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		reset();
		t.loop.plan.keeping = rows[i].keeping;
		t.news_count = 2;
		t.news = (struct renewal_news){ .kind = rows[i].kind,
			.lock = PLAN_RESET,
			.message = MESSAGE_OUTAGE,
			.failure = {
			    .status = rows[i].status, .text = "news" } };
		run(rows[i].renew, rows[i].kind == PLAN_ON_TIME ? 3 : 5);
		check_text(rows[i].name, t.calls, rows[i].calls);
		check_text(rows[i].name, t.loop.why.text, rows[i].why);
		CHECK(rows[i].name, t.events[2].kind, rows[i].kind);
	}
	assert_int_equal(t.events[3].lock, PLAN_RESET);
}

RUN_TESTS()
