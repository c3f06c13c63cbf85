/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "doctor/inner.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "cmocka/test.h"

#include "base/text/span.h"
#include "redis/session/reply.h"
#include "redis/session/session.h"

static struct doctor_facts k;
static struct doctor_finding f;

static int
set_up(void **state)
{
	(void)state;
	doctor_facts_init(&k);
	terms_init(&k.terms, 30000, -1, -1);
	snprintf(k.endpoint, sizeof(k.endpoint), "db1:6379");
	snprintf(k.peer, sizeof(k.peer), "192.0.2.7");
	memset(&f, 'x', sizeof(f));
	return 0;
}

#define SET(member, text) snprintf(k.member, sizeof(k.member), "%s", text)

static void
is(enum doctor_level level, const char *check, const char *text,
    const char *advice)
{
	assert_string_equal(f.check, check);
	assert_string_equal(f.text, text);
	assert_string_equal(f.advice, advice);
	assert_int_equal(f.level, level);
}

/* The facts lead CHECK to this finding. */
#define JUDGED(check, level, text, advice) \
	(doctor_judge_##check(&k, &f), is(level, #check, text, advice))

TEST(addresses_that_do_not_answer_are_a_warning)
{
	JUDGED(reach, DOCTOR_OK, "'db1:6379' is reachable at 192.0.2.7", "");
	k.failed = 1;
	SET(tried, "192.0.2.6 (Connection refused)");
	JUDGED(reach, DOCTOR_WARNING,
	    "'db1:6379' is reachable at 192.0.2.7, but not at every address: "
	    "192.0.2.6 (Connection refused)",
	    "each address that does not answer delays every start: check the "
	    "DNS records of the name");
}

TEST(a_password_in_plain_is_a_warning_on_a_network_only)
{
	k.password = true;
	JUDGED(tls, DOCTOR_WARNING,
	    "none: the password is sent to 192.0.2.7 unencrypted",
	    "use rediss://, a tunnel, or a network that you trust");
	k.local = true;
	JUDGED(tls, DOCTOR_OK, "none, and none needed on this machine", "");
	k.local = false;
	k.password = false;
	JUDGED(tls, DOCTOR_OK,
	    "none: all traffic to 192.0.2.7 is unencrypted", "");
}

TEST(no_password_is_a_warning_on_an_open_network_only)
{
	JUDGED(login, DOCTOR_WARNING,
	    "user 'default', without a password: anyone who reaches the server "
	    "can take any lock",
	    "give the server users with passwords (see docs/security.md); "
	    "its other clients then need one too");
	k.tls = true;
	SET(user, "jobs");
	JUDGED(login, DOCTOR_OK, "user 'jobs', without a password", "");
	k.password = true;
	JUDGED(login, DOCTOR_OK, "user 'jobs', with a password", "");
}

TEST(a_certificate_is_warned_of_before_it_ends)
{
	k.tls = k.verified = true;
	k.security.version = "TLSv1.3";
	k.security.cipher = "C";
	k.security.expires = 1735689600; /* 2025-01-01 */
	k.now_s = k.security.expires - 14 * 86400;
	JUDGED(tls, DOCTOR_OK,
	    "TLSv1.3 with C; the server's certificate ends on 2025-01-01 (in "
	    "14 days)",
	    "");
	k.now_s++;
	JUDGED(tls, DOCTOR_WARNING,
	    "TLSv1.3 with C; the server's certificate ends on 2025-01-01 (in "
	    "13 days)",
	    "renew it: no lock can be acquired without a valid one");
}

TEST(a_clock_that_is_off_changes_no_lease)
{
	JUDGED(clock, DOCTOR_UNKNOWN, "the server does not report its time", "");
	k.clock = true;
	k.error_us = 100;
	k.ahead_us = -100;
	JUDGED(clock, DOCTOR_OK, "the server's clock and this host's agree "
	    "within 0.100ms",
	    "");
	k.ahead_us = -101;
	JUDGED(clock, DOCTOR_OK,
	    "the server's clock is 0.101ms behind this host's (within "
	    "0.100ms), which does not affect leases",
	    "");
	k.ahead_us = 3600 * INT64_C(1000000);
	JUDGED(clock, DOCTOR_OK,
	    "the server's clock is 1h ahead of this host's (within 0.100ms), "
	    "which does not affect leases",
	    "status shows the server's time: synchronize both with NTP");
}

TEST(the_limit_for_connections_is_proportional)
{
	static const struct {
		int64_t clients, limit;
		enum doctor_level level;
	} cases[] = { { 251, 256, DOCTOR_WARNING }, { 231, 256, DOCTOR_WARNING },
		{ 230, 256, DOCTOR_OK }, { 27, 30, DOCTOR_WARNING },
		{ 26, 30, DOCTOR_OK }, { 7, 8, DOCTOR_WARNING },
		{ 6, 8, DOCTOR_OK }, { 300, 256, DOCTOR_WARNING },
		{ INT64_MAX, INT64_MAX, DOCTOR_WARNING },
		{ 1, INT64_MAX, DOCTOR_OK } };

	for (size_t i = 0; i < COUNT(cases); i++) {
		k.clients = cases[i].clients;
		k.clients_limit = cases[i].limit;
		doctor_judge_clients(&k, &f);
		assert_int_equal(f.level, cases[i].level);
	}
}

TEST(what_is_logged_is_kept)
{
	SET(append_only, "yes");
	JUDGED(persistence, DOCTOR_UNKNOWN,
	    "every change is logged (appendonly), but appendfsync is unknown",
	    "unless it is always, a power failure can forget locks");
	SET(fsync, "always");
	JUDGED(persistence, DOCTOR_OK,
	    "every change is logged, fsync always (appendonly)", "");
	/* INFO tells of it, but not of snapshots. */
	SET(append_only, "no");
	SET(user, "jobs");
	JUDGED(persistence, DOCTOR_UNKNOWN,
	    "user 'jobs' may not query this (CONFIG "
	    "GET)",
	    "without appendonly a restart forgets locks; read "
	    "docs/operations.md before you enable it");
}

TEST(loopback_addresses_are_of_this_machine)
{
	assert_true(doctor_is_loopback("127.0.0.1"));
	assert_true(doctor_is_loopback("127.9.9.9"));
	assert_true(doctor_is_loopback("::1"));
	assert_true(doctor_is_loopback("::ffff:127.0.0.1"));
	assert_false(doctor_is_loopback("12.7.0.1"));
	assert_false(doctor_is_loopback("192.0.2.127"));
	assert_false(doctor_is_loopback("::11"));
	assert_false(doctor_is_loopback(""));
}

TEST(fields_of_info_are_found_at_the_start_of_a_line_only)
{
	static const char info[] =
	    "# Memory\r\nxa:0\r\na:1 2\r\nab:3\r\n\r\nb:";
	char value[8] = "-";

	assert_true(doctor_info(info, "a", value, sizeof(value)));
	assert_string_equal(value, "1 2");
	assert_true(doctor_info(info, "ab", value, sizeof(value)));
	assert_string_equal(value, "3");
	assert_true(doctor_info(info, "b", value, sizeof(value)));
	assert_string_equal(value, "");
	assert_false(doctor_info(info, "c", value, sizeof(value)));
	assert_false(doctor_info("ab:3", "a", value, sizeof(value)));
	assert_false(doctor_info("", "a", value, sizeof(value)));
	assert_true(doctor_info("a:0123456789", "a", value, sizeof(value)));
	assert_string_equal(value, "0123456");
}

/* Every trial is for a key below ours, and none runs a script or writes. */
TEST(nothing_is_tried_that_could_change_anything)
{
	struct doctor_probe p;
	size_t n = 0, keys = 0;

	for (;
	     doctor_rights_probe(&p, n, "jobs", n % 2 ? "x" : NULL, "RANDOM");
	     n++) {
		assert_string_equal(
		    p.key, n % 2 ? "jobs:{x}:RANDOM" : "jobs:{doctor}:RANDOM");
		for (size_t i = 0; p.words[i] != NULL; i++)
			keys += p.words[i] == p.key;
		/* What it pushes, it deletes. */
		assert_string_not_equal(p.words[0], "LPUSH");
		if (strncmp(p.words[0], "EVAL", 4) == 0 &&
		    strstr(p.words[1], "LPUSH") == NULL)
			assert_string_equal(p.words[2], "none");
		if (strcmp(p.words[0], "HSET") == 0)
			assert_non_null(p.words[4]);
		if (strcmp(p.words[0], "HSET") == 0)
			assert_null(p.words[5]);
		if (strcmp(p.words[0], "ZADD") == 0)
			assert_string_equal(p.words[2], "none");
	}
	assert_string_equal(p.words[0], "SUBSCRIBE");
	assert_true(n > 20 && keys > 15);
}

TEST(denied_keys_or_channels_are_a_problem_for_run_only)
{
	enum { RUN, STATUS, RESET };
	static const struct {
		size_t command;
		bool keys_denied, channels_denied;
		enum doctor_level level;
		const char *text;
	} rows[] = {
		{ RUN, .keys_denied = true, .level = DOCTOR_PROBLEM,
		    .text = "user 'ops' lacks ~jobs:{x}*" },
		{ RUN, .channels_denied = true, .level = DOCTOR_PROBLEM,
		    .text = "user 'ops' lacks &jobs:{x}*" },
		{ STATUS, .keys_denied = true, .level = DOCTOR_WARNING,
		    .text = "user 'ops' lacks ~jobs:{x}*" },
		{ STATUS, .channels_denied = true, .level = DOCTOR_OK,
		    .text = "user 'ops' has all permissions that it needs" },
		{ RESET, .channels_denied = true, .level = DOCTOR_WARNING,
		    .text = "user 'ops' lacks &jobs:{x}*, which is optional" },
	};
	const struct session_settings lock = { .prefix = "jobs", .name = "x" };

	for (size_t i = 0; i < COUNT(rows); i++) {
		const struct doctor_rights rights = { .keys_tried = true,
			.channels_tried = true,
			.keys_denied = rows[i].keys_denied,
			.channels_denied = rows[i].channels_denied };

		doctor_rights_judge(&rights, rows[i].command, "ops", &lock, &f);
		assert_string_equal(f.text, rows[i].text);
		assert_int_equal(f.level, rows[i].level);
	}
}

#define PERMANENT ", then CONFIG REWRITE (if flags configure it, change those)"
#define IN_SETTINGS " in the settings of the server or its provider"
#define IF_A_CACHE                                                             \
	"; a full server then refuses writes, so if this one is a cache, use " \
	"another for locks instead"
#define HIDDEN(commands) "user 'default' may not query this (" commands ")"

TEST(an_address_of_this_host_is_a_warning)
{
	k.local = true;
	SET(peer, "db1:6379");
	JUDGED(reach, DOCTOR_WARNING, "'db1:6379' is reachable",
	    "other hosts do not share this address: use one that leads all "
	    "hosts to the same server");
	JUDGED(login, DOCTOR_OK, "user 'default', without a password", "");
	k.local = false;
	k.password = true;
	JUDGED(login, DOCTOR_OK, "user 'default', with a password", "");
	assert_true(doctor_is_loopback("0.0.0.0"));
	assert_true(doctor_is_loopback("::"));
	assert_false(doctor_is_loopback("1270::1"));
	assert_false(doctor_is_loopback("::ffff:1270"));
}

TEST(tls_that_is_unknown_unverified_or_expired_is_not_ok)
{
	k.encrypted = k.local = true;
	JUDGED(tls, DOCTOR_UNKNOWN, "encrypted, with an unknown protocol version",
	    "");
	k.tls = true;
	k.security.version = "TLSv1.3";
	k.security.cipher = "C";
	JUDGED(tls, DOCTOR_WARNING,
	    "TLSv1.3 with C; the server's certificate is not verified",
	    "give --cacert instead of --insecure, ssl_cert_reqs=none or "
	    "ssl_check_hostname=false");
	k.verified = true;
	k.security.expires = 86400;
	k.now_s = 4 * INT64_C(86400);
	JUDGED(tls, DOCTOR_WARNING,
	    "TLSv1.3 with C; the server's certificate ends on 1970-01-02 (ago: "
	    "3 days)",
	    "renew it: no lock can be acquired without a valid one");
	k.now_s = k.security.expires;
	doctor_judge_tls(&k, &f);
	assert_non_null(strstr(f.text, "(in 0 days)"));
}

static void
check_server(const char *kind, const char *version, enum doctor_level level,
    const char *advice)
{
	char text[128];

	SET(kind, kind);
	SET(version, version);
	snprintf(text, sizeof(text), "%s %s, %s", kind, version, k.mode);
	doctor_judge_server(&k, &f);
	is(level, "server", text, advice);
}

#define TOO_OLD "netflock needs Redis 6.0 or later, or Valkey"
#define UNTESTED "netflock is tested with Redis, Valkey and Redict only"

TEST(only_tested_servers_from_version_6_on_are_ok)
{
	static const char *const tested[] = { "redis", "valkey", "redict" };
	static const char *const others[] = { "kvrocks", "dragonfly", "keydb",
		"fancy" };

	JUDGED(server, DOCTOR_UNKNOWN, "the server does not report its version",
	    "netflock is tested with Redis 6.0 or later and with Valkey");
	SET(mode, "standalone");
	for (size_t i = 0; i < COUNT(tested); i++) {
		check_server(tested[i], "6.0.0", DOCTOR_OK, "");
		check_server(tested[i], "5.9.9", DOCTOR_PROBLEM, TOO_OLD);
	}
	for (size_t i = 0; i < COUNT(others); i++)
		check_server(others[i], "v1", DOCTOR_WARNING, UNTESTED);
	check_server("redis", "6", DOCTOR_OK, "");
	check_server("redis", "10.0", DOCTOR_OK, "");
	check_server("redis", "odd", DOCTOR_PROBLEM, TOO_OLD);
	check_server("garnet", "1", DOCTOR_WARNING,
	    "two jobs can hold one lock unless it was started with "
	    "--lua-transaction-mode, which it does not report; even that mode "
	    "does not protect --with");
	SET(mode, "sentinel");
	check_server("redis", "7", DOCTOR_PROBLEM,
	    "a Sentinel stores no keys: name the server that it monitors");
}

TEST(one_named_node_of_a_larger_cluster_is_a_warning)
{
	SET(mode, "cluster");
	check_server("redis", "7", DOCTOR_OK, "");
	k.nodes = 1;
	check_server("redis", "7", DOCTOR_OK, "");
	k.nodes = 2;
	check_server("redis", "7", DOCTOR_WARNING,
	    "the URL names one node, and without it the others are not found: "
	    "name several, HOST,HOST");
	k.several = true;
	check_server("redis", "7", DOCTOR_OK, "");
	k.several = false;
	SET(mode, "standalone");
	check_server("redis", "7", DOCTOR_OK, "");
}

TEST(each_product_is_known_by_its_own_field_in_info)
{
	static const struct {
		const char *info, *kind, *version;
	} rows[] = {
		{ "redis_version:1\r\n", "redis", "7.2.4" },
		{ "redis_version:1\r\nvalkey_version:8\r\n", "valkey", "8" },
		{ "redis_version:6.3.4\r\nmvcc_depth:0\r\n", "keydb", "6.3.4" },
		{ "kvrocks_version:2.14.0\r\n", "kvrocks", "2.14.0" },
		{ "dragonfly_version:df-v1\r\n", "dragonfly", "df-v1" },
		{ "garnet_version:1.0\r\nredis_version:7\r\n", "garnet", "1.0" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		SET(kind, "redis");
		SET(version, "7.2.4");
		doctor_identify(&k, rows[i].info);
		assert_string_equal(k.kind, rows[i].kind);
		assert_string_equal(k.version, rows[i].version);
	}
}

TEST(a_replica_is_a_problem_outside_a_cluster)
{
	JUDGED(role, DOCTOR_UNKNOWN, "not reported", "");
	SET(role, "replica");
	JUDGED(role, DOCTOR_PROBLEM, "replica: it cannot grant locks",
	    "name the master");
	SET(master, "'db2:1'");
	JUDGED(role, DOCTOR_PROBLEM, "replica of 'db2:1': it cannot grant locks",
	    "name the master");
	SET(mode, "cluster");
	JUDGED(role, DOCTOR_OK,
	    "replica in a cluster, which redirects to its masters", "");
	SET(role, "master");
	JUDGED(role, DOCTOR_OK, "master", "");
	SET(role, "active-replica");
	JUDGED(role, DOCTOR_WARNING,
	    "active-replica: each node accepts writes, so two jobs can hold "
	    "one lock on different nodes",
	    "send all hosts to the same node, or turn active-replica off");
}

static enum doctor_level
latency_level(int64_t median_us, int64_t most_us)
{
	k.median_us = median_us;
	k.most_us = most_us;
	doctor_judge_latency(&k, &f);
	assert_int_equal(f.advice[0] == '\0', f.level == DOCTOR_OK);
	return f.level;
}

TEST(a_tenth_of_the_timeout_is_slow_and_all_of_it_is_a_problem)
{
	assert_int_equal(latency_level(200000, 1000000), DOCTOR_OK);
	assert_string_equal(
	    f.text, "200.000ms, the median of 0 requests, 1s at most");
	assert_int_equal(latency_level(200001, 200001), DOCTOR_WARNING);
	assert_int_equal(latency_level(1, 1000001), DOCTOR_WARNING);
	assert_string_equal(f.advice,
	    "one request may take 2s (--io-timeout): a slow server can delay "
	    "or lose locks");
	assert_int_equal(latency_level(2000000, 2000500), DOCTOR_WARNING);
	assert_string_equal(
	    f.text, "2s, the median of 0 requests, 2.001s at most");
	assert_int_equal(latency_level(2000001, 2000001), DOCTOR_PROBLEM);
}

TEST(clocks_need_ntp_if_they_differ_by_more_than_a_minute)
{
	k.clock = true;
	for (int64_t sign = -1; sign <= 1; sign += 2) {
		k.ahead_us = sign * 60000000;
		doctor_judge_clock(&k, &f);
		assert_string_equal(f.advice, "");
		k.ahead_us += sign;
		doctor_judge_clock(&k, &f);
		assert_non_null(strstr(f.advice, "NTP"));
	}
}

TEST(memory_is_unknown_unlimited_nearly_full_or_full)
{
	const char *advice = "raise maxmemory, or delete what is not needed";

	JUDGED(memory, DOCTOR_UNKNOWN, HIDDEN("CONFIG GET, INFO"), "");
	k.memory_limit = 999999;
	JUDGED(memory, DOCTOR_UNKNOWN, HIDDEN("CONFIG GET, INFO"), "");
	k.memory_used = 0;
	JUDGED(memory, DOCTOR_OK, "0% of maxmemory is used", "");
	k.memory_used = 899999;
	JUDGED(memory, DOCTOR_OK, "89% of maxmemory is used", "");
	k.memory_used++;
	JUDGED(memory, DOCTOR_WARNING, "90% of maxmemory is used", advice);
	k.memory_limit = 0;
	JUDGED(memory, DOCTOR_OK, "the server sets no limit", "");
	k.full = true;
	JUDGED(memory, DOCTOR_PROBLEM,
	    "full: the server refuses to store more, so no lock can be "
	    "acquired",
	    advice);
}

TEST(connections_are_judged_only_if_both_numbers_are_known)
{
	k.clients_limit = 10;
	JUDGED(clients, DOCTOR_UNKNOWN, HIDDEN("CONFIG GET, INFO"), "");
	k.clients = 0;
	JUDGED(clients, DOCTOR_OK, "0 of 10 connections are used", "");
	k.clients = 9;
	JUDGED(clients, DOCTOR_WARNING, "9 of 10 connections are used",
	    "raise maxclients: each holder and each waiter needs two");
	k.clients_limit = 0;
	JUDGED(clients, DOCTOR_UNKNOWN, HIDDEN("CONFIG GET, INFO"), "");
}

TEST(eviction_is_a_problem_unless_memory_is_known_to_be_unlimited)
{
	JUDGED(eviction, DOCTOR_UNKNOWN, HIDDEN("CONFIG GET, INFO"),
	    "maxmemory-policy must be noeviction" IF_A_CACHE);
	SET(policy, "volatile-ttl");
	JUDGED(eviction, DOCTOR_PROBLEM,
	    "volatile-ttl: the server may forget who holds a lock",
	    "set maxmemory-policy to noeviction" IN_SETTINGS IF_A_CACHE);
	k.memory_limit = 0;
	k.configurable = true;
	JUDGED(eviction, DOCTOR_WARNING,
	    "volatile-ttl, but no memory limit is set yet",
	    "CONFIG SET maxmemory-policy noeviction" PERMANENT IF_A_CACHE);
	SET(policy, "noeviction");
	JUDGED(eviction, DOCTOR_OK, "noeviction", "");
}

TEST(a_server_that_keeps_its_data_on_disk_needs_no_settings)
{
	SET(kind, "kvrocks");
	JUDGED(memory, DOCTOR_OK, "the server sets no limit", "");
	JUDGED(eviction, DOCTOR_OK, "none: the data is on disk", "");
	JUDGED(persistence, DOCTOR_OK, "the data is on disk", "");
	JUDGED(snapshots, DOCTOR_OK, "none are scheduled", "");
}

#define LOGS_LATE(setting)                                                    \
	"every change is logged, but with " setting                           \
	" a power failure can forget the latest locks, and two commands may " \
	"overlap"
#define WAITS "; every write then waits for the disk"

TEST(a_log_is_durable_only_if_every_write_waits_for_the_disk)
{
	SET(fsync, "always");
	assert_false(doctor_is_durable(&k));
	SET(append_only, "yes");
	SET(fsync_pauses, "yes");
	JUDGED(persistence, DOCTOR_WARNING,
	    LOGS_LATE("no-appendfsync-on-rewrite"),
	    "set no-appendfsync-on-rewrite no" IN_SETTINGS WAITS);
	SET(fsync_pauses, "no");
	SET(fsync, "everysec");
	k.configurable = true;
	JUDGED(persistence, DOCTOR_WARNING, LOGS_LATE("appendfsync everysec"),
	    "CONFIG SET appendfsync always" PERMANENT WAITS);
}

TEST(without_a_log_commands_overlap_until_the_next_renewal_has_stopped_one)
{
	const char *advice =
	    "two commands may then overlap for 10s; read docs/operations.md, "
	    "then enable appendonly" IN_SETTINGS;

	k.save_known = true;
	doctor_judge_persistence(&k, &f);
	assert_int_equal(f.level, DOCTOR_UNKNOWN);
	SET(append_only, "no");
	JUDGED(persistence, DOCTOR_WARNING,
	    "none: a restart forgets all locks and queues", advice);
	SET(save, "3600 1");
	JUDGED(persistence, DOCTOR_WARNING,
	    "snapshots only: a restart forgets the latest locks", advice);
}

TEST(snapshots_are_a_warning_if_their_failure_stops_writes)
{
	JUDGED(snapshots, DOCTOR_UNKNOWN, HIDDEN("CONFIG GET"),
	    "unless stop-writes-on-bgsave-error is no, one that fails stops "
	    "all running jobs");
	k.save_known = true;
	SET(stops_writes, "yes");
	JUDGED(snapshots, DOCTOR_OK, "none are scheduled", "");
	SET(save, "3600 1");
	JUDGED(snapshots, DOCTOR_WARNING,
	    "with stop-writes-on-bgsave-error, one that fails, as on a full "
	    "disk, stops all running jobs",
	    "set stop-writes-on-bgsave-error no" IN_SETTINGS
	    "; monitor rdb_last_bgsave_status instead");
	SET(stops_writes, "no");
	JUDGED(snapshots, DOCTOR_OK, "one that fails does not stop writes", "");
}

TEST(a_voter_of_unknown_age_is_a_warning)
{
	SET(user, "jobs");
	doctor_judge_age(&k, &f);
	is(DOCTOR_WARNING, "run",
	    "user 'jobs' lacks +info: if this server restarts without its "
	    "data, two jobs can hold one lock",
	    "redis-cli ACL SETUSER jobs +info && redis-cli ACL SAVE");
}

/* ------------------------------------------------------------------ */
/* Rights. */

#define NO_COMMAND(name) \
	"-NOPERM no permissions to run the '" name "' command\r\n"
#define NO_KEY "-NOPERM no permissions to access a key\r\n"
#define NO_CHANNEL "-NOPERM no permissions to access a channel\r\n"
#define CLOSES ""
#define GRANT(rules) "redis-cli ACL SETUSER ops " rules " && redis-cli ACL SAVE"

static struct doctor_rights rights;

/* "GET", "CLUSTER|SLOTS", or "LPUSH" for the script that tries it. */
static void
name_probe(char dst[static 32], const struct doctor_probe *p)
{
	bool has_subcommand =
	    span_is_listed("CLUSTER CLIENT PUBSUB", span_of(p->words[0]));

	if (p->words[1] != NULL && strstr(p->words[1], "LPUSH") != NULL)
		snprintf(dst, 32, "LPUSH");
	else
		snprintf(dst, 32, "%s%s%s", p->words[0],
		    has_subcommand ? "|" : "",
		    has_subcommand ? p->words[1] : "");
}

/* The probes of COMMANDS (NULL: all) get the reply RESP, and the others 1. */
static void
answer(const char *commands, const char *resp)
{
	struct redisReader *reader = NULL;
	struct doctor_probe p;

	rights = (struct doctor_rights){ 0 };
	for (size_t n = 0; doctor_rights_probe(&p, n, "jobs", NULL, "R"); n++) {
		const char *text = ":1\r\n";
		struct reply *reply = NULL;
		char name[32];

		name_probe(name, &p);
		assert_int_equal(p.for_cluster,
		    span_is_listed("ASKING CLUSTER", span_of(p.words[0])));
		if (commands == NULL || span_is_listed(commands, span_of(name)))
			text = resp;
		if (*text != '\0')
			reply = reply_parse(&reader, text, strlen(text));
		doctor_rights_note(&rights, n, reply);
		reply_free(reply);
	}
	reply_forget(&reader);
}

static void
judge_rights(size_t subcommand)
{
	const struct session_settings any_lock = { .prefix = "jobs" };

	doctor_rights_judge(&rights, subcommand, "ops", &any_lock, &f);
}

static void
run_is(enum doctor_level level, const char *text, const char *advice)
{
	judge_rights(0);
	is(level, "run", text, advice);
}

/*
 * USE has a letter for each of run, status, reset, reset-all and history: the
 * right is Needed, optional, or unused (-).  See docs/security.md.
 */
static void
check_right(const char *command, const char *use)
{
	static const char *const checks[] = { "run", "status", "reset",
		"reset-all", "history" };
	char rule[32] = "+", want[100];

	for (size_t i = 0; i < strlen(command); i++)
		rule[i + 1] = (char)tolower(command[i]);
	answer(command, NO_COMMAND("it"));
	for (size_t n = 0; n < DOCTOR_COMMANDS; n++) {
		judge_rights(n);
		if (use[n] == '-') {
			is(DOCTOR_OK, checks[n],
			    "user 'ops' has all permissions that it needs", "");
			continue;
		}
		snprintf(want, sizeof(want), "user 'ops' lacks %s%s", rule,
		    use[n] == 'o' ? ", which is optional" : "");
		is(n == 0 && use[n] == 'N' ? DOCTOR_PROBLEM : DOCTOR_WARNING,
		    checks[n], want, f.advice);
		assert_non_null(strstr(f.advice, rule));
	}
}

TEST(each_missing_right_is_named_for_the_subcommands_that_use_it)
{
	static const struct {
		const char *use, *commands;
	} rows[] = {
		{ .use = "NNNNN",
		    .commands =
			"EVAL EVALSHA TIME TYPE GET HGET ZCARD ZRANGE" },
		{ .use = "N-NN-",
		    .commands = "SET DEL PEXPIRE HSET HDEL ZADD ZREM" },
		{ .use = "N----", .commands = "ZRANK ZSCORE SUBSCRIBE" },
		{ .use = "N-oo-", .commands = "LPUSH LTRIM" },
		{ .use = "N-oo-", .commands = "PUBLISH" },
		{ .use = "-N-NN", .commands = "SCAN CLUSTER|SLOTS" },
		{ .use = "-o-oo", .commands = "CLUSTER|NODES" },
		{ .use = "-N--N", .commands = "LRANGE" },
		{ .use = "Nooo-", .commands = "PUBSUB|NUMSUB" },
		{ .use = "ooooo", .commands = "CLIENT|SETNAME ASKING" },
	};
	char commands[64], *rest, *command;

	for (size_t i = 0; i < COUNT(rows); i++) {
		rest = commands;
		snprintf(commands, sizeof(commands), "%s", rows[i].commands);
		while ((command = strsep(&rest, " ")) != NULL)
			check_right(command, rows[i].use);
	}
}

#define HAS_ALL "user 'ops' has all permissions that it needs"
#define UNTRIED "not all permissions of user 'ops' could be tested"

TEST(an_error_about_the_arguments_shows_that_the_right_is_there)
{
	answer("SET", "-ERR value is not an integer\r\n");
	run_is(DOCTOR_OK, HAS_ALL, "");
	assert_false(rights.full || rights.database_denied);
	answer("SET", "-OOM command not allowed\r\n");
	assert_true(rights.full);
	answer("SET", "-NOPERM No permissions to access database\r\n");
	assert_true(rights.database_denied);
	answer("SET", "-ERR The user executing the script can't run this "
		      "command\r\n");
	run_is(DOCTOR_PROBLEM, "user 'ops' lacks +set", GRANT("+set"));
	answer("SET", "-NOPERM in new words\r\n");
	run_is(DOCTOR_PROBLEM, "user 'ops' lacks +set", GRANT("+set"));
	answer("GET", ":0\r\n");
	run_is(DOCTOR_OK, HAS_ALL, "");
}

TEST(a_command_that_the_server_lacks_cannot_be_granted)
{
	const char *advice = "renamed or disabled in its configuration";

	answer("GET PUBLISH", "-ERR unknown command 'it'\r\n");
	run_is(DOCTOR_PROBLEM, "the server has no get publish", advice);
	answer("CLIENT|SETNAME", CLOSES);
	run_is(DOCTOR_WARNING, "the server has no client|setname", advice);
	answer("TIME", CLOSES);
	run_is(DOCTOR_OK, HAS_ALL, "");
	doctor_rights_lack_time(&rights);
	run_is(DOCTOR_PROBLEM, "the server has no time", advice);
}

TEST(a_right_that_could_not_be_tried_is_only_in_the_advice)
{
	answer("LPUSH", CLOSES);
	run_is(DOCTOR_UNKNOWN, UNTRIED, "");
	answer("LPUSH", ":0\r\n");
	run_is(DOCTOR_UNKNOWN, UNTRIED, "");
	answer("LPUSH", "-ERR another reason\r\n");
	run_is(DOCTOR_UNKNOWN, UNTRIED, "");
	answer("EVAL LPUSH", NO_COMMAND("eval"));
	run_is(DOCTOR_PROBLEM, "user 'ops' lacks +eval", GRANT("+eval +lpush"));
	answer("LPUSH PUBLISH", NO_COMMAND("eval"));
	run_is(DOCTOR_PROBLEM, "user 'ops' lacks +publish",
	    GRANT("+lpush +publish"));
	answer("PUBLISH SUBSCRIBE", NO_COMMAND("it"));
	run_is(DOCTOR_PROBLEM, "user 'ops' lacks +publish +subscribe",
	    GRANT("'&jobs:*' +publish +subscribe"));
	judge_rights(2);
	is(DOCTOR_WARNING, "reset",
	    "user 'ops' lacks +publish, which is optional",
	    GRANT("'&jobs:*' +publish"));
	answer(NULL, NO_COMMAND("it"));
	judge_rights(1);
	assert_non_null(strstr(f.advice, " ops '~jobs:*' +eval "));
	assert_null(strstr(f.text, "~jobs"));
}

TEST(denied_keys_suggest_naming_a_lock)
{
	answer("GET", NO_KEY);
	run_is(DOCTOR_PROBLEM,
	    "user 'ops' lacks ~jobs:* (if it is for some locks only, name one: "
	    "netflock doctor NAME)",
	    GRANT("'~jobs:*'"));
	rights.channels_denied = true;
	doctor_rights_judge(&rights, 2, "ops",
	    &(struct session_settings){ .prefix = "jobs", .name = "x" }, &f);
	is(DOCTOR_WARNING, "reset", "user 'ops' lacks ~jobs:{x}* &jobs:{x}*",
	    GRANT("'~jobs:{x}*' '&jobs:{x}*'"));
	answer("SUBSCRIBE", NO_CHANNEL);
	run_is(DOCTOR_PROBLEM, "user 'ops' lacks &jobs:*", GRANT("'&jobs:*'"));
}

RUN_TESTS(.before_each = set_up)
