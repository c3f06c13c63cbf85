/* SPDX-License-Identifier: MIT */
#include "cmd/probe.h"

#include <stdio.h>

#include "base/deadline.h"
#include "base/failure.h"
#include "base/token.h"
#include "lock/backend.h"
#include "lock/operator.h"
#include "run/job.h"

/* The check may use a quarter of the run's time limits. */
#define SHARE 4

struct probe {
	const struct job_spec *spec;
	const char *name; /* of the lock that it reads */
	int64_t limit_ms;
	int interrupt_fd;
	bool summary; /* read that of the job, too */
};

static bool
is_in_chain(const struct probe *p, struct snapshot_text text)
{
	const struct lock lock = { .want.name = p->name,
		.want.chain = p->spec->caller.chain };
	char token[TOKEN_ROOM];

	snprintf(token, sizeof(token), "%.*s", (int)text.len, text.data);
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

/* After RESULT_OK, free LOCK. */
static enum result
inspect(const struct probe *p, struct snapshot *lock)
{
	const struct connection *c = &p->spec->server;
	int64_t io_ms =
	    c->io_ms >= 0 ? deadline_min(c->io_ms, p->limit_ms) : p->limit_ms;
	struct session_settings settings =
	    connection_settings(c, io_ms * DEADLINE_MS);
	struct operator server = { .backend = c->backend,
		.summaries = p->summary,
		.no_runs = p->summary };
	enum result result = RESULT_FAILED;
	struct failure ignored;

	settings.name = p->name;
	settings.connect_ns = p->limit_ms * DEADLINE_MS;
	if (operator_open(&server, &settings, &ignored) == 0) {
		operator_interrupt(&server, p->interrupt_fd);
		result = operator_inspect(&server, p->name, 0, lock, &ignored);
	}
	operator_close(&server);
	return result;
}

enum result
probe_lock(struct job *job, const char *name)
{
	struct job_budget *budget = &job->budget;
	const struct probe p = { .spec = job->spec,
		.name = name,
		.limit_ms = job_contact_ms(budget) / SHARE,
		.interrupt_fd = job->signals.fd };
	int64_t began = deadline_now(), spent_ms;
	struct snapshot lock;

	if (inspect(&p, &lock) == RESULT_OK) {
		bool busy = is_held_by_others(&p, &lock);

		snapshot_free(&lock);
		return busy ? RESULT_BUSY : RESULT_OK;
	}
	spent_ms =
	    deadline_min((deadline_now() - began) / DEADLINE_MS, p.limit_ms);
	budget->connect_ms -= spent_ms;
	budget->wait_ms -= budget->wait_ms > 0 ? spent_ms : 0;
	return RESULT_FAILED;
}

bool
probe_is_unscheduled(const struct job_spec *spec)
{
	const struct job_budget budget = { .wait_ms = spec->waiting.wait_ms,
		.connect_ms = spec->server.connect_ms };
	const struct probe p = { .spec = spec,
		.name = spec->lock.name,
		.limit_ms = job_contact_ms(&budget) / SHARE,
		.interrupt_fd = -1,
		.summary = true };
	struct snapshot lock;
	bool known;

	if (inspect(&p, &lock) != RESULT_OK)
		return false;
	known = lock.schedule.known;
	snapshot_free(&lock);
	return !known;
}
