/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=backends limit=60 */
/* Locks on several simulated servers, whose votes are a letter each. */
#include "lock/key/quorum.h"

#include "lock/fixture.h"

#define HEX "0123456789abcdef0123456789abcdef"
#define ZEROS "'0000000000000000000000000000000000000000'"
#define TOO_YOUNG(count, time)                                               \
	"69: " count " servers started too recently and may have forgotten " \
	"a holder: a majority can vote in " time
#define CLUSTER_NODE                                                   \
	"78: 's3' is a node of a Redis Cluster and cannot vote: name " \
	"independent servers, or the cluster in one URL (redis://HOST,HOST)"
#define S2_CLOSED "'s2' closed the connection"
#define S2_DENIED "'s2' refused: DENIED no"
#define S2_SLOW "no reply from 's2' within 2s"
#define S3_CLOSED "'s3' closed the connection"
#define S3_DENIED "'s3' refused: DENIED no"
#define S3_SLOW "no reply from 's3' within 2s"
#define S5_CLOSED "'s5' closed the connection"
#define FORGOTTEN \
	"76: a majority of the servers no longer has it (deleted or expired)"

/* A "%d" in a reply is the number of the server. */
static const struct rule voters[] = {
	['y'] = { .reply = "[ok]" },
	['s'] = { .reply = "[ok]", .delay_ms = 300 }, /* slow */
	['a'] = { .reply = "[busy %d000 a A]" },      /* two other holders */
	['b'] = { .reply = "[busy %d000 ab B]" },
	['e'] = { .reply = "[busy -1 a A]" },	 /* the first, endless */
	['1'] = { .reply = "[busy 5 '42' N]" },	 /* a number that expires ... */
	['2'] = { .reply = "[busy -1 '42' N]" }, /* ... or not */
	['l'] = { .reply = "[lost]" },
	['g'] = { .reply = "[gone]" },
	['x'] = { .reply = "[endless]" },
	['n'] = { .reply = "[young %d000]" }, /* new */
	['w'] = { .reply = "[wrongtype -1 set]" },
	['c'] = { .reply = "[cluster]" },
	['d'] = { .closes = true },	/* down */
	['h'] = { .reply = NULL },	/* hangs */
	['r'] = { .reply = DENIED },	/* refuses, which ends the connection */
	['f'] = { .reply = "-ERR no" }, /* fails */
};

/* One operation on servers that vote so. */
struct round {
	const char *votes;
	enum result result;
	int64_t ms;	      /* that it takes; -1: any time */
	const char *commands; /* NULL: any */
	const char *failure;  /* "..." at its end stands for any text */
	int tries;	      /* of an acquisition, if there are several */
};

static void
vote(const char *request, const char *votes)
{
	static char replies[COUNT(server.rules)][32];

	for (int i = 0; votes[i] != '\0'; i++) {
		struct rule rule = voters[(int)votes[i]];
		const char *digit;

		rule.to = request;
		rule.port = i + 1;
		if (rule.reply != NULL && strchr(rule.reply, '%') != NULL) {
			digit = strchr(rule.reply, '%');
			snprintf(replies[server.rule_count], sizeof(*replies),
			    "%.*s%d%s", (int)(digit - rule.reply), rule.reply,
			    i + 1, digit + 2);
			rule.reply = replies[server.rule_count];
		}
		RULES(rule);
	}
}

static void
set_up(const char *request, const char *votes)
{
	fresh(&lock_quorum, (int)strlen(votes));
	ON("key_", "[ok]");
	vote(request, votes);
}

/* A lock that has made its first attempt. */
static void
attempt(const char *votes, enum result result)
{
	set_up("key_acquire", votes);
	open_lock();
	assert_run(LOCK_TRY, result);
	(void)commands();
	/* The times of a waiter count from here. */
	if (result == RESULT_BUSY)
		clock_now = AT(0);
}

static int
count_attempts(void)
{
	int count = 0;

	for (size_t i = 0; i < server.log_count; i++)
		count += server.log[i].port == 1 &&
			 begins(server.log[i].line.data, "key_acquire");
	return count;
}

/* The latest connection to PORT that has carried a script. */
static struct link *
link_to(int port)
{
	size_t i = server.log_count - 1;

	while (server.log[i].port != port ||
	       !begins(server.log[i].line.data, "key_"))
		assert_true(i-- > 0);
	return server.log[i].link;
}

static void
check(const struct round *r, enum lock_operation operation)
{
	enum result result = run(operation);
	const char *names = commands();
	const char *failure = failure_text(&out.failure);
	const char *expected = r->failure != NULL ? r->failure : "0: ";
	const char *rest = strstr(expected, "...");
	size_t len =
	    rest != NULL ? (size_t)(rest - expected) : strlen(expected) + 1;

	if (result != r->result || (r->ms != -1 && elapsed_ms() != r->ms) ||
	    (r->commands != NULL && strcmp(names, r->commands) != 0) ||
	    strncmp(failure, expected, len) != 0 ||
	    count_attempts() != (r->tries > 0 ? r->tries : 1))
		fail_msg("%s: result %d after %d ms and %d tries, '%s', '%s'\n",
		    r->votes, result, (int)elapsed_ms(), count_attempts(),
		    names, failure);
}

/* ------------------------------------------------------------------ */
/* Acquiring */

static const struct round attempts[] = {
	{ .votes = "yyy", .commands = "key_acquire:123" },
	{ .votes = "yyd", .commands = "key_acquire:123" },
	{ .votes = "yyw", .commands = "key_acquire:123" },
	{ .votes = "yyh", .ms = 50, .commands = "key_acquire:123" },
	{ .votes = "ydh",
	    .ms = IO_MS,
	    .result = RESULT_RETRY,
	    .commands = "key_acquire:123 key_release:12 goodbye:3",
	    .failure =
		"69: 2 of 3 servers do not answer: " S2_CLOSED "; " S3_SLOW },
	{ .votes = "ysh", .ms = 300 + 600 + 50 },
	{ .votes = "yya", .commands = "key_acquire:1233" },
	{ .votes = "yyn", .commands = "key_acquire:1233" },
	{ .votes = "yns", .ms = 300, .commands = "key_acquire:1232" },
	{ .votes = "yyyaa", .commands = "key_acquire:1234545" },
	{ .votes = "dddyyyy", .commands = "key_acquire:1234567" },
	{ .votes = "yaa",
	    .result = RESULT_BUSY,
	    .commands = "key_acquire:123 key_release:1" },
	{ .votes = "daa",
	    .result = RESULT_BUSY,
	    .commands = "key_acquire:123 key_release:1" },
	{ .votes = "haa",
	    .result = RESULT_BUSY,
	    .ms = 50,
	    .commands = "key_acquire:123 goodbye:1" },
	{ .votes = "yybaa", .result = RESULT_BUSY, .tries = 12 },
	{ .votes = "yab", .result = RESULT_BUSY, .tries = 12 },
	{ .votes = "yad",
	    .result = RESULT_BUSY,
	    .tries = 12,
	    .failure = "69: no majority: another client has the key on 1, and "
		       "1 of 3 servers does not answer: " S3_CLOSED },
	{ .votes = "yah",
	    .result = RESULT_BUSY,
	    .tries = 12,
	    .ms = IO_MS,
	    .failure = "69: no majority: another client has the key on 1, and "
		       "1 of 3 servers does not answer: no reply from 's3' "
		       "within ..." },
	{ .votes = "nad",
	    .result = RESULT_BUSY,
	    .failure = "69: no majority: another client has the key on 1, and "
		       "1 of 3 servers does not answer: " S3_CLOSED },
	{ .votes = "nnn",
	    .result = RESULT_BUSY,
	    .ms = -1,
	    .commands = "key_acquire:123",
	    .failure = TOO_YOUNG("3 of 3", "2s") },
	{ .votes = "nny",
	    .result = RESULT_BUSY,
	    .failure = TOO_YOUNG("2 of 3", "1s") },
	{ .votes = "ann",
	    .result = RESULT_BUSY,
	    .ms = -1,
	    .failure = TOO_YOUNG("2 of 3", "3s") },
	{ .votes = "yan",
	    .result = RESULT_BUSY,
	    .tries = 12,
	    .failure = TOO_YOUNG("1 of 3", "3s") },
	{ .votes = "ynh",
	    .result = RESULT_BUSY,
	    .ms = IO_MS,
	    .failure = TOO_YOUNG("1 of 3", "2s") },
	{ .votes = "nnh",
	    .result = RESULT_BUSY,
	    .ms = 50,
	    .failure = TOO_YOUNG("2 of 3", "2s") },
	{ .votes = "ddh",
	    .result = RESULT_RETRY,
	    .ms = 50,
	    .failure = "69: 3 of 3 servers do not answer: " S1_CLOSED
		       "; " S2_CLOSED "; no reply from 's3'" },
	{ .votes = "yfd",
	    .result = RESULT_RETRY,
	    .commands = "key_acquire:123 key_release:123",
	    .failure = "69: 2 of 3 servers do not answer: 's2' says: ERR "
		       "no; " S3_CLOSED },
	{ .votes = "yrd",
	    .result = RESULT_RETRY,
	    .commands = "key_acquire:123 key_release:13",
	    .failure =
		"69: 2 of 3 servers do not answer: " S2_DENIED "; " S3_CLOSED },
	{ .votes = "rrd",
	    .result = RESULT_FAILED,
	    .failure = "77: 2 of 3 servers refuse: " S1_DENIED "; " S2_DENIED },
	{ .votes = "yrw",
	    .result = RESULT_FAILED,
	    .failure = "78: 2 of 3 servers refuse: " S2_DENIED
		       "; 's3' has a set there, "
		       "not a lock of this protocol (choose another name)" },
	{ .votes = "yyc",
	    .result = RESULT_FAILED,
	    .commands = "key_acquire:123 key_release:12",
	    .failure = CLUSTER_NODE },
};

TEST(a_majority_decides_an_attempt_and_a_failed_one_is_undone)
{
	for (const struct round *r = attempts; r < attempts + COUNT(attempts);
	    r++) {
		bool unavailable =
		    r->result == RESULT_BUSY && r->failure != NULL;

		set_up("key_acquire", r->votes);
		open_lock();
		check(r, LOCK_TRY);
		assert_int_equal(
		    lock->lease_end, r->result == RESULT_OK ? AT(LEASE_MS) : 0);
		assert_int_equal(out.holder.unavailable, unavailable);
		assert_int_equal(out.holder.state == SNAPSHOT_FORGOTTEN,
		    unavailable && strstr(r->failure, "recently") != NULL);
	}
	attempt("baa", RESULT_BUSY);
	assert_string_equal(out.holder.token, "a");
	assert_int_equal(out.holder.ends_ms, 2000);

	set_up("key_acquire", "yad");
	want.chain = "a";
	open_lock();
	assert_run(LOCK_TRY, RESULT_FAILED);
	assert_true(
	    out.failure.status == STATUS_USAGE && !out.holder.unavailable);
}

TEST(a_vote_needs_an_uptime_above_the_ttl_and_each_attempt_has_a_new_token)
{
	attempt("aaa", RESULT_BUSY);
	assert_int_equal(lock->fence, -1);
	assert_string_equal(
	    number_tokens(last("key")), "key_acquire(job) #1 32500 1 34");
	lock->want.terms.ttl += 463 * DEADLINE_MS;
	vote("key_acquire", "yyn");
	assert_run(LOCK_TRY, RESULT_OK);
	assert_sent("key_acquire(job) #2 33001 1 35, key_acquire(job) #2 33001 "
		    "1 35, key_acquire(job) #2 33001 1 35, key_acquire(job) #2 "
		    "33001 1 ''");

	/* The uptime takes the place of a yield after a restart. */
	set_up("key_acquire", "yyy");
	ON("key_acquire", "-NOSCRIPT", .port = 1);
	ON("EVAL key_acquire", "[ok]");
	open_lock();
	assert_run(LOCK_TRY, RESULT_OK);
	assert_int_equal(elapsed_ms(), 0);

	set_up("key_acquire", "yab");
	want.token = "web1";
	open_lock();
	assert_run(LOCK_TRY, RESULT_BUSY);
	assert_string_equal(
	    last("key_acquire"), "key_acquire(job) web1 32500 '' 34");
}

TEST(a_split_vote_is_retried_after_a_pause_while_there_is_time)
{
	set_up("key_acquire", "yab");
	ON("key_acquire", "[busy 5 b]", .port = 3, .delay_ms = 1);
	open_lock();
	assert_run(LOCK_TRY, RESULT_BUSY);
	assert_int_in_range(elapsed_ms(), 12 + 1, 12 + 127 + 4 * 64);
	assert_run(LOCK_TRY, RESULT_BUSY);
	assert_int_equal(count_attempts(), 2 * 12);

	/* Only the first try waits long for a silent server. */
	set_up("key_acquire", "yab");
	ON("key_acquire", "[ok]", .port = 3);
	for (int i = 0; i < 2; i++)
		ON("key_acquire", .port = 3, .once = true);
	open_lock();
	assert_run(LOCK_TRY, RESULT_OK);
	assert_int_in_range(elapsed_ms(), 50 + 7, 50 + 7 + 1 + 2);

	set_up("key_acquire", "yab");
	want.terms.io = 4 * DEADLINE_MS;
	open_lock();
	assert_run(LOCK_TRY, RESULT_BUSY);
	assert_int_equal(count_attempts(), 3);
}

TEST(the_requests_after_an_attempt_are_awaited_briefly)
{
	static const struct round rounds[] = {
		{ .votes = "yaa", .result = RESULT_BUSY, .ms = 10 + 20 + 5 },
		{ .votes = "yyn", .result = RESULT_OK, .ms = 10 + 20 + 5 },
		{ .votes = "yyc",
		    .result = RESULT_FAILED,
		    .ms = IO_MS,
		    .failure = CLUSTER_NODE },
	};

	for (size_t i = 0; i < COUNT(rounds); i++) {
		set_up("key_acquire", rounds[i].votes);
		const char *third = server.rules[server.rule_count - 1].reply;

		ON("key_", .port = 3);
		ON("key_", third, .port = 3, .delay_ms = 10, .once = true);
		ON("key_release");
		open_lock();
		check(&rounds[i], LOCK_TRY);
	}
	set_up("key_acquire", "hyaaa");
	vote("key_release", "hy");
	open_lock();
	assert_run(LOCK_TRY, RESULT_BUSY);
	assert_int_equal(elapsed_ms(), 50);
}

TEST(a_refusal_that_leaves_nothing_to_release_is_reported_at_once)
{
	attempt("www", RESULT_FAILED);
	assert_int_in_range(elapsed_ms(), 0, 5);
	attempt("ccc", RESULT_FAILED);
	assert_int_in_range(elapsed_ms(), 0, 5);
}

TEST(one_server_has_one_vote_and_a_cluster_node_has_none)
{
	static const struct {
		const char *first, *third;
		bool same;
	} ids[] = {
		{ .first = "[ok '' '' " HEX "01234567]",
		    .third = "[young '' '' " HEX "01234567]",
		    .same = true },
		{ .first = "[ok '' '' " HEX "01234567]",
		    .third = "[ok '' '' " HEX "01234568]" },
		{ .first = "[ok '' '' " HEX "01234567]",
		    .third = "[busy '' a " HEX "01234567]" },
		{ .first = "[busy '' a " HEX "01234567]",
		    .third = "[ok '' '' " HEX "01234567]" },
		{ .first = "[ok '' '' " HEX "]",
		    .third = "[ok '' '' " HEX "]" },
		{ .first = "[ok '' '' " ZEROS "]",
		    .third = "[ok '' '' " ZEROS "]" },
	};
	static const char *const errors[] = { "-MOVED 1 127.0.0.1:1", ASK_S1,
		"-CLUSTERDOWN x", "-ERR not allowed in cluster mode" };

	for (size_t i = 0; i < COUNT(ids); i++) {
		set_up("key_acquire", "yyy");
		ON("key_acquire", ids[i].first, .port = 1);
		ON("key_acquire", ids[i].third, .port = 3);
		open_lock();
		assert_run(LOCK_TRY, ids[i].same ? RESULT_FAILED : RESULT_OK);
		assert_failure(&out.failure,
		    ids[i].same ? "78: 's1' and 's3' are the same server: it "
				  "has only one vote"
				: "0: ");
	}
	for (size_t i = 0; i < COUNT(errors); i++) {
		ON("key_acquire", errors[i], .port = 3, .once = true);
		assert_run(LOCK_TRY, RESULT_FAILED);
		assert_failure(&out.failure, CLUSTER_NODE);
		assert_run(LOCK_TRY, RESULT_OK);
	}
}

TEST(a_signal_ends_an_attempt_unless_the_votes_have_arrived)
{
	for (int hangs = 0; hangs < 2; hangs++) {
		set_up("key_acquire", hangs ? "yhh" : "yyy");
		open_lock();
		lock->interrupt_fd = INTERRUPT_FD;
		server.interrupt_at = AT(0);
		assert_run(LOCK_TRY, hangs ? RESULT_INTERRUPTED : RESULT_OK);
		assert_int_equal(elapsed_ms(), 0);
	}
	lock->interrupt_fd = -1;
	assert_run(LOCK_LEAVE, RESULT_OK);
	assert_commands("key_acquire:123 key_release:1 goodbye:23");
}

TEST(the_servers_are_reached_if_a_majority_of_them_is)
{
	set_up("key_", "yyy");
	RULES({ .to = CONNECT, .port = 1 }, { .to = CONNECT, .error = EPERM });
	open_lock();
	assert_run(LOCK_TRY, RESULT_RETRY);
	assert_true(!out.connected && !out.reached && out.subscribed);
	ON(CONNECT, .port = 2);
	assert_run(LOCK_TRY, RESULT_OK);
	assert_true(out.connected && out.reached);

	attempt("yyh", RESULT_OK);
	lock_abandon(lock);
	assert_int_equal(server_connections(ANY_SERVER), 0);
	assert_run(LOCK_RELEASE, RESULT_OK);
	assert_commands("key_release:123");
}

/* ------------------------------------------------------------------ */
/* Holding */

TEST(a_renewal_needs_a_majority_which_alone_restores_a_key)
{
	static const struct round rounds[] = {
		{ .votes = "yyh", .commands = "key_renew:123" },
		{ .votes = "yyl", .commands = "key_renew:123" },
		{ .votes = "gyy", .commands = "key_renew:123 key_acquire:1" },
		{ .votes = "gys",
		    .ms = 300,
		    .commands = "key_renew:123 key_acquire:1" },
		{ .votes = "llh",
		    .result = RESULT_LOST,
		    .failure = "76: another client holds it now" },
		{ .votes = "ylg", .result = RESULT_LOST, .failure = FORGOTTEN },
		{ .votes = "ygg",
		    .result = RESULT_LOST,
		    .commands = "key_renew:123",
		    .failure = FORGOTTEN },
		{ .votes = "ygd",
		    .result = RESULT_RETRY,
		    .commands = "key_renew:123",
		    .failure = "69: 1 of 3 servers does not answer: " S3_CLOSED
			       "; 1 forgot the lock" },
		{ .votes = "yhh",
		    .result = RESULT_RETRY,
		    .ms = IO_MS,
		    .failure = "69: 2 of 3 servers do not answer: " S2_SLOW
			       "; " S3_SLOW },
	};

	for (size_t i = 0; i < COUNT(rounds); i++) {
		struct round r = rounds[i];

		attempt("yyy", RESULT_OK);
		assert_run(LOCK_RENEW, RESULT_OK);
		assert_commands("key_renew:123");
		vote("key_renew", r.votes);
		advance_to(100);
		r.ms += 100;
		r.tries = r.votes[0] == 'g' ? 2 : 1;
		check(&r, LOCK_RENEW);
		assert_int_equal(lock->lease_end,
		    AT(LEASE_MS + (r.result == RESULT_OK ? 100 : 0)));
		assert_int_equal(out.uncertain, r.result == RESULT_RETRY);
	}
}

TEST(a_release_goes_to_all_servers_and_waits_briefly_for_the_last)
{
	static const struct round rounds[] = {
		{ .votes = "yyg", .commands = "key_release:123" },
		{ .votes = "yyh", .ms = 6 },
		{ .votes = "yds", .ms = 300 },
		{ .votes = "ggh",
		    .ms = 6,
		    .result = RESULT_LOST,
		    .failure = FORGOTTEN },
	};

	for (size_t i = 0; i < COUNT(rounds); i++) {
		attempt("yyy", RESULT_OK);
		vote("key_release", rounds[i].votes);
		check(&rounds[i], LOCK_RELEASE);
	}
	attempt("yyh", RESULT_OK);
	assert_run(LOCK_RELEASE, RESULT_OK);
	assert_commands("key_release:12 goodbye:3");
	assert_int_equal(elapsed_ms(), 50 + 5);

	attempt("yay", RESULT_OK);
	vote("key_release", "gyh");
	assert_run(LOCK_LEAVE, RESULT_OK);
	assert_commands("key_release:13");
	assert_int_equal(elapsed_ms(), 6);
}

TEST(a_chosen_token_is_released_only_while_the_lock_is_held)
{
	set_up("key_renew", "ggy");
	want.token = "web1";
	open_lock();
	assert_run(LOCK_TRY, RESULT_OK);
	assert_run(LOCK_RELEASE, RESULT_OK);
	assert_run(LOCK_TRY, RESULT_OK);
	assert_run(LOCK_RENEW, RESULT_LOST);
	(void)commands();
	assert_run(LOCK_RELEASE, RESULT_LOST);
	assert_commands("");
	assert_run(LOCK_TRY, RESULT_OK);
	advance_to(LEASE_MS);
	assert_run(LOCK_RELEASE, RESULT_LOST);
	assert_commands("key_acquire:123");
}

TEST(a_server_that_has_not_granted_the_lock_is_asked_for_one_timeout)
{
	static const struct {
		int64_t at_ms;
		const char *commands;
	} rows[] = {
		{ .at_ms = IO_MS - 1, .commands = "key_renew:12" },
		{ .at_ms = IO_MS, .commands = "key_renew:12 key_acquire:3" },
		{ .at_ms = IO_MS + 49,
		    .commands = "key_renew:12 key_acquire:3" },
		{ .at_ms = IO_MS + 50, .commands = "key_renew:123" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		attempt("yyh", RESULT_OK);
		advance_to(rows[i].at_ms);
		assert_run(LOCK_RENEW, RESULT_OK);
		assert_commands(rows[i].commands);
	}
	set_up("key_acquire", "yyd");
	want.token = "web1";
	open_lock();
	assert_run(LOCK_TRY, RESULT_OK);
	assert_run(LOCK_RENEW, RESULT_OK);
	vote("key_acquire", "yyy");
	assert_run(LOCK_RENEW, RESULT_OK);
	assert_string_equal(last("key"), "key_acquire(job) web1 32500 1 ''");
	(void)commands();
	assert_run(LOCK_RENEW, RESULT_OK);
	assert_commands("key_renew:123");
}

TEST(a_renewal_cancels_an_acquisition_whose_deadline_is_far)
{
	const struct lock_call call = { .operation = LOCK_TRY,
		.deadline = AT(9000) };

	set_up("key_acquire", "yyh");
	open_lock();
	assert_int_equal(lock_do(lock, &call, &out), RESULT_OK);
	advance_to(IO_MS);
	assert_run(LOCK_RENEW, RESULT_OK);
	assert_commands("key_acquire:123 key_renew:12 key_acquire:3");

	/* A key of another type will not go away, and is not probed. */
	attempt("yyw", RESULT_OK);
	assert_run(LOCK_LISTEN, RESULT_OK);
	assert_int_equal(next_event(900), 900);
}

static const char *
warning_at(int64_t ms)
{
	advance_to(ms);
	assert_run(LOCK_RENEW, RESULT_OK);
	return out.warning != NULL ? out.warning : "";
}

TEST(a_holder_warns_once_of_a_server_that_is_not_just_restarting)
{
	static const char down[] = "1 of 3 servers does not answer: " S3_CLOSED;
	static const struct {
		int64_t ttl_ms, quiet_ms;
	} rows[] = { { .ttl_ms = 9000, .quiet_ms = 3000 },
		{ .ttl_ms = 60000, .quiet_ms = 10000 } };

	for (size_t i = 0; i < COUNT(rows); i++) {
		attempt("yyy", RESULT_OK);
		terms_init(&lock->want.terms, rows[i].ttl_ms, -1, -1);
		vote("key_renew", "yyd");
		assert_string_equal(warning_at(0), "");
		assert_string_equal(warning_at(rows[i].quiet_ms - 1), "");
		assert_string_equal(warning_at(rows[i].quiet_ms), down);
		assert_string_equal(warning_at(rows[i].quiet_ms + 1), "");
	}
	attempt("yyd", RESULT_OK);
	assert_string_equal(warning_at(0), down);
	attempt("yya", RESULT_OK);
	assert_string_equal(warning_at(0), "");
	attempt("yyy", RESULT_OK);
	vote("key_renew", "yyr");
	assert_string_equal(warning_at(0), "");
	assert_int_equal(next_event(500), 500);
	assert_string_equal(
	    warning_at(500), "1 of 3 servers does not answer: " S3_DENIED);
}

TEST(a_holder_probes_a_restarted_server_and_then_renews_at_once)
{
	attempt("yyy", RESULT_OK);
	assert_run(LOCK_LISTEN, RESULT_OK);
	servers_close(link_to(3), 500);
	assert_int_equal(next_event(9000), 500);
	assert_run(LOCK_LISTEN, RESULT_OK);
	assert_int_equal(next_event(9000), 600);
	assert_commands("");
	ON("key_renew", "[gone]", .port = 3);
	ON("key_renew", .port = 3, .closes = true, .once = true);
	for (int i = 0; i < 3; i++) {
		assert_run(LOCK_LISTEN, RESULT_OK);
		assert_int_equal(next_event(9000), i == 0 ? 600 : 700);
	}
	assert_run(LOCK_LISTEN, RESULT_RETRY);
	assert_commands("key_renew:33");
	assert_run(LOCK_RENEW, RESULT_OK);
	assert_commands("key_renew:123 key_acquire:3");
	assert_run(LOCK_LISTEN, RESULT_OK);
	assert_int_equal(next_event(9000), 9000);

	/* After its release it watches nothing. */
	assert_run(LOCK_RELEASE, RESULT_OK);
	servers_close(link_to(3), 100);
	assert_int_equal(next_event(9900), 9900);
}

TEST(a_missing_server_is_probed_less_often_as_time_passes)
{
	/* It is AT(0). */
	static const struct {
		struct quorum_repair before;
		int64_t since_ms, probe_ms;
	} rows[] = {
		{ .before = { .state = REPAIR_UNKNOWN },
		    .since_ms = 0,
		    .probe_ms = 100 },
		{ .before = { .state = REPAIR_PROBING, .since = AT(-9900) },
		    .since_ms = -9900,
		    .probe_ms = 100 },
		{ .before = { .state = REPAIR_PROBING, .since = AT(-10100) },
		    .since_ms = -10100,
		    .probe_ms = 101 },
		{ .before = { .state = REPAIR_PROBING, .since = AT(-200000) },
		    .since_ms = -200000,
		    .probe_ms = 1000 },
		{ .before = { .state = REPAIR_HEALTHY,
		      .since = AT(-50000),
		      .healed = AT(-1000) },
		    .since_ms = -50000,
		    .probe_ms = 500 },
		{ .before = { .state = REPAIR_HEALTHY,
		      .since = AT(-50000),
		      .healed = AT(-1001) },
		    .since_ms = 0,
		    .probe_ms = 100 },
	};
	fresh(&lock_quorum, 1);
	struct session *s = session_new(&settings);
	struct quorum_node n = { .client.session = s };

	servers_connect(s);
	for (size_t i = 0; i < COUNT(rows); i++) {
		n.repair = rows[i].before;
		assert_int_equal(quorum_repair_step(&n), QUORUM_NEEDS_NOTHING);
		assert_int_equal(n.repair.since, AT(rows[i].since_ms));
		assert_int_equal(n.repair.probe_at, AT(rows[i].probe_ms));
	}
	advance_to(99);
	assert_int_equal(quorum_repair_step(&n), QUORUM_NEEDS_NOTHING);
	n.last = KEY_DONE;
	for (int ms = 200; ms <= 300; ms += 100) {
		advance_to(ms);
		assert_int_equal(quorum_repair_step(&n), QUORUM_NEEDS_NOTHING);
		assert_int_equal(n.repair.healed, AT(200));
	}
	assert_false(quorum_repair_is_overdue(&n, 0));
	n = (struct quorum_node){ .had_key = true };
	assert_false(quorum_repair_is_overdue(&n, 0));
	session_free(s);
}

/* ------------------------------------------------------------------ */
/* Waiting */

/* Whether the latest connection for notifications is still open. */
static bool
is_subscribed(void)
{
	return server_last("CLIENT ID")->link->fd != -1;
}

/* Handle the replies that have arrived, and those to what that sends. */
static void
hear(void)
{
	size_t before;

	do {
		before = server.log_count;
		assert_run(LOCK_HEAR, RESULT_WAITING);
	} while (server.log_count > before);
}

/* A waiter that the second server notifies; the clock chooses that one. */
static void
wait_with_notifications(void)
{
	attempt("aaa", RESULT_BUSY);
	vote("key_inspect", "eee");
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_commands("key_inspect:123");
	assert_int_in_range(out.ask_again, AT(75), AT(125));
	assert_int_equal(next_event(50), 0);
	hear();
	assert_commands("CLIENT:2 SUBSCRIBE:2 CLIENT:2");
	assert_int_equal(out.ask_again, 0);
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_commands("key_inspect:123");
	assert_int_in_range(out.ask_again, AT(375), AT(625));
}

TEST(a_waiter_inspects_until_no_majority_names_a_holder)
{
	static const struct round rounds[] = {
		{ .votes = "aah",
		    .result = RESULT_WAITING,
		    .commands = "key_inspect:123" },
		{ .votes = "aha",
		    .result = RESULT_WAITING,
		    .ms = 6,
		    .commands = "key_inspect:123" },
		{ .votes = "ggg",
		    .tries = 2,
		    .commands = "key_inspect:123 key_acquire:123" },
		{ .votes = "ggh",
		    .tries = 2,
		    .ms = 6,
		    .commands = "key_inspect:123 key_acquire:12" },
		{ .votes = "agh",
		    .tries = 2,
		    .ms = 12,
		    .commands = "key_inspect:123 key_acquire:12" },
	};

	for (size_t i = 0; i < COUNT(rounds); i++) {
		wait_with_notifications();
		vote("key_inspect", rounds[i].votes);
		vote("key_acquire", "yyy");
		assert_string_equal(number_tokens(lock->token), "#1");
		check(&rounds[i], LOCK_QUEUE);
		assert_string_equal(number_tokens(lock->token),
		    rounds[i].tries == 2 ? "#2" : "#1");
		assert_int_equal(is_subscribed(), i == 0);
		if (i == 1)
			assert_int_equal(out.ask_again, AT(6));
	}
}

TEST(a_waiter_is_woken_by_a_notification_or_the_end_of_a_connection)
{
	wait_with_notifications();
	assert_run(LOCK_HEAR, RESULT_WAITING);
	assert_int_in_range(out.ask_again, AT(375), AT(625));
	server_publish("__redis__:invalidate", "job", 3000);
	assert_int_equal(next_event(9000), 3000);
	assert_run(LOCK_HEAR, RESULT_WAITING);
	assert_int_equal(out.ask_again, 0);
	lock_abandon(lock);
	assert_false(is_subscribed());

	for (int requests = 0; requests < 2; requests++) {
		wait_with_notifications();
		servers_close(
		    requests ? link_to(2) : server_last("SUBSCRIBE")->link, 30);
		assert_int_equal(next_event(9000), 30);
		assert_run(LOCK_HEAR, RESULT_WAITING);
		assert_false(is_subscribed());
		assert_int_equal(out.ask_again, AT(130));
	}

	/* With this holder it first yields to those who poll. */
	wait_with_notifications();
	ON("key_inspect", "[busy 200 d]");
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_int_equal(out.ask_again, AT(201));
	server_publish("__redis__:invalidate", "job", 0);
	assert_run(LOCK_HEAR, RESULT_WAITING);
	assert_int_equal(out.ask_again, AT(100));
}

TEST(notifications_come_from_a_server_that_knows_the_holder)
{
	wait_with_notifications();
	vote("key_inspect", "aba");
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_int_equal(out.ask_again, AT(0));
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_commands("key_inspect:123123");
	assert_int_equal(server_connections(2), 1);

	/* A request waits for CLIENT TRACKING on its connection. */
	ON("CLIENT TRACKING", "+OK", .delay_ms = 3);
	vote("key_inspect", "aaa");
	hear();
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_commands("CLIENT:3 SUBSCRIBE:3 CLIENT:3 key_inspect:123");
	assert_int_equal(server_last("key_inspect")->at, AT(3));
}

TEST(a_refusal_of_notifications_counts_for_all_servers)
{
	static const struct {
		const char *reply;
		int attempts;
	} rows[] = { { .reply = "-NOPERM", .attempts = 1 },
		{ .reply = "-redirect to does not exist", .attempts = 3 } };

	for (size_t i = 0; i < COUNT(rows); i++) {
		attempt("aaa", RESULT_BUSY);
		vote("key_inspect", "eee");
		ON("CLIENT TRACKING", rows[i].reply);
		lock->want.poll_ms = 4000;
		for (int n = 1; n <= 5; n++) {
			assert_run(LOCK_QUEUE, RESULT_WAITING);
			hear();
			assert_int_equal(
			    out.ask_again == AT(100), n < rows[i].attempts);
		}
		assert_int_equal(server.link_count, 3 + rows[i].attempts);
	}
}

TEST(a_waiter_for_young_servers_asks_for_their_votes_when_they_count)
{
	attempt("aaa", RESULT_BUSY);
	vote("key_inspect", "ggg");
	vote("key_acquire", "nnn");
	lock->want.poll_ms = 60000;
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_int_equal(out.ask_again, AT(2001));
	(void)commands();
	clock_now = AT(0);
	lock->want.poll_ms = -1;
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_commands("key_acquire:123");
	assert_int_in_range(out.ask_again, AT(75), AT(125));
}

/* ------------------------------------------------------------------ */
/* Operators */

#define HOLDER(lease, flags) \
	"holder token=a id=A " lease "limit=1 program " flags "unproven; "
#define S1 "s1 token=a lease=1000; "
#define S2 "s2 token=a lease=2000; "
#define DATA " problem=the key holds data"

TEST(status_shows_the_lease_of_a_majority_and_what_each_server_has)
{
	static const struct {
		const char *votes, *text;
	} rows[] = {
		{ .votes = "ggggggg", .text = "s1; s2; s3; s4; s5; s6; s7" },
		{ .votes = "agg", .text = S1 "s2; s3" },
		{ .votes = "gg2", .text = "s1; s2; s3" DATA },
		{ .votes = "aaa",
		    .text = HOLDER("lease=2000 ", "") S1 S2
		    "s3 token=a lease=3000" },
		{ .votes = "aab",
		    .text = HOLDER("lease=1000 ", "") S1 S2
		    "s3 token=ab lease=3000" },
		{ .votes = "eag",
		    .text = HOLDER("lease=2000 ", "") "s1 token=a; " S2 "s3" },
		{ .votes = "aee",
		    .text =
			HOLDER("", "endless ") S1 "s2 token=a; s3 token=a" },
		{ .votes = "aa2",
		    .text = HOLDER("lease=1000 ", "") S1 S2 "s3" DATA },
		{ .votes = "aah",
		    .text = HOLDER("lease=1000 ", "") S1 S2
		    "s3 problem=no answer" },
		{ .votes = "aaggd",
		    .text = HOLDER("lease=2000 ", "partial ") S1 S2
		    "s3; s4; s5 problem=" S5_CLOSED },
		{ .votes = "12g",
		    .text = "holder id=N lease=5 limit=1 program data "
			    "unproven; s1 lease=5" DATA "; s2" DATA "; s3" },
		{ .votes = "gdd",
		    .text = "69: 2 of 3 servers do not answer: " S2_CLOSED
			    "; " S3_CLOSED },
		{ .votes = "ggc", .text = CLUSTER_NODE },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		set_up("key_inspect", rows[i].votes);
		open_operator();
		assert_string_equal(inspect(), rows[i].text);
		assert_int_equal(
		    elapsed_ms(), rows[i].votes[2] == 'h' ? 250 : 0);
	}
	assert_string_equal(last("key"), "key_inspect(job) '' 0 '' 0");
	vote("key_inspect", "wwg");
	assert_true(begins(inspect(), "job is a set; s1 problem="));
	vote("key_inspect", "wgg");
	assert_true(begins(inspect(), "s1 problem='s1' has a set there"));
	vote("key_inspect", "hhh");
	server.interrupt_at = AT(5);
	assert_string_equal(inspect(), "interrupted");
}

TEST(a_reset_counts_on_any_server_and_an_extension_only_on_a_majority)
{
	static const struct {
		const char *votes;
		enum result result;
		bool removed, extended;
	} rows[] = {
		{ .votes = "ggl" },
		{ .votes = "gyl", .removed = true },
		{ .votes = "dyy", .removed = true, .extended = true },
		{ .votes = "ddy", .result = RESULT_RETRY },
	};
	struct operator_removal r = { .name = "job", .id = "A" };
	struct operator_extension e = { .name = "job", .token = "a" };

	for (size_t i = 0; i < COUNT(rows); i++) {
		set_up("key_", rows[i].votes);
		open_operator();
		assert_int_equal(key_quorum_operator.reset(&admin, &r, &why),
		    rows[i].result);
		assert_int_equal(r.count, rows[i].removed);
		assert_int_equal(key_quorum_operator.extend(&admin, &e, &why),
		    rows[i].result);
		assert_int_equal(e.ours, rows[i].extended);
		assert_commands("key_release:123 key_renew:123");
	}
	assert_string_equal(last("key"), "key_renew(job) a 1 1 ''");
	vote("key_", "ggx");
	assert_int_equal(operator_extend(&admin, &e, &why), RESULT_FAILED);
	assert_int_equal(why.status, STATUS_USAGE);
	vote("key_", "yyx");
	assert_int_equal(operator_extend(&admin, &e, &why), RESULT_OK);

	/* A silent server's last reply is not this one's. */
	vote("key_", "yyy");
	assert_int_equal(operator_reset(&admin, &r, &why), RESULT_OK);
	vote("key_", "ggh");
	assert_int_equal(operator_reset(&admin, &r, &why), RESULT_OK);
	assert_int_equal(r.count, 0);
}

/* Each server has the lock "a", and one of its own. */
static void
set_up_search(const char *votes)
{
	set_up("key_inspect(*", votes);
	ON("key_inspect(a", "[busy 5 " HEX "]");
	ON("key_inspect(s", "[busy 5 " HEX "]");
	ON("SCAN 0", "['5' [a]]", .delay_ms = 1500);
	ON("SCAN 5", "['0' [a1]]", .port = 1, .delay_ms = 1500);
	ON("SCAN 5", "['0' [a2]]", .port = 2);
	ON("SCAN 5", "['0' [a3]]", .port = 3);
	open_operator();
}

TEST(a_search_joins_the_keys_of_all_servers_that_answer)
{
	static const struct {
		const char *votes, *found;
	} rows[] = {
		{ .votes = "ggg", .found = "a a1 a2 a3 " },
		{ .votes = "gdg", .found = "a a1 a3 " },
		{ .votes = "hgg", .found = "a a2 a3 " },
		{ .votes = "rrg", .found = "a a1 a2 a3 " },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		set_up_search(rows[i].votes);
		assert_int_equal(list("*"), RESULT_OK);
		assert_string_equal(text_string(&visited), rows[i].found);
	}
	ON("SCAN", DENIED, .port = 1);
	assert_int_equal(list("*"), RESULT_OK);
	ON("SCAN", DENIED, .port = 3);
	assert_int_equal(list("*"), RESULT_FAILED);
	assert_failure(
	    &why, "77: 2 of 3 servers refuse: " S1_DENIED "; " S3_DENIED);
	assert_int_equal(list(NULL), RESULT_FAILED);
	assert_failure(&why, "64: with several servers any key may be a lock: "
			     "give names or --match");
}

TEST(a_page_may_be_longer_than_other_replies)
{
	struct text page = { 0 };

	set_up_search("ggg");
	text_format(&page, "['0' [a x%0*d]]", (int)SESSION_CAP, 0);
	ON("SCAN", page.data);
	assert_int_equal(list("*"), RESULT_OK);
	assert_true(begins(text_string(&visited), "a "));
	text_free(&page);
}

TEST(a_search_ends_when_it_is_told_to_or_cannot_read_a_lock)
{
	set_up_search("ggg");
	ON("SCAN 0", "['5' [stop]]");
	assert_int_equal(list("*"), RESULT_OK);
	assert_commands("key_inspect:123 SCAN:1 key_inspect:123");
	ON("key_inspect(stop", DENIED);
	assert_int_equal(list("*"), RESULT_FAILED);
	assert_commands("key_inspect:123 SCAN:1 key_inspect:123");

	set_up_search("ggc");
	assert_int_equal(list("*"), RESULT_FAILED);
	assert_failure(&why, CLUSTER_NODE);
	for (int hangs = 0; hangs < 2; hangs++) {
		set_up_search(hangs ? "hhh" : "ggg");
		server.interrupt_at = AT(5);
		assert_int_equal(list("*"), RESULT_INTERRUPTED);
		assert_commands(
		    hangs ? "key_inspect:123" : "key_inspect:123 SCAN:1");
	}
}

RUN_TESTS(.after_each = close_fixture)
