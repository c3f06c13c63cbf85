/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=backends limit=60 */
/* portalocker's kind of lock, beside other subscribers of a simulated server.
 */
#include "lock/portalocker/portalocker.h"
#include "redis/topology/discovery.h"

#include "lock/fixture.h"

#define HEX "0123456789abcdef0123456789abcdef"
#define LOOK "portalocker_look"
#define ENTERS "SUBSCRIBE SUBSCRIBE " LOOK
#define SETTLE_MS 20 /* from the subscription to the look that confirms it */

/* What other subscribers answer.  Our own token is "m". */
#define SAYS(id, mode, rest)                                                  \
	"{\"holder_id\":\"" id "\",\"mode\":\"" mode "\",\"protocol\":1" rest \
	"}"
#define BOB ",\"user\":\"bob\",\"held\":7,\"lease\":8,\"ttl\":9"
#define HOLDER SAYS("z", "exclusive", BOB)
#define READER SAYS("z", "shared", "")
#define PENDING SAYS("z", "pending", "")
#define CLAIMS(id) SAYS(id, "exclusive", ",\"elected\":true,\"claims\":true")
#define MUTE ""

#define PING(channel, rest)                                                   \
	"{\"message\":\"ping\",\"response_channel\":\"job-" channel "\"" rest \
	"}"
#define ORDER(message, id)                                              \
	"{\"message\":\"" message "\",\"response_channel\":\"job-op\"," \
	"\"number\":1,\"holder_id\":\"" id "\",\"by\":\" by bob\"}"

extern const struct lock_backend lock_portalocker;

static struct {
	const char *answers[3];
	int64_t from_ms;  /* before that they are not subscribed */
	int delay_ms;	  /* of their answers */
	bool drops_pings; /* ours do not reach our own subscriptions */
	bool pings;	  /* somebody sends one along with each of ours */
} peers;

/* What the script does, and how the other subscribers react to its ping. */
static void
look(const struct request *request, struct rule *rule)
{
	enum { CHANNEL = 3, TEXT, PRIVATE_CHANNEL, OWN_COUNT };
	const char *channel = reply_text(reply_at(request->words, CHANNEL));
	const char *text = reply_text(reply_at(request->words, TEXT));
	static char count[16];
	struct portalocker_ping ping;
	int n = 0;

	rule->reply = "-1";
	if (server_subscribers(channel) <
	    reply_number(reply_at(request->words, OWN_COUNT)))
		return;
	for (; clock_now >= AT(peers.from_ms) && peers.answers[n] != NULL; n++)
		if (portalocker_read_ping(text, channel, &ping) &&
		    peers.answers[n][0] != '\0')
			server_publish(
			    ping.response, peers.answers[n], peers.delay_ms);
	if (text[0] != '\0' && !peers.drops_pings)
		server_publish(channel, text, 0);
	if (peers.pings)
		server_publish(channel, PING("x", ""), 0);
	snprintf(count, sizeof(count), "%d", n + server_subscribers(channel));
	rule->reply = count;
}

static void
set_up(const char *peer)
{
	fresh(&lock_portalocker, 1);
	memset(&peers, 0, sizeof(peers));
	peers.answers[0] = peer;
	ON(LOOK, .serve = look);
	want.token = "m";
}

static struct portalocker *
ours(void)
{
	return (struct portalocker *)lock;
}

/* The server's end of our Nth open subscription to CHANNEL, from 0 on. */
static struct link *
subscription(const char *channel, int n)
{
	struct link *link = server.links;

	assert_true(server_subscribers(channel) > n);
	while (!server_is_subscriber(link, channel) || n-- > 0)
		link++;
	return link;
}

/* LINK now leads to a former master, which the channel "old" stands for. */
static void
strand(struct link *link)
{
	text_empty(&link->channels);
	text_put(&link->channels, " old ");
}

/* A copy of the descriptor, as a forked process has.  Only a hang-up ends it.
 */
static int
share(const struct link *link)
{
	return dup(link->client_fd);
}

/* The lock believes that its open connections have TLS. */
static void
pretend_tls(void)
{
	static struct url with_tls = { .tls = true };

	lock->settings.url = &with_tls;
}

static void
hold(void)
{
	open_lock();
	assert_run(LOCK_TRY, RESULT_OK);
	(void)commands();
}

/* ------------------------------------------------------------------ */
/* Acquiring */

TEST(a_name_is_printable_ascii_without_spaces)
{
	static const char *const unfit[] = { "a b", "a\n", "a\x7f",
		"\xc3\xa9" };

	assert_null(lock_portalocker.unfit("!a/b~"));
	for (size_t i = 0; i < COUNT(unfit); i++)
		assert_string_equal(lock_portalocker.unfit(unfit[i]),
		    "names must be ASCII, without spaces");
}

TEST(a_free_lock_is_taken_by_subscribing_and_looking_again)
{
	set_up(NULL);
	ON(LOOK, .serve = look, .delay_ms = 1);
	open_lock();
	assert_run(LOCK_TRY, RESULT_OK);
	assert_sent(LOOK "(job) '', SUBSCRIBE job job-#1, "
			 "SUBSCRIBE job job-#1, " LOOK
			 "(job) " PING("#2", ",\"number\":2") " job-#1 2");
	assert_int_equal(lock->lease_end, AT(1 + SETTLE_MS + LEASE_MS));
	assert_true(out.connected && out.reached && out.subscribed);
	assert_true(lock->fence == -1 && lock->session == ours()->requests);
	assert_string_equal(last("CLIENT"), "CLIENT SETNAME netflock/m/job");
	assert_int_equal(ours()->subscriptions[1]->cap, PORTALOCKER_LONGEST);
	assert_ptr_equal(ours()->subscriptions[1]->primary, lock->session);
	assert_ptr_equal(ours()->answers->primary, lock->session);
	assert_int_equal(lock->want.terms.renew, want.terms.renew);
	assert_int_equal(next_event(9000), 9000);

	assert_int_equal(lock_start_over(lock, NULL), 0);
	assert_int_equal(server_subscribers("job"), 0);
	assert_run(LOCK_TRY, RESULT_OK);
	assert_commands(LOOK " " ENTERS);

	set_up(NULL);
	want.limit = 0;
	hold();
	assert_int_equal(server_subscribers("job"), 1);

	set_up(NULL);
	urls[0].several.hosts[0] = urls[0].several.service[0] = 'x';
	settings.finder = &discovery;
	open_lock();
	assert_int_equal(lock->want.terms.renew, 1000 * DEADLINE_MS);
}

/* A peer that is "late" subscribes just after we have. */
static const struct contest {
	const char *peer;
	bool late, shared, queues;
	int64_t timeout_ms, ms;
	enum result result;
	int seats; /* that we have in the end */
} contests[] = {
	{ .peer = HOLDER, .result = RESULT_BUSY },
	{ .peer = HOLDER, .queues = true, .result = RESULT_WAITING },
	{ .peer = HOLDER, .late = true, .ms = 20, .result = RESULT_BUSY },
	{ .peer = READER, .result = RESULT_BUSY },
	{ .peer = READER, .shared = true, .ms = 20, .seats = 1 },
	{ .peer = READER,
	    .queues = true,
	    .ms = 20,
	    .seats = 2,
	    .result = RESULT_WAITING },
	{ .peer = READER,
	    .late = true,
	    .queues = true,
	    .ms = 20,
	    .seats = 2,
	    .result = RESULT_WAITING },
	{ .peer = MUTE, .ms = 1060, .result = RESULT_BUSY },
	{ .peer = MUTE, .timeout_ms = 560, .ms = 460, .result = RESULT_BUSY },
	{ .peer = MUTE, .timeout_ms = 561, .ms = 580, .result = RESULT_BUSY },
	{ .peer = MUTE, .queues = true, .ms = 100, .result = RESULT_WAITING },
	{ .peer = MUTE,
	    .late = true,
	    .queues = true,
	    .ms = 5040,
	    .result = RESULT_WAITING },
	{ .peer = PENDING, .ms = 2000, .seats = 2 },
	{ .peer = PENDING, .shared = true, .result = RESULT_BUSY },
	{ .peer = CLAIMS("z"), .result = RESULT_BUSY },
	{ .peer = CLAIMS("a"), .late = true, .ms = 20, .result = RESULT_BUSY },
	{ .peer = CLAIMS("z"),
	    .late = true,
	    .ms = 5000,
	    .result = RESULT_BUSY },
};

TEST(another_subscriber_keeps_us_out_until_it_is_known_to_yield)
{
	for (size_t i = 0; i < COUNT(contests); i++) {
		const struct contest *c = &contests[i];
		enum result result;

		set_up(c->peer);
		peers.from_ms = c->late;
		want.limit = !c->shared;
		want.terms.io =
		    (c->timeout_ms > 0 ? c->timeout_ms : 9000) * DEADLINE_MS;
		open_lock();
		result = run(c->queues ? LOCK_QUEUE : LOCK_TRY);
		if (result != c->result || elapsed_ms() != c->ms ||
		    server_subscribers("job") != c->seats ||
		    out.subscribed != (c->seats > 0) ||
		    (result == RESULT_OK && session_is_open(ours()->answers)))
			fail_msg("row %zu: result %d after %d ms, %d seats\n",
			    i, result, (int)elapsed_ms(),
			    server_subscribers("job"));
	}
}

TEST(answers_get_longer_on_a_slow_network_and_late_ones_do_not_count)
{
	set_up(MUTE);
	ON(LOOK, .serve = look, .delay_ms = 10);
	open_lock();
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_int_equal(elapsed_ms(), 20 + 100 + 2 * 10);

	/* A late answer to one ping must not stand in for one to the next. */
	set_up(READER);
	peers.from_ms = 1;
	peers.delay_ms = 130;
	want.limit = 0;
	open_lock();
	assert_run(LOCK_TRY, RESULT_BUSY);

	/* Nor must one that was sent before we subscribed. */
	set_up(READER);
	want.limit = 0;
	open_lock();
	assert_run(LOCK_TRY, RESULT_OK);
	assert_commands(
	    LOOK " SUBSCRIBE " LOOK " SUBSCRIBE " LOOK " SUBSCRIBE " LOOK);

	set_up(NULL);
	peers.drops_pings = true;
	open_lock();
	assert_run(LOCK_TRY, RESULT_RETRY);
	assert_int_equal(elapsed_ms(), IO_MS);
	assert_failure(&out.failure,
	    "69: the subscription did not receive its test message");
}

TEST(a_signal_ends_any_request_and_leaving_undoes_it)
{
	static const char *const requests[] = { LOOK "(job) ''", "SUBSCRIBE",
		LOOK "(job) {", "PUBLISH" };

	for (size_t i = 0; i < COUNT(requests); i++) {
		set_up(NULL);
		peers.pings = true;
		ON(requests[i], .interrupts = true);
		open_lock();
		lock->interrupt_fd = INTERRUPT_FD;
		assert_run(LOCK_TRY, RESULT_INTERRUPTED);
		assert_true(elapsed_ms() <= SETTLE_MS);
		lock->interrupt_fd = -1;
		assert_run(LOCK_LEAVE, RESULT_OK);
		assert_int_equal(server_subscribers("job"), 0);
	}
}

TEST(an_answer_that_has_arrived_by_the_time_of_a_signal_counts)
{
	for (int late = 0; late < 2; late++) {
		set_up(HOLDER);
		peers.delay_ms = 50 + late;
		server.interrupt_at = AT(50);
		open_lock();
		lock->interrupt_fd = INTERRUPT_FD;
		assert_run(LOCK_TRY, late ? RESULT_INTERRUPTED : RESULT_BUSY);
	}
}

TEST(a_contender_with_one_subscription_adds_the_other_before_it_asks)
{
	set_up(NULL);
	RULES({ .to = "SUBSCRIBE", .reply = SUBSCRIBED, .once = true },
	    { .to = "SUBSCRIBE", .reply = "-TRYAGAIN", .once = true });
	open_lock();
	assert_run(LOCK_TRY, RESULT_RETRY);
	assert_commands(LOOK " SUBSCRIBE SUBSCRIBE");
	assert_run(LOCK_TRY, RESULT_OK);
	assert_commands("SUBSCRIBE " LOOK);
	assert_int_equal(server_subscribers("job"), 2);
}

TEST(a_waiter_learns_of_the_holder_and_is_told_when_the_lock_is_free)
{
	set_up(HOLDER);
	open_lock();
	advance_to(1000);
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_commands(LOOK " SUBSCRIBE " LOOK);
	assert_true(out.holder.known && out.holder.state == SNAPSHOT_HELD);
	assert_true(out.holder.since_ms == 7 && out.holder.ends_ms == -1);
	assert_int_equal(out.holder.learned, AT(1000));
	assert_string_equal(out.holder.name, "job");
	assert_string_equal(out.holder.owner.user, "bob");
	assert_run(LOCK_HEAR, RESULT_WAITING);
	assert_int_in_range(out.ask_again, AT(1075), AT(1125));

	server_publish(ours()->ping.response, "free", 5);
	assert_int_equal(next_event(9000), 1005);
	assert_run(LOCK_HEAR, RESULT_WAITING);
	assert_int_equal(out.ask_again, 0);
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_commands(LOOK);
	assert_int_in_range(out.ask_again, AT(1080), AT(1130));
	peers.answers[1] = "free";
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_int_equal(out.ask_again, clock_now);

	lock->want.chain = "z";
	assert_run(LOCK_QUEUE, RESULT_FAILED);
	assert_true(out.nested && out.holder.known);
	peers.answers[0] = SAYS("z", "exclusive", "");
	assert_run(LOCK_QUEUE, RESULT_WAITING);
}

/* ------------------------------------------------------------------ */
/* Answering */

/* The answer of our last subscription to a ping. */
static struct portalocker_answer
our_answer(enum lock_operation operation)
{
	struct portalocker_answer a;

	server_publish("job", PING("x", ""), 0);
	(void)run(operation);
	portalocker_read_answer(
	    last("PUBLISH job-x ") + strlen("PUBLISH job-x "), &a);
	return a;
}

TEST(a_holder_answers_a_ping_on_each_subscription)
{
	struct portalocker_answer a;

	set_up(NULL);
	want.replace_at = AT(-5);
	hold();
	server_publish("job", "no ping", 80);
	assert_int_equal(next_event(9000), 100);
	ON("PUBLISH", .closes = true, .once = true);
	a = our_answer(LOCK_LISTEN);
	assert_commands("PUBLISH PUBLISH");
	assert_true(session_is_open(lock->session));
	assert_int_equal(out.failure.status, 0);
	assert_string_equal(a.id, "m");
	assert_string_equal(a.owner.user, "ann");
	assert_true(a.guard && a.mode == PORTALOCKER_EXCLUSIVE);
	assert_false(a.elected || a.claims || a.revoked || a.script);
	assert_true(a.held_ms == 80 && a.lease_ms == LEASE_MS - 80);
	assert_true(a.ttl_ms == 30000 && a.replace_ms == 105);

	set_up(NULL);
	want.limit = 0;
	want.handback = true;
	hold();
	a = our_answer(LOCK_RENEW);
	assert_true(!a.guard && a.mode == PORTALOCKER_SHARED);
	assert_true(a.script && a.replace_ms == -1);
}

TEST(a_writer_waits_as_pending_and_claims_the_lock_before_it_takes_it)
{
	struct portalocker_answer a;

	set_up(READER);
	open_lock();
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	server_publish("job", ORDER("reset", "m"), 0);
	a = our_answer(LOCK_HEAR);
	assert_true(a.mode == PORTALOCKER_PENDING && a.elected && !a.claims);
	assert_true(a.held_ms == SETTLE_MS && a.lease_ms == -1 && !a.revoked);
	(void)commands();
	peers.answers[0] = NULL;
	assert_run(LOCK_QUEUE, RESULT_OK);
	assert_commands(LOOK " " LOOK);

	/* It claims nothing beside a reader, whoever else is silent. */
	set_up(READER);
	open_lock();
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	peers.answers[1] = MUTE;
	server_publish("job", PING("x", ""), 500);
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_non_null(strstr(last("PUBLISH"), "\"pending\""));

	/* Another pending writer hears of the claim for two seconds. */
	set_up(READER);
	want.terms.io = 9000 * DEADLINE_MS;
	open_lock();
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	advance_to(3000);
	peers.answers[0] = PENDING;
	assert_run(LOCK_QUEUE, RESULT_OK);
	assert_int_equal(elapsed_ms(), 5000);
}

TEST(a_contender_claims_only_an_exclusive_lock)
{
	const struct lock_call call = { .operation = LOCK_TRY,
		.deadline = AT(IO_MS) };

	for (int limit = 0; limit <= 1; limit++) {
		struct portalocker_answer a;

		set_up(NULL);
		want.limit = limit;
		open_lock();
		lock->interrupt_fd = INTERRUPT_FD;
		server.interrupt_at = AT(5);
		assert_int_equal(
		    lock_do(lock, &call, &out), RESULT_INTERRUPTED);
		lock->interrupt_fd = -1;
		a = our_answer(LOCK_HEAR);
		assert_true(a.elected == limit && a.claims == limit);
		assert_int_equal(a.held_ms, 5);
		servers_close(subscription("job", 0), 0);
		assert_run(LOCK_HEAR, RESULT_RETRY);
		assert_true(server_subscribers("job") == 0 && !out.subscribed);
	}
}

/* ------------------------------------------------------------------ */
/* Holding and releasing */

TEST(a_renewal_needs_its_ping_back_and_comes_before_answers)
{
	set_up(NULL);
	hold();
	advance_to(100);
	ON(LOOK, .serve = look, .delay_ms = 10);
	assert_run(LOCK_RENEW, RESULT_OK);
	assert_int_equal(lock->lease_end, AT(100 + LEASE_MS));

	peers.drops_pings = true;
	server_publish("job", PING("x", ""), IO_MS / 2);
	server_publish("job", PING("y", ""), IO_MS / 2 + 1);
	assert_run(LOCK_RENEW, RESULT_RETRY);
	assert_commands(LOOK " " LOOK " PUBLISH PUBLISH");
	assert_int_equal(elapsed_ms(), 110 + IO_MS);
	assert_failure(&out.failure,
	    "69: the subscription did not receive its test message");
	assert_int_equal(lock->lease_end, AT(100 + LEASE_MS));

	ON(LOOK, .closes = true);
	assert_run(LOCK_RENEW, RESULT_RETRY);
	assert_true(!out.connected && out.subscribed);
	assert_failure(&out.failure, "69: " S1_CLOSED);
	servers_close(subscription("job", 1), 5000 - (int)elapsed_ms());
	assert_int_equal(next_event(9000), 5000);
	for (int i = 0; i < 2; i++) {
		assert_run(LOCK_RENEW, RESULT_LOST);
		assert_failure(
		    &out.failure, "76: the server ended the subscription");
		assert_true(out.loss == LOCK_LOSS_GONE &&
			    server_subscribers("job") == 0);
	}
}

TEST(a_holder_obeys_orders_that_name_its_token)
{
	static const struct {
		const char *order, *failure;
		bool script;
		enum lock_loss loss;
	} rows[] = {
		{ .order = ORDER("reset", "n") },
		{ .order = ORDER("ping", "m") },
		{ .order = ORDER("reset", "m"),
		    .script = true,
		    .loss = LOCK_LOSS_RESET,
		    .failure = "76: it was reset by bob" },
		{ .order = ORDER("release", "m"),
		    .loss = LOCK_LOSS_RESET,
		    .failure = "76: it was reset by bob" },
		{ .order = ORDER("release", "m"),
		    .script = true,
		    .loss = LOCK_LOSS_RELEASED,
		    .failure = "76: it was released" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		bool released = rows[i].loss == LOCK_LOSS_RELEASED;

		set_up(NULL);
		want.handback = rows[i].script;
		hold();
		(void)our_answer(LOCK_LISTEN);
		server_publish("job", rows[i].order, 0);
		assert_run(LOCK_LISTEN,
		    rows[i].failure != NULL ? RESULT_LOST : RESULT_OK);
		if (rows[i].failure == NULL)
			continue;
		assert_failure(&out.failure, rows[i].failure);
		assert_int_equal(out.loss, rows[i].loss);
		assert_int_equal(server_subscribers("job"), released ? 0 : 2);
		assert_non_null(strstr(last("PUBLISH"),
		    released ? "job-op free" : "\"revoked\":true"));
		assert_int_equal(lock_renew(lock, AT(900), true, &out),
		    released ? RESULT_LOST : RESULT_OK);
		server_push((struct rule){ .closes = true });
		assert_run(LOCK_RELEASE, RESULT_LOST);
		assert_int_equal(out.loss, rows[i].loss);
	}
}

TEST(a_release_notifies_the_longest_waiter_unless_one_must_poll)
{
	for (int python = 0; python < 2; python++) {
		set_up(NULL);
		hold();
		server_publish("job", PING("a", ",\"number\":2"), 0);
		server_publish("job", PING("b", ",\"number\":3"), 0);
		if (python)
			server_publish("job", PING("p", ""), 0);
		server_publish("job", PING("c", ",\"number\":3"), 0);
		server.hang_up_ms = 30;
		assert_run(LOCK_RELEASE, RESULT_OK);
		assert_commands(python ? LOOK : LOOK " PUBLISH");
		assert_int_equal(elapsed_ms(), SETTLE_MS + 30);
		if (!python)
			assert_string_equal(
			    last("PUBLISH"), "PUBLISH job-b free");
	}
	set_up(NULL);
	hold();
	server.hang_up_ms = FOR_EVER;
	server_publish("job", PING("x", ""), 0);
	assert_run(LOCK_LEAVE, RESULT_OK);
	assert_commands("");
	assert_int_equal(elapsed_ms(), SETTLE_MS + IO_MS);
	assert_int_equal(server_subscribers("job"), 0);
	assert_run(LOCK_RENEW, RESULT_LOST);
}

TEST(a_process_that_left_the_lock_to_another_keeps_its_subscriptions)
{
	set_up(NULL);
	hold();
	lock_abandon(lock);
	assert_true(
	    !session_is_open(lock->session) && server_subscribers("job") == 2);
	(void)our_answer(LOCK_LISTEN);
	(void)commands();
	assert_run(LOCK_RELEASE, RESULT_OK);
	assert_commands("");

	/* With TLS it cannot read them, and sees only their end. */
	set_up(NULL);
	hold();
	pretend_tls();
	(void)our_answer(LOCK_LISTEN);
	(void)commands();
	lock_abandon(lock);
	server_publish("job", PING("x", ""), 0);
	assert_run(LOCK_RENEW, RESULT_OK);
	assert_commands(LOOK);
	servers_close(subscription("job", 0), 5000 - SETTLE_MS);
	assert_int_equal(next_event(9000), 5000);
	assert_run(LOCK_LISTEN, RESULT_LOST);
}

/* ------------------------------------------------------------------ */
/* Failovers */

/* Do what the Sentinels' finder does.  The subscriptions stay behind. */
static void
fail_over(int64_t promoted_at)
{
	while (server_subscribers("job") > 0)
		strand(subscription("job", 0));
	locator_found(lock->session->locator, urls, false);
	lock->session->locator->sentinels.promoted_at = promoted_at;
}

TEST(a_holder_follows_a_new_master_if_it_is_in_time_and_alone)
{
	static const char late[] = "76: the master changed, and the "
				   "subscription could not follow in time";
	static const char taken[] = "76: another client holds it now";
	static const struct {
		int64_t promoted_at, at_ms, takes_ms;
		const char *peer, *failure;
		bool shared;
	} rows[] = {
		{ .promoted_at = AT(100), .at_ms = 2099 },
		{ .promoted_at = AT(100), .at_ms = 2100, .failure = late },
		{ .promoted_at = AT(4000), .at_ms = SETTLE_MS + 4999 },
		{ .promoted_at = AT(4000),
		    .at_ms = SETTLE_MS + 5000,
		    .failure = late },
		{ .promoted_at = 0, .at_ms = 100, .failure = late },
		{ .promoted_at = AT(0),
		    .at_ms = 100,
		    .peer = HOLDER,
		    .failure = taken },
		{ .promoted_at = AT(0),
		    .at_ms = 100,
		    .peer = READER,
		    .failure = taken },
		{ .promoted_at = AT(0),
		    .at_ms = 100,
		    .peer = READER,
		    .shared = true },
		{ .promoted_at = AT(0), .at_ms = 100, .peer = PENDING },
		{ .promoted_at = AT(0),
		    .at_ms = 1900,
		    .peer = MUTE,
		    .takes_ms = 500 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		const char *failure = rows[i].failure;
		int seats = failure != NULL ? 0 : rows[i].shared ? 1 : 2;

		set_up(NULL);
		want.limit = !rows[i].shared;
		hold();
		int copy = share(subscription("job", 0));

		fail_over(rows[i].promoted_at);
		peers.answers[0] = rows[i].peer;
		advance_to(rows[i].at_ms);
		assert_run(
		    LOCK_RENEW, failure != NULL ? RESULT_LOST : RESULT_OK);
		assert_failure(&out.failure, failure != NULL ? failure : "0: ");
		assert_int_equal(
		    elapsed_ms(), rows[i].at_ms + rows[i].takes_ms);
		assert_int_equal(server_subscribers("job"), seats);
		assert_int_equal(server_subscribers("old"), seats);
		(void)commands();
		assert_run(LOCK_RELEASE, seats > 0 ? RESULT_OK : RESULT_LOST);
		assert_commands(seats > 0 ? LOOK : "");
		assert_int_equal(server_subscribers("old"), 0);
		assert_false(session_is_open(ours()->former[0]));
		close(copy);
	}
}

TEST(subscriptions_count_only_on_the_server_that_runs_the_ping)
{
	for (int unreadable = 0; unreadable < 2; unreadable++) {
		set_up(NULL);
		hold();
		pretend_tls();
		if (unreadable)
			lock_abandon(lock);
		strand(subscription("job", 1));
		peers.answers[0] = HOLDER;
		assert_run(LOCK_RENEW, RESULT_LOST);
		assert_int_equal(server_subscribers("old"), 0);
	}

	/* A pending writer subscribes again before it acquires the lock. */
	set_up(READER);
	open_lock();
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	for (int i = 0; i < 2; i++)
		strand(subscription("job", 0));
	peers.answers[0] = NULL;
	assert_run(LOCK_QUEUE, RESULT_OK);
	assert_int_equal(server_subscribers("job"), 2);
	assert_int_equal(server_subscribers("old"), 0);
}

TEST(a_holder_follows_one_failover_after_another)
{
	set_up(NULL);
	hold();
	int copy = share(subscription("job", 0));

	/* New subscriptions are this process's own, so it can read them. */
	pretend_tls();
	lock_abandon(lock);
	for (int ms = 4000; ms <= 8000; ms += 4000) {
		advance_to(ms);
		fail_over(clock_now);
		peers.answers[0] =
		    SAYS("m", "exclusive", ",\"host\":\"web1\",\"pid\":42");
		assert_run(LOCK_RENEW, RESULT_OK);
		assert_false(session_is_open(ours()->answers));
		assert_int_equal(server_subscribers("old"), 2);
		(void)commands();
		assert_run(LOCK_RENEW, RESULT_OK);
		assert_commands(LOOK);
	}
	assert_true(our_answer(LOCK_LISTEN).guard);
	close(copy);
	servers_close(subscription("job", 0), 0);
	assert_run(LOCK_LISTEN, RESULT_LOST);
	assert_int_equal(server_subscribers("old"), 0);
}

TEST(nobody_takes_a_lock_on_a_new_master_before_its_holder_could_follow)
{
	set_up(NULL);
	want.terms.io = 2599 * DEADLINE_MS;
	open_lock();
	fail_over(AT(0));
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_run(LOCK_TRY, RESULT_RETRY);
	assert_failure(&out.failure, "69: the master has just changed, and a "
				     "holder may still follow");
	want.terms.io += DEADLINE_MS;
	assert_run(LOCK_TRY, RESULT_OK);
	assert_int_equal(elapsed_ms(), 2500 + SETTLE_MS);

	/* The time to find out who holds it begins afterwards. */
	set_up(MUTE);
	peers.from_ms = 1;
	want.terms.io = 9000 * DEADLINE_MS;
	open_lock();
	fail_over(AT(0));
	assert_run(LOCK_TRY, RESULT_BUSY);
	assert_int_equal(elapsed_ms(), 2500 + 1060);

	/* A pending writer subscribes again. */
	set_up(READER);
	open_lock();
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	fail_over(clock_now);
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_true(
	    server_subscribers("job") == 2 && server_subscribers("old") == 0);
	peers.answers[0] = NULL;
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_int_equal(server_subscribers("job"), 0);
}

/* ------------------------------------------------------------------ */
/* Operators */

#define BOB_SHOWN "user=bob held=7 lease=8 ttl=9 limit=1"

TEST(status_shows_what_each_subscriber_answers)
{
	static const struct {
		const char *peer, *second, *text;
		int64_t ms;
	} rows[] = {
		{ .text = "free" },
		{ .peer = HOLDER,
		    .second = SAYS("z/guard", "exclusive", BOB),
		    .text = "holder token=z id=netflock/z " BOB_SHOWN " live" },
		{ .peer = SAYS("z", "exclusive", BOB ",\"claims\":true"),
		    .text = "holder token=z id=netflock/z " BOB_SHOWN
			    " granted live" },
		{ .peer = SAYS("z", "exclusive",
		      BOB ",\"revoked\":true,\"kind\":\"script\""),
		    .text = "holder token=z id=netflock/z " BOB_SHOWN
			    " revoked script live" },
		{ .peer = READER,
		    .second = SAYS("w", "pending", BOB),
		    .text =
			"holder token=z id=lock-z limit=0 program live "
			"endless; waiter token=w user=bob waiting=7 limit=1" },
		{ .peer = "17.5",
		    .text = "holder token=unknown id=lock command=portalocker "
			    "before 4.0 limit=1 program live endless" },
		{ .peer = PENDING,
		    .second = MUTE,
		    .ms = 1200, /* three tries */
		    .text = "holder token=unknown id=mute command=1 without an "
			    "answer limit=1 program live endless; waiter "
			    "token=z limit=1; incomplete" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		set_up(rows[i].peer);
		peers.answers[1] = rows[i].second;
		open_operator();
		assert_string_equal(inspect(), rows[i].text);
		assert_int_equal(elapsed_ms(), rows[i].ms);
	}
	assert_string_equal(number_tokens(last(LOOK)),
	    LOOK "(job) " PING("#1", ",\"number\":1"));
}

TEST(status_lists_the_connections_only_if_the_server_is_full)
{
	for (int full = 0; full < 2; full++) {
		set_up(HOLDER);
		ON("SUBSCRIBE", full ? "-OOM x" : "-LOADING OOM x");
		ON("CLIENT LIST", "$id=2 name=netflock/z/job sub=2");
		open_operator();
		assert_non_null(strstr(inspect(),
		    full ? "token=z id=netflock/z" : "69: 's1' says: LOADING"));
	}
}

TEST(status_reports_a_failure_as_such)
{
	set_up(MUTE);
	open_operator();
	admin.token = "z";
	assert_string_equal(inspect(), "incomplete");
	admin.deadline = deadline_after_ms(IO_MS);
	ON(LOOK, .once = true);
	assert_string_equal(inspect(), "69: " S1_SLOW);
	admin.deadline = deadline_after_ms(IO_MS);
	ON("SUBSCRIBE", DENIED, .once = true);
	assert_string_equal(inspect(), "77: " S1_DENIED);
	server.interrupt_at = deadline_after_ms(5);
	assert_string_equal(inspect(), "interrupted");
	ON("SUBSCRIBE");
	assert_string_equal(inspect(), "interrupted");
}

TEST(the_age_of_a_replace_becomes_an_instant_of_our_clock)
{
	static const struct {
		const char *peer;
		int64_t replace_at;
	} rows[] = {
		{ .peer = HOLDER, .replace_at = 0 },
		{ .peer = SAYS("z", "shared", ",\"replace\":0"),
		    .replace_at = AT(0) },
		{ .peer = SAYS("z", "shared", ",\"replace\":30"),
		    .replace_at = AT(-30) },
		{ .peer = SAYS("z", "shared", ",\"replace\":1000000"),
		    .replace_at = 1 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct snapshot in;

		set_up(rows[i].peer);
		open_operator();
		assert_int_equal(
		    operator_inspect(&admin, "job", 0, &in, &why), RESULT_OK);
		assert_int_equal(in.holders[0].replace_at, rows[i].replace_at);
		snapshot_free(&in);
	}
}

static const char clients[] = "$id=1 addr=a\n"
			      "$id=2 name=netflock/z/job db=0\n"
			      "id=13 name=job-lock\n"
			      "id=4 name=job-lock-" HEX " db=0\n"
			      "id=5 name=netflock/z/a/b db=0\n"
			      "id=6 name=c-lock-d-lock db=0\n"
			      "id=7 name= db=0\n"
			      "id=8 name=netflock/z db=0\n"
			      "id=9 name=e-locks db=0\n"
			      "id=10 name=f-lock-" HEX "0 db=0\n"
			      "id=11 name=g-lock-" HEX "g db=0\n"
			      "id=12 name=h-lock-abc db=0\n"
			      "id=14 name=i-lock." HEX " db=0\n"
			      "id=15 name=-lock db=0\n"
			      "id=16 name=netflock/z/job";

TEST(a_search_finds_locks_by_the_names_of_their_connections)
{
	static const char *const present[] = { HOLDER, PENDING };

	for (size_t i = 0; i <= COUNT(present); i++) {
		set_up(i < COUNT(present) ? present[i] : NULL);
		peers.delay_ms = 300;
		ON(LOOK, .serve = look, .delay_ms = 1500);
		ON("CLIENT LIST", clients);
		open_operator();
		assert_int_equal(list(NULL), RESULT_OK);
		assert_string_equal(text_string(&visited),
		    i < COUNT(present) ? "job a/b c-lock-d " : "");
		assert_int_equal(admin.session->request.deadline,
		    server_last(LOOK)->at + IO_MS * DEADLINE_MS);
	}
	peers.answers[0] = HOLDER;
	ON("CLIENT LIST", "$id=1 name=stop-lock\nid=2 name=a-lock\nid=3");
	assert_int_equal(list(NULL), RESULT_OK);
	assert_string_equal(text_string(&visited), "stop ");
	ON(LOOK "(stop", DENIED);
	assert_int_equal(list(NULL), RESULT_FAILED);
	assert_string_equal(text_string(&visited), "");
}

TEST(the_longest_name_and_token_fit_into_the_name_of_a_connection)
{
	static char name[LIMIT_NAME + 1], token[TOKEN_MAX + 1];
	char line[1100], id[200];
	struct operator_removal r = { .name = name, .id = id, .now = true };

	set_up(NULL);
	want.name = memset(name, 'n', LIMIT_NAME);
	want.token = memset(token, 't', TOKEN_MAX);
	open_lock();
	assert_run(LOCK_TRY, RESULT_OK);
	snprintf(id, sizeof(id), "netflock/%s", token);
	snprintf(line, sizeof(line), "$id=1 name=%s",
	    last("CLIENT SETNAME") + strlen("CLIENT SETNAME "));
	ON("CLIENT LIST", line);
	ON("CLIENT KILL", "1");
	open_operator();
	assert_int_equal(operator_reset(&admin, &r, &why), RESULT_OK);
}

#define KILL(id) ", CLIENT KILL ID " #id

TEST(a_reset_ends_only_the_connections_of_its_holder)
{
	static const struct {
		const char *id, *sent;
		bool now;
		int count;
	} rows[] = {
		{ .id = "netflock/z",
		    .now = true,
		    .count = 2,
		    .sent = "CLIENT LIST" KILL(2) KILL(16) },
		{ .id = "lock", .count = 1, .sent = "CLIENT LIST" KILL(13) },
		{ .id = "lock-" HEX,
		    .count = 1,
		    .sent = "CLIENT LIST" KILL(4) },
		{ .id = "mute",
		    .count = 2,
		    .sent = "CLIENT LIST" KILL(13) KILL(4) },
		{ .id = "mute",
		    .now = true,
		    .count = 4,
		    .sent = "CLIENT LIST" KILL(2) KILL(13) KILL(4) KILL(16) },
		{ .id = "lock-other", .sent = "CLIENT LIST" },
	};
	struct operator_removal r;

	set_up(NULL);
	ON("CLIENT LIST", clients);
	ON("CLIENT KILL", "1");
	open_operator();
	for (size_t i = 0; i < COUNT(rows); i++) {
		r = (struct operator_removal){
			.name = "job", .id = rows[i].id, .now = rows[i].now
		};
		assert_int_equal(operator_reset(&admin, &r, &why),
		    rows[i].count > 0 ? RESULT_OK : RESULT_BUSY);
		assert_sent(rows[i].sent);
		assert_true(r.now && r.count == rows[i].count);
	}
	assert_failure(&why,
	    "75: no connection has the name of this lock's holder: end its "
	    "program (redis-py 6 and later connects again without a name)");
	r.id = "mute";
	ON("CLIENT KILL", DENIED, .once = true);
	assert_int_equal(operator_reset(&admin, &r, &why), RESULT_FAILED);
}

TEST(a_netflock_is_told_of_a_reset_and_its_release_is_awaited)
{
	static const struct {
		const char *peer, *by, *why, *ping;
		bool release;
		int64_t ms;
	} rows[] = {
		{ .ping = "\"number\":1,\"holder_id\":\"z\"}" },
		{ .peer = HOLDER, .by = "bob", .ping = "\"by\":\" by bob\"}" },
		{ .peer = HOLDER,
		    .by = "bob",
		    .why = "stuck",
		    .ping = "\"by\":\" by bob (stuck)\"}" },
		{ .release = true, .ping = "\"number\":2147483647," },
		{ .peer = "free", .release = true, .ms = 30, .ping = "" },
		{ .peer = HOLDER, .release = true, .ms = 400, .ping = "" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct operator_removal r = { .name = "job",
			.id = "netflock/z",
			.release = rows[i].release,
			.by = rows[i].by,
			.why = rows[i].why };

		set_up(rows[i].peer);
		peers.delay_ms = 30;
		open_operator();
		assert_int_equal(operator_reset(&admin, &r, &why), RESULT_OK);
		assert_commands(r.release ? "SUBSCRIBE " LOOK : LOOK);
		assert_non_null(strstr(last(LOOK), rows[i].ping));
		assert_non_null(strstr(
		    last(LOOK), r.release ? "\"release\"" : "\"reset\""));
		assert_true(!r.now && r.count == (rows[i].peer != NULL));
		assert_int_equal(elapsed_ms(), rows[i].ms);
	}
}

RUN_TESTS(.after_each = close_fixture)
