/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor plain-only limit=60 */
/*
 * The front and the keeper as roles of the loop: what they wait for, and which
 * events they make of it.  The test is the loop and the other process.
 */
#include "run/supervise/loop.h"

#include <sys/socket.h>

#include "cmocka/clock.h"
#include "lock/backend.h"
#include "run/neighbours.h"
#include "run/session.h"
#include "run/supervise/front.h"
#include "run/supervise/keeper.h"
#include "run/supervise/printer.h"
#include "run/transcript.h"

#define NOW MS(100000)
#define WARM (NOW + PLAN_WARM_UP)
#define SCRIPT .locked = true, .losable = true
#define COMMAND .foreground = true, SCRIPT
#define EVENTS 91

static struct fixture {
	struct plan_policy policy;
	struct page page;
	struct lock lock;
	struct workload work;
	struct workload_kind kind;
	struct tree known;
	struct command command;
	struct loop_job job;
	struct loop *loop;
	struct plan_event event; /* the last one */
	int channel[2];		 /* the role's end, and the test's */
	bool ends;		 /* the job, when it is reaped */
	void (*front_test)(void);
} t;
static jmp_buf in_test;

void
loop_feed(struct loop *, struct plan_event event)
{
	static const char *const names[PLAN_EVENT_KINDS] = {
		[PLAN_ON_NOT_STARTED] = "NOT_STARTED",
		[PLAN_ON_CONFIRMED] = "CONFIRMED",
		[PLAN_ON_CANCELLED] = "CANCELLED",
		[PLAN_ON_SIGNAL] = "SIGNAL",
		[PLAN_ON_LOSS] = "LOSS",
		[PLAN_ON_SHUTDOWN] = "SHUTDOWN",
		[PLAN_ON_FRONT_GONE] = "FRONT_GONE",
		[PLAN_ON_KEEPER_EXITING] = "KEEPER_EXITING",
	};

	t.event = event;
	if (names[event.kind] != NULL)
		called("%s", names[event.kind]);
}

/* A keeper would exit after its loop, but its state lasts. */
void
loop_run(struct loop *l)
{
	t.loop = l;
	if (!l->plan.front)
		longjmp(in_test, 1);
	close(l->channel);
	l->channel = t.channel[0];
	t.front_test();
}

static void
check_calls(const char *row, const char *expected)
{
	check_text(row, calls, expected);
	calls[0] = '\0';
}

static void
reap(struct workload *w)
{
	w->ended |= t.ends;
}

static void
log_event(void *, enum message_event event, const char *text)
{
	transcript_add(event, text);
}

static void
prepare(struct plan_policy policy)
{
	for (int i = 0; i < 2 && t.channel[i] > 0; i++)
		close(t.channel[i]);
	memset(&t, 0, sizeof(t));
	given = (struct given){ .told = -1 };
	calls[0] = '\0';
	clock_now = NOW;
	t.policy = policy;
	t.page.lease.end = NOW + MS(20000);
	t.page.plans[0] = plan_new(&t.policy, false);
	t.lock = (struct lock){ .backend = &lock_none, .want.name = "job" };
	t.kind = (struct workload_kind){
		.noun = "job", .adopted = policy.foreground, .reap = reap
	};
	t.work = (struct workload){ .kind = &t.kind,
		.known = &t.known,
		.event_fd = EVENTS,
		.reap_at = DEADLINE_NEVER };
	t.job = (struct loop_job){ .page = &t.page,
		.lock = &t.lock,
		.work = &t.work,
		.command = &t.command,
		.link = -1,
		.script_stderr = -1,
		.log = log_event };
	assert_int_equal(
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, t.channel),
	    0);
}

static void
start_keeper(void)
{
	sigset_t mask;

	sigprocmask(SIG_BLOCK, NULL, &mask);
	if (setjmp(in_test) == 0)
		keeper_main(&t.job, t.channel[0]);
	sigprocmask(SIG_SETMASK, &mask, NULL);
	close(t.loop->timer);
}

static struct plan *
keeper_in(enum plan_stage stage, struct plan_policy policy)
{
	prepare(policy);
	start_keeper();
	calls[0] = '\0';
	t.loop->plan.stage = stage;
	return &t.loop->plan;
}

static const struct plan_policy command = { COMMAND }, script = { SCRIPT };

/* The descriptor at PLACE has these EVENTS. */
static void
receive(enum loop_fd place, short events)
{
	memset(t.loop->fds, 0, sizeof(t.loop->fds));
	t.loop->fds[place].revents = events;
	t.loop->signalled = given.signal.number != 0;
	t.loop->role->receive(t.loop);
}

static struct plan_event
act(unsigned todo, enum plan_request request)
{
	struct plan_event reply = { .kind = PLAN_ON_TIME };

	t.loop->actions =
	    (struct plan_actions){ .todo = todo, .request = request };
	t.loop->role->act(t.loop, &reply);
	return reply;
}

TEST(a_keeper_adopts_a_script_only_in_time_unless_it_is_a_replacement)
{
	for (int replaces = 0; replaces < 2; replaces++) {
		prepare(script);
		t.page.lease.end = NOW;
		t.page.plans[0].stage =
		    replaces == 1 ? PLAN_RUNNING : PLAN_STARTING;
		start_keeper();
		check_calls(
		    "late", replaces == 1 ? "renewal" : "renewal, NOT_STARTED");
		assert_int_equal(
		    t.event.number, replaces == 1 ? 0 : STATUS_UNAVAILABLE);
		assert_int_equal(t.known.spared[1], getpid());
	}
	assert_int_equal(t.event.began, NOW);
}

static bool
say(enum message_event event)
{
	struct page_message m = { 0 };
	bool said = t.loop->role->say(t.loop, event, "text");

	if (recv(t.channel[1], &m, sizeof(m), 0) > 0)
		called("sent %s", m.event == (char)event ? m.text : "another");
	return said;
}

TEST(a_message_goes_to_the_front_or_to_the_log_of_a_container)
{
	message_divert(transcript_take, NULL);
	keeper_in(PLAN_LINGERING, command)->returns_early = true;
	assert_false(say(MESSAGE_LOST));
	keeper_in(PLAN_LINGERING, script)->returns_early = true;
	t.work.observer.process.pid = 1;
	assert_true(say(MESSAGE_OUTAGE));
	t.loop->plan.lock = PLAN_LOST;
	assert_true(say(MESSAGE_STOPPED));
	check_calls("process 1", "sent text, sent text");
	assert_int_equal(t.page.sent, 2);
	assert_true(say(MESSAGE_LOST));
	check_calls("its loss", NULL);
	check_transcript("its loss", "lost: text");
	t.work.observer.process.pid = 2;
	shutdown(t.channel[1], SHUT_RD);
	assert_false(say(MESSAGE_LOST));
	assert_int_equal(t.page.sent, 2);
}

TEST(the_front_stops_and_continues_with_the_command)
{
	static const struct {
		const char *name, *calls;
		int change, control;
		bool ends, stopped, ended;
	} rows[] = {
		{ .name = "no change", .control = SIGTTOU },
		{ .name = "TTIN",
		    .change = SIGTTIN,
		    .control = SIGTTIN,
		    .calls = "tell TTIN" },
		{ .name = "STOP",
		    .change = SIGSTOP,
		    .control = SIGTSTP,
		    .calls = "tell TSTP" },
		{ .name = "the end",
		    .change = SIGTSTP,
		    .ends = true,
		    .calls = "tell CONT" },
		{ .name = "the end of a stopped command",
		    .ends = true,
		    .stopped = true },
		{ .name = "after the end", .ended = true, .control = SIGTTOU },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		keeper_in(PLAN_DRAINING, command);
		t.page.command.control = SIGTTOU;
		t.work.change = rows[i].change;
		t.work.stopped = rows[i].stopped;
		t.work.ended = rows[i].ended;
		t.ends = rows[i].ends;
		act(0, PLAN_REAP);
		check_calls(rows[i].name, rows[i].calls);
		CHECK(rows[i].name, t.page.command.control, rows[i].control);
		CHECK(rows[i].name, t.work.change, 0);
	}
}

TEST(each_packet_of_the_front_becomes_its_event)
{
	static const struct {
		const char *name, *calls;
		int packet;
		enum plan_stage stage;
	} rows[] = {
		{ .name = "wake", .packet = PAGE_WAKE, .stage = PLAN_RUNNING },
		{ .name = "HUP",
		    .packet = SIGHUP,
		    .stage = PLAN_RUNNING,
		    .calls = "walk 0, SIGNAL" },
		{ .name = "HUP in a stop",
		    .packet = SIGHUP,
		    .stage = PLAN_STOPPING,
		    .calls = "SIGNAL" },
		{ .name = "USR1",
		    .packet = SIGUSR1,
		    .stage = PLAN_RUNNING,
		    .calls = "SIGNAL" },
		{ .name = "CONT", .packet = SIGCONT, .stage = PLAN_RUNNING },
		{ .name = "CONT for the rest",
		    .packet = SIGCONT,
		    .stage = PLAN_DRAINING,
		    .calls = "SIGNAL" },
		{ .name = "a shutdown",
		    .packet = PAGE_SHUTDOWN,
		    .stage = PLAN_RUNNING,
		    .calls = "SHUTDOWN" },
		{ .name = "a late reset",
		    .packet = PAGE_RESET,
		    .stage = PLAN_KILLING },
		{ .name = "a reset",
		    .packet = PAGE_RESET,
		    .stage = PLAN_STOPPING,
		    .calls = "LOSS" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		keeper_in(rows[i].stage, command);
		for (int number = 0; number < NSIG; number++)
			t.page.unclaimed[number] = 1;
		send(t.channel[1], &rows[i].packet, sizeof(int), 0);
		receive(LOOP_CHANNEL, POLLIN);
		check_calls(rows[i].name, rows[i].calls);
		/* The front would forward a CONT that is left unclaimed. */
		CHECK(rows[i].name, t.page.unclaimed[SIGCONT],
		    rows[i].packet != SIGCONT);
	}
	assert_int_equal(t.event.lock, PLAN_FILE_RESET);
	given.signal =
	    (struct signals_event){ .number = SIGTERM, .reset = true };
	receive(LOOP_TIMER, 0);
	receive(LOOP_TIMER, 0);
	check_calls("a reset sent to the keeper", "LOSS");
	for (int i = 0; i < 2; i++) {
		keeper_in(PLAN_RUNNING, i == 0 ? command : script);
		shutdown(t.channel[1], SHUT_WR);
		receive(LOOP_CHANNEL, POLLHUP);
		check_calls(
		    "the end", i == 0 ? "walk 0, FRONT_GONE" : "FRONT_GONE");
		assert_int_equal(t.loop->channel, -1);
	}
}

TEST(a_script_gets_the_offer_once_and_settles_it)
{
	static const char *const events[] = { NULL, "CANCELLED", "CONFIRMED" };
	struct failure f;

	for (int told = -1; told <= 1; told++) {
		keeper_in(PLAN_OFFERED, script);
		t.loop->job.link = t.channel[0];
		given.told = told;
		act(PLAN_ANNOUNCE, PLAN_NO_REQUEST);
		check_calls("the offer", "null 3");
		assert_int_equal(
		    recv(t.channel[1], &f, sizeof(f), 0) > 0, told == -1);
		receive(LOOP_LINK, POLLIN);
		check_calls("the answer", events[told + 1]);
	}
	t.loop->plan.stage = PLAN_RUNNING;
	act(PLAN_RETURN_EARLY, PLAN_NO_REQUEST);
	receive(LOOP_LINK, POLLIN);
	check_calls("after the offer", NULL);
	keeper_in(PLAN_LINGERING, command);
	act(PLAN_RETURN_EARLY, PLAN_NO_REQUEST);
	check_calls("a command's call returns early", "close, tell CHLD");
}

static const struct {
	const char *name;
	struct plan plan;
	bool command, file, advisory, ended;
	enum ending ending;
	bool pinged;
	int64_t until; /* 0: the end of the warm-up */
} waits[] = {
	{ .name = "running", .plan.stage = PLAN_RUNNING, .pinged = true },
	{ .name = "before the rest is named",
	    .plan.stage = PLAN_DRAINING,
	    .ended = true },
	{ .name = "after that",
	    .plan = { .stage = PLAN_DRAINING, .named_awaited = true },
	    .pinged = true },
	{ .name = "detached processes",
	    .plan = { .stage = PLAN_LINGERING, .kept = true } },
	{ .name = "after the call has returned",
	    .plan = { .stage = PLAN_LINGERING,
		.kept = true,
		.returns_early = true,
		.cause = PLAN_INTERRUPTED },
	    .ended = true,
	    .pinged = true },
	{ .name = "a pending reset",
	    .plan = { .stage = PLAN_STOPPING,
		.lock = PLAN_RESET_PENDING,
		.cause = PLAN_LOCK_LOSS },
	    .pinged = true },
	{ .name = "a reset",
	    .plan = { .stage = PLAN_STOPPING, .lock = PLAN_RESET },
	    .pinged = true,
	    .until = DEADLINE_NEVER },
	{ .name = "a file lock",
	    .plan.stage = PLAN_STOPPING,
	    .file = true,
	    .pinged = true,
	    .until = DEADLINE_NEVER },
	{ .name = "an advisory lease",
	    .plan.stage = PLAN_STOPPING,
	    .advisory = true,
	    .pinged = true,
	    .until = DEADLINE_NEVER },
	{ .name = "a script's orphans",
	    .plan = { .stage = PLAN_STOPPING, .cause = PLAN_TIMEOUT },
	    .ended = true,
	    .pinged = true,
	    .until = NOW + MS(20) },
	{ .name = "a command's orphans",
	    .plan = { .stage = PLAN_STOPPING, .cause = PLAN_TIMEOUT },
	    .command = true,
	    .ended = true },
	{ .name = "its work",
	    .plan = { .stage = PLAN_STOPPING, .cause = PLAN_INTERRUPTED },
	    .command = true,
	    .ended = true,
	    .ending = ENDING_INTERRUPTED,
	    .until = NOW + MS(20) },
	{ .name = "killing",
	    .plan = { .stage = PLAN_KILLING, .cause = PLAN_TIMEOUT },
	    .ended = true,
	    .until = DEADLINE_NEVER },
};

TEST(the_keeper_waits_for_what_its_stage_needs)
{
	for (size_t i = 0; i < COUNT(waits); i++) {
		const char *row = waits[i].name;
		struct plan *plan = keeper_in(PLAN_STARTING,
		    (struct plan_policy){ .foreground = waits[i].command,
			.losable = !waits[i].file,
			.advisory = waits[i].advisory });
		const struct pollfd *fds = t.loop->fds;

		*plan = waits[i].plan;
		plan->policy = &t.policy;
		t.work.ended = waits[i].ended;
		t.work.ending = waits[i].ending;
		CHECK(row, t.loop->role->prepare(t.loop),
		    waits[i].until != 0 ? waits[i].until : WARM);
		CHECK(row, fds[LOOP_PINGS].fd, waits[i].pinged ? PINGS : -1);
		CHECK(row, fds[LOOP_WORKLOAD].fd, waits[i].ended ? -1 : EVENTS);
		CHECK(row, fds[LOOP_CHANNEL].fd,
		    plan->stage < PLAN_KILLING ? t.channel[0] : -1);
	}
	receive(LOOP_PINGS, POLLIN);
	check_calls("a ping while killing", NULL);
	keeper_in(PLAN_RUNNING, script);
	given.pings_fail = true;
	receive(LOOP_PINGS, POLLIN);
	t.work.reap_at = NOW + 1;
	assert_int_equal(t.loop->role->prepare(t.loop), NOW + 1);
	assert_int_equal(t.loop->fds[LOOP_PINGS].fd, -1);
}

/* What the front has sent to the keeper. */
static void
note_packets(void)
{
	int number;

	while (recv(t.channel[1], &number, sizeof(number), 0) > 0)
		if (number > PAGE_KEY)
			called("key %s", signal_name(number - PAGE_KEY));
		else
			called("sent %s", number > 0 ? signal_name(number)
					  : number == PAGE_RESET ? "reset"
					  : number == PAGE_WAKE	 ? "wake"
								 : "shutdown");
}

static struct front_result
run_front(void (*test)(void))
{
	struct front_result result;

	t.front_test = test;
	assert_int_equal(front_run(&t.job, &result), 0);
	return result;
}

#define FROM_TERMINAL(name) \
	.signal = { .number = SIG##name, .told_to_all = true }

static void
receive_signals(void)
{
	static const struct {
		struct signals_event signal;
		int control;
		const char *calls;
	} rows[] = {
		{ .signal.number = SIGUSR1, .calls = "sent USR1" },
		{ .signal = { .number = SIGCONT, .sender = NOBODY } },
		{ FROM_TERMINAL(QUIT), .calls = "key QUIT" },
		{ FROM_TERMINAL(INT), .calls = "sent INT, key INT" },
		{ FROM_TERMINAL(INT), .calls = "key INT" },
		{ FROM_TERMINAL(TSTP), .calls = "stop TSTP, key TSTP" },
		{ FROM_TERMINAL(TSTP), .control = SIGCONT,
		    .calls = "key TSTP" },
		{ FROM_TERMINAL(TTIN), .control = SIGTTOU,
		    .calls = "stop TTOU" },
		{ .signal = { .number = SIGTERM,
		      .reset = true,
		      .sender = NOBODY },
		    .calls = "LOSS, sent reset" },
		{ .signal = { .number = SIGHUP, .shutdown = true },
		    .calls = "SHUTDOWN, sent shutdown" },
	};

	check_calls("the start", "wake, streams");
	for (size_t i = 0; i < COUNT(rows); i++) {
		given.signal = rows[i].signal;
		t.page.command.control = rows[i].control;
		receive(LOOP_TIMER, 0);
		note_packets();
		check_calls(signal_name(rows[i].signal.number), rows[i].calls);
		assert_int_equal(
		    t.page.command.control, rows[i].control != 0 ? SIGCONT : 0);
	}
	assert_int_equal(t.page.forwarded,
	    SIGNAL_BIT(SIGUSR1) | SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGTERM));
	assert_int_equal(
	    t.page.received & (SIGNAL_BIT(SIGQUIT) | SIGNAL_BIT(SIGHUP)),
	    SIGNAL_BIT(SIGQUIT));
	/* This signal has come after poll(2). */
	given.signal = rows[0].signal;
	t.page.sync = PAGE_SYNC_REQUESTED;
	t.loop->signalled = false;
	t.loop->role->receive(t.loop);
	note_packets();
	check_calls("a sync", "sent USR1, sent wake");
	assert_int_equal(t.page.sync, PAGE_SYNC_DONE);
}

TEST(the_front_forwards_what_the_command_has_not_got)
{
	prepare(command);
	given.early = SIGNAL_BIT(SIGINT);
	run_front(receive_signals);
}

static int
note_start(void *, struct failure *)
{
	called("started");
	return 0;
}

static void
send_message(const char *text)
{
	char packet[8] = { MESSAGE_WARNING };

	snprintf(packet + 1, sizeof(packet) - 1, "%s", text);
	send(t.channel[1], packet, 1 + strlen(text), 0);
}

static void
attend_flock(void)
{
	const struct pollfd *fds = t.loop->fds;

	check_calls("the start", "streams");
	given.signal.number = SIGUSR1;
	send_message("first");
	send_message("2nd");
	receive(LOOP_CHANNEL, POLLIN);
	note_packets();
	check_calls("nothing has run", NULL);
	printer_finish();
	check_transcript("messages", "warning: first\nwarning: 2nd");
	assert_int_equal(t.page.printed, 2);
	t.page.plans[0].ran = true;
	receive(LOOP_CHANNEL, POLLIN);
	receive(LOOP_CHANNEL, POLLIN | POLLHUP);
	check_calls("it runs", "started, KEEPER_EXITING");
	t.loop->role->prepare(t.loop);
	assert_true(fds[LOOP_LINK].fd == EVENTS);
	receive(LOOP_LINK, POLLHUP);
	printer_finish();
	check_calls("flock has ended", "null 3");
	t.loop->plan.stage = PLAN_REAPING;
	t.loop->role->prepare(t.loop);
	assert_true(fds[LOOP_LINK].fd == -1 && fds[LOOP_CHANNEL].fd == -1);
	send_message("last");
}

TEST(the_front_prints_the_messages_of_the_keeper)
{
	prepare(script);
	t.job.link = EVENTS;
	t.job.attended = true;
	t.job.started = note_start;
	run_front(attend_flock);
	check_transcript("at the end", "warning: last");
}

static void
time_out(void)
{
	t.loop->plan.ran = true;
	t.loop->plan.cause = PLAN_TIMEOUT;
	t.page.lease.extended = 4;
}

TEST(the_front_reports_a_timeout_that_the_keeper_could_not)
{
	for (int said = 0; said < 2; said++) {
		prepare(
		    (struct plan_policy){ COMMAND, .max_runtime = MS(2000) });
		t.page.said = said == 1;
		assert_int_equal(run_front(time_out).renewals, 4);
		check_transcript("a timeout",
		    said == 1 ? NULL : "error: the command ran longer than 2s");
	}
}

TEST(a_process_of_another_user_is_reported_once_if_a_loss_would_stop_it)
{
	struct page_message m;

	/* Case 0 is last, because a keeper that has warned stays silent. */
	for (int i = 4; i >= 0; i--) {
		keeper_in(PLAN_RUNNING, command);
		t.work.denied = i != 1;
		t.policy.warn_only = i == 2;
		t.policy.advisory = i == 3;
		t.policy.losable = i != 4;
		clock_now = WARM;
		receive(LOOP_TIMER, POLLIN);
		receive(LOOP_TIMER, POLLIN);
		assert_int_equal(t.page.sent, i == 0);
		if (i != 0)
			continue;
		assert_true(recv(t.channel[1], &m, sizeof(m), 0) > 0);
		assert_int_equal(m.event, MESSAGE_WARNING);
		assert_string_equal(m.text,
		    "a process of the job belongs to another user and cannot "
		    "be killed, so it would run on if the lease were lost; put "
		    "sudo before netflock, provided that /etc/netflock.conf "
		    "has the URL and, for the flock link, that sudo's PATH "
		    "finds the link");
	}
}

RUN_TESTS()
