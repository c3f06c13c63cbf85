/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
/* Finding the master among servers and through Sentinels; a cluster's nodes. */
#include "redis/client.h"

#include "base/text/strings.h"
#include "lock/backend.h"
#include "lock/connection.h"
#include "redis/topology/discovery.h"
#include "redis/topology/failover.h"
#include "redis/topology/nodes.h"
#include "redis/topology/reshard.h"
#include "redis/topology/unreachable.h"

#define TWO FIRST "," SECOND
#define THREE TWO "," THIRD
#define FOUR THREE ",127.0.0.1:7004"
#define NO_MASTER(hosts) "cannot find the master of '" hosts "': "
#define DOWN(number) { .port = (number), .to = CONNECT, .error = ECONNREFUSED }
#define SILENT(number) { .port = (number), .to = "" }
#define MISCONFIGURED \
	.result = RESULT_FAILED, .status = STATUS_CONFIG, .closed = true
#define FINDS(endpoint) .reply = "OK", .server = (endpoint)

static const struct session_settings finding = { .finder = &discovery };

/* ------------------------------------------------------------------ */
/* A list of servers */

#define AMONG(hosts) .url = "redis://" hosts, .settings.finder = &discovery
#define MASTER(number)         \
	{ .port = (number),    \
		.to = "HELLO", \
		.reply = "[mode standalone role master]" }
#define REPLICAS { .to = "HELLO", .reply = "[mode standalone role replica]" }
#define NODES { .to = "HELLO", .reply = "[mode cluster role replica]" }
#define ID_39 "012345678901234567890123456789012345678"
#define INFO(number, role, id)            \
	{ .port = (number),               \
		.to = "INFO replication", \
		.reply = "$role:" role "\r\nmaster_replid:" ID_39 id }

static const struct step lists[] = {
	{ AMONG(TWO), .rules = { MASTER(7002), REPLICAS }, FINDS(SECOND),
	    .requests =
		"<7001>, <7002>, HELLO 2, HELLO 2, <7002>, HELLO 2, PING" },
	{ AMONG(FIRST), FINDS(FIRST), .requests = "<7001>, PING" },
	{ AMONG(TWO), .rules = { DOWN(7001), MASTER(0) }, FINDS(SECOND) },
	/* A silent server may be a master too: it gets 1 s, or half of the
	   time. */
	{ AMONG(TWO), .rules = { SILENT(7001), MASTER(0) }, .timeout_ms = 4000,
	    FINDS(SECOND), .ms = 1000 },
	{ AMONG(TWO), .rules = { SILENT(7001), MASTER(0) }, .timeout_ms = 600,
	    FINDS(SECOND), .ms = 300 },
	{ AMONG(TWO),
	    .rules = { { .port = 7002,
			   .to = CONNECT,
			   .delay_ms = 1500,
			   .once = true },
		MASTER(7002), REPLICAS },
	    FINDS(SECOND), .ms = 1500 },
	{ AMONG(TWO), .settings.connect_ns = 200 * DEADLINE_MS,
	    .rules = { SILENT(0) }, TIMES_OUT, .ms = 200,
	    .failure =
		NO_MASTER(TWO) "no reply from '" FIRST "' within 200ms" },
	{ AMONG(TWO), .settings.attempt_ns = 300 * DEADLINE_MS,
	    .rules = { MASTER(7002), REPLICAS, { .to = "PING" } }, TIMES_OUT,
	    .ms = 300, .failure = "no reply from '" SECOND "' within 300ms" },
	{ AMONG(TWO), .settings.attempt_ns = 300 * DEADLINE_MS,
	    .rules = { MASTER(7002), REPLICAS,
		{ .port = 7002, .to = CONNECT, .once = true },
		{ .port = 7002, .to = CONNECT, .delay_ms = FOR_EVER } },
	    BREAKS, .ms = 300,
	    .failure =
		"cannot connect to '" SECOND "': timed out after 300ms" },
	/* The first answer explains the failure, or else the first failure. */
	{ AMONG(TWO), .rules = { DOWN(0) }, BREAKS,
	    .failure = NO_MASTER(TWO) "cannot connect to '" FIRST
				      "': connection refused" },
	{ AMONG(THREE), .rules = { DOWN(7001), REPLICAS }, RETRIES,
	    .failure = NO_MASTER(THREE) "'" SECOND "' is a replica" },
	{ AMONG(TWO),
	    .rules = { { .to = "HELLO", .reply = "[mode sentinel]" } }, RETRIES,
	    .failure = NO_MASTER(TWO) "'" FIRST "' is a Sentinel" },
	{ AMONG(TWO), .rules = { { .to = "HELLO", .reply = "-DENIED x" } },
	    .result = RESULT_REFUSED, .status = STATUS_REFUSED, .closed = true,
	    .failure = NO_MASTER(TWO) "'" FIRST "' refused: DENIED x" },
	/* Two addresses are one master only if they have the same data. */
	{ AMONG(TWO),
	    .rules = { MASTER(0), INFO(7001, "master", "a"),
		INFO(7002, "master", "b") },
	    RETRIES,
	    .failure = "two servers claim to be the master of '" TWO
		       "': '" FIRST "' and '" SECOND "'",
	    .at = 7001,
	    .requests = "<7001>, HELLO 2, <7001>, INFO replication" },
	{ AMONG(TWO),
	    .rules = { MASTER(0), INFO(7001, "master", "a\r\nx:1"),
		INFO(7002, "master", "a\r\nx:2") },
	    FINDS(FIRST) },
	{ AMONG(THREE),
	    .rules = { MASTER(0), INFO(7001, "master", "a"),
		INFO(0, "master", "b") },
	    FINDS(SECOND) },
	{ AMONG(THREE),
	    .rules = { MASTER(0), { .port = 7003, .to = "INFO" },
		INFO(0, "master", "b") },
	    FINDS(FIRST) },
	{ AMONG(TWO),
	    .rules = { MASTER(0), INFO(7001, "slave", "a"),
		INFO(7002, "master", "a") },
	    FINDS(SECOND) },
	{ AMONG(TWO),
	    .rules = { MASTER(0),
		{ .port = 7001, .to = "INFO", .reply = "$role:master" },
		INFO(7002, "master", "a") },
	    FINDS(SECOND) },
	{ AMONG(TWO),
	    .rules = { { .port = 7002,
			   .to = "HELLO",
			   .reply = "[role master]",
			   .once = true },
		REPLICAS },
	    RETRIES, .failure = "'" SECOND "' is not the master any more",
	    .reply = "OK" },
	{ AMONG(TWO),
	    .rules = { { .port = 7002,
			   .to = "HELLO",
			   .reply = "[role master]",
			   .once = true },
		{ .to = "HELLO", .reply = "-NOPERM x" } },
	    FINDS(SECOND) },
	/* Any node of a cluster will do. */
	{ AMONG(THREE), .rules = { SILENT(7001), NODES }, FINDS(SECOND),
	    .at = 7003, .requests = "<7003>, HELLO 2" },
	{ AMONG(TWO), .settings.no_cluster = true, .rules = { NODES },
	    MISCONFIGURED,
	    .failure = NO_MASTER(
		TWO) "'" FIRST "' is a node of a cluster, whose nodes do not "
		     "share such a lock: name one server" },
	{ AMONG(TWO), .settings.no_cluster = true,
	    .rules = { MASTER(7002), REPLICAS }, FINDS(SECOND) },
	{ AMONG(FOUR "," FOUR "," FOUR "," THREE ",127.0.0.1:7016"),
	    .rules = { MASTER(7016), REPLICAS }, FINDS("127.0.0.1:7016") },
};
TABLE_TEST(of_several_servers_exactly_one_must_be_the_master, lists)

TEST(the_master_is_sought_again_only_after_a_failure)
{
	struct session *s = client_open("redis://" TWO, &finding);
	unsigned id;

	session_abandon(s);
	assert_true(session_may_move(s));
	assert_false(session_has_sentinels(s));
	STEP(s, .rules = { REPLICAS }, RETRIES,
	    .failure = NO_MASTER(TWO) "'" FIRST "' is a replica");
	assert_true(session_answered(s));
	assert_true(session_is_unsettled(s));
	STEP(s, .rules = { SILENT(7002), MASTER(7001) }, FINDS(FIRST),
	    .ms = 1000);
	assert_int_equal(server_connections(ANY_SERVER), 1);
	id = session_server_id(s);
	session_close(s);
	STEP(s, .request = { SCRIPT }, FINDS(FIRST),
	    .requests = "<7001>, HELLO 2, " BY_SHA);
	server_push((struct rule){ .closes = true });
	STEP(s, .rules = { DOWN(7002) }, FINDS(FIRST), .at = 7002,
	    .requests = "<7002>");
	assert_false(session_is_unsettled(s));
	assert_int_equal(session_server_id(s), id);
	server_push((struct rule){ .closes = true });
	STEP(s, .rules = { DOWN(7001) }, BREAKS,
	    .failure = NO_MASTER(TWO) "cannot connect to '" FIRST
				      "': connection refused");
	STEP(s,
	    .rules = { { .port = 7002, .to = "", .reply = "[role master]" } },
	    .reply = "role", .server = SECOND);
	assert_int_not_equal(session_server_id(s), id);
}

TEST(servers_that_were_compared_are_asked_afresh_next_time)
{
	struct session *s = client_open("redis://" TWO, &finding);

	STEP(s, .rules = { DOWN(0) }, BREAKS,
	    .failure = NO_MASTER(TWO) "cannot connect to '" FIRST
				      "': connection refused");
	assert_false(session_answered(s));
	ON(CONNECT);
	STEP(s, .rules = { MASTER(0), INFO(0, "master", "a") }, FINDS(FIRST));
	server_push((struct rule){ .closes = true });
	STEP(s, .rules = { INFO(7002, "master", "b") }, RETRIES, .at = 7002,
	    .requests = "<7002>, HELLO 2, <7002>, INFO replication",
	    .failure = "two servers claim to be the master of '" TWO
		       "': '" FIRST "' and '" SECOND "'");
}

TEST(a_master_that_was_demoted_is_not_tried_again)
{
	struct session *s = client_open("redis://" TWO, &finding);

	STEP(s, .rules = { MASTER(7001), REPLICAS }, FINDS(FIRST));
	session_close(s);
	STEP(s, .rules = { MASTER(7002), REPLICAS }, RETRIES, .reply = "OK",
	    .failure = "'" FIRST "' is not the master any more");
	STEP(s, FINDS(SECOND));
}

TEST(a_node_that_led_nowhere_is_not_the_first_choice_again)
{
	struct session *s = client_open("redis://" TWO, &finding);

	STEP(s, .rules = { NODES }, FINDS(FIRST));
	server_push((struct rule){ .closes = true });
	STEP(s, FINDS(FIRST));
	for (int i = 0; i < 3; i++) {
		STEP(s, .rules = { ONCE("PING", "-UNBLOCKED x") }, RETRIES,
		    .failure = i % 2 == 0 ? "'" FIRST "' says: UNBLOCKED x"
					  : "'" SECOND "' says: UNBLOCKED x");
		STEP(s, FINDS(i % 2 == 0 ? SECOND : FIRST));
	}
}

/* ------------------------------------------------------------------ */
/* Sentinels */

#define OLD "127.0.0.1:7101"
#define NEW "127.0.0.1:7102"
#define SENTINELS(hosts) "redis+sentinel://" hosts "/m"
#define THROUGH(hosts) .url = SENTINELS(hosts), .settings.finder = &discovery
#define ASK_MASTER "SENTINEL MASTER m"
#define ASK_ADDRESS "SENTINEL GET-MASTER-ADDR-BY-NAME m"
#define VIEW(port, epoch, more) \
	"[ip 127.0.0.1 port '" port "' config-epoch '" epoch "' " more "]"
#define PROMOTING         \
	VIEW("7101", "1", \
	    "flags master,failover_in_progress failover-state wait_promotion")
#define PROMOTED(state)   \
	VIEW("7101", "2", \
	    "flags master,failover_in_progress failover-state " state)
#define REPORTS(number, view) \
	{ .port = (number), .to = ASK_MASTER, .reply = (view) }
#define NAMES(number, master, epoch) REPORTS(number, VIEW(master, epoch, ""))
#define ALL_NAME_OLD NAMES(0, "7101", "1")
#define NEW_ADDRESS { .to = ASK_ADDRESS, .reply = "[127.0.0.1 '7102']" }
#define IN_PROGRESS(hosts) \
	RETRIES, .failure = NO_MASTER(hosts "/m") "a failover is in progress"

static const struct step sentinels[] = {
	{ THROUGH(FIRST), .rules = { ALL_NAME_OLD }, FINDS(OLD),
	    .requests = "<7001>, " ASK_MASTER ", <7101>, HELLO 2, PING" },
	{ THROUGH(FIRST), .request = { SCRIPT }, .rules = { ALL_NAME_OLD },
	    FINDS(OLD),
	    .requests = "<7001>, " ASK_MASTER ", <7101>, HELLO 2, " BY_SHA
			", " ASK_MASTER },
	/* After a majority the rest gets 250 ms, or a quarter of the time. */
	{ THROUGH(THREE), .rules = { SILENT(7001), ALL_NAME_OLD }, FINDS(OLD),
	    .ms = 250 },
	{ THROUGH(THREE), .rules = { SILENT(7001), ALL_NAME_OLD },
	    .timeout_ms = 400, FINDS(OLD), .ms = 100 },
	{ THROUGH(FOUR), .rules = { SILENT(7001), SILENT(7002), ALL_NAME_OLD },
	    .timeout_ms = 4000, FINDS(OLD), .ms = 1000 },
	{ THROUGH(THREE), .rules = { NAMES(7001, "7102", "1"), ALL_NAME_OLD },
	    FINDS(OLD) },
	{ THROUGH(FOUR),
	    .rules = { NAMES(7001, "7102", "1"), NAMES(7002, "7103", "1"),
		ALL_NAME_OLD },
	    FINDS(OLD) },
	{ THROUGH(THREE), .rules = { NAMES(7002, "7102", "2"), ALL_NAME_OLD },
	    FINDS(NEW) },
	{ THROUGH(THREE),
	    .rules = { NAMES(7003, "7102", "1"), NAMES(0, "7101", "0") },
	    FINDS(NEW) },
	{ THROUGH(TWO),
	    .rules = { REPORTS(
			   7002, "[ip 127.0.0.2 port '7101' config-epoch '1']"),
		ALL_NAME_OLD },
	    RETRIES,
	    .failure = "two servers claim to be the master of '" TWO
		       "/m': '" OLD "' and '127.0.0.2:7101'",
	    .at = 7001, .requests = "<7001>, " ASK_MASTER },
	/* A Sentinel that does not tell its epoch keeps its vote. */
	{ THROUGH(THREE),
	    .rules = { NAMES(7001, "7101", "1"),
		{ .to = ASK_MASTER, .reply = "-NOPERM x" }, NEW_ADDRESS },
	    FINDS(NEW) },
	{ THROUGH(FIRST), .request = { SCRIPT },
	    .rules = { { .to = ASK_MASTER, .reply = "-NOPERM x" },
		NEW_ADDRESS },
	    FINDS(NEW), .at = 7001,
	    .requests =
		"<7001>, " ASK_MASTER ", " ASK_ADDRESS ", " ASK_ADDRESS },
	{ THROUGH(FIRST), .request = { SCRIPT },
	    .rules = { { .to = ASK_MASTER, .reply = "-ERR x" }, NEW_ADDRESS },
	    FINDS(NEW), .at = 7001,
	    .requests = "<7001>, " ASK_MASTER ", " ASK_ADDRESS ", " ASK_MASTER
			", " ASK_ADDRESS },
	{ THROUGH(FIRST),
	    .rules = { { .to = ASK_MASTER, .reply = "-ERR No such master" },
		{ .to = ASK_ADDRESS, .reply = "!*-1\r\n" } },
	    MISCONFIGURED,
	    .failure =
		NO_MASTER(FIRST "/m") "the Sentinel '" FIRST
				      "' knows no master called 'm' (see its "
				      "'sentinel monitor' line)" },
	{ THROUGH(FIRST),
	    .rules = { { .to = "SENTINEL", .reply = "-DENIED x" } },
	    .result = RESULT_REFUSED, .status = STATUS_REFUSED, .closed = true,
	    .failure = NO_MASTER(FIRST "/m") "'" FIRST "' refused: DENIED x" },
	{ THROUGH(FIRST), .rules = { NAMES(0, "0", "1") }, BREAKS,
	    .failure = "'" FIRST "/m': the master has an invalid address" },
	{ THROUGH(FIRST), .rules = { SILENT(0) }, TIMES_OUT, .ms = 2000,
	    .failure =
		NO_MASTER(FIRST "/m") "no reply from '" FIRST "' within 2s" },
	/* One Sentinel that promotes a replica stops the search. */
	{ THROUGH(THREE), .rules = { REPORTS(7003, PROMOTING), ALL_NAME_OLD },
	    .timeout_ms = 300, IN_PROGRESS(THREE), .ms = 200 },
	{ THROUGH(THREE),
	    .rules = { { .port = 7001,
			   .to = ASK_MASTER,
			   .reply = PROMOTING,
			   .once = true },
		ALL_NAME_OLD },
	    FINDS(OLD), .ms = 50 },
	{ THROUGH(THREE),
	    .rules = { { .port = 7001,
			   .to = ASK_MASTER,
			   .reply = PROMOTING,
			   .once = true },
		{ .port = 7001, .to = ASK_MASTER, .closes = true },
		ALL_NAME_OLD },
	    .timeout_ms = 9000, FINDS(OLD), .ms = 3050 },
	{ THROUGH(TWO),
	    .rules = { REPORTS(7001, PROMOTING), NAMES(7002, "7102", "2") },
	    FINDS(NEW) },
	{ THROUGH(THREE),
	    .rules = { REPORTS(7002, PROMOTED("reconf_slaves")), ALL_NAME_OLD,
		NEW_ADDRESS },
	    FINDS(NEW) },
	{ THROUGH(FIRST),
	    .rules = { REPORTS(0, PROMOTED("update_config")), NEW_ADDRESS },
	    FINDS(NEW) },
	{ THROUGH(THREE),
	    .rules = { REPORTS(7002, PROMOTED("reconf_slaves")), ALL_NAME_OLD,
		{ .to = ASK_ADDRESS } },
	    IN_PROGRESS(THREE), .ms = ANY_TIME },
	{ THROUGH(TWO),
	    .rules = { { .port = 7002,
			   .to = ASK_MASTER,
			   .reply = PROMOTED("reconf_slaves"),
			   .once = true },
		{ .port = 7002, .to = "SENTINEL", .closes = true },
		ALL_NAME_OLD },
	    IN_PROGRESS(TWO), .ms = 1900 },
	/* The reply to a script counts only if they still name its server. */
	{ THROUGH(FIRST), .request = { SCRIPT },
	    .rules = { ONCE(ASK_MASTER, VIEW("7101", "1", "")),
		NAMES(0, "7102", "2") },
	    BREAKS,
	    .failure =
		"the master of '" FIRST "/m' changed during the request" },
	{ THROUGH(FIRST), .request = { SCRIPT },
	    .rules = { ONCE(ASK_MASTER, VIEW("7101", "1", "")),
		REPORTS(0, PROMOTING) },
	    BREAKS, .ms = 1900,
	    .failure = NO_MASTER(FIRST "/m") "a failover is in progress" },
};
TABLE_TEST(the_sentinels_of_the_latest_epoch_elect_the_master, sentinels)

#define LISTS(number, replicas) \
	REPORTS(number, VIEW("7101", "1", "num-slaves '" replicas "'"))
#define GRANT                                    \
	.settings.replicas_ms = 300, .at = 7101, \
	.request = { SCRIPT, .lasting = true }
#define HELD { .to = "EVALSHA", .reply = "[held]" }
#define REPLICATED(count) { .to = "WAIT", .reply = (count) }
#define GRANTED "<7101>, HELLO 2, " BY_SHA
#define CUT_OFF(votes, replicas)                                         \
	.result = RESULT_RETRY, .reply = "held",                         \
	.failure = "'" OLD "' may be cut off: only " votes " Sentinels " \
		   "confirm it, and " replicas

static const struct step minorities[] = {
	{ THROUGH(THREE), GRANT, .rules = { DOWN(7001), LISTS(0, "2"), HELD },
	    .reply = "held", .requests = GRANTED },
	{ THROUGH(TWO), GRANT, .rules = { DOWN(7001), LISTS(0, "2"), HELD },
	    .reply = "held", .requests = GRANTED },
	{ THROUGH(THREE), GRANT,
	    .rules = { DOWN(7001), DOWN(7002), LISTS(0, "2"), HELD,
		REPLICATED("2") },
	    .reply = "held", .requests = GRANTED ", WAIT 2 300" },
	{ THROUGH(THREE), GRANT,
	    .rules = { DOWN(7001), DOWN(7002), LISTS(0, "2"), HELD,
		REPLICATED("1") },
	    CUT_OFF("1 of 3", "only 1 of 2 replicas") },
	{ THROUGH(THREE), GRANT, .settings.replicas = 1,
	    .rules = { DOWN(7001), DOWN(7002), LISTS(0, "2"), HELD,
		REPLICATED("1") },
	    CUT_OFF("1 of 3", "only 1 of 2 replicas") },
	/* Just after a failover, only its leader knows the new master. */
	{ THROUGH(THREE), GRANT,
	    .rules = { LISTS(7001, "2"), NAMES(0, "7102", "0"), HELD },
	    .reply = "held", .requests = GRANTED },
	/* Nobody could be promoted. */
	{ THROUGH(THREE), GRANT,
	    .rules = { DOWN(7001), DOWN(7002), LISTS(0, "0"), HELD },
	    .reply = "held", .requests = GRANTED },
	{ THROUGH(THREE), GRANT,
	    .rules = { DOWN(7001), DOWN(7002), ALL_NAME_OLD, HELD },
	    CUT_OFF("1 of 3",
		"its replicas are unknown (allow +sentinel|master)") },
	{ THROUGH(THREE), GRANT,
	    .rules = { DOWN(7001), DOWN(7002), LISTS(0, "2"),
		{ .to = "EVALSHA", .reply = "[busy]" } },
	    .reply = "busy", .requests = GRANTED },
	/* All of them fall silent during the request. */
	{ THROUGH(FIRST), GRANT,
	    .rules = { ONCE(ASK_MASTER, VIEW("7101", "1", "num-slaves '1'")),
		CLOSES("SENTINEL"), HELD, REPLICATED("0") },
	    CUT_OFF("0 of 1", "only 0 of 1 replicas") },
};
TABLE_TEST(without_half_of_the_sentinels_a_grant_needs_all_replicas, minorities)

/* A session whose Sentinels have just named the old master. */
static struct session *
open_through(const char *url)
{
	struct session *s = client_open(url, &finding);

	STEP(s, .rules = { ALL_NAME_OLD }, FINDS(OLD));
	return s;
}

TEST(a_script_needs_a_recent_confirmation_and_a_later_one)
{
	struct session *s = open_through(SENTINELS(FIRST));

	assert_true(session_has_sentinels(s));
	server_pass(100);
	STEP(s, .request = { SCRIPT }, .reply = "OK",
	    .requests = BY_SHA ", " ASK_MASTER);
	server_pass(101);
	STEP(s, .reply = "OK", .requests = "PING");
	STEP(s, .request = { .kind = SESSION_UNDO, SCRIPT }, .reply = "OK",
	    .requests = BY_SHA);
	STEP(s, .request = { .kind = SESSION_ASK, SCRIPT }, .reply = "OK",
	    .requests = ASK_MASTER ", " BY_SHA ", " ASK_MASTER);
	server_pass(101);
	STEP(s, .request = { SCRIPT }, .rules = { NAMES(0, "7102", "2") },
	    FINDS(NEW), .at = 7101, .requests = "");
	session_close(s);
	assert_int_equal(server_connections(ANY_SERVER), 1);
	STEP(s, FINDS(NEW));
	session_abandon(s);
	assert_int_equal(server_connections(ANY_SERVER), 0);
	server_pass(101);
	STEP(s, FINDS(NEW));
	STEP(s, .request = { SCRIPT },
	    .rules = { REPORTS(
		0, "[ip 127.0.0.2 port '7102' config-epoch '3']") },
	    FINDS("127.0.0.2:7102"), .at = 7102,
	    .requests = "<7102>, HELLO 2, " BY_SHA);
}

static void
discard_reply(void *count, size_t i, struct reply *reply)
{
	assert_string_equal(reply_text(reply), "OK");
	*(size_t *)count = i + 1;
	reply_free(reply);
}

TEST(a_batch_is_confirmed_after_its_first_and_its_last_script)
{
	static const char *const words[] = { "a", "b", "c" };
	struct session *s = open_through(SENTINELS(FIRST));
	size_t count = 0;
	const struct session_batch batch = { SCRIPT, .argc = 1, .argv = words,
		.count = 3, .each = discard_reply, .arg = &count };

	assert_int_equal(
	    session_many(s, &batch, deadline_after_ms(100), NULL), RESULT_OK);
	assert_int_equal(count, 3);
	assert_string_equal(server_requests(7001), ASK_MASTER ", " ASK_MASTER);
}

TEST(the_master_stays_while_no_sentinel_answers)
{
	struct session *s = open_through(SENTINELS(TWO));
	unsigned id = session_server_id(s);

	/* They are waited for once, and then not for a second. */
	STEP(s, .request = { SCRIPT }, .rules = { { .to = "SENTINEL" } },
	    .timeout_ms = 4000, FINDS(OLD), .ms = 1000);
	server_pass(999);
	STEP(s, .request = { SCRIPT }, FINDS(OLD), .requests = BY_SHA);
	server_pass(1);
	STEP(
	    s, .request = { SCRIPT }, .timeout_ms = 600, FINDS(OLD), .ms = 300);
	assert_int_equal(session_server_id(s), id);
	/* Their questions stay open for 10 s. */
	server_pass(7399);
	STEP(s, .request = { SCRIPT }, .timeout_ms = 600, FINDS(OLD), .ms = 300,
	    .requests = BY_SHA);
	server_pass(1);
	STEP(s, .request = { SCRIPT }, FINDS(OLD), .ms = ANY_TIME, .at = 7001,
	    .requests = "<7001>, " ASK_MASTER);
	s = open_through(SENTINELS(TWO));
	server_pass(101);
	STEP(s, .request = { SCRIPT }, .rules = { CLOSES("SENTINEL") },
	    FINDS(OLD));
	STEP(s, .request = { SCRIPT }, FINDS(OLD),
	    .requests = BY_SHA ", <7001>, <7002>, " ASK_MASTER ", " ASK_MASTER);
	/* Two that disagree are not silent. */
	STEP(s, .request = { SCRIPT },
	    .rules = { NAMES(7002, "7102", "1"), ALL_NAME_OLD }, BREAKS,
	    .failure = "two servers claim to be the master of '" TWO
		       "/m': '" OLD "' and '" NEW "'");
}

TEST(a_short_silence_of_the_sentinels_proves_nothing)
{
	struct session *s = open_through(SENTINELS(FIRST));

	STEP(s, .request = { SCRIPT }, .rules = { { .to = "SENTINEL" } },
	    .timeout_ms = 18, BREAKS, .ms = 9,
	    .failure = NO_MASTER(FIRST "/m") "no server answers in time");
	STEP(s, .timeout_ms = 20, FINDS(OLD), .ms = 10);
	STEP(s, .request = { SCRIPT }, .timeout_ms = 124, FINDS(OLD), .ms = 62);
	STEP(s, .request = { SCRIPT }, .timeout_ms = 126, FINDS(OLD), .ms = 63);
	STEP(s, .request = { SCRIPT }, FINDS(OLD));
}

TEST(a_late_answer_confirms_nothing)
{
	struct session *s = open_through(SENTINELS(FIRST));

	STEP(s, .request = { SCRIPT },
	    .rules = { { .to = ASK_MASTER,
			   .reply = VIEW("7101", "1", ""),
			   .delay_ms = 1100,
			   .once = true },
		NAMES(0, "7102", "2") },
	    FINDS(OLD), .ms = 1000);
	server_pass(200);
	STEP(s, .request = { SCRIPT }, FINDS(NEW),
	    .requests =
		ASK_MASTER ", <7102>, HELLO 2, " BY_SHA ", " ASK_MASTER);
}

TEST(a_sentinel_is_asked_anew_after_it_was_abandoned)
{
	struct session *s = client_open(SENTINELS(THREE), &finding);

	STEP(s,
	    .rules = { { .port = 7001, .to = "SENTINEL", .once = true },
		{ .port = 7002,
		    .to = CONNECT,
		    .delay_ms = FOR_EVER,
		    .once = true },
		ALL_NAME_OLD },
	    FINDS(OLD), .ms = 1000);
	assert_int_equal(server_connections(7001), 1);
	assert_int_equal(server_connections(7002), 0);
	session_abandon(s);
	server_pass(1000);
	STEP(s, .request = { SCRIPT }, FINDS(OLD), .at = 7001,
	    .requests = "<7001>, " ASK_MASTER ", " ASK_MASTER);
}

TEST(an_interrupt_during_a_confirmation_leaves_the_connection_open)
{
	struct session *s = open_through(SENTINELS(FIRST));

	server.interrupt_at = clock_now;
	session_interrupt(s, INTERRUPT_FD);
	STEP(s, .request = { SCRIPT },
	    .rules = { { .to = ASK_MASTER,
		.reply = VIEW("7101", "1", ""),
		.delay_ms = 500,
		.once = true } },
	    .result = RESULT_INTERRUPTED);
	server_pass(101);
	STEP(s, .request = { SCRIPT }, .result = RESULT_INTERRUPTED,
	    .requests = "");
	session_interrupt(s, -1);
	/* The answer to the interrupted round does not count. */
	STEP(s, .request = { SCRIPT }, .rules = { NAMES(0, "7102", "2") },
	    FINDS(NEW), .ms = 399, .at = 7101, .requests = "");
}

TEST(an_earlier_epoch_counts_only_after_the_master_has_failed)
{
	struct session *s = open_through(SENTINELS(FIRST));

	STEP(s, .request = { SCRIPT }, .rules = { NAMES(0, "7102", "0") },
	    FINDS(OLD));
	server_push((struct rule){ .port = 7101, .closes = true });
	STEP(s, .rules = { DOWN(7101) }, BREAKS,
	    .failure = "cannot connect to '" OLD "': connection refused");
	STEP(s, FINDS(NEW));
	/* Sentinels that were set up anew lower the epoch, too. */
	s = open_through(SENTINELS(FIRST));
	STEP(s, .request = { SCRIPT }, .rules = { NAMES(0, "7101", "0") },
	    FINDS(OLD));
	server_pass(101);
	STEP(s, .request = { SCRIPT }, .rules = { NAMES(0, "7102", "0") },
	    FINDS(NEW));
}

TEST(a_failover_is_polled_every_50_ms_but_a_new_request_asks_at_once)
{
	struct session *s = client_open(SENTINELS(FIRST), &finding);
	struct session_request q = client_request(&(struct step){ 0 });
	struct reply *reply;

	RULES(REPORTS(0, PROMOTING));
	session_begin(s, &q);
	for (int i = 0; i < 5; i++) {
		assert_int_equal(session_step(s, &reply, NULL), RESULT_PENDING);
		server_pass(10);
	}
	assert_string_equal(server_requests(7001), "<7001>, " ASK_MASTER);
	STEP(s, .rules = { ALL_NAME_OLD }, FINDS(OLD));
}

TEST(a_promotion_that_was_adopted_is_not_waited_for_again)
{
	struct session *s = client_open(SENTINELS(FIRST), &finding);

	STEP(s, .rules = { REPORTS(0, PROMOTED("reconf_slaves")), NEW_ADDRESS },
	    FINDS(NEW));
	STEP(s, .request = { SCRIPT }, .rules = { CLOSES("SENTINEL") },
	    FINDS(NEW));
}

TEST(only_a_holder_goes_on_when_a_promotion_stalls_for_ten_seconds)
{
	struct session *s = open_through(SENTINELS(FIRST));

	server_pass(101);
	STEP(s, .request = { SCRIPT }, .rules = { REPORTS(0, PROMOTING) },
	    .timeout_ms = 12000, .result = RESULT_RETRY, .ms = 11900,
	    .failure = NO_MASTER(FIRST "/m") "a failover is in progress");
	STEP(s, .request = { SCRIPT }, .rules = { ALL_NAME_OLD }, FINDS(OLD));
	session_hold(s);
	server_pass(101);
	STEP(s, .request = { SCRIPT }, .rules = { REPORTS(0, PROMOTING) },
	    .timeout_ms = 12000, FINDS(OLD), .ms = 10050);
	assert_true(session_is_unsettled(s));
	STEP(s, .request = { SCRIPT }, .rules = { ALL_NAME_OLD }, FINDS(OLD));
	assert_false(session_is_unsettled(s));
}

#define AGED(number, epoch, ms) \
	REPORTS(number, VIEW("7101", epoch, "role-reported-time '" ms "'"))

TEST(the_earliest_estimate_of_the_latest_promotion_counts)
{
	struct session *s = client_open(SENTINELS(THREE), &finding);
	int64_t promoted;

	STEP(s, .rules = { AGED(0, "0", "500") }, FINDS(OLD));
	assert_int_equal(session_promoted_at(s), 0);
	STEP(s, .request = { SCRIPT },
	    .rules = { AGED(7002, "1", "7000"), AGED(0, "1", "5000") },
	    FINDS(OLD));
	promoted = clock_now - 7000 * DEADLINE_MS;
	assert_int_equal(session_promoted_at(s), promoted);
	server_pass(1000);
	STEP(s, .request = { SCRIPT }, .rules = { AGED(0, "1", "10") },
	    FINDS(OLD));
	assert_int_equal(session_promoted_at(s), promoted);
	STEP(s, .request = { SCRIPT }, .rules = { AGED(7001, "2", "1") },
	    FINDS(OLD));
	assert_int_equal(session_promoted_at(s), clock_now - DEADLINE_MS);
	/* During a failover the age is that of the old master. */
	STEP(s, .request = { SCRIPT },
	    .rules = { REPORTS(0, VIEW("7101", "3",
				      "failover-state reconf_slaves "
				      "role-reported-time '900'")),
		{ .to = ASK_ADDRESS, .reply = "[127.0.0.1 '7101']" } },
	    FINDS(OLD));
	assert_int_equal(session_promoted_at(s), clock_now);
	STEP(s, .request = { SCRIPT }, .rules = { NAMES(0, "7101", "4") },
	    FINDS(OLD));
	assert_int_equal(session_promoted_at(s), clock_now);
	STEP(s, .request = { SCRIPT },
	    .rules = { AGED(0, "5", "99999999999999") }, FINDS(OLD));
	assert_int_equal(
	    session_promoted_at(s), clock_now - INT32_MAX * DEADLINE_MS);
}

/* ------------------------------------------------------------------ */
/* The length of a failover */

#define DOWN_AFTER(number, ms) \
	REPORTS(number, VIEW("7101", "1", "down-after-milliseconds '" ms "'"))
#define NODE_TIMEOUT(text)                                         \
	.settings = { .detects_cluster = true }, .rules = { NODES, \
		{ .to = "CONFIG GET cluster-node-timeout", .reply = (text) } }
#define OF_SENTINELS(ms, outage)                                  \
	.setting = "down-after-milliseconds", .setting_ms = (ms), \
	.outage_ms = (outage)
#define OF_CLUSTER(ms, outage)                                 \
	.setting = "cluster-node-timeout", .setting_ms = (ms), \
	.outage_ms = (outage)

static const struct {
	struct step first;
	struct failover expected;
} failovers[] = {
	{ .first = { THROUGH(THREE),
	      .rules = { DOWN_AFTER(7002, "4000"), DOWN_AFTER(0, "1000") } },
	    .expected = { OF_SENTINELS(4000, 9000) } },
	{ .first = { THROUGH(FIRST), .rules = { DOWN_AFTER(0, "1") } },
	    .expected = { OF_SENTINELS(1, 5001) } },
	{ .first = { THROUGH(FIRST), .rules = { ALL_NAME_OLD } },
	    .expected = { OF_SENTINELS(30000, 35000), .assumed = true } },
	{ .first = { THROUGH(FIRST), .rules = { DOWN_AFTER(0, "2147483648") } },
	    .expected = { OF_SENTINELS(30000, 35000), .assumed = true } },
	{ .first = { NODE_TIMEOUT("[cluster-node-timeout '3000']") },
	    .expected = { OF_CLUSTER(3000, 8000) } },
	{ .first = { NODE_TIMEOUT("[cluster-node-timeout '2147483647']") },
	    .expected = { OF_CLUSTER(2147483647, 4294969294) } },
	{ .first = { NODE_TIMEOUT("[cluster-node-timeout '0']") },
	    .expected = { OF_CLUSTER(15000, 32000), .assumed = true } },
	{ .first = { NODE_TIMEOUT("-NOPERM x") },
	    .expected = { OF_CLUSTER(15000, 32000), .assumed = true } },
	{ .first = { AMONG(TWO), .rules = { MASTER(7001), REPLICAS } } },
};

TEST(the_outage_of_a_failover_follows_from_the_servers_settings)
{
	for (size_t i = 0; i < COUNT(failovers); i++) {
		const struct failover *expected = &failovers[i].expected;
		struct step first = failovers[i].first;
		struct session *s = client_open(first.url, &first.settings);
		struct failover f;

		first.reply = "OK";
		client_check(s, &first, (int)i);
		f = failover_estimate(s, deadline_after_ms(100));
		assert_int_equal(f.outage_ms, expected->outage_ms);
		assert_int_equal(f.setting_ms, expected->setting_ms);
		assert_int_equal(f.assumed, expected->assumed);
		if (expected->setting != NULL)
			assert_string_equal(f.setting, expected->setting);
		assert_true(session_is_open(s));
	}
}

/* ------------------------------------------------------------------ */
/* The nodes of a cluster */

#define SLOTS(text) { .to = "CLUSTER SLOTS", .reply = (text) }
#define ONE_RANGE SLOTS("[[0 9 [127.0.0.1 7001 a]]]")

/* NODES as "HOST:PORT ...". */
static const char *
addresses(const struct nodes *nodes)
{
	static struct text all;

	text_empty(&all);
	for (size_t i = 0; i < nodes->count; i++)
		text_format(&all, "%s%s:%s", i > 0 ? " " : "",
		    nodes->at[i].host, nodes->at[i].port);
	return text_string(&all);
}

/* The nodes of a cluster whose reply to CLUSTER SLOTS is this. */
static struct nodes *
find_nodes(const char *slots)
{
	struct session *s = client_open(NULL, NULL);
	struct nodes *nodes;

	RULES(NODES, SLOTS(slots));
	assert_int_equal(
	    nodes_find(s, deadline_after_ms(100), &nodes, NULL), RESULT_OK);
	assert_true(nodes->cluster);
	return nodes;
}

TEST(each_master_is_visited_once)
{
	struct nodes *nodes =
	    find_nodes("[[0 1 ['' 7001 a] [replica 7009 r]] [2 3 "
		       "[127.0.0.2 7001 b]] [4 5 [127.0.0.1 7001 a]] [6 "
		       "7 [? 7002 c]] [8 9 [a/b 7003 d]]]");
	struct session *s = client.session;
	struct failure f;

	assert_string_equal(
	    server_requests(7001), "<7001>, HELLO 2, CLUSTER SLOTS");
	assert_string_equal(
	    addresses(nodes), FIRST " 127.0.0.2:7001 " SECOND " a/b:7003");
	assert_int_equal(nodes_go(s, nodes, 0, &f), RESULT_OK);
	STEP(s, FINDS(FIRST), .requests = "PING");
	assert_int_equal(nodes_go(s, nodes, 2, &f), RESULT_OK);
	assert_int_equal(server_connections(7001), 0);
	STEP(s, FINDS(SECOND), .requests = "<7002>, PING");
	/* A node is reached again after a loss, not the URL's server. */
	server_push((struct rule){ .closes = true });
	assert_false(session_check(s));
	assert_int_equal(nodes_go(s, nodes, 2, &f), RESULT_OK);
	STEP(s, FINDS(SECOND));
	assert_int_equal(nodes_go(s, nodes, 0, &f), RESULT_OK);
	STEP(s, FINDS(FIRST));
	assert_int_equal(nodes_go(s, nodes, 1, &f), RESULT_OK);
	STEP(s, FINDS("127.0.0.2:7001"), .requests = "<7001>, PING");
	assert_int_equal(nodes_go(s, nodes, 3, &f), RESULT_FAILED);
	assert_int_equal(f.status, STATUS_UNAVAILABLE);
	assert_string_equal(
	    f.text, "a node of the cluster has an invalid address: 'a/b:7003'");
	nodes_free(nodes);
	nodes = find_nodes("[]");
	assert_int_equal(nodes_go(client.session, nodes, 0, &f), RESULT_FAILED);
	assert_int_equal(f.status, STATUS_UNAVAILABLE);
	assert_string_equal(f.text, "no node of the cluster has locks");
	nodes_free(nodes);
}

TEST(a_server_outside_a_cluster_is_the_only_node)
{
	struct session *s = client_open(NULL, NULL);
	struct reshard reshard = { 0 };
	struct nodes *nodes = NULL;
	struct failure f;

	ON("HELLO", "-ERR unknown command");
	assert_int_equal(
	    reshard_observe(&reshard, s, deadline_after_ms(100), &nodes, &f),
	    RESULT_OK);
	assert_false(nodes->cluster);
	assert_string_equal(addresses(nodes), ":");
	assert_int_equal(reshard_passes(&reshard), 1);
	assert_int_equal(nodes_go(s, nodes, 0, &f), RESULT_OK);
	STEP(s, FINDS(FIRST), .requests = "<7001>, HELLO 2, PING");
	nodes_free(nodes);
	RULES(NODES, SLOTS("-DENIED x"));
	assert_int_equal(
	    nodes_find(s, deadline_after_ms(100), &nodes, &f), RESULT_REFUSED);
	assert_string_equal(f.text, "'" FIRST "' refused: DENIED x");
}

TEST(the_digest_of_the_slots_has_bounds_and_owners_but_no_addresses)
{
	static const struct {
		const char *slots;
		bool same;
	} cases[] = {
		{ .slots = "[[0 4 [h 1 a]] [5 9 [h 2 b]]]", .same = true },
		{ .slots = "[[5 9 [g 3 b] [r 4 r]] [0 4 [g 5 a]]]",
		    .same = true },
		{ .slots = "[[1 4 [h 1 a]] [5 9 [h 2 b]]]" },
		{ .slots = "[[0 4 [h 1 a]] [5 8 [h 2 b]]]" },
		{ .slots = "[[0 4 [h 1 c]] [5 9 [h 2 b]]]" },
	};
	struct nodes *first = find_nodes(cases[0].slots);

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct nodes *nodes = find_nodes(cases[i].slots);

		assert_int_equal(nodes->slots == first->slots, cases[i].same);
		nodes_free(nodes);
	}
	nodes_free(first);
}

#define LINE(id, address, epoch, slots) \
	id " " address " master - 1 2 " epoch " connected" slots "\n"
#define OWNER(epoch, more) "$" LINE("a", FIRST "@17001", epoch, " 0-9" more)
#define EMPTY(id, address) LINE(id, address, "0", "")
#define MOVED_SLOTS "[[0 8 [127.0.0.1 7001 a]] [9 9 [127.0.0.1 7002 b]]]"

/* The replies to CLUSTER NODES and SLOTS; NULL: as before, or one range. */
static const struct {
	struct {
		const char *nodes, *slots;
	} replies[3];
	int passes;
	const char *masters;
} reshards[] = {
	{ .replies = { { .nodes = OWNER("5", "") EMPTY("b", SECOND "@1") } },
	    .passes = 1,
	    .masters = FIRST },
	{ .replies = { { .nodes = OWNER("5", "") }, { .nodes = OWNER("8", "") },
	      { .nodes = OWNER("6", "") } },
	    .passes = 4,
	    .masters = FIRST },
	{ .replies = { { .nodes = OWNER("5", "") },
	      { .nodes = OWNER("5", "") LINE("b", SECOND "@1", "6", "") } },
	    .passes = 2,
	    .masters = FIRST },
	{ .replies = { { .nodes = OWNER("5", "") }, { .slots = MOVED_SLOTS },
	      { .slots = "[[0 9 [127.0.0.1 7003 c]]]" } },
	    .passes = 2,
	    .masters = FIRST " " SECOND " " THIRD },
	/* The target of a migration is a master before it has a slot. */
	{ .replies = { { .nodes = OWNER("5", " [9->-c]") EMPTY("b", SECOND "@1")
			       EMPTY("c", THIRD "@1,name") "\n" },
	      { .nodes = OWNER("5", "") } },
	    .passes = 2,
	    .masters = FIRST " " THIRD },
	{ .replies = { { .nodes = OWNER("5", " [9->-b]")
			     LINE("b", "192.0.2.1:7002@1", "5", " 9"),
	      .slots = MOVED_SLOTS } },
	    .passes = 2,
	    .masters = FIRST " " SECOND },
	{ .replies = { { .nodes = "$" LINE(
			     "a", FIRST "@1,one", "5", " 0-9 [8->-b] [9->-c]")
			     EMPTY("b", SECOND "@1,two,shard-id=x")
				 EMPTY("c", "::1:7003@1,,shard-id=y"),
	      .slots = "[[0 9 [one 7001 a]]]" } },
	    .passes = 2,
	    .masters = "one:7001 two:7002 ::1:7003" },
	/* Without CLUSTER NODES, each change of the slots counts. */
	{ .replies = { { .nodes = "-NOPERM x" } },
	    .passes = 2,
	    .masters = FIRST },
	{ .replies = { { .nodes = "-NOPERM x" }, { .slots = MOVED_SLOTS },
	      { .slots = "[[0 9 [127.0.0.1 7001 a]]]" } },
	    .passes = 4,
	    .masters = FIRST " " SECOND },
};

TEST(a_scan_takes_one_pass_more_than_a_key_can_have_moved)
{
	for (size_t i = 0; i < COUNT(reshards); i++) {
		struct session *s = client_open(NULL, NULL);
		struct reshard reshard = { 0 };
		struct nodes *nodes = NULL;

		RULES(NODES, ONE_RANGE);
		for (size_t j = 0; j < COUNT(reshards[i].replies); j++) {
			if (reshards[i].replies[j].nodes != NULL)
				ON("CLUSTER NODES",
				    reshards[i].replies[j].nodes);
			if (reshards[i].replies[j].slots != NULL)
				RULES(SLOTS(reshards[i].replies[j].slots));
			assert_int_equal(
			    reshard_observe(&reshard, s, deadline_after_ms(100),
				&nodes, NULL),
			    RESULT_OK);
		}
		assert_string_equal(addresses(nodes), reshards[i].masters);
		assert_int_equal(reshard_passes(&reshard), reshards[i].passes);
		nodes_free(nodes);
	}
}

TEST(migrations_are_read_before_the_slots_except_at_first)
{
	static const struct {
		struct rule rule;
		enum result result;
		const char *requests;
	} rounds[] = {
		{ .rule = CLOSES("CLUSTER NODES"),
		    .result = RESULT_BROKEN,
		    .requests =
			"<7001>, HELLO 2, CLUSTER SLOTS, CLUSTER NODES" },
		{ .rule = { .to = "CLUSTER NODES", .reply = OWNER("5", "") },
		    .requests =
			"<7001>, HELLO 2, CLUSTER SLOTS, CLUSTER NODES" },
		{ .rule = CLOSES("CLUSTER NODES"),
		    .result = RESULT_BROKEN,
		    .requests = "CLUSTER NODES" },
		{ .rule = { .to = "CLUSTER", .reply = "-ERR x" },
		    .result = RESULT_FAILED,
		    .requests =
			"<7001>, CLUSTER NODES, HELLO 2, CLUSTER SLOTS" },
		{ .rule = ONE_RANGE,
		    .requests = "CLUSTER NODES, HELLO 2, CLUSTER SLOTS" },
		{ .rule = ONE_RANGE, .requests = "HELLO 2, CLUSTER SLOTS" },
	};
	struct session *s = client_open(NULL, NULL);
	struct reshard reshard = { 0 };
	struct nodes *nodes = NULL;

	RULES(NODES, ONE_RANGE);
	for (size_t i = 0; i < COUNT(rounds); i++) {
		RULES(rounds[i].rule);
		assert_int_equal(reshard_observe(&reshard, s,
				     deadline_after_ms(100), &nodes, NULL),
		    rounds[i].result);
		assert_string_equal(server_requests(7001), rounds[i].requests);
	}
	nodes_free(nodes);
}

TEST(a_redirect_to_a_node_that_failed_is_recognized)
{
	static const struct {
		const char *reply;
		bool target;
	} cases[] = {
		{ .reply = "-MOVED 1 " FIRST, .target = true },
		{ .reply = "-ASK 1 :7002", .target = true },
		{ .reply = "-MOVED 1 " THIRD },
		{ .reply = "-MOVED 1 27.0.0.1:7001" },
		{ .reply = "-MOVED 1 127.0.0.1:700" },
		{ .reply = "-ERR 1 " FIRST },
		{ .reply = "+MOVED 1 " FIRST },
	};
	struct session *s = client_open(NULL, NULL);
	struct strings nodes = { 0 };

	assert_true(unreachable_add(&nodes, s));
	assert_false(unreachable_add(&nodes, s));
	STEP(s,
	    .rules = { { .port = 7001,
		.to = "PING",
		.reply = "-MOVED 1 " SECOND } },
	    FINDS(SECOND));
	assert_true(unreachable_add(&nodes, s));
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct reply *reply = notation_parse(cases[i].reply);

		assert_int_equal(
		    unreachable_is_target(&nodes, s, reply), cases[i].target);
		reply_free(reply);
	}
	strings_free(&nodes);
}

/* ------------------------------------------------------------------ */
/* The settings of a lock's sessions */

TEST(a_connection_gives_its_settings_to_a_session)
{
	static const struct lock_backend clustered = {
		.can = LOCK_HAS_NODES | LOCK_HAS_REPLICAS
	};
	static const struct lock_backend single = {
		.can = ~(unsigned)LOCK_HAS_NODES
	};
	struct connection c = { .backend = &clustered,
		.url = &client.url,
		.prefix = "p",
		.connect_ms = 3,
		.io_ms = 4,
		.replicas = 5,
		.replicas_ms = 6 };
	struct session_settings settings = connection_settings(&c, 7);
	struct connection other = c;
	struct url elsewhere;
	char text[100];

	assert_ptr_equal(settings.url, c.url);
	assert_ptr_equal(settings.finder, &discovery);
	assert_string_equal(settings.client_name, "netflock");
	assert_string_equal(settings.prefix, "p");
	assert_int_equal(settings.connect_ns, 3000000);
	assert_int_equal(settings.attempt_ns, 7);
	assert_int_equal(settings.replicas, 5);
	assert_int_equal(settings.replicas_ms, 6);
	assert_false(settings.no_cluster);
	(void)client_open("redis://me:secret@" FIRST "/2", NULL);
	assert_string_equal(connection_describe(text, sizeof(text), &c),
	    "'" FIRST "' (database 2, prefix p)");
	elsewhere = client.url;
	other.url = &elsewhere;
	assert_true(connection_is_same(&c, &other));
	other.backend = &single;
	assert_true(connection_settings(&other, 0).no_cluster);
	assert_false(connection_is_same(&c, &other));
	other.backend = &clustered;
	other.prefix = "q";
	assert_false(connection_is_same(&c, &other));
	other.prefix = "p";
	elsewhere.db = 3;
	assert_false(connection_is_same(&c, &other));
}

RUN_TESTS(.before_each = client_set_up, .after_each = client_tear_down)
