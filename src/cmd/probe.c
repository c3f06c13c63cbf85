/* SPDX-License-Identifier: MIT */
#include "cmd/probe.h"

#include <stdio.h>

#include "base/deadline.h"
#include "base/failure.h"
#include "base/token.h"
#include "cmd/cmd.h"
#include "lock/backend.h"

/* The check may use a quarter of the run's time limits. */
#define SHARE 4

static bool
is_in_chain(const struct options *o, struct snapshot_text text)
{
	const struct lock lock = { .want.name = o->name,
		.want.chain = o->chain };
	char token[TOKEN_ROOM];

	snprintf(token, sizeof(token), "%.*s", (int)text.len, text.data);
	return text.len > 0 && lock_is_ancestor(&lock, token);
}

/* Under "netflock backup -- netflock log backup" the job has its lock. */
static bool
is_held_by_others(const struct options *o, const struct snapshot *lock)
{
	for (size_t i = 0; i < lock->holder_count; i++) {
		const struct snapshot_holder *h = &lock->holders[i];

		if (h->data || h->ancestor || is_in_chain(o, h->id) ||
		    is_in_chain(o, h->token))
			return false;
	}
	return snapshot_is_held(lock);
}

/* Read the lock O->name, and its JOB if wanted.  After RESULT_OK, free LOCK. */
static enum result
inspect(
    const struct options *o, int interrupt_fd, bool job, struct snapshot *lock)
{
	enum result result = RESULT_FAILED;
	struct operator server;
	struct failure ignored;

	if (cmd_open(&server, o) == STATUS_OK) {
		server.summaries = server.no_runs = job;
		operator_interrupt(&server, interrupt_fd);
		result = operator_inspect(&server, o->name, 0, lock, &ignored);
	}
	operator_close(&server);
	return result;
}

/* O for a look at the lock NAME. */
static const struct options *
make_query(const struct options *o, const char *name)
{
	static struct options query; /* the stack may be small */
	int64_t limit_ms = o->wait_ms > 0 && o->wait_ms < o->connect_ms
			       ? o->wait_ms
			       : o->connect_ms;

	query = *o;
	query.name = name;
	query.with_count = 0;
	query.connect_ms = limit_ms / SHARE;
	if (o->io_ms < 0 || o->io_ms > query.connect_ms)
		query.io_ms = query.connect_ms;
	return &query;
}

enum result
probe_lock(struct options *o, const char *name, int interrupt_fd)
{
	const struct options *query = make_query(o, name);
	int64_t began = deadline_now(), spent_ms;
	struct snapshot lock;

	if (inspect(query, interrupt_fd, false, &lock) == RESULT_OK) {
		bool busy = is_held_by_others(query, &lock);

		snapshot_free(&lock);
		return busy ? RESULT_BUSY : RESULT_OK;
	}
	spent_ms = deadline_min(
	    (deadline_now() - began) / DEADLINE_MS, query->connect_ms);
	o->connect_ms -= spent_ms;
	o->wait_ms -= o->wait_ms > 0 ? spent_ms : 0;
	return RESULT_FAILED;
}

bool
probe_is_unscheduled(const struct options *o)
{
	struct snapshot lock;
	bool known;

	if (inspect(make_query(o, o->name), -1, true, &lock) != RESULT_OK)
		return false;
	known = lock.schedule.known;
	snapshot_free(&lock);
	return !known;
}
