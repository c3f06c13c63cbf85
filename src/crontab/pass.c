/* SPDX-License-Identifier: MIT */
#include "crontab/pass.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/failure.h"
#include "base/message.h"
#include "base/owner.h"
#include "crontab/listing.h"
#include "crontab/name.h"
#include "redis/session/session.h"

/* A job that the server is asked about. */
struct candidate {
	const struct crontab_job *job;
	struct due due;
};

struct pass {
	struct passes *all;
	const struct crontab *crontab;
	struct due_clock clock;
	struct owner self;
	char host[160], version[LISTING_VERSION];
	struct text names;
	struct roster roster;
	struct candidate *candidates;
	size_t count;
	struct roster_jobs requests; /* the candidates, then dropped jobs */
	char *dropped;		     /* the names of those */
	bool failed;		     /* a request has; or it was interrupted */
	struct failure failure;	     /* why, if its status is set */
};

static void
record(struct pass *p, enum result result, const struct failure *f)
{
	if (result != RESULT_OK && result != RESULT_INTERRUPTED)
		p->failure = *f;
	p->failed |= result != RESULT_OK;
}

static int
open_server(struct passes *all)
{
	const struct job_spec *defaults = &all->call->defaults;
	struct session_settings settings =
	    connection_settings(&defaults->server, defaults->lock.terms.io);

	if (all->server.session != NULL)
		return 0;
	snprintf(all->pattern, sizeof(all->pattern), "%s/*", all->call->name);
	settings.name = all->pattern;
	settings.with = defaults->lock.with;
	settings.with_count = defaults->lock.with_count;
	settings.globs = true;
	all->server = (struct operator){ .backend = defaults->server.backend };
	if (operator_open(&all->server, &settings, NULL) == -1)
		return -1;
	operator_interrupt(&all->server, all->children.stops.fd);
	return 0;
}

void
pass_disconnect(struct passes *all)
{
	operator_close(&all->server);
}

/* Only a version that is new to the server costs more than one request. */
static void
visit_roster(struct pass *p)
{
	const struct crontab_call *call = p->all->call;
	struct failure f;

	snprintf(p->host, sizeof(p->host), "%08" PRIx32 " %s",
	    (uint32_t)name_hash(call->path), p->self.host);
	p->roster = (struct roster){ .name = call->name,
		.host = p->host,
		.version = listing_version(p->version, p->crontab, call->zone),
		.life_ms = listing_life_ms(p->crontab) };
	record(p, operator_visit(&p->all->server, &p->roster, &f), &f);
	if (p->failed || p->roster.settled != -1)
		return;
	listing_names(&p->names, p->crontab);
	if (p->names.failed)
		return;
	p->roster.names = text_string(&p->names);
	record(p, operator_visit(&p->all->server, &p->roster, &f), &f);
}

/* rules.md: the newest file is watched */
static enum roster_action
choose_action(const struct pass *p, const struct crontab_job *job)
{
	bool alone = strchr(text_string(&p->roster.live), ' ') == NULL;

	if (!alone && p->roster.settled != -1)
		return ROSTER_KEEP;
	return job->has_bad_line || p->crontab->incomplete ? ROSTER_AMEND
							   : ROSTER_REPLACE;
}

static void
add_candidate(struct pass *p, const struct crontab_job *job)
{
	struct schedule schedule = crontab_schedule(job);
	struct due due = due_find(&schedule, &job->terms, p->clock,
	    name_hash(job->name) + name_hash(p->self.host));

	if (!due_needs_answer(&due, p->roster.settled))
		return;
	p->candidates[p->count++] = (struct candidate){ job, due };
	p->requests.all[p->requests.count++] =
	    (struct roster_job){ .name = job->name,
		    .action = choose_action(p, job),
		    .schedule = job->schedule.data,
		    .zone = job->zone,
		    .due_ms = due.time,
		    .grace_ms = job->terms.grace_ms,
		    .attempts = job->terms.attempts };
}

/* Returns 0, or -1 if there is no memory. */
static int
list_requests(struct pass *p)
{
	const struct crontab *c = p->crontab;
	size_t most = c->count + 1;
	char *rest, *name;

	for (size_t i = 0; i < p->roster.dropped.len; i++)
		most += p->roster.dropped.data[i] == '\n';
	p->dropped = rest = strdup(text_string(&p->roster.dropped));
	p->count = 0;
	p->candidates = calloc(most, sizeof(*p->candidates));
	p->requests = (struct roster_jobs){ .name = p->roster.name,
		.host = p->self.host,
		.minute = p->clock.minute,
		.all = calloc(most, sizeof(*p->requests.all)) };
	if (rest == NULL || p->candidates == NULL || p->requests.all == NULL)
		return -1;
	for (size_t i = 0; i < c->count; i++)
		if (c->jobs[i]->schedule.len > 0)
			add_candidate(p, c->jobs[i]);
	while ((name = strsep(&rest, "\n")) != NULL && *name != '\0')
		p->requests.all[p->requests.count++] =
		    (struct roster_job){ .name = name, .action = ROSTER_DROP };
	return 0;
}

/* Record what later passes need not ask again, if there is any such thing. */
static void
commit_roster(struct pass *p)
{
	int64_t settled = p->clock.minute + 1;
	bool matters = p->roster.settled == -1;
	struct failure f;

	for (size_t i = 0; i < p->count; i++) {
		const struct due *due = &p->candidates[i].due;

		matters |= due->terms->attempts > 1;
		if (due_is_unsettled(due, p->requests.all[i].state))
			settled = deadline_min(settled, due->time);
	}
	if (!matters || settled == p->roster.settled)
		return;
	p->roster.settled = settled;
	record(p, operator_commit(&p->all->server, &p->roster, &f), &f);
}

/* In a cluster, the roster's node may be the only one that is down. */
static bool
may_answer(const struct pass *p)
{
	const struct session *s = p->all->server.session;

	return p->failure.status != STATUS_UNAVAILABLE ||
	       (session_may_move(s) && session_answered(s));
}

/* Returns 0, or -1 if there is no memory. */
static int
ask_server(struct pass *p)
{
	struct failure f;

	if (open_server(p->all) == -1)
		return -1;
	visit_roster(p);
	if (p->names.failed || list_requests(p) == -1)
		return -1;
	if (may_answer(p))
		record(
		    p, operator_enlist(&p->all->server, &p->requests, &f), &f);
	if (!p->failed)
		commit_roster(p);
	return 0;
}

static void
warn_of_zones(struct pass *p)
{
	const char *host = strchr(text_string(&p->roster.other_zone), ' ');

	if (host != NULL)
		message_say(MESSAGE_HAZARD, p->roster.name,
		    "host %s is not in the time zone %s, so jobs run at the "
		    "times of both; give all hosts one TZ, or set CRON_TZ in "
		    "the file",
		    host + 1, p->all->call->zone->name);
	text_empty(&p->roster.other_zone);
}

static void
start_job(struct pass *p, const struct candidate *c, int64_t delay_ms)
{
	struct start s = { .call = p->all->call,
		.job = c->job,
		.due_ms = c->due.time,
		.delay_ms = delay_ms,
		.repeated = c->due.phase != DUE_FIRST };

	snprintf(s.name, sizeof(s.name), "%s/%s", p->roster.name, c->job->name);
	warn_of_zones(p);
	pass_disconnect(p->all); /* the child must not inherit it */
	children_start(&p->all->children, &s);
}

/* FIRST is the first of UNASKED jobs that are due. */
static void
report_failure(struct pass *p, const char *first, size_t unasked)
{
	const struct failure *f = &p->failure;
	const char *name = p->roster.name;
	char more[40] = "";

	if (unasked > 1)
		snprintf(more, sizeof(more), " and %zu more", unasked - 1);
	if (unasked > 0)
		message_say(MESSAGE_FAILED, name,
		    "%s; not checked or started: %s/%s%s", f->text, name, first,
		    more);
	else if (f->status != STATUS_UNAVAILABLE)
		message_error(name, "%s", f->text);
	else if (p->all->call->loop && !p->all->outage)
		message_say(MESSAGE_OUTAGE, name, "%s; still trying", f->text);
	if (unasked > 0 || f->status != STATUS_UNAVAILABLE)
		children_fail(&p->all->children, f->status);
}

static void
start_jobs(struct pass *p)
{
	const char *first = NULL;
	size_t unasked = 0;

	if (p->all->outage && !p->failed)
		message_say(MESSAGE_RECOVERED, p->roster.name,
		    "the server answers again");
	for (size_t i = 0; i < p->count; i++) {
		const struct candidate *c = &p->candidates[i];
		enum due_decision decision =
		    due_decide(&c->due, p->requests.all[i].state);

		if (decision == DUE_START)
			start_job(p, c, c->due.delay_ms);
		else if (decision == DUE_YIELD)
			start_job(p, c, DUE_YIELD_MS);
		else if (decision == DUE_UNASKED && unasked++ == 0)
			first = c->job->name;
	}
	if (p->failure.status != 0)
		report_failure(p, first, unasked);
	p->all->outage = p->failed;
}

void
pass_make(struct passes *all, const struct crontab *c, struct due_clock clock)
{
	struct pass p = { .all = all, .crontab = c, .clock = clock };

	owner_self(&p.self, NULL, NULL, NULL);
	if (ask_server(&p) == 0) {
		start_jobs(&p);
	} else {
		message_always(all->call->name, "out of memory");
		children_fail(&all->children, STATUS_OS);
	}
	if (p.failed)
		pass_disconnect(all);
	free(p.candidates);
	free(p.requests.all);
	free(p.dropped);
	text_free(&p.names);
	text_free(&p.roster.live);
	text_free(&p.roster.other_zone);
	text_free(&p.roster.dropped);
}
