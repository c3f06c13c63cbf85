/* SPDX-License-Identifier: MIT */
#include "cmd/hints/probe.h"

#include <stdio.h>

#include "base/error/failure.h"
#include "base/time/deadline.h"
#include "lock/backend.h"
#include "lock/operator.h"
#include "lock/roster.h"
#include "lock/token.h"
#include "run/job.h"

/* The check may use a quarter of the run's time limits. */
#define SHARE 4

enum presence { UNKNOWN, ABSENT, PRESENT };

struct probe {
	const struct job_spec *spec;
	const char *name; /* of the lock that it reads */
	int64_t limit_ms;
	int interrupt_fd;
	bool summary; /* read that of the job, too */
};

static bool
is_in_chain(const struct probe *p, struct span text)
{
	const struct lock lock = { .want.name = p->name,
		.want.chain = p->spec->caller.chain };
	char token[TOKEN_ROOM];

	snprintf(token, sizeof(token), "%.*s", SPAN_ARGS(text));
	return text.len > 0 && lock_is_ancestor(&lock, token);
}

/* Under "netflock backup -- netflock log backup" the job has its lock. */
static bool
is_held_by_others(const struct probe *p, const struct snapshot *lock)
{
	for (size_t i = 0; i < lock->holder_count; i++) {
		const struct snapshot_holder *h = &lock->holders[i];

		if (h->data || h->ancestor || is_in_chain(p, h->id) ||
		    is_in_chain(p, h->token))
			return false;
	}
	return snapshot_is_held(lock);
}

static void
open_server(const struct probe *p, struct operator *server)
{
	const struct connection *c = &p->spec->server;
	int64_t io_ms =
	    c->io_ms >= 0 ? deadline_min(c->io_ms, p->limit_ms) : p->limit_ms;
	struct session_settings settings =
	    connection_settings(c, io_ms * DEADLINE_MS);

	*server = (struct operator){ .backend = c->backend,
		.summaries = p->summary,
		.no_runs = p->summary };
	settings.name = p->name;
	settings.connect_ns = p->limit_ms * DEADLINE_MS;
	settings.lookup_ns = 0;
	operator_open(server, &settings);
	operator_interrupt(server, p->interrupt_fd);
}

/* After RESULT_OK, free LOCK. */
static enum result
inspect(const struct probe *p, struct snapshot *lock)
{
	struct operator server;
	struct failure ignored;

	open_server(p, &server);
	enum result result =
	    operator_inspect(&server, p->name, 0, lock, &ignored);
	operator_close(&server);
	return result;
}

enum result
probe_lock(struct job *job, const char *name, probe_ignores *ignores)
{
	struct job_budget *budget = &job->budget;
	const struct probe p = { .spec = job->spec,
		.name = name,
		.limit_ms = job_contact_ms(budget) / SHARE,
		.interrupt_fd = job->signals.fd };
	int64_t began = deadline_now(), spent_ms;
	struct snapshot lock;

	if (inspect(&p, &lock) == RESULT_OK) {
		bool busy = is_held_by_others(&p, &lock) &&
			    (ignores == NULL || !ignores(job->spec, &lock));

		snapshot_free(&lock);
		return busy ? RESULT_BUSY : RESULT_OK;
	}
	spent_ms =
	    deadline_min((deadline_now() - began) / DEADLINE_MS, p.limit_ms);
	budget->connect_ms -= spent_ms;
	budget->wait_ms -= budget->wait_ms > 0 ? spent_ms : 0;
	return RESULT_FAILED;
}

/* Open SERVER, and look for the schedule of NAME.  Close it in any case. */
static enum presence
find_schedule(
    const struct job_spec *spec, const char *name, struct operator *server)
{
	const struct job_budget budget = { .wait_ms = spec->waiting.wait_ms,
		.connect_ms = spec->server.connect_ms };
	const struct probe p = { .spec = spec,
		.name = name,
		.limit_ms = job_contact_ms(&budget) / SHARE,
		.interrupt_fd = -1,
		.summary = true };
	struct snapshot lock;
	struct failure ignored;
	bool known;

	open_server(&p, server);
	if (operator_inspect(server, p.name, 0, &lock, &ignored) != RESULT_OK)
		return UNKNOWN;
	known = lock.schedule.known;
	snapshot_free(&lock);
	return known ? PRESENT : ABSENT;
}

static enum presence
find_roster(struct operator *server, struct roster *roster)
{
	const struct roster_request request = { .operation = ROSTER_READ };
	struct failure ignored;

	if (operator_roster(server, &request, roster, &ignored) != RESULT_OK)
		return UNKNOWN;
	return roster->stale ? ABSENT : PRESENT;
}

bool
probe_is_unscheduled(const struct job_spec *spec, struct roster *roster)
{
	struct operator server;
	enum presence schedule = find_schedule(spec, spec->lock.name, &server);

	if (schedule == PRESENT)
		(void)find_roster(&server, roster);
	operator_close(&server);
	return schedule == ABSENT;
}

bool
probe_is_job_of(const struct job_spec *spec, const char *crontab)
{
	struct roster parent = { .name = crontab };
	struct roster own = { .name = spec->lock.name };
	struct operator server;
	bool is_job =
	    find_schedule(spec, spec->lock.name, &server) == PRESENT &&
	    find_roster(&server, &parent) == PRESENT &&
	    find_roster(&server, &own) == ABSENT;

	operator_close(&server);
	roster_free(&own);
	roster_free(&parent);
	return is_job;
}
