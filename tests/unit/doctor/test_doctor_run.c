/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
/* What doctor asks a simulated server, and which findings result from it. */
#include "redis/client.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include "base/error/failure.h"
#include "cmocka/scratch_directory.h"
#include "doctor/doctor.h"
#include "lock/backend.h"
#include "redis/topology/discovery.h"

#define CONNECT_MS 700
#define IO_MS 2000
#define SERVER "'" FIRST "' "
#define REPLY(request, text) { .to = (request), .reply = (text) }
#define SETTING(name, value) REPLY("CONFIG GET " name, "[" name " '" value "']")
#define INFO(text) REPLY("INFO", "$" text)

/* ------------------------------------------------------------------ */
/* A kind of lock whose operations end as they are told to. */

static const char *const operations[] = { [LOCK_TRY] = "try",
	[LOCK_QUEUE] = "queue",
	[LOCK_HEAR] = "hear",
	[LOCK_RENEW] = "renew",
	[LOCK_LISTEN] = "listen",
	[LOCK_RELEASE] = "release",
	[LOCK_LEAVE] = "leave" };

struct trial {
	unsigned can;
	const char *name; /* that the user gave */
	enum result results[COUNT(operations)];
	bool unreachable;

	const char *calls, *finding;
	bool deletes_key;
};

static struct {
	struct trial trial;
	struct text calls; /* each with its timeout */
	char name[100];	   /* of the lock that was tried */
} stub;

static void
stub_open(struct lock *lock, const struct session_settings *settings)
{
	assert_ptr_equal(settings->url, &client.url);
	assert_string_equal(lock->want.prefix, "p");
	assert_string_equal(lock->want.owner->command, "netflock doctor");
	assert_string_not_equal(lock->want.owner->pid, "");
	assert_int_equal(lock->want.limit, 1);
}

static enum result
stub_perform(
    struct lock *lock, const struct lock_call *call, struct lock_outcome *out)
{
	enum result result = stub.trial.results[call->operation];

	text_format(&stub.calls, "%s%s %d", stub.calls.len > 0 ? ", " : "",
	    operations[call->operation],
	    (int)((call->deadline - clock_now) / DEADLINE_MS));
	assert_false(call->stopping);
	if (call->operation == LOCK_TRY)
		snprintf(stub.name, sizeof(stub.name), "%s", lock->want.name);
	if (call->operation == LOCK_RENEW)
		assert_string_equal(lock->want.name, stub.trial.name);
	lock->lease_end = clock_now + lock->want.terms.ttl;
	out->reached = !stub.trial.unreachable;
	if (result == RESULT_FAILED)
		failure_set(&out->failure, STATUS_UNAVAILABLE, "cannot %s",
		    operations[call->operation]);
	return result;
}

static struct lock_backend stub_backend = { .name = "stub",
	.size = sizeof(struct lock),
	.open = stub_open,
	.perform = stub_perform };

/* ------------------------------------------------------------------ */

static struct session_settings settings;
static struct doctor doctor;
static struct doctor_finding findings[32];
static size_t finding_count;

static void
found(void *arg, const struct doctor_finding *f)
{
	assert_ptr_equal(arg, findings);
	assert_true(finding_count < COUNT(findings));
	findings[finding_count++] = *f;
}

/* Start afresh with URL, which may be NULL. */
static void
prepare(const char *url)
{
	(void)client_open(url, NULL);
	clock_booted_ms = 0;
	settings =
	    (struct session_settings){ .url = &client.url, .prefix = "p" };
	doctor = (struct doctor){ .settings = &settings,
		.backend = &stub_backend,
		.url_from = "here",
		.connect_ns = CONNECT_MS * DEADLINE_MS,
		.found = found,
		.arg = findings };
	terms_init(&doctor.terms, 30000, -1, IO_MS);
	stub.trial = (struct trial){ 0 };
	stub_backend.can = 0;
	text_empty(&stub.calls);
	finding_count = 0;
}

/* The finding of CHECK: "LEVEL: TEXT; ADVICE". */
static const char *
finding(const char *check)
{
	static char line[1400];

	line[0] = '\0';
	for (const struct doctor_finding *f = findings;
	    f < findings + finding_count; f++)
		if (strcmp(f->check, check) == 0)
			snprintf(line, sizeof(line), "%s: %s%s%s",
			    doctor_level_word(f->level), f->text,
			    f->advice[0] != '\0' ? "; " : "", f->advice);
	return line;
}

/* In EXPECTED, "..." at the end stands for any text. */
static void
assert_finding(const char *check, const char *expected)
{
	const char *rest = strstr(expected, "...");

	if (rest == NULL ||
	    strncmp(finding(check), expected, (size_t)(rest - expected)) != 0)
		assert_string_equal(finding(check), expected);
}

static const char *
checks(void)
{
	static struct text all;

	text_empty(&all);
	for (size_t i = 0; i < finding_count; i++)
		text_format(&all, "%s%s", i > 0 ? " " : "", findings[i].check);
	return text_string(&all);
}

struct examination {
	const char *url;
	struct rule rules[5];
	const char *check, *finding;
	const char *checks; /* all of them; NULL: any */
	int ms;		    /* how long it takes */
};

static void
examine_all(const struct examination *rows, size_t count)
{
	for (const struct examination *e = rows; e < rows + count; e++) {
		int64_t began;

		prepare(e->url);
		server_add(e->rules);
		began = clock_now;
		doctor_run(&doctor);
		assert_finding(e->check, e->finding);
		if (e->checks != NULL)
			assert_string_equal(checks(), e->checks);
		assert_int_equal((clock_now - began) / DEADLINE_MS, e->ms);
	}
}

#define EXAMINATION_TEST(name, table)             \
	TEST(name)                                \
	{                                         \
		examine_all(table, COUNT(table)); \
	}

/* ------------------------------------------------------------------ */

#define NAMED THREE_ADDRESSES ":7001"
#define REMOTE "192.0.2.1:7001"
#define FAILS_ONCE(why) { .to = CONNECT, .error = (why), .once = true }
#define DOES_IT_RUN \
	"is the server running, and listening there? The URL is from: here"

static const struct examination connections[] = {
	{ .url = "redis://" NAMED,
	    .check = "reach",
	    .finding = "ok: '" NAMED "' is reachable at 192.0.2.1" },
	{ .url = "redis://" NAMED,
	    .rules = { FAILS_ONCE(ECONNREFUSED), FAILS_ONCE(EPERM) },
	    .check = "reach",
	    .finding = "warning: '" NAMED
		       "' is reachable at 192.0.2.3, but not at every address: "
		       "192.0.2.1 (Connection refused), 192.0.2.2 (Operation "
		       "not permitted); each address ..." },
	{ .url = "redis://" NAMED,
	    .rules = { { .to = CONNECT, .error = EPERM } },
	    .check = "reach",
	    .finding = "problem: cannot connect to '" NAMED
		       "': operation not permitted; tried 192.0.2.1 (Operation "
		       "not permitted), 192.0.2.2 (Operation not permitted), "
		       "192.0.2.3 (Operation not permitted); " DOES_IT_RUN,
	    .checks = "reach" },
	{ .rules = { { .to = CONNECT, .delay_ms = FOR_EVER } },
	    .check = "reach",
	    .finding = "problem: cannot connect to '" FIRST
		       "': timed out after 700ms; " DOES_IT_RUN,
	    .ms = CONNECT_MS },
	{ .check = "login",
	    .finding = "ok: user 'default', without a password" },
	{ .url = "/no/socket",
	    .check = "reach",
	    .finding = "warning: '/no/socket' is reachable; other hosts ..." },
	{ .url = "redis://:pw@" REMOTE,
	    .check = "tls",
	    .finding = "warning: none: the password is sent to 192.0.2.1 "
		       "unencrypted; ..." },
	{ .url = "redis://" REMOTE,
	    .check = "login",
	    .finding = "warning: user 'default', without a password: ..." },
	{ .rules = { { .to = "HELLO" } },
	    .check = "server",
	    .finding = "problem: ...",
	    .checks = "reach tls server",
	    .ms = CONNECT_MS },
	{ .rules = { CLOSES("HELLO"), CLOSES("CLIENT SETNAME") },
	    .check = "server",
	    .finding = "problem: " SERVER "refuses CLIENT SETNAME: ...",
	    .checks = "reach tls server" },
	{ .rules = { REPLY(
	      "HELLO", "[server redis version 7.0.0 mode sentinel]") },
	    .check = "server",
	    .finding = "problem: redis 7.0.0, sentinel; ...",
	    .checks = "reach tls login server" },
};
EXAMINATION_TEST(the_findings_say_how_far_the_connection_came, connections)

TEST(without_a_master_the_sentinels_or_their_password_are_blamed)
{
	static const struct rule answers[] = { { .to = CONNECT,
						   .error = ECONNREFUSED },
		REPLY("SENTINEL", "-NOAUTH x") };

	for (size_t i = 0; i < COUNT(answers); i++) {
		prepare("redis+sentinel://" FIRST "," SECOND "/main");
		settings.finder = &discovery;
		RULES(answers[i]);
		doctor_run(&doctor);
		assert_string_equal(checks(), i == 0 ? "reach" : "login");
		assert_int_equal(findings[0].level, DOCTOR_PROBLEM);
		assert_string_equal(
		    findings[0].advice, i == 0 ? "the URL is from: here" : "");
	}
}

#define STOPPED .check = "server", .checks = "reach tls login server"
#define CLOSED "problem: " SERVER "closed the connection; it stopped responding"

static const struct examination interruptions[] = {
	{ .rules = { CLOSES("TIME") },
	    .check = "clock",
	    .finding = "unknown: the server does not report its time" },
	{ .rules = { CLOSES("CONFIG"), CLOSES("INFO") },
	    .check = "run",
	    .finding = "ok: ..." },
	{ .rules = { ONCE("TIME", "['1000' '0']"), CLOSES("TIME") },
	    STOPPED,
	    .finding = CLOSED },
	{ .rules = { CLOSES("INFO"), CLOSES("PING") },
	    STOPPED,
	    .finding = CLOSED },
	{ .rules = { { .to = "CONFIG" } },
	    STOPPED,
	    .finding = "problem: ...",
	    .ms = IO_MS },
	{ .rules = { INFO("redis_mode:cluster"),
	      { .to = "CONFIG GET cluster-node-timeout" } },
	    .check = "run",
	    .finding = "ok: ...",
	    .ms = IO_MS },
};
EXAMINATION_TEST(
    a_lost_server_ends_the_examination_but_a_proxy_does_not, interruptions)

#define MASTER         \
	REPLY("HELLO", \
	    "[server redis version 7.0.0 mode standalone role master]")

static const struct examination sources[] = {
	{ .rules = { INFO("role:master") },
	    .check = "server",
	    .finding = "unknown: ..." },
	{ .rules = { SETTING("maxmemory", "999"), INFO("used_memory:500") },
	    .check = "memory",
	    .finding = "ok: 50% of maxmemory is used" },
	{ .rules = { SETTING("maxclients", "60"), INFO("connected_clients:7") },
	    .check = "clients",
	    .finding = "ok: 7 of 60 connections are used" },
	{ .rules = { REPLY(
	      "CONFIG GET maxmemory-policy", "[a noeviction c d]") },
	    .check = "eviction",
	    .finding = "unknown: ..." },
	{ .rules = { MASTER, SETTING("active-replica", "yes"),
	      INFO("role:master") },
	    .check = "role",
	    .finding = "warning: active-replica: ..." },
	{ .rules = { MASTER, INFO("role:active-replica") },
	    .check = "role",
	    .finding = "warning: active-replica: ..." },
	{ .rules = { MASTER, SETTING("active-replica", "no") },
	    .check = "role",
	    .finding = "ok: master" },
	{ .rules = { INFO("role:slave\r\nmaster_host:db2") },
	    .check = "role",
	    .finding =
		"problem: slave: it cannot grant locks; name the master" },
	{ .rules = { INFO("role:slave\r\nmaster_port:7") },
	    .check = "role",
	    .finding =
		"problem: slave: it cannot grant locks; name the master" },
	{ .rules = { REPLY("INFO", "-role:master") },
	    .check = "role",
	    .finding = "unknown: not reported" },
	{ .rules = { MASTER, INFO("valkey_version:8.1.0") },
	    .check = "server",
	    .finding = "ok: valkey 8.1.0, standalone" },
	{ .rules = { INFO("aof_enabled:0"), SETTING("save", "") },
	    .check = "persistence",
	    .finding = "warning: none: ..." },
	{ .rules = { SETTING("save", ""), INFO("role:master") },
	    .check = "persistence",
	    .finding = "unknown: user 'default' may not query ..." },
	{ .rules = { REPLY("CONFIG GET save", "[]") },
	    .check = "snapshots",
	    .finding = "unknown: ..." },
	{ .rules = { SETTING("maxmemory", "999"),
	      INFO("maxmemory:0\r\nused_memory:5") },
	    .check = "memory",
	    .finding = "ok: the server sets no limit" },
};
EXAMINATION_TEST(facts_come_from_hello_config_and_info, sources)

#define TIME(ms, text) \
	{ .to = "TIME", .reply = (text), .delay_ms = (ms), .once = true }
#define FAR_OFF "['2000' '0']"

TEST(the_fastest_of_seven_replies_reads_the_clock)
{
	prepare(NULL);
	/* Our clock starts at 1000 s.  The third reply arrives 13 ms later. */
	RULES(TIME(9, FAR_OFF), TIME(2, "-ERR no"),
	    TIME(2, "['1000' '111999']"), TIME(7, FAR_OFF), TIME(3, FAR_OFF),
	    TIME(6, FAR_OFF), TIME(4, FAR_OFF));
	doctor_run(&doctor);
	assert_finding("latency",
	    "ok: 4.000ms, the median of 7 requests, 9.000ms at most");
	assert_finding("clock",
	    "ok: the server's clock is 100.000ms ahead of this host's "
	    "(within 1.001ms), which does not affect leases");
}

#define NO_SUCH_SETTING "-ERR Unknown option or number of arguments"

TEST(config_set_is_tried_only_if_a_setting_should_change)
{
	static const struct {
		struct rule change;
		const char *answer; /* to CONFIG SET */
		bool asked, advised;
	} rows[] = {
		{ .change = SETTING("save", "") },
		{ .change = REPLY("CONFIG GET", "-NOPERM no") },
		{ .change = SETTING("no-appendfsync-on-rewrite", "yes"),
		    .answer = NO_SUCH_SETTING,
		    .asked = true,
		    .advised = true },
		{ .change = SETTING("save", "60"),
		    .answer = NO_SUCH_SETTING,
		    .asked = true,
		    .advised = true },
		{ .change = SETTING("appendfsync", "no"),
		    .answer = "-ERR Unsupported CONFIG parameter: x",
		    .asked = true,
		    .advised = true },
		{ .change = SETTING("maxmemory-policy", "allkeys-lru"),
		    .answer = "-NOPERM no",
		    .asked = true },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		bool advised = false;

		prepare(NULL);
		RULES(rows[i].change, SETTING("maxmemory-policy", "noeviction"),
		    SETTING("appendonly", "yes"),
		    SETTING("appendfsync", "always"),
		    SETTING("stop-writes-on-bgsave-error", "yes"),
		    REPLY("CONFIG SET", rows[i].answer));
		doctor_run(&doctor);
		for (size_t n = 0; n < finding_count; n++)
			advised |=
			    strstr(findings[n].advice, "CONFIG SET") != NULL;
		assert_int_equal(advised, rows[i].advised);
		assert_int_equal(strstr(server_requests(7001),
				     "CONFIG SET netflock-doctor") != NULL,
		    rows[i].asked);
	}
}

/* ------------------------------------------------------------------ */

#define PROVED "ok: a lock of stub was acquired and released"
#define NATIVE (LOCK_HAS_QUEUE | LOCK_HAS_MEMORY)
#define FULL_TRIAL "try 700, listen 2700, release 2000"

static const struct trial trials[] = {
	{ .calls = "try 700, release 2000", .finding = PROVED },
	{ .can = LOCK_HAS_QUEUE, .calls = FULL_TRIAL, .finding = PROVED },
	{ .can = NATIVE,
	    .name = "a",
	    .results = { [LOCK_RENEW] = RESULT_LOST },
	    .calls = FULL_TRIAL ", renew 2000",
	    .finding = PROVED,
	    .deletes_key = true },
	{ .name = "a",
	    .results = { [LOCK_RENEW] = RESULT_FAILED },
	    .calls = "try 700, release 2000, renew 2000",
	    .finding = "problem: cannot renew" },
	{ .can = NATIVE,
	    .name = "a",
	    .results = { [LOCK_LISTEN] = RESULT_FAILED },
	    .calls = FULL_TRIAL,
	    .finding = "problem: cannot listen",
	    .deletes_key = true },
	{ .can = NATIVE,
	    .name = "a",
	    .results = { [LOCK_RELEASE] = RESULT_FAILED },
	    .calls = FULL_TRIAL,
	    .finding = "problem: cannot release",
	    .deletes_key = true },
	{ .can = NATIVE,
	    .name = "a",
	    .results = { [LOCK_TRY] = RESULT_BUSY },
	    .calls = "try 700",
	    .finding = "problem: a lock with a random name is reported as busy",
	    .deletes_key = true },
	{ .can = NATIVE,
	    .name = "a",
	    .results = { [LOCK_TRY] = RESULT_FAILED },
	    .unreachable = true,
	    .calls = "try 700",
	    .finding = "problem: cannot try" },
};

TEST(the_proof_acquires_releases_and_deletes_a_lock_of_its_own)
{
	for (const struct trial *t = trials; t < trials + COUNT(trials); t++) {
		const char *below = t->name != NULL ? "a}:" : "doctor}:";
		char deletion[120];

		prepare(NULL);
		stub.trial = *t;
		stub_backend.can = t->can;
		settings.name = t->name;
		doctor_run(&doctor);
		assert_string_equal(text_string(&stub.calls), t->calls);
		assert_finding("run", t->finding);
		assert_memory_equal(stub.name, below, strlen(below));
		assert_int_equal(
		    strlen(stub.name), strlen(below) + TOKEN_SIZE - 1);
		snprintf(deletion, sizeof(deletion), "DEL p:{%s}", stub.name);
		assert_int_equal(
		    strstr(server_requests(7001), deletion) != NULL,
		    t->deletes_key);
	}
}

#define NO_KEY "-NOPERM No permissions to access a key"

/* The probes of permissions succeed, but the script of the proof gets ERROR. */
static void
prepare_refusal(const char *url, const char *error)
{
	prepare(url);
	doctor.backend = &lock_netflock;
	RULES(REPLY("EVALSHA none", "+OK"), REPLY("acquire", error),
	    REPLY("EVAL", "1"));
}

TEST(a_failed_proof_is_explained_by_a_missing_permission_or_its_own_error)
{
	prepare_refusal(NULL, "-ERR odd");
	doctor_run(&doctor);
	assert_finding("run", "problem: " SERVER "says: ERR odd");
	assert_finding("status", "ok: ...");
	prepare_refusal(NULL, NO_KEY);
	RULES(REPLY("HSET", "-NOPERM no"));
	doctor_run(&doctor);
	assert_finding("run", "problem: user 'default' lacks +hset; ...");
	prepare_refusal(NULL, "-ERR no [TIME]");
	doctor_run(&doctor);
	assert_finding(
	    "run", "problem: " SERVER "refuses TIME in scripts: ...");
	assert_finding("status", "warning: the server has no time; ...");
}

TEST(a_refusal_after_a_dropped_login_is_blamed_on_the_password)
{
	static const struct {
		const char *url, *error, *auth;
		bool blamed;
	} rows[] = {
		{ .url = "redis://me:pw@" FIRST,
		    .error = NO_KEY,
		    .auth = "AUTH",
		    .blamed = true },
		{ .url = "redis://me:pw@" FIRST,
		    .error = NO_KEY,
		    .auth = "AUTH me",
		    .blamed = true },
		{ .url = "redis://:pw@" FIRST,
		    .error = NO_KEY,
		    .auth = "AUTH",
		    .blamed = true },
		{ .url = "redis://me:pw@" FIRST,
		    .error = NO_KEY,
		    .auth = "AUTH other" },
		{ .url = "redis://me:pw@" FIRST,
		    .error = "-ERR odd",
		    .auth = "AUTH" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		prepare_refusal(rows[i].url, rows[i].error);
		client.url.login.optional = strcmp(rows[i].auth, "AUTH me") == 0
						? URL_OPTIONAL_USER
						: URL_OPTIONAL_ALL;
		RULES(REPLY(rows[i].auth, "-WRONGPASS x"));
		doctor_run(&doctor);
		assert_finding("run", "problem: ...");
		assert_int_equal(strstr(finding("run"), "WRONGPASS") != NULL,
		    rows[i].blamed);
		assert_int_equal(strcmp(checks(), "reach tls login run") == 0,
		    rows[i].blamed);
	}
}

/* ------------------------------------------------------------------ */

/* Every directory is on NFS. */
int
statfs(const char *path, struct statfs *fs)
{
	(void)path;
	*fs = (struct statfs){ .f_type = NFS_SUPER_MAGIC };
	return 0;
}

TEST(a_directory_on_a_network_file_system_is_a_warning)
{
	char text[PATH_MAX + 100];

	snprintf(text, sizeof(text), "file:%s", scratch_path);
	prepare(text);
	settings.name = "a";
	doctor_run(&doctor);
	assert_string_equal(checks(), "reach run lock");
	snprintf(text, sizeof(text),
	    "warning: '%s' is on a network file system; hosts share its locks "
	    "only if ...",
	    scratch_path);
	assert_finding("reach", text);
}

RUN_TESTS(.before_all = scratch_enter, .after_all = scratch_leave,
    .before_each = client_set_up, .after_each = client_tear_down)
