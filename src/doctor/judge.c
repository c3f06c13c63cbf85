/* SPDX-License-Identifier: MIT */
#include "doctor/inner.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/time/duration.h"
#include "base/text/number.h"
#include "redis/session/grant.h"

#define DAY_S INT64_C(86400)
#define EXPIRES_SOON (14 * DAY_S)
#define FULL_SOON 90 /* percent */

/*
 * A restart undoes CONFIG SET.  CONFIG REWRITE needs a configuration file, and
 * flags override that file; the server does not report whether it has flags.
 */
#define MAKE_PERMANENT "CONFIG REWRITE (if flags configure it, change those)"
#define NOEVICTION_EFFECT                                                   \
	"a full server then refuses writes, so if this one is a cache, use " \
	"another for locks instead"
#define SET_NOEVICTION                                                 \
	"CONFIG SET maxmemory-policy noeviction, then " MAKE_PERMANENT \
	"; " NOEVICTION_EFFECT
/* Managed services block CONFIG. */
#define IN_SETTINGS "in the settings of the server or its provider"

void
judge(struct doctor_finding *f, const char *check, enum doctor_level level,
    const char *format, ...)
{
	va_list args;

	f->check = check;
	f->level = level;
	f->advice[0] = '\0';
	va_start(args, format);
	(void)vsnprintf(f->text, sizeof(f->text), format, args);
	va_end(args);
}

static void __attribute__((format(printf, 2, 3)))
advise(struct doctor_finding *f, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(f->advice, sizeof(f->advice), format, args);
	va_end(args);
}

static void
judge_hidden(const struct doctor_facts *facts, struct doctor_finding *f,
    const char *check, const char *commands)
{
	judge(f, check, DOCTOR_UNKNOWN, "user '%s' may not query this (%s)",
	    facts->user, commands);
}

const char *
doctor_level_word(enum doctor_level level)
{
	static const char *const words[] = { "ok", "unknown", "warning",
		"problem" };

	return words[level];
}

void
doctor_facts_init(struct doctor_facts *facts)
{
	*facts = (struct doctor_facts){ .user = "default",
		.nodes = -1,
		.replicas = -1,
		.median_us = -1,
		.most_us = -1,
		.memory_limit = -1,
		.clients = -1,
		.clients_limit = -1,
		.memory_used = -1 };
}

bool
doctor_is_cluster(const struct doctor_facts *facts)
{
	return strcmp(facts->mode, "cluster") == 0;
}

/* ------------------------------------------------------------------ */
/* The connection. */

void
doctor_judge_reach(const struct doctor_facts *facts, struct doctor_finding *f)
{
	enum doctor_level level =
	    facts->failed > 0 || facts->local ? DOCTOR_WARNING : DOCTOR_OK;

	if (facts->failed > 0)
		judge(f, "reach", level,
		    "'%s' is reachable at %s, but not at every address: %s",
		    facts->endpoint, facts->peer, facts->tried);
	else if (strcmp(facts->peer, facts->endpoint) == 0)
		judge(f, "reach", level, "'%s' is reachable", facts->endpoint);
	else
		judge(f, "reach", level, "'%s' is reachable at %s",
		    facts->endpoint, facts->peer);
	if (facts->local)
		advise(f, "other hosts do not share this address: use one that "
			  "leads all hosts to the same server");
	else if (facts->failed > 0)
		advise(f, "each address that does not answer delays every "
			  "start: check the DNS records of the name");
}

static void
judge_certificate(const struct doctor_facts *facts, struct doctor_finding *f)
{
	int64_t left = facts->security.expires - facts->now_s;
	time_t at = (time_t)facts->security.expires;
	struct tm tm;
	char date[32] = "an unknown date";

	if (gmtime_r(&at, &tm) != NULL)
		(void)strftime(date, sizeof(date), "%Y-%m-%d", &tm);
	judge(f, "tls", left < EXPIRES_SOON ? DOCTOR_WARNING : DOCTOR_OK,
	    "%s with %s; the server's certificate ends on %s (%s%" PRId64
	    " days)",
	    facts->security.version, facts->security.cipher, date,
	    left < 0 ? "ago: " : "in ", (left < 0 ? -left : left) / DAY_S);
	if (left < EXPIRES_SOON)
		advise(f, "renew it: no lock can be acquired without a valid "
			  "one");
}

void
doctor_judge_tls(const struct doctor_facts *facts, struct doctor_finding *f)
{
	if (facts->tls && !facts->verified) {
		judge(f, "tls", DOCTOR_WARNING,
		    "%s with %s; the server's certificate is not verified",
		    facts->security.version, facts->security.cipher);
		advise(f, "give --cacert instead of --insecure, "
			  "ssl_cert_reqs=none or ssl_check_hostname=false");
	} else if (facts->tls) {
		judge_certificate(facts, f);
	} else if (facts->encrypted) {
		judge(f, "tls", DOCTOR_UNKNOWN,
		    "encrypted, with an unknown protocol version");
	} else if (facts->local) {
		judge(f, "tls", DOCTOR_OK,
		    "none, and none needed on this machine");
	} else if (facts->password) {
		judge(f, "tls", DOCTOR_WARNING,
		    "none: the password is sent to %s unencrypted",
		    facts->peer);
		advise(f, "use rediss://, a tunnel, or a network that you "
			  "trust");
	} else {
		judge(f, "tls", DOCTOR_OK,
		    "none: all traffic to %s is unencrypted", facts->peer);
	}
}

void
doctor_judge_login(const struct doctor_facts *facts, struct doctor_finding *f)
{
	if (facts->password || facts->local || facts->tls) {
		judge(f, "login", DOCTOR_OK, "user '%s', %s a password",
		    facts->user, facts->password ? "with" : "without");
	} else {
		judge(f, "login", DOCTOR_WARNING,
		    "user '%s', without a password: anyone who reaches the "
		    "server can take any lock",
		    facts->user);
		advise(f, "give the server users with passwords (see "
			  "docs/security.md); its other clients then need one "
			  "too");
	}
}

/* ------------------------------------------------------------------ */
/* The server. */

void
doctor_judge_server(const struct doctor_facts *facts, struct doctor_finding *f)
{
	const struct doctor_product *product = doctor_product(facts);
	int64_t major;

	number_leading(facts->version, LIMIT_NUMBER, &major);
	if (facts->version[0] == '\0') {
		judge(
		    f, "server", DOCTOR_UNKNOWN, "the server does not report "
		    "its version");
		advise(f, "netflock is tested with Redis 6.0 or later and with "
			  "Valkey");
		return;
	}
	judge(f, "server", DOCTOR_OK, "%s %s, %s", facts->kind, facts->version,
	    facts->mode);
	if (strcmp(facts->mode, "sentinel") == 0) {
		f->level = DOCTOR_PROBLEM;
		advise(f, "a Sentinel stores no keys: name the server that it "
			  "monitors");
	} else if (product->caveat != NULL) {
		f->level = DOCTOR_WARNING;
		advise(f, "%s", product->caveat);
	} else if (product->oldest > 0 && major < product->oldest) {
		f->level = DOCTOR_PROBLEM;
		advise(f, "netflock needs Redis 6.0 or later, or Valkey");
	} else if (doctor_is_cluster(facts) && facts->nodes > 1 &&
		   !facts->several) {
		f->level = DOCTOR_WARNING;
		advise(f, "the URL names one node, and without it the others "
			  "are not found: name several, HOST,HOST");
	} else if (!product->tested) {
		f->level = DOCTOR_WARNING;
		advise(f, "netflock is tested with Redis, Valkey and Redict "
			  "only");
	}
}

void
doctor_judge_role(const struct doctor_facts *facts, struct doctor_finding *f)
{
	if (facts->active_replica ||
	    strcmp(facts->role, "active-replica") == 0) {
		judge(f, "role", DOCTOR_WARNING,
		    "active-replica: each node accepts writes, so two jobs can "
		    "hold one lock on different nodes");
		advise(f, "send all hosts to the same node, or turn "
			  "active-replica off");
	} else if (facts->role[0] == '\0') {
		judge(f, "role", DOCTOR_UNKNOWN, "not reported");
	} else if (strcmp(facts->role, "master") == 0) {
		judge(f, "role", DOCTOR_OK, "master");
	} else if (doctor_is_cluster(facts)) {
		judge(f, "role", DOCTOR_OK,
		    "replica in a cluster, which redirects to its masters");
	} else {
		judge(f, "role", DOCTOR_PROBLEM, "%s%s%s: it cannot grant "
		    "locks",
		    facts->role, facts->master[0] != '\0' ? " of " : "",
		    facts->master);
		advise(f, "name the master");
	}
}

/* "0.215ms", "1m2s" */
static const char *
time_text(char *dst, size_t size, int64_t us)
{
	if (us < 1000000)
		(void)snprintf(dst, size, "%" PRId64 ".%03dms", us / 1000,
		    (int)(us % 1000));
	else
		duration_format(dst, size, (us + 500) / 1000);
	return dst;
}

void
doctor_judge_latency(const struct doctor_facts *facts, struct doctor_finding *f)
{
	int64_t io_us = facts->terms.io / 1000;
	char median[32], most[32], io[32];
	bool slow = facts->median_us > io_us / 10 || facts->most_us > io_us / 2;

	judge(f, "latency",
	    facts->median_us > io_us ? DOCTOR_PROBLEM
	    : slow		     ? DOCTOR_WARNING
				     : DOCTOR_OK,
	    "%s, the median of %d requests, %s at most",
	    time_text(median, sizeof(median), facts->median_us), facts->samples,
	    time_text(most, sizeof(most), facts->most_us));
	if (slow)
		advise(f,
		    "one request may take %s (--io-timeout): a slow server can "
		    "delay or lose locks",
		    duration_format(io, sizeof(io), io_us / 1000));
}

void
doctor_judge_clock(const struct doctor_facts *facts, struct doctor_finding *f)
{
	int64_t off = facts->ahead_us < 0 ? -facts->ahead_us : facts->ahead_us;
	char by[32], error[32];

	if (!facts->clock) {
		judge(f, "clock", DOCTOR_UNKNOWN, "the server does not report "
		    "its time");
		return;
	}
	time_text(error, sizeof(error), facts->error_us);
	if (off <= facts->error_us)
		judge(f, "clock", DOCTOR_OK,
		    "the server's clock and this host's agree within %s",
		    error);
	else
		judge(f, "clock", DOCTOR_OK,
		    "the server's clock is %s %s this host's (within %s), "
		    "which does not affect leases",
		    time_text(by, sizeof(by), off),
		    facts->ahead_us > 0 ? "ahead of" : "behind", error);
	if (off > 60 * INT64_C(1000000))
		advise(f, "status shows the server's time: synchronize both "
			  "with NTP");
}

void
doctor_judge_memory(const struct doctor_facts *facts, struct doctor_finding *f)
{
	int64_t percent =
	    facts->memory_limit > 0 && facts->memory_used >= 0
		? facts->memory_used / (facts->memory_limit / 100 + 1)
		: -1;

	if (facts->full)
		judge(f, "memory", DOCTOR_PROBLEM,
		    "full: the server refuses to store more, so no lock can be "
		    "acquired");
	else if (percent >= 0)
		judge(f, "memory",
		    percent >= FULL_SOON ? DOCTOR_WARNING : DOCTOR_OK,
		    "%" PRId64 "%% of maxmemory is used", percent);
	else if (facts->memory_limit == 0 || doctor_product(facts)->on_disk)
		judge(f, "memory", DOCTOR_OK, "the server sets no limit");
	else
		judge_hidden(facts, f, "memory", "CONFIG GET, INFO");
	if (f->level >= DOCTOR_WARNING)
		advise(f, "raise maxmemory, or delete what is not needed");
}

/* Each netflock that holds a lock or waits needs two connections. */
void
doctor_judge_clients(
    const struct doctor_facts *facts, struct doctor_finding *f)
{
	bool known = facts->clients >= 0 && facts->clients_limit > 0;
	int64_t spare = known ? facts->clients_limit - facts->clients : 0;
	bool many = known && (spare < 2 || spare <= facts->clients_limit / 10);

	if (!known)
		judge_hidden(facts, f, "clients", "CONFIG GET, INFO");
	else
		judge(f, "clients", many ? DOCTOR_WARNING : DOCTOR_OK,
		    "%" PRId64 " of %" PRId64 " connections are used",
		    facts->clients, facts->clients_limit);
	if (many)
		advise(f, "raise maxclients: each holder and each waiter needs "
			  "two");
}

void
doctor_judge_eviction(
    const struct doctor_facts *facts, struct doctor_finding *f)
{
	const char *advice = facts->configurable ? SET_NOEVICTION
	    : "set maxmemory-policy to noeviction " IN_SETTINGS
	      "; " NOEVICTION_EFFECT;

	if (doctor_product(facts)->on_disk) {
		judge(f, "eviction", DOCTOR_OK, "none: the data is on disk");
	} else if (facts->policy[0] == '\0') {
		judge_hidden(facts, f, "eviction", "CONFIG GET, INFO");
		advise(f,
		    "maxmemory-policy must be noeviction; " NOEVICTION_EFFECT);
	} else if (strcmp(facts->policy, "noeviction") == 0) {
		judge(f, "eviction", DOCTOR_OK, "noeviction");
	} else if (facts->memory_limit == 0) {
		judge(f, "eviction", DOCTOR_WARNING,
		    "%s, but no memory limit is set yet", facts->policy);
		advise(f, "%s", advice);
	} else {
		judge(f, "eviction", DOCTOR_PROBLEM,
		    "%s: the server may forget who holds a lock",
		    facts->policy);
		advise(f, "%s", advice);
	}
}

/* Advise the server's SETTING, a name and a value, which has this PRICE. */
static void
advise_setting(const struct doctor_facts *facts, struct doctor_finding *f,
    const char *setting, const char *price)
{
	advise(f,
	    facts->configurable ? "CONFIG SET %s, then " MAKE_PERMANENT "; %s"
				: "set %s " IN_SETTINGS "; %s",
	    setting, price);
}

bool
doctor_is_durable(const struct doctor_facts *facts)
{
	return strcmp(facts->append_only, "yes") == 0 &&
	       strcmp(facts->fsync, "always") == 0 &&
	       strcmp(facts->fsync_pauses, "yes") != 0;
}

/* guarantees.md, "Data loss" */
static void
judge_log(const struct doctor_facts *facts, struct doctor_finding *f)
{
	bool always = strcmp(facts->fsync, "always") == 0;

	if (doctor_is_durable(facts)) {
		judge(f, "persistence", DOCTOR_OK,
		    "every change is logged, fsync always (appendonly)");
	} else if (facts->fsync[0] == '\0') {
		judge(f, "persistence", DOCTOR_UNKNOWN,
		    "every change is logged (appendonly), but appendfsync is "
		    "unknown");
		advise(f, "unless it is always, a power failure can forget "
			  "locks");
	} else {
		judge(f, "persistence", DOCTOR_WARNING,
		    "every change is logged, but with %s%s a power failure can "
		    "forget the latest locks, and two commands may overlap",
		    always ? "no-appendfsync-on-rewrite" : "appendfsync ",
		    always ? "" : facts->fsync);
		advise_setting(facts, f,
		    always ? "no-appendfsync-on-rewrite no"
			   : "appendfsync always",
		    "every write then waits for the disk");
	}
}

void
doctor_judge_persistence(
    const struct doctor_facts *facts, struct doctor_finding *f)
{
	int64_t overlap_ms =
	    (facts->terms.renew + facts->terms.io + facts->terms.kill_after) /
	    DEADLINE_MS;
	char overlap[24];

	if (doctor_product(facts)->on_disk) {
		judge(f, "persistence", DOCTOR_OK, "the data is on disk");
		return;
	}
	if (strcmp(facts->append_only, "yes") == 0) {
		judge_log(facts, f);
		return;
	}
	if (facts->append_only[0] == '\0' || !facts->save_known) {
		judge_hidden(facts, f, "persistence", "CONFIG GET");
		advise(f, "without appendonly a restart forgets locks; read "
			  "docs/operations.md before you enable it");
		return;
	}
	judge(f, "persistence", DOCTOR_WARNING,
	    facts->save[0] != '\0'
		? "snapshots only: a restart forgets the latest locks"
		: "none: a restart forgets all locks and queues");
	/* A server that starts with appendonly but has no log yet is empty. */
	advise(f, "two commands may then overlap for %s; %s",
	    duration_format(overlap, sizeof(overlap), overlap_ms),
	    facts->configurable
		? "follow this order, or a restart can erase all data: CONFIG "
		  "SET appendonly yes, wait until INFO shows "
		  "aof_rewrite_in_progress:0 and aof_rewrite_scheduled:0, "
		  "then " MAKE_PERMANENT
		: "read docs/operations.md, then enable "
		  "appendonly " IN_SETTINGS);
}

bool
doctor_stops_writes(const struct doctor_facts *facts)
{
	return facts->save[0] != '\0' &&
	       strcmp(facts->stops_writes, "yes") == 0;
}

void
doctor_judge_snapshots(
    const struct doctor_facts *facts, struct doctor_finding *f)
{
	if (doctor_stops_writes(facts)) {
		judge(f, "snapshots", DOCTOR_WARNING,
		    "with stop-writes-on-bgsave-error, one that fails, as on a "
		    "full disk, stops all running jobs");
		advise_setting(facts, f, "stop-writes-on-bgsave-error no",
		    "monitor rdb_last_bgsave_status instead");
	} else if (facts->save_known || doctor_product(facts)->on_disk) {
		judge(f, "snapshots", DOCTOR_OK, "%s",
		    facts->save[0] != '\0'
			? "one that fails does not stop writes"
			: "none are scheduled");
	} else {
		judge_hidden(facts, f, "snapshots", "CONFIG GET");
		advise(f, "unless stop-writes-on-bgsave-error is no, one that "
			  "fails stops all running jobs");
	}
}

/* One of several servers that does not say how old it is counts as old. */
void
doctor_judge_age(const struct doctor_facts *facts, struct doctor_finding *f)
{
	struct grant g;

	judge(f, "run", DOCTOR_WARNING,
	    "user '%s' lacks +info: if this server restarts without its data, "
	    "two jobs can hold one lock", facts->user);
	grant_begin(&g, facts->user);
	grant_add(&g, "+info");
	advise(f, "%s", g.text);
}

/* ------------------------------------------------------------------ */

bool
doctor_is_loopback(const char *address)
{
	return strncmp(address, "127.", 4) == 0 ||
	       strcmp(address, "0.0.0.0") == 0 || strcmp(address, "::") == 0 ||
	       strcmp(address, "::1") == 0 ||
	       strncmp(address, "::ffff:127.", 11) == 0;
}
