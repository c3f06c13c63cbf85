/* SPDX-License-Identifier: MIT */
#include "crontab/member.h"

#include <stdio.h>

#include "crontab/listing.h"
#include "redis/session/session.h"

#define NOTIFY_PATIENCE (2000 * DEADLINE_MS)

void
member_begin(struct member *m, const struct crontab *c, int64_t minute)
{
	m->self = listing_host(c, m->call);
	m->minute = minute;
	m->roster.name = m->call->name;
	roster_free(&m->roster);
	m->failed = false;
	m->failure.status = STATUS_OK;
}

bool
member_lacks_memory(struct member *m)
{
	failure_set(&m->failure, STATUS_OS, "out of memory");
	m->failed = true;
	return false;
}

static bool
open_server(struct member *m)
{
	const struct job_spec *defaults = &m->call->defaults;
	struct session_settings settings =
	    connection_settings(&defaults->server, defaults->lock.terms.io);

	if (m->server.session != NULL)
		return true;
	snprintf(m->pattern, sizeof(m->pattern), "%s/*", m->call->name);
	settings.name = m->pattern;
	settings.with = defaults->lock.with;
	settings.with_count = defaults->lock.with_count;
	settings.globs = true;
	m->server = (struct operator){ .backend = defaults->server.backend };
	if (operator_open(&m->server, &settings, NULL) == -1)
		return member_lacks_memory(m);
	operator_interrupt(&m->server, m->interrupt_fd);
	return true;
}

static bool
record(struct member *m, enum result result, const struct failure *f)
{
	if (result != RESULT_OK && result != RESULT_INTERRUPTED)
		m->failure = *f;
	m->failed |= result != RESULT_OK;
	return result == RESULT_OK;
}

static enum result
send_request(struct member *m, struct roster_request q, struct failure *f)
{
	q.self = &m->self;
	q.minute = m->minute;
	return operator_roster(&m->server, &q, &m->roster, f);
}

bool
member_ask(struct member *m, struct roster_request q)
{
	struct failure f;

	return open_server(m) && record(m, send_request(m, q, &f), &f);
}

bool
member_notify(struct member *m, struct roster_request q)
{
	struct failure ignored;
	enum result result;
	int64_t usual;

	if (!open_server(m))
		return false;
	usual = m->server.connect_ns;
	m->server.connect_ns = deadline_min(usual, NOTIFY_PATIENCE);
	result = send_request(m, q, &ignored);
	m->server.connect_ns = usual;
	if (result != RESULT_OK)
		member_disconnect(m);
	return result == RESULT_OK;
}

/* In a cluster, the node that has failed may be the only one that is down. */
static bool
may_answer(const struct member *m)
{
	const struct session *s = m->server.session;

	return m->failure.status != STATUS_UNAVAILABLE ||
	       (session_may_move(s) && session_answered(s));
}

bool
member_enlist(struct member *m, struct roster_job *jobs, size_t count)
{
	struct roster_jobs requests = { .roster = &m->roster,
		.host = roster_host_name(&m->self),
		.minute = m->minute,
		.all = jobs,
		.count = count };
	struct failure f;

	if (count == 0)
		return true;
	return open_server(m) && may_answer(m) &&
	       record(m, operator_enlist(&m->server, &requests, &f), &f);
}

void
member_disconnect(struct member *m)
{
	operator_close(&m->server);
}

void
member_free(struct member *m)
{
	member_disconnect(m);
	roster_free(&m->roster);
}
