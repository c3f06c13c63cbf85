/* SPDX-License-Identifier: MIT */
#include "doctor/doctor.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/failure.h"
#include "base/text/number.h"
#include "doctor/inner.h"
#include "doctor/outage.h"
#include "lock/backend.h"
#include "redis/session/proxy.h"
#include "redis/session/refusal.h"
#include "redis/session/session.h"
#include "redis/url/url.h"

#define SAMPLES 7
#define INFO_MAX ((size_t)1024 * 1024)

/* Where text goes, and how much has room there. */
#define INTO(array) array, sizeof(array)
/* clang's is a macro, which takes INTO for one argument. */
#undef snprintf

/* One examination: what is asked for, and what is known so far. */
struct visit {
	const struct doctor *doctor;
	struct session *session;
	struct doctor_facts facts;
	struct doctor_rights rights;
	bool votes; /* it is one of several servers */
	struct reply *reply; /* to the last request; freed by the next one */
	bool stopped;	     /* nothing more is asked ... */
	struct failure f;    /* ... for this reason */
};

static void
tell_judged(struct visit *v, doctor_judge *check)
{
	struct doctor_finding f;

	check(&v->facts, &f);
	v->doctor->found(v->doctor->arg, &f);
}

/* What ends the examination: V's failure, as a finding of CHECK. */
static void
tell_failure(struct visit *v, const char *check, const char *advice)
{
	struct doctor_finding f;

	judge(&f, check, DOCTOR_PROBLEM, "%s", v->f.text);
	snprintf(INTO(f.advice), "%s", advice);
	v->doctor->found(v->doctor->arg, &f);
}

/*
 * Returns the reply, which may be an error.  NULL if a proxy refuses the
 * command by closing the connection, or if the connection is lost: then V has
 * stopped.
 */
static const struct reply *
ask(struct visit *v, const char *const *words)
{
	struct session_request q = { .kind = SESSION_ASK,
		.argv = words,
		.deadline = deadline_now() + v->doctor->terms.io };

	if (v->stopped)
		return NULL;
	while (words[q.argc] != NULL)
		q.argc++;
	reply_free(v->reply);
	v->stopped =
	    session_call(v->session, &q, &v->reply, &v->f) != RESULT_OK &&
	    !(proxy_suspected(&v->f) && proxy_closes_at(v->session, &q));
	return v->reply;
}

#define ASK(v, ...) ask(v, (const char *const[]){ __VA_ARGS__, NULL })

/* ------------------------------------------------------------------ */
/* The first request. */

/* A as text: "192.0.2.7", "::1" or a socket's path. */
static const char *
address_text(const struct resolve_address *a, char *dst, socklen_t size)
{
	if (a->u.sa.sa_family == AF_UNIX)
		return a->u.un.sun_path;
	return a->u.sa.sa_family == AF_INET
		   ? inet_ntop(AF_INET, &a->u.in.sin_addr, dst, size)
		   : inet_ntop(AF_INET6, &a->u.in6.sin6_addr, dst, size);
}

static void
note_connection(struct doctor_facts *facts, const struct transport *t,
    const struct url *url)
{
	char buffer[INET6_ADDRSTRLEN];

	for (int n = 0; n < t->tried; n++) {
		const char *address =
		    address_text(&t->addresses.at[n], INTO(buffer));
		size_t used = strlen(facts->tried);

		facts->failed += t->errors[n] != 0;
		if (t->errors[n] == 0)
			snprintf(INTO(facts->peer), "%s", address);
		else
			snprintf(facts->tried + used,
			    sizeof(facts->tried) - used, "%s%s (%s)",
			    used > 0 ? ", " : "", address,
			    strerror(t->errors[n]));
	}
	facts->local = url->unix_socket || doctor_is_loopback(facts->peer);
	facts->encrypted = url->tls;
	facts->security = t->security;
	facts->tls = t->security.version != NULL;
	facts->verified = !url->use.insecure && !url->use.any_name;
}

static void
tell_unreachable(struct visit *v)
{
	const struct url *url = v->doctor->settings->url;
	/* More than the one address that the URL names. */
	bool more = !url->unix_socket && v->facts.failed > 0 &&
		    (v->facts.failed > 1 || strncmp(v->facts.tried, url->host,
						strlen(url->host)) != 0);
	/* Not one address: the name has none, or nobody told it. */
	bool nameless = !url->unix_socket && v->facts.failed == 0;
	char advice[640];

	snprintf(INTO(advice), "%s%s%s%s The URL is from: %s",
	    more ? "tried " : "", more ? v->facts.tried : "", more ? "; " : "",
	    nameless ? "is the host name correct, and resolvable here?"
		     : "is the server running, and listening there?",
	    v->doctor->url_from);
	/* No master was named, and the failure says why. */
	if (nameless && v->facts.several)
		snprintf(
		    INTO(advice), "the URL is from: %s", v->doctor->url_from);
	tell_failure(v, "reach", advice);
}

static void
note_login(struct visit *v, struct url_login login)
{
	snprintf(INTO(v->facts.user), "%s",
	    login.user != NULL ? login.user : "default");
	v->facts.password = url_has_secret(&login);
}

/*
 * What was reached, and why no further: by how far the connection came.
 * Returns whether there is a server that can be asked more.
 */
static bool
tell_connection(struct visit *v, enum result r)
{
	enum transport_stage stage = session_transport(v->session)->stage;

	if (stage == TRANSPORT_NOWHERE) {
		/* Before the server come the files of TLS, and Sentinels. */
		if (r == RESULT_REFUSED)
			tell_failure(v,
			    session_answered(v->session) ? "login" : "tls", "");
		else
			tell_unreachable(v);
		return false;
	}
	tell_judged(v, doctor_judge_reach);
	if (stage == TRANSPORT_CONNECTED) {
		tell_failure(v, "tls", "");
		return false;
	}
	tell_judged(v, doctor_judge_tls);
	if (r != RESULT_OK && r != RESULT_FAILED) {
		tell_failure(v, r == RESULT_REFUSED ? "login" : "server", "");
		return false;
	}
	note_login(v, session_effective_login(v->session));
	tell_judged(v, doctor_judge_login);
	return true;
}

/*
 * HELLO tells everybody what the server is, whatever rights he has.  An error
 * of it (RESULT_FAILED) is only a server that does not know it.
 */
static bool
say_hello(struct visit *v)
{
	const char *const words[] = { "HELLO", "2" };
	struct session_request q = { .argc = 2, .argv = words };
	int64_t begin = deadline_now(), start = begin, previous;
	enum result r;

	/* A lookup can postpone the timeout (url/addresses.h). */
	do {
		previous = start;
		q.deadline = start + v->doctor->connect_ns;
		r = session_call(v->session, &q, &v->reply, &v->f);
		start = addresses_timeout_start(
		    begin, v->doctor->settings->lookup_ns);
	} while ((r == RESULT_BROKEN || r == RESULT_TIMEOUT) && start > previous);
	note_connection(
	    &v->facts, session_transport(v->session), v->doctor->settings->url);
	if (r == RESULT_BROKEN)
		(void)proxy_diagnose(v->doctor->settings, q.deadline, -1, &v->f);
	snprintf(INTO(v->facts.kind), "%s", reply_hello(v->reply, "server"));
	snprintf(
	    INTO(v->facts.version), "%s", reply_hello(v->reply, "version"));
	snprintf(INTO(v->facts.mode), "%s", reply_hello(v->reply, "mode"));
	snprintf(INTO(v->facts.role), "%s", reply_hello(v->reply, "role"));
	return tell_connection(v, r);
}

/* ------------------------------------------------------------------ */
/* Time. */

static int
compare(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

static int64_t
as_number(const char *text, int64_t max)
{
	return number_parse(text, strlen(text), max);
}

/* The reply to TIME came after US: keep the closest look at the clock. */
static void
note_clock(struct doctor_facts *facts, const struct reply *reply, int64_t us)
{
	int64_t half = us / 2 + 1, now_us = reply_time_us(reply);

	if (now_us == -1 || (facts->clock && half >= facts->error_us))
		return;
	facts->clock = true;
	facts->error_us = half;
	facts->ahead_us = now_us - (deadline_wall_us() - half);
}

/* What TIME costs, even if it is refused. */
static void
measure(struct visit *v)
{
	int64_t us[SAMPLES], sent;
	const char *command = "TIME";

	for (int i = 0; i < SAMPLES; i++) {
		sent = deadline_now();
		if (ASK(v, command) == NULL) {
			v->stopped |= i > 0;
			command = "PING";
		}
		us[i] = (deadline_now() - sent) / 1000;
		note_clock(&v->facts, v->reply, us[i]);
	}
	qsort(us, SAMPLES, sizeof(us[0]), compare);
	v->facts.samples = SAMPLES;
	v->facts.median_us = us[SAMPLES / 2];
	v->facts.most_us = us[SAMPLES - 1];
}

/* ------------------------------------------------------------------ */
/* How it is set up. */

/* The value of NAME into DST.  Returns false if we may not ask. */
static bool
ask_config(struct visit *v, const char *name, char *dst, size_t size)
{
	const struct reply *reply = ASK(v, "CONFIG", "GET", name);

	if (reply_count(reply) == 2)
		snprintf(dst, size, "%s", reply_text(reply_at(reply, 1)));
	return reply_count(reply) == 2;
}

static void
ask_settings(struct visit *v)
{
	struct doctor_facts *facts = &v->facts;
	char memory[32] = "", clients[32] = "", active[8] = "";
	const char *error;

	ask_config(v, "maxmemory-policy", INTO(facts->policy));
	ask_config(v, "maxmemory", INTO(memory));
	ask_config(v, "maxclients", INTO(clients));
	ask_config(v, "appendonly", INTO(facts->append_only));
	ask_config(v, "appendfsync", INTO(facts->fsync));
	ask_config(v, "no-appendfsync-on-rewrite", INTO(facts->fsync_pauses));
	ask_config(v, "stop-writes-on-bgsave-error", INTO(facts->stops_writes));
	ask_config(v, "active-replica", INTO(active));
	facts->save_known = ask_config(v, "save", INTO(facts->save));
	facts->memory_limit = as_number(memory, INT64_MAX);
	facts->clients_limit = as_number(clients, INT64_MAX);
	facts->active_replica = strcmp(active, "yes") == 0;
	/* Ask only if CONFIG GET works, and there is something to change. */
	if (facts->policy[0] == '\0' ||
	    (doctor_is_durable(facts) && !doctor_stops_writes(facts) &&
		strcmp(facts->policy, "noeviction") == 0))
		return;
	/*
	 * No server has this parameter, so the request changes nothing.  Redis
	 * 6 and later versions reject it in different words.
	 */
	error = reply_text(ASK(v, "CONFIG", "SET", "netflock-doctor", ""));
	facts->configurable = strstr(error, "Unsupported CONFIG parameter") ||
			      strstr(error, "Unknown option");
}

/* Set *DST if INFO has FIELD, and that is a number. */
static void
note_number(int64_t *dst, const char *info, const char *field)
{
	char text[64];

	if (doctor_info(info, field, INTO(text)) &&
	    as_number(text, INT64_MAX) >= 0)
		*dst = as_number(text, INT64_MAX);
}

/* What some may read who may not read the settings; and more. */
static void
note_info(struct doctor_facts *facts, const char *info)
{
	char text[64], port[16];

	note_number(&facts->memory_limit, info, "maxmemory");
	note_number(&facts->memory_used, info, "used_memory");
	note_number(&facts->clients_limit, info, "maxclients");
	note_number(&facts->clients, info, "connected_clients");
	note_number(&facts->replicas, info, "connected_slaves");
	if (facts->policy[0] == '\0')
		doctor_info(info, "maxmemory_policy", INTO(facts->policy));
	if (facts->append_only[0] == '\0' &&
	    doctor_info(info, "aof_enabled", INTO(text)))
		snprintf(INTO(facts->append_only), "%s",
		    text[0] == '1' ? "yes" : "no");
	if (facts->version[0] == '\0' &&
	    doctor_info(info, "redis_version", INTO(facts->version)))
		snprintf(INTO(facts->kind), "redis");
	doctor_identify(facts, info);
	if (facts->mode[0] == '\0')
		doctor_info(info, "redis_mode", INTO(facts->mode));
	if (facts->role[0] == '\0')
		doctor_info(info, "role", INTO(facts->role));
	if (doctor_info(info, "role", INTO(text)))
		facts->active_replica |= strcmp(text, "active-replica") == 0;
	doctor_info(info, "run_id", INTO(facts->run_id));
	facts->age_known = doctor_info(info, "uptime_in_seconds", INTO(text));
	if (doctor_info(info, "master_host", INTO(text)) &&
	    doctor_info(info, "master_port", INTO(port)))
		snprintf(INTO(facts->master), "'%s:%s'", text, port);
}

static void
ask_info(struct visit *v)
{
	if (reply_kind(ASK(v, "INFO")) == REPLY_TEXT)
		note_info(&v->facts, reply_text(v->reply));
	if (doctor_is_cluster(&v->facts))
		note_number(&v->facts.nodes,
		    reply_text(ASK(v, "CLUSTER", "INFO")), "cluster_size");
}

/* ------------------------------------------------------------------ */
/* Rights. */

/* A subscribed connection is of no more use: the last right ends it. */
static void
try_rights(struct visit *v)
{
	const struct session_settings *s = v->doctor->settings;
	char random[TOKEN_SIZE];
	struct doctor_probe p;

	if (token_random(random) == -1) {
		failure_set(&v->f, STATUS_OS, "cannot get random bytes: %m");
		v->stopped = true;
		return;
	}
	for (size_t n = 0;
	     doctor_rights_probe(&p, n, s->prefix, s->name, random); n++)
		if ((!p.for_cluster || doctor_is_cluster(&v->facts)) &&
		    (!p.for_sentinels || session_has_sentinels(v->session)))
			doctor_rights_note(&v->rights, n, ask(v, p.words));
	session_close(v->session);
}

/* PROVED: a lock was taken and given back; else V's failure says why not. */
static void
tell_rights(struct visit *v, bool proved)
{
	enum failure_cause cause = proved ? FAILURE_OTHER : v->f.cause;
	struct doctor_finding f;

	if (cause == FAILURE_NO_TIME)
		doctor_rights_lack_time(&v->rights);
	for (size_t n = 0; n < DOCTOR_COMMANDS; n++) {
		doctor_rights_judge(
		    &v->rights, n, v->facts.user, v->doctor->settings, &f);
		/* Another reason than the rights, or one that is not tried. */
		if (n == 0 && !proved &&
		    (f.level != DOCTOR_PROBLEM || refusal_is_cause(cause)))
			tell_failure(v, f.check, "");
		else
			v->doctor->found(v->doctor->arg, &f);
	}
}

/* Of a library's lock nothing is known but the proof. */
static void
tell_proof(struct visit *v, bool proved)
{
	struct doctor_finding f;

	judge(&f, "run", DOCTOR_OK, "a lock of %s was acquired and released",
	    v->doctor->backend->name);
	if (!proved)
		tell_failure(v, f.check, "");
	else if (v->votes && !v->facts.age_known)
		tell_judged(v, doctor_judge_age);
	else
		v->doctor->found(v->doctor->arg, &f);
}

/* ------------------------------------------------------------------ */

static void
note_ourselves(struct visit *v)
{
	const struct session_settings *s = v->doctor->settings;

	memcpy(v->facts.endpoint, s->url->endpoint, sizeof(s->url->endpoint));
	note_login(v, s->url->login);
	v->facts.several = s->url->several.hosts[0] != '\0';
	v->facts.terms = v->doctor->terms;
	v->facts.default_ttl = v->doctor->default_ttl;
	v->facts.endless = v->doctor->endless;
	v->facts.needs_connection = !(v->doctor->backend->can & LOCK_HAS_REST);
	v->facts.wait_replicas = s->replicas;
	v->facts.now_s = deadline_wall_us() / 1000000;
}

static void
tell_availability(struct visit *v)
{
	int64_t deadline = deadline_now() + v->doctor->terms.io;

	v->facts.sentinels = session_has_sentinels(v->session);
	v->facts.failover = doctor_is_cluster(&v->facts)
	    ? failover_of_cluster(v->session, deadline)
	    : failover_estimate(v->session, deadline);
	if (!v->votes)
		tell_judged(v, doctor_judge_outage);
	if (v->facts.wait_replicas > 0)
		tell_judged(v, doctor_judge_replicas);
}

static bool
has_dropped_login(const struct visit *v)
{
	const struct url_login *given = &v->doctor->settings->url->login;
	struct url_login used = session_effective_login(v->session);

	return used.user != given->user ||
	       url_has_secret(&used) != url_has_secret(given);
}

/* All questions, then all answers. */
static void
examine(struct visit *v)
{
	bool ours = v->doctor->backend == &lock_netflock, proved;

	if (!say_hello(v))
		return;
	/* It knows none of what follows. */
	if (strcmp(v->facts.mode, "sentinel") == 0) {
		tell_judged(v, doctor_judge_server);
		return;
	}
	measure(v);
	ask_settings(v);
	ask_info(v);
	if (ours && !v->stopped)
		try_rights(v);
	if (v->stopped) {
		tell_failure(v, "server", "it stopped responding");
		return;
	}
	v->facts.full = v->rights.full;
	proved = doctor_lock(v->doctor, &v->f) == 0;
	/* The remedy is the right password, not rights for the default user. */
	if (!proved && v->f.status == STATUS_REFUSED && has_dropped_login(v)) {
		tell_failure(v, "run", "");
		return;
	}
	tell_judged(v, doctor_judge_server);
	tell_judged(v, doctor_judge_role);
	tell_judged(v, doctor_judge_latency);
	tell_judged(v, doctor_judge_clock);
	tell_judged(v, doctor_judge_memory);
	tell_judged(v, doctor_judge_clients);
	tell_judged(v, doctor_judge_eviction);
	tell_judged(v, doctor_judge_persistence);
	tell_judged(v, doctor_judge_snapshots);
	tell_availability(v);
	(ours && !v->rights.database_denied ? tell_rights : tell_proof)(
	    v, proved);
}

/* FACTS: NULL, or where to put them of one of several servers. */
static void
visit_server(const struct doctor *doctor, struct doctor_facts *facts)
{
	struct visit v = { .doctor = doctor, .votes = facts != NULL };

	doctor_facts_init(&v.facts);
	note_ourselves(&v);
	v.session = session_new(doctor->settings);
	session_cap(v.session, INFO_MAX);
	examine(&v);
	reply_free(v.reply);
	session_free(v.session);
	if (facts != NULL)
		*facts = v.facts;
}

/* Two names may lead to one server, which then has two votes. */
static void
compare_servers(const struct doctor *doctor, const struct doctor_facts *a,
    const struct doctor_facts *b)
{
	struct doctor_finding f;

	if (a->run_id[0] == '\0' || strcmp(a->run_id, b->run_id) != 0)
		return;
	judge(&f, "server", DOCTOR_PROBLEM, "'%s' and '%s' are the same server",
	    a->endpoint, b->endpoint);
	snprintf(INTO(f.advice), "it has only one vote: name another one");
	doctor->found(doctor->arg, &f);
}

/* Each by itself, with its own part of the lock; then the lock as a whole. */
static void
visit_servers(const struct doctor *doctor)
{
	struct visit all = { .doctor = doctor };
	struct doctor_finding f;
	struct doctor_facts facts[LIMIT_SERVERS] = { 0 };
	const struct url *url = doctor->settings->url;
	int count = 0;

	for (; url != NULL; url = url->next, count++) {
		struct session_settings settings = *doctor->settings;
		struct doctor one = *doctor;

		settings.url = url;
		one.settings = &settings;
		one.backend = &lock_redis_py;
		visit_server(&one, &facts[count]);
		for (int i = 0; i < count; i++)
			compare_servers(doctor, &facts[i], &facts[count]);
	}
	note_ourselves(&all);
	tell_judged(&all, doctor_judge_outage);
	judge(&f, "run", DOCTOR_OK,
	    "a lock on a majority of %d servers was acquired and released",
	    count);
	if (doctor_lock(doctor, &all.f) == 0)
		doctor->found(doctor->arg, &f);
	else
		tell_failure(&all, f.check, "");
}

void
doctor_run(const struct doctor *doctor)
{
	if (doctor->settings->url->directory[0] != '\0')
		doctor_directory(doctor);
	else if (doctor->settings->url->next != NULL)
		visit_servers(doctor);
	else
		visit_server(doctor, NULL);
}
