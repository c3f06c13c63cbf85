/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=protocol,backends limit=60 */
/*
 * lock.c and acquire.c, on a backend that follows a script in simulated time.
 * The trace has each operation as NAME@TIME+BUDGET:SKIP, and each callback.
 */
#include "lock/fixture.h"

#include "redis/topology/discovery.h"

#define HANGS (-1)

/* The answer to one operation, except LOCK_LEAVE.  The last one repeats. */
struct step {
	enum result result;
	bool last;
	int64_t takes_ms; /* HANGS: until the deadline */
	int64_t ask_ms;	  /* until it is to be asked again; 0: never */
	int64_t event_ms; /* until a notification arrives; 0: never */
	const char *why;
	int status; /* with WHY; 0: STATUS_UNAVAILABLE */
	bool disconnected, unsubscribed, unsettled;
	bool reached, nested, first_in_queue, uncertain, unreplicated;
	bool names_holder, unavailable;
	int64_t ahead;
	const char *disagreement;
};
#define STEP(r, ...) { .result = RESULT_##r, __VA_ARGS__ }
#define LAST(r, ...) { .result = RESULT_##r, .last = true, __VA_ARGS__ }

struct scene {
	const char *name;
	struct step steps[8];
	/* The caller: */
	bool nonblock, full_attempt, alone, persistent, rerun;
	bool default_ttl, renewed;
	int64_t wait_ms, retry_ms, connect_ms; /* 0: for ever, none, 5 s */
	int notices;	/* how many patience.waiting wants */
	int busy_calls; /* the last one returns BUSY_RESULT */
	enum result busy_result;
	bool outages;
	int64_t patient_ms; /* for patience.keep_waiting */
	/* Its surroundings: */
	int64_t signal_ms;
	int node_timeout_ms; /* of a cluster; a failover takes twice that */
	bool proxy, quorum;
	/* What is expected: */
	enum result result;
	const char *trace, *failure;
};

static const struct scene *scene;
static const struct step *next_step;
static struct lock_call call;
static int64_t began, step_ends;
static int notices, busy_calls, published;
static struct text trace;

/* ------------------------------------------------------------------ */
/* The backend */

static void
note(const char *what)
{
	text_format(&trace, "%s%s@%" PRId64, trace.len > 0 ? " " : "", what,
	    elapsed_ms());
}

static void
scripted_open(struct lock *l, const struct session_settings *with)
{
	l->session = session_new(with);
}

static void
scripted_close(struct lock *l)
{
	session_free(l->session);
}

static void
scripted_begin(struct lock *l, const struct lock_call *c)
{
	static const char *const names[] = { "try", "queue", "hear", "renew",
		"listen", "release", "leave" };

	note(names[c->operation]);
	text_format(&trace, "+%" PRId64 "%s%s",
	    (c->deadline - clock_now) / DEADLINE_MS, c->skip != NULL ? ":" : "",
	    c->skip != NULL ? c->skip : "");
	assert_true(trace.len < 2000);
	call = *c;
	began = clock_now;
	server.event_at = DEADLINE_NEVER;
	if (c->operation == LOCK_LEAVE)
		step_ends = l->interrupt_fd == -1 ? began : began + DEADLINE_MS;
	else if (next_step->takes_ms == HANGS)
		step_ends = c->deadline;
	else
		step_ends = deadline_after_ms(next_step->takes_ms);
}

static enum result
scripted_perform(
    struct lock *l, const struct lock_call *c, struct lock_outcome *o)
{
	const struct step *s = next_step;

	scripted_begin(l, c);
	while (clock_now < step_ends)
		if (lock_sleep(l, step_ends, false) == LOCK_SIGNALLED &&
		    clock_now < step_ends)
			return RESULT_INTERRUPTED;
	step_ends = DEADLINE_NEVER;
	o->connected = o->subscribed = true;
	if (call.operation == LOCK_LEAVE)
		return RESULT_OK;
	next_step += !s->last;
	o->connected = !s->disconnected;
	o->subscribed = !s->unsubscribed;
	o->reached = s->reached;
	o->nested = s->nested;
	o->first_in_queue = s->first_in_queue;
	o->uncertain = s->uncertain;
	o->unreplicated = s->unreplicated;
	o->disagreement = s->disagreement;
	o->ask_again = deadline_after_ms(s->ask_ms > 0 ? s->ask_ms : -1);
	if (s->names_holder)
		o->holder = (struct lock_holder){ .name = "other",
			.ahead = s->ahead,
			.unavailable = s->unavailable };
	if (s->why != NULL)
		failure_set_caused(&o->failure,
		    s->status != 0 ? s->status : STATUS_UNAVAILABLE,
		    strcmp(s->why, "closed") == 0 ? FAILURE_CLOSED
						  : FAILURE_OTHER,
		    "%s", s->why);
	if (s->result == RESULT_OK)
		l->lease_end = terms_lease_end(&l->want.terms, began);
	server.event_at = deadline_after_ms(s->event_ms > 0 ? s->event_ms : -1);
	l->session->down = s->unsettled;
	return s->result;
}

static int
scripted_watch(const struct lock *l, struct pollfd *fds, int64_t *wake_at)
{
	(void)l;
	fds[0] = (struct pollfd){ .fd = EVENT_FD, .events = POLLIN };
	*wake_at = step_ends;
	return 1;
}

static void
scripted_publish(struct lock *l)
{
	(void)l;
	published++;
}

static struct lock_backend scripted = { .size = sizeof(struct lock),
	.open = scripted_open,
	.close = scripted_close,
	.perform = scripted_perform,
	.watch = scripted_watch,
	.publish = scripted_publish };

static void
tell_node_timeout(const struct request *, struct rule *rule)
{
	static char reply[64];

	note("estimate");
	snprintf(reply, sizeof(reply), "[cluster-node-timeout '%d']",
	    scene->node_timeout_ms);
	rule->reply = reply;
}

/* If the scene has a signal, this request waits for it. */
static void
begin_diagnosis(const struct request *, struct rule *rule)
{
	note("diagnose");
	rule->reply = scene->signal_ms > 0 ? NULL : "+PONG";
}

/* ------------------------------------------------------------------ */
/* The caller */

static bool
on_waiting(void *arg, const struct lock_holder *holder)
{
	assert_ptr_equal(arg, &trace);
	assert_ptr_equal(holder, &out.holder);
	note("waiting");
	return ++notices < scene->notices;
}

static enum result
on_busy(void *arg, bool again, struct failure *f)
{
	assert_ptr_equal(arg, &trace);
	assert_ptr_equal(f, &out.failure);
	note(again ? "still-busy" : "busy");
	return ++busy_calls < scene->busy_calls ? RESULT_RETRY
						: scene->busy_result;
}

static void
on_outage(void *arg, const struct failure *f)
{
	assert_ptr_equal(arg, &trace);
	note(f != NULL ? f->text : "recovered");
}

static bool
keep_waiting(void *arg, int64_t lasted, struct failure *f)
{
	assert_ptr_equal(arg, &trace);
	assert_ptr_equal(f, &out.failure);
	return lasted < scene->patient_ms * DEADLINE_MS;
}

static void
set_up(const struct scene *s)
{
	fresh(&scripted, s->quorum ? 3 : 1);
	scene = s;
	next_step = s->steps;
	step_ends = DEADLINE_NEVER;
	notices = busy_calls = published = 0;
	scripted.can = 0;
	text_empty(&trace);
	want.rerun = s->rerun;
	want.default_ttl = s->default_ttl;
	want.renewed = s->default_ttl || s->renewed;
	open_lock();
	lock->interrupt_fd = INTERRUPT_FD;
	server.interrupt_at =
	    s->signal_ms > 0 ? AT(s->signal_ms) : DEADLINE_NEVER;
	if (s->node_timeout_ms > 0)
		locator_note_cluster(lock->session->locator);
	RULES({ .to = "CONFIG GET", .serve = tell_node_timeout },
	    { .to = "PING", .once = true, .serve = begin_diagnosis },
	    { .to = "CLIENT SETNAME",
		.closes = s->proxy,
		.reply = s->proxy ? NULL : "+OK" });
}

static void
check(const struct scene *s, enum result result)
{
	if (result != s->result || strcmp(text_string(&trace), s->trace) != 0 ||
	    (s->failure != NULL &&
		strcmp(failure_text(&out.failure), s->failure) != 0))
		fail_msg("%s: result %d, failure '%s', trace '%s'\n", s->name,
		    result, failure_text(&out.failure), text_string(&trace));
}

static void
acquire(const struct scene *s)
{
	const struct lock_patience patience = { .nonblock = s->nonblock,
		.full_attempt = s->full_attempt,
		.alone = s->alone,
		.persistent = s->persistent,
		.wait_until = s->wait_ms > 0 ? AT(s->wait_ms) : DEADLINE_NEVER,
		.connect_ns =
		    (s->connect_ms > 0 ? s->connect_ms : 5000) * DEADLINE_MS,
		.retry_until = s->retry_ms > 0 ? AT(s->retry_ms) : 0,
		.waiting = s->notices > 0 ? on_waiting : NULL,
		.busy = s->busy_calls > 0 ? on_busy : NULL,
		.outage = s->outages ? on_outage : NULL,
		.keep_waiting = s->patient_ms > 0 ? keep_waiting : NULL,
		.waiting_arg = &trace };

	set_up(s);
	check(s, lock_acquire(lock, &patience, &out));
	assert_int_equal(
	    lock->session->locator->holding, s->result == RESULT_OK);
	assert_int_equal(lock->want.terms.ttl > want.terms.ttl,
	    s->default_ttl && 2 * s->node_timeout_ms > 30000);
}

/* Define the test NAME, which plays each scene of a table. */
#define SCENES(name, play, ...)                                       \
	TEST(name)                                                    \
	{                                                             \
		static const struct scene scenes[] = { __VA_ARGS__ }; \
                                                                      \
		for (size_t i = 0; i < COUNT(scenes); i++)            \
			play(&scenes[i]);                             \
	}

/* ------------------------------------------------------------------ */
/* Acquiring */

SCENES(the_first_answer_may_end_the_call, acquire,
    { .name = "free",
	.steps = { LAST(OK) },
	.result = RESULT_OK,
	.trace = "try@0+5000" },
    { .name = "-n",
	.steps = { LAST(BUSY) },
	.nonblock = true,
	.wait_ms = 1,
	.result = RESULT_BUSY,
	.trace = "try@0+5000:busy" },
    { .name = "a rerun is no skip",
	.steps = { LAST(BUSY) },
	.nonblock = true,
	.rerun = true,
	.result = RESULT_BUSY,
	.trace = "try@0+5000" },
    { .name = "no holder, but no majority",
	.steps = { LAST(
	    BUSY, .names_holder = true, .unavailable = true, .why = "young") },
	.nonblock = true,
	.result = RESULT_FAILED,
	.trace = "try@0+5000:busy",
	.failure = "69: young" },
    { .name = "already succeeded",
	.steps = { LAST(NEEDLESS) },
	.result = RESULT_NEEDLESS,
	.trace = "try@0+5000" },
    { .name = "cancelled",
	.steps = { LAST(SENT_HOME) },
	.result = RESULT_SENT_HOME,
	.trace = "try@0+5000" },
    { .name = "refused",
	.steps = { LAST(REFUSED, .why = "denied", .status = 77) },
	.result = RESULT_FAILED,
	.trace = "try@0+5000",
	.failure = "77: denied" },
    { .name = "no descriptors",
	.steps = { LAST(BROKEN, .why = "full", .status = STATUS_OS) },
	.result = RESULT_FAILED,
	.trace = "try@0+5000",
	.failure = "71: full" })

SCENES(a_call_that_waits_only_alone_yields_to_earlier_waiters, acquire,
    { .name = "one waits already",
	.steps = { LAST(BUSY, .names_holder = true, .ahead = 1) },
	.alone = true,
	.result = RESULT_CROWDED,
	.trace = "try@0+5000:waiters" },
    { .name = "one queues just before it",
	.steps = { STEP(BUSY),
	    LAST(WAITING, .names_holder = true, .ahead = 1) },
	.alone = true,
	.result = RESULT_CROWDED,
	.trace = "try@0+5000:waiters queue@0+2000 leave@0+30:waiters" },
    { .name = "its first position counts",
	.steps = { STEP(BUSY), STEP(WAITING, .ask_ms = 10),
	    STEP(WAITING, .ask_ms = 10, .names_holder = true, .ahead = 1),
	    LAST(OK) },
	.alone = true,
	.result = RESULT_OK,
	.trace =
	    "try@0+5000:waiters queue@0+2000 queue@10+2000 queue@20+2000" },
    { .name = "other calls queue behind them",
	.steps = { STEP(BUSY, .names_holder = true, .ahead = 1),
	    STEP(WAITING, .ask_ms = 10), LAST(OK) },
	.result = RESULT_OK,
	.trace = "try@0+5000 queue@0+2000 queue@10+2000" })

SCENES(a_wait_ends_on_time_and_with_a_recent_answer, acquire,
    { .name = "a last request",
	.steps = { STEP(BUSY), LAST(WAITING) },
	.wait_ms = 3000,
	.result = RESULT_BUSY,
	.trace =
	    "try@0+3000 queue@0+2000 queue@2500+500 leave@3000+30:timeout" },
    { .name = "the answer is recent",
	.steps = { STEP(BUSY), LAST(WAITING) },
	.wait_ms = 500,
	.result = RESULT_BUSY,
	.trace = "try@0+500 queue@0+500 leave@500+30:timeout" },
    { .name = "only just too old",
	.steps = { STEP(BUSY), LAST(WAITING) },
	.wait_ms = 501,
	.result = RESULT_BUSY,
	.trace = "try@0+501 queue@0+501 queue@1+500 leave@501+30:timeout" },
    { .name = "the first attempt has all its time",
	.steps = { LAST(BUSY, .takes_ms = 100) },
	.wait_ms = 100,
	.full_attempt = true,
	.busy_calls = 1,
	.result = RESULT_BUSY,
	.trace = "try@0+5000 leave@100+30:timeout" },
    { .name = "retries prolong no wait",
	.steps = { STEP(BUSY), LAST(WAITING) },
	.wait_ms = 100,
	.retry_ms = 9000,
	.result = RESULT_BUSY,
	.trace = "try@0+5000 queue@0+100 leave@100+30:timeout" },
    { .name = "a rerun is no skip",
	.steps = { STEP(BUSY), LAST(WAITING) },
	.wait_ms = 100,
	.rerun = true,
	.result = RESULT_BUSY,
	.trace = "try@0+100 queue@0+100 leave@100+30" },
    { .name = "a silent server is not a busy lock",
	.steps = { STEP(BUSY),
	    LAST(TIMEOUT, .takes_ms = HANGS, .why = "slow") },
	.wait_ms = 100,
	.result = RESULT_FAILED,
	.failure = "69: slow",
	.trace = "try@0+100 queue@0+100 leave@100+30" },
    { .name = "unless it had too little time",
	.steps = { STEP(BUSY),
	    LAST(TIMEOUT, .takes_ms = HANGS, .why = "slow") },
	.wait_ms = 99,
	.result = RESULT_BUSY,
	.failure = "0: ",
	.trace = "try@0+99 queue@0+99 leave@99+30:timeout" },
    { .name = "a slow confirmation uses up the time",
	.steps = { STEP(BUSY), STEP(GRANTED), LAST(LOST, .takes_ms = 100) },
	.wait_ms = 100,
	.result = RESULT_BUSY,
	.trace = "try@0+100 queue@0+100 renew@0+100 leave@100+30:timeout" })

SCENES(a_waiter_asks_again_when_it_has_reason_to, acquire,
    { .name = "a connection is part of the request",
	.steps = { STEP(BUSY, .unsubscribed = true),
	    STEP(WAITING, .ask_ms = 7000, .disconnected = true), LAST(OK) },
	.result = RESULT_OK,
	.trace = "try@0+5000 queue@0+7000 queue@7000+7000" },
    { .name = "the server may move",
	.steps = { STEP(BUSY), STEP(WAITING, .takes_ms = 5), LAST(OK) },
	.node_timeout_ms = 1,
	.result = RESULT_OK,
	.trace = "try@0+5000 queue@0+2000 queue@2005+2000" },
    { .name = "a notification advances the request",
	.steps = { STEP(BUSY), STEP(WAITING, .event_ms = 50),
	    STEP(WAITING, .ask_ms = 5), LAST(OK) },
	.result = RESULT_OK,
	.trace = "try@0+5000 queue@0+2000 hear@50+0 queue@55+2000" },
    { .name = "quick disconnections back off, a later one does not",
	.steps = { STEP(BUSY), STEP(WAITING, .event_ms = 1), STEP(BROKEN),
	    STEP(WAITING, .event_ms = 999), STEP(BROKEN),
	    STEP(WAITING, .event_ms = 1000), STEP(BROKEN), LAST(OK) },
	.result = RESULT_OK,
	.trace = "try@0+5000 queue@0+2000 hear@1+0 queue@21+2000 hear@1020+0 "
		 "queue@1060+2000 hear@2060+0 queue@2080+2000" },
    { .name = "a refusal leaves the queue",
	.steps = { STEP(BUSY), LAST(FAILED, .why = "no") },
	.result = RESULT_FAILED,
	.failure = "69: no",
	.trace = "try@0+5000 queue@0+2000 leave@0+30" })

SCENES(a_grant_counts_only_once_it_is_confirmed, acquire,
    { .name = "by a notification",
	.steps = { STEP(BUSY), STEP(WAITING, .event_ms = 700), STEP(GRANTED),
	    LAST(OK) },
	.result = RESULT_OK,
	.trace = "try@0+5000 queue@0+2000 hear@700+0 renew@700+2000" },
    { .name = "at the last moment",
	.steps = { STEP(BUSY), STEP(WAITING, .event_ms = 399), STEP(GRANTED),
	    LAST(OK) },
	.wait_ms = 400,
	.result = RESULT_OK,
	.trace = "try@0+400 queue@0+400 hear@399+0 renew@399+30" },
    { .name = "refused twice",
	.steps = { STEP(GRANTED), STEP(LOST), STEP(GRANTED), STEP(LOST),
	    LAST(OK) },
	.result = RESULT_OK,
	.trace =
	    "try@0+5000 renew@0+2000 try@0+2000 renew@0+2000 try@1000+2000" },
    { .name = "refused twice, but not in a row",
	.steps = { STEP(BUSY), STEP(GRANTED), STEP(LOST),
	    STEP(WAITING, .ask_ms = 5), STEP(GRANTED), STEP(LOST), LAST(OK) },
	.result = RESULT_OK,
	.trace = "try@0+5000 queue@0+2000 renew@0+2000 queue@0+2000 "
		 "queue@5+2000 renew@5+2000 queue@5+2000" },
    { .name = "cancelled",
	.steps = { STEP(GRANTED), LAST(SENT_HOME, .why = "reset") },
	.result = RESULT_SENT_HOME,
	.failure = "69: reset",
	.trace = "try@0+5000 renew@0+2000" },
    { .name = "already succeeded",
	.steps = { STEP(GRANTED), LAST(NEEDLESS) },
	.result = RESULT_NEEDLESS,
	.trace = "try@0+5000 renew@0+2000" },
    { .name = "denied",
	.steps = { STEP(GRANTED), LAST(REFUSED) },
	.result = RESULT_FAILED,
	.trace = "try@0+5000 renew@0+2000 leave@0+30" },
    { .name = "unanswered",
	.steps = { STEP(GRANTED), LAST(TIMEOUT, .takes_ms = HANGS) },
	.wait_ms = 400,
	.result = RESULT_FAILED,
	.trace = "try@0+400 renew@0+400 leave@400+30" })

SCENES(a_signal_ends_the_call_and_leaves_the_queue, acquire,
    { .name = "in a request",
	.steps = { LAST(OK, .takes_ms = 50) },
	.signal_ms = 10,
	.result = RESULT_INTERRUPTED,
	.trace = "try@0+5000 leave@10+300" },
    { .name = "with its reply",
	.steps = { LAST(OK, .takes_ms = 10) },
	.signal_ms = 10,
	.result = RESULT_OK,
	.trace = "try@0+5000" },
    { .name = "between attempts",
	.steps = { LAST(BROKEN) },
	.signal_ms = 10,
	.result = RESULT_INTERRUPTED,
	.trace = "try@0+5000 leave@10+300" },
    { .name = "in the queue",
	.steps = { STEP(BUSY), LAST(WAITING) },
	.signal_ms = 10,
	.result = RESULT_INTERRUPTED,
	.trace = "try@0+5000 queue@0+2000 leave@10+300" },
    { .name = "in a confirmation",
	.steps = { STEP(GRANTED), LAST(OK, .takes_ms = 50) },
	.signal_ms = 10,
	.result = RESULT_INTERRUPTED,
	.trace = "try@0+5000 renew@0+2000 leave@10+300" },
    { .name = "in a longer lease's renewal",
	.steps = { STEP(OK), LAST(OK, .takes_ms = 50) },
	.default_ttl = true,
	.node_timeout_ms = 16500,
	.signal_ms = 10,
	.result = RESULT_INTERRUPTED,
	.trace = "try@0+5000 estimate@0 renew@0+2000 leave@10+300" })

/* TERM is due 24398 ms after the request. */
SCENES(a_lock_is_accepted_only_with_time_to_run_a_command, acquire,
    { .name = "just in time",
	.steps = { LAST(OK, .takes_ms = 24397) },
	.result = RESULT_OK,
	.trace = "try@0+5000" },
    { .name = "too late",
	.steps = { STEP(OK, .takes_ms = 24398), LAST(OK) },
	.result = RESULT_OK,
	.trace = "try@0+5000 leave@24398+2000 try@24419+7000" },
    { .name = "too late is not busy",
	.steps = { LAST(OK, .takes_ms = 24398) },
	.wait_ms = 24400,
	.result = RESULT_FAILED,
	.failure = "69: acquired too late: the reply took longer than the "
		   "lease allows (raise --ttl)",
	.trace = "try@0+5000 leave@24398+2000 leave@24400+30" },
    { .name = "a given ttl stays, but the key outlives a node that is cut off",
	.steps = { LAST(OK) },
	.renewed = true,
	.node_timeout_ms = 16500,
	.result = RESULT_OK,
	.trace = "try@0+5000 estimate@0 renew@0+2000" },
    { .name = "the default covers the failover",
	.steps = { LAST(OK) },
	.default_ttl = true,
	.node_timeout_ms = 1,
	.result = RESULT_OK,
	.trace = "try@0+5000 estimate@0 renew@0+2000" },
    { .name = "a single server has no failover",
	.steps = { LAST(OK) },
	.default_ttl = true,
	.result = RESULT_OK,
	.trace = "try@0+5000" },
    { .name = "the shorter lease still holds",
	.steps = { STEP(OK), LAST(BROKEN, .why = "down") },
	.default_ttl = true,
	.node_timeout_ms = 16500,
	.result = RESULT_OK,
	.failure = "0: ",
	.trace = "try@0+5000 estimate@0 renew@0+2000" },
    { .name = "lost meanwhile",
	.steps = { STEP(OK), LAST(LOST) },
	.wait_ms = 10,
	.default_ttl = true,
	.node_timeout_ms = 16500,
	.result = RESULT_FAILED,
	.failure = "69: the lock was lost before anything ran",
	.trace = "try@0+10 estimate@0 renew@0+10 leave@0+2000 leave@10+30" })

SCENES(an_unreachable_server_is_retried_within_the_budget, acquire,
    { .name = "the connect timeout",
	.steps = { LAST(BROKEN, .why = "down") },
	.outages = true,
	.result = RESULT_FAILED,
	.failure = "69: down",
	.trace = "try@0+5000 try@20+4980 try@60+4940 try@140+4860 try@300+4700 "
		 "try@620+4380 try@1260+3740 down@1260 try@2260+2740 "
		 "try@3260+1740 try@4260+740 leave@5000+30" },
    { .name = "a short attempt gives a reason if there is none",
	.steps = { STEP(BROKEN, .why = "down"), LAST(BROKEN, .why = "later") },
	.wait_ms = 50,
	.result = RESULT_FAILED,
	.failure = "69: down",
	.trace = "try@0+50 try@20+30 leave@50+30" },
    { .name = "a timeout at the end keeps the earlier reason",
	.steps = { STEP(BROKEN, .why = "down"),
	    LAST(TIMEOUT, .takes_ms = HANGS, .why = "slow") },
	.wait_ms = 2019,
	.result = RESULT_FAILED,
	.failure = "69: down",
	.trace = "try@0+2019 try@20+1999 leave@2019+30" },
    { .name = "unless it had a whole I/O timeout",
	.steps = { STEP(BROKEN, .why = "down"),
	    LAST(TIMEOUT, .takes_ms = HANGS, .why = "slow") },
	.wait_ms = 2020,
	.result = RESULT_FAILED,
	.failure = "69: slow",
	.trace = "try@0+2020 try@20+2000 leave@2020+30" },
    { .name = "an early failure replaces it",
	.steps = { STEP(BROKEN, .why = "down"), STEP(BROKEN, .why = "later"),
	    LAST(BROKEN) },
	.wait_ms = 120,
	.result = RESULT_FAILED,
	.failure = "69: later",
	.trace = "try@0+120 try@20+100 try@60+60 leave@120+30" },
    { .name = "retries beyond the connect timeout",
	.steps = { LAST(TIMEOUT, .takes_ms = HANGS) },
	.connect_ms = 300,
	.retry_ms = 500,
	.nonblock = true,
	.result = RESULT_FAILED,
	.trace = "try@0+300:busy try@320+180:busy leave@500+30" },
    { .name = "a persistent call",
	.steps = { LAST(TIMEOUT, .takes_ms = HANGS) },
	.connect_ms = 300,
	.wait_ms = 700,
	.nonblock = true,
	.persistent = true,
	.result = RESULT_FAILED,
	.trace =
	    "try@0+300:busy try@320+300:busy try@660+40:busy leave@700+30" },
    { .name = "the caller gives up",
	.steps = { STEP(BUSY, .takes_ms = 500), STEP(WAITING, .ask_ms = 500),
	    LAST(BROKEN, .takes_ms = 5) },
	.patient_ms = 70,
	.result = RESULT_FAILED,
	.trace = "try@0+5000 queue@500+2000 queue@1000+2000 queue@1025+2000 "
		 "leave@1070+30" })

SCENES(an_outage_is_reported_after_a_second_and_so_is_its_end, acquire,
    { .name = "too short",
	.steps = { STEP(TIMEOUT, .takes_ms = 999, .why = "slow"), LAST(OK) },
	.outages = true,
	.result = RESULT_OK,
	.trace = "try@0+5000 try@1019+3981" },
    { .name = "long enough",
	.steps = { STEP(TIMEOUT, .takes_ms = 1000, .why = "slow"), LAST(OK) },
	.outages = true,
	.result = RESULT_OK,
	.trace = "try@0+5000 slow@1000 try@1020+3980 recovered@1020" },
    { .name = "a refusal is no recovery",
	.steps = { STEP(TIMEOUT, .takes_ms = 1000, .why = "slow"),
	    LAST(FAILED) },
	.outages = true,
	.result = RESULT_FAILED,
	.trace = "try@0+5000 slow@1000 try@1020+3980" },
    { .name = "nor is a signal",
	.steps = { LAST(TIMEOUT, .takes_ms = 1000, .why = "slow") },
	.outages = true,
	.signal_ms = 1500,
	.result = RESULT_INTERRUPTED,
	.trace = "try@0+5000 slow@1000 try@1020+3980 leave@1500+300" })

#define PROXY                                                                 \
	"69: 's1' refuses CLIENT SETNAME: it closes the connection (no mode " \
	"works through such a proxy: connect to the server itself)"

SCENES(a_proxy_is_tested_after_two_closed_connections_in_a_row, acquire,
    { .name = "it refuses",
	.steps = { LAST(BROKEN, .why = "closed") },
	.proxy = true,
	.wait_ms = 90,
	.result = RESULT_FAILED,
	.failure = PROXY,
	.trace = "try@0+90 try@20+70 diagnose@20" },
    { .name = "it does not",
	.steps = { LAST(BROKEN, .why = "closed", .reached = true) },
	.wait_ms = 90,
	.result = RESULT_FAILED,
	.trace = "try@0+90 try@20+70 diagnose@20 try@60+30 leave@90+30" },
    { .name = "a signal ends the test",
	.steps = { LAST(BROKEN, .why = "closed") },
	.signal_ms = 21,
	.result = RESULT_INTERRUPTED,
	.trace = "try@0+5000 try@20+4980 diagnose@20 leave@21+300" },
    { .name = "not in a row",
	.steps = { STEP(BROKEN, .why = "closed"), STEP(BROKEN),
	    LAST(BROKEN, .why = "closed") },
	.proxy = true,
	.wait_ms = 90,
	.result = RESULT_FAILED,
	.trace = "try@0+90 try@20+70 try@60+30 leave@90+30" },
    { .name = "other servers answer",
	.steps = { LAST(BROKEN, .why = "closed", .reached = true) },
	.proxy = true,
	.quorum = true,
	.wait_ms = 50,
	.result = RESULT_FAILED,
	.trace = "try@0+50 try@20+30 leave@50+30" },
    { .name = "none of them does",
	.steps = { LAST(BROKEN, .why = "closed") },
	.proxy = true,
	.quorum = true,
	.wait_ms = 50,
	.result = RESULT_FAILED,
	.trace = "try@0+50 try@20+30 diagnose@20" })

SCENES(the_caller_is_consulted_while_it_waits, acquire,
    { .name = "each second, while it wants that",
	.steps = { STEP(BUSY), STEP(WAITING, .ask_ms = 5000), LAST(OK) },
	.notices = 2,
	.result = RESULT_OK,
	.trace = "try@0+5000 queue@0+2000 waiting@1000 waiting@2000 "
		 "queue@5000+2000" },
    { .name = "before it queues",
	.steps = { LAST(BUSY) },
	.busy_calls = 1,
	.busy_result = RESULT_FAILED,
	.result = RESULT_FAILED,
	.trace = "try@0+5000 busy@0" },
    { .name = "a signal there",
	.steps = { LAST(BUSY) },
	.busy_calls = 1,
	.busy_result = RESULT_INTERRUPTED,
	.result = RESULT_INTERRUPTED,
	.trace = "try@0+5000 busy@0 leave@0+300" },
    { .name = "at growing intervals",
	.steps = { STEP(BUSY), LAST(WAITING) },
	.busy_calls = 3,
	.busy_result = RESULT_SENT_HOME,
	.result = RESULT_SENT_HOME,
	.trace = "try@0+5000 busy@0 queue@0+2000 queue@100+2000 still-busy@100 "
		 "queue@210+2000 still-busy@210 leave@210+30:cancelled" },
    { .name = "of a second at most",
	.steps = { STEP(BUSY, .takes_ms = 20000), LAST(WAITING) },
	.busy_calls = 2,
	.busy_result = RESULT_FAILED,
	.result = RESULT_FAILED,
	.trace = "try@0+5000 busy@20000 queue@20000+2000 queue@21000+2000 "
		 "still-busy@21000 leave@21000+30" },
    { .name = "not after each answer, nor before it has a position",
	.steps = { STEP(BUSY), STEP(WAITING, .takes_ms = 100),
	    STEP(WAITING, .ask_ms = 5), STEP(WAITING, .ask_ms = 5), LAST(OK) },
	.busy_calls = 9,
	.result = RESULT_OK,
	.trace = "try@0+5000 busy@0 queue@0+2000 queue@100+2000 still-busy@100 "
		 "queue@105+2000 queue@110+2000" })

TEST(the_outcome_is_the_sum_of_all_answers)
{
	static const struct scene waits = { .name = "waits",
		.steps = { STEP(BUSY, .reached = true, .disagreement = "zone"),
		    STEP(WAITING, .names_holder = true, .ahead = 3,
			.event_ms = 5),
		    STEP(WAITING, .first_in_queue = true, .ask_ms = 1),
		    LAST(FAILED, .nested = true) },
		.result = RESULT_FAILED,
		.trace = "try@0+5000 queue@0+2000 hear@5+0 queue@6+2000 "
			 "leave@6+30" };
	static const struct scene at_once = {
		.name = "at once", .steps = { LAST(OK) }, .trace = "try@0+5000"
	};
	static const struct scene refused = { .name = "refused",
		.steps = { LAST(REFUSED) },
		.result = RESULT_FAILED,
		.trace = "try@0+5000" };
	static const struct scene interrupted = { .name = "interrupted",
		.steps = { LAST(INTERRUPTED) },
		.result = RESULT_INTERRUPTED,
		.trace = "try@0+5000 leave@0+300" };

	acquire(&waits);
	assert_true(out.reached && out.nested && out.answered && out.retried);
	assert_string_equal(out.disagreement, "zone");
	assert_string_equal(out.holder.name, "other");
	assert_int_equal(out.holder.ahead, 0);
	acquire(&at_once);
	assert_true(out.answered);
	assert_false(out.reached || out.nested || out.retried);
	assert_string_equal(out.holder.name, "job");
	acquire(&refused);
	assert_false(out.answered);
	acquire(&interrupted);
	assert_false(out.answered);
}

TEST(a_lock_that_came_too_late_is_sought_under_a_new_token)
{
	static const struct scene late = { .name = "late",
		.steps = { STEP(OK, .takes_ms = 30000), LAST(OK) } };
	const struct lock_patience patience = { .wait_until = DEADLINE_NEVER };

	set_up(&late);
	assert_string_equal(number_tokens(lock->token), "#1");
	assert_int_equal(lock_acquire(lock, &patience, &out), RESULT_OK);
	assert_string_equal(number_tokens(lock->token), "#2");
}

/* ------------------------------------------------------------------ */
/* Holding and releasing */

static void
release(const struct scene *s)
{
	const struct lock_run ended = { .status = 3 };

	set_up(s);
	check(s, lock_release(lock, &ended, AT(s->wait_ms), &out));
	assert_ptr_equal(call.run, &ended);
}

SCENES(a_release_is_retried_until_its_deadline, release,
    { .name = "at once",
	.steps = { LAST(OK) },
	.wait_ms = 9000,
	.result = RESULT_OK,
	.trace = "release@0+2000" },
    { .name = "refused",
	.steps = { LAST(REFUSED) },
	.wait_ms = 9000,
	.result = RESULT_FAILED,
	.trace = "release@0+2000" },
    { .name = "no time for the next attempt",
	.steps = { LAST(BROKEN) },
	.wait_ms = 60,
	.result = RESULT_RETRY,
	.trace = "release@0+60 release@20+40" },
    { .name = "just enough",
	.steps = { LAST(BROKEN) },
	.wait_ms = 61,
	.result = RESULT_RETRY,
	.trace = "release@0+61 release@20+41 release@60+1" },
    { .name = "slow attempts",
	.steps = { LAST(TIMEOUT, .takes_ms = HANGS) },
	.wait_ms = 4050,
	.result = RESULT_RETRY,
	.trace = "release@0+2000 release@2020+2000" },
    { .name = "an unsettled server",
	.steps = { LAST(BROKEN, .unsettled = true) },
	.wait_ms = 250,
	.result = RESULT_RETRY,
	.trace = "release@0+250 release@20+230 release@60+190 release@135+115 "
		 "release@210+40" },
    { .name = "a signal",
	.steps = { LAST(BROKEN) },
	.wait_ms = 9000,
	.signal_ms = 10,
	.result = RESULT_RETRY,
	.trace = "release@0+2000" },
    { .name = "replicas need a whole attempt",
	.steps = { LAST(RETRY, .unreplicated = true) },
	.wait_ms = 2060,
	.result = RESULT_RETRY,
	.trace = "release@0+2000 release@20+2000" },
    { .name = "lost",
	.steps = { STEP(BROKEN), LAST(LOST) },
	.wait_ms = 9000,
	.result = RESULT_LOST,
	.trace = "release@0+2000 release@20+2000" },
    { .name = "perhaps released by an earlier attempt",
	.steps = { STEP(BROKEN, .uncertain = true), STEP(BROKEN), LAST(LOST) },
	.wait_ms = 9000,
	.result = RESULT_OK,
	.trace = "release@0+2000 release@20+2000 release@60+2000" })

TEST(a_second_release_is_a_loss_only_if_the_backend_remembers_releases)
{
	static const struct scene gone = { .name = "gone",
		.steps = { LAST(LOST) } };

	set_up(&gone);
	assert_int_equal(
	    lock_release_again(lock, NULL, AT(100), &out), RESULT_OK);
	assert_string_equal(out.warning,
	    "it was gone at the second attempt, so it may have been lost");
	scripted.can = LOCK_HAS_MEMORY;
	assert_int_equal(
	    lock_release_again(lock, NULL, AT(100), &out), RESULT_LOST);
	assert_null(out.warning);
}

TEST(an_abandoned_lock_abandons_its_server_and_its_sentinels)
{
	fresh(&scripted, 1);
	assert_int_equal(
	    url_parse("redis+sentinel://127.0.0.1:2/m", urls, NULL), 0);
	settings.finder = &discovery;
	ON("SENTINEL", "[ip 127.0.0.1 port '1']");
	open_lock();
	lock->interrupt_fd = INTERRUPT_FD;
	servers_connect(lock->session);
	assert_int_equal(server_connections(ANY_SERVER), 2);
	lock_abandon(lock);
	assert_int_equal(server_connections(ANY_SERVER), 0);
	assert_int_equal(lock->interrupt_fd, -1);
	url_free(urls);
}

TEST(the_same_survivors_are_published_once)
{
	set_up(&(const struct scene){ .name = "survivors" });
	lock_name_survivors(
	    lock, &(struct lock_survivors){ .names = "7 (sleep)" });
	lock_name_survivors(
	    lock, &(struct lock_survivors){ .names = "7 (sleep)" });
	assert_int_equal(published, 1);
}

TEST(a_sleep_reports_what_ended_it)
{
	static const struct scene s = { .name = "sleep", .signal_ms = 50 };

	set_up(&s);
	step_ends = AT(10);
	assert_int_equal(lock_sleep(lock, AT(10), true), LOCK_SLEPT);
	step_ends = AT(19);
	assert_int_equal(lock_sleep(lock, AT(20), true), LOCK_READABLE);
	assert_int_equal(elapsed_ms(), 19);
	server.event_at = AT(25);
	assert_int_equal(lock_sleep(lock, AT(30), false), LOCK_SLEPT);
	step_ends = DEADLINE_NEVER;
	assert_int_equal(lock_sleep(lock, AT(40), true), LOCK_READABLE);
	assert_int_equal(elapsed_ms(), 30);
	assert_int_equal(lock_sleep(lock, AT(60), false), LOCK_SIGNALLED);
}

TEST(polls_are_spread_by_a_quarter_around_their_interval)
{
	static const struct {
		int64_t poll_ms, least, most;
	} rows[] = {
		{ .poll_ms = -1, .least = 75, .most = 125 },
		{ .poll_ms = 0, .least = 0, .most = 0 },
		{ .poll_ms = 400, .least = 300, .most = 500 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct lock l = { .want.poll_ms = rows[i].poll_ms };
		int64_t least = INT64_MAX, most = -1;

		for (clock_now = 0; clock_now < 1000; clock_now++) {
			int64_t ms = lock_poll_ms(&l, 100);

			least = ms < least ? ms : least;
			most = ms > most ? ms : most;
		}
		assert_int_equal(least, rows[i].least);
		assert_int_equal(most, rows[i].most);
	}
}

/* ------------------------------------------------------------------ */
/* Ancestors, and no lock */

TEST(a_token_that_others_may_choose_is_marked_with_its_lock)
{
	const struct lock_backend any = { .can = LOCK_HAS_ANY_TOKEN };
	struct lock l = { .backend = &any, .want.name = "a", .token = "bc" };
	char mark[LOCK_MARK], other[LOCK_MARK];

	assert_string_equal(lock_mark(&l, mark), "bc");
	l.want.token = "bc";
	l.backend = &lock_none;
	assert_string_equal(lock_mark(&l, mark), "bc");
	l.backend = &any;
	assert_ptr_equal(lock_mark(&l, mark), mark);
	assert_int_equal(strspn(mark, "0123456789abcdef"), 16);

	l.want.chain = mark;
	assert_true(lock_is_ancestor(&l, "bc"));
	assert_false(lock_is_ancestor(&l, "bd"));
	l.want.name = "b";
	assert_false(lock_is_ancestor(&l, "bc"));
	l.want.name = "ab";
	assert_false(lock_is_ancestor(&l, "c"));
	l.want.chain = "x,c";
	assert_true(lock_is_ancestor(&l, "c"));

	l = (struct lock){ .backend = &any, .want.name = "a", .token = "b,c" };
	assert_ptr_equal(lock_mark(&l, other), other);
}

TEST(a_deadlock_names_the_holder_and_a_further_lock)
{
	const struct lock l = { .want.name = "job" };
	struct lock_outcome o = { .holder.name = l.want.name };

	assert_int_equal(lock_refuse_ancestor(&l, &o), RESULT_FAILED);
	assert_true(o.nested);
	assert_failure(&o.failure, "64: held by the command that runs this "
				   "one: it would wait for itself");
	o.holder = (struct lock_holder){ .name = "db",
		.known = true,
		.owner = { .user = "ann", .host = "web1", .pid = "42" } };
	assert_int_equal(lock_refuse_ancestor(&l, &o), RESULT_FAILED);
	assert_failure(&o.failure,
	    "64: 'db' is held by ann@web1 pid 42, which runs this command: it "
	    "would wait for itself");
}

TEST(no_lock_is_always_held_and_never_expires)
{
	const struct lock_patience patience = { .wait_until = DEADLINE_NEVER };
	struct pollfd fds[LOCK_WATCH_MAX];
	int64_t wake_at = 0;

	fresh(&lock_none, 1);
	want.default_ttl = true;
	open_lock();
	assert_int_equal(lock->interrupt_fd, -1);
	assert_int_equal(lock_acquire(lock, &patience, &out), RESULT_OK);
	assert_run(LOCK_RENEW, RESULT_OK);
	assert_true(out.connected && out.subscribed && !out.unsettled);
	assert_int_equal(lock->lease_end, DEADLINE_NEVER);
	assert_int_equal(lock_watch(lock, fds, &wake_at), 0);
	assert_int_equal(wake_at, DEADLINE_NEVER);
	assert_false(lock_may_move(lock));
}

RUN_TESTS(.after_each = close_fixture)
