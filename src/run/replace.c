/* SPDX-License-Identifier: MIT */
#include "run/replace.h"

#include <stdio.h>

#include "base/message.h"
#include "base/text/span.h"
#include "lock/operator.h"
#include "run/job.h"

#define WAITERS_SEEN 100

/* What --min-hold keeps is left alone: there is nobody to stop. */
static bool
runs(const struct snapshot_holder *h)
{
	return h->state == SNAPSHOT_HELD || h->state == SNAPSHOT_GRANTED;
}

static bool
is_program(const struct snapshot_holder *h)
{
	return h->foreign || h->kind == SNAPSHOT_PROGRAM;
}

/* Clients that are to hold a lock together, and how many of them may. */
struct room {
	int64_t count, most;
};

/* Add a client with LIMIT.  Returns whether all still fit. */
static bool
admit(struct room *room, int64_t limit)
{
	if (limit > 0 && (room->most == 0 || limit < room->most))
		room->most = limit;
	return ++room->count <= room->most || room->most == 0;
}

/* Whether LIMIT lets us have it beside those of IN who run, from AT on. */
static bool
has_room(const struct snapshot *in, size_t at, int64_t limit)
{
	struct room room = { 1, limit };

	for (; at < in->holder_count; at++)
		if (runs(&in->holders[at]) &&
		    !admit(&room, in->holders[at].limit))
			return false;
	return true;
}

static const char *
describe(char *dst, size_t size, const struct snapshot_holder *h)
{
	const struct snapshot_owner *o = &h->owner;
	struct span known = o->command.len > 0 ? o->command : h->token;

	if (o->host.len == 0)
		snprintf(dst, size, "a program (%.*s)", SPAN_ARGS(known));
	else
		snprintf(dst, size, "%.*s@%.*s pid %.*s (%.*s)",
		    SPAN_ARGS(o->user), SPAN_ARGS(o->host),
		    SPAN_ARGS(o->pid), SPAN_ARGS(o->command));
	return dst;
}

/*
 * What other programs do when they lose the lock nobody knows.  Nobody is
 * stopped in vain for a lock that one of them has.
 */
static enum result
spare_others(const struct snapshot *in, int64_t limit, struct failure *f)
{
	char who[512];

	for (size_t i = 0; !has_room(in, i, limit); i++) {
		const struct snapshot_holder *h = &in->holders[i];

		if (!runs(h) || !is_program(h))
			continue;
		failure_set(f, STATUS_UNAVAILABLE, h->data ? MESSAGE_HOLDS_DATA
		    : "held by %s, which is not netflock: stop it yourself",
		    describe(who, sizeof(who), h));
		return RESULT_FAILED;
	}
	return RESULT_OK;
}

/*
 * Whether another host has started WANT's due time since we found it busy.  A
 * rerun replaces that attempt, too.
 */
static bool
is_claimed(const struct snapshot *in, const struct lock_request *want)
{
	if (want->schedule == NULL || want->rerun)
		return false;
	for (size_t i = 0; i < in->holder_count; i++) {
		struct span job = snapshot_job(&in->holders[i].names, in->name);

		if (in->holders[i].due >= want->due_ms &&
		    span_is(job, want->name))
			return true;
	}
	return false;
}

/*
 * The newer call that leaves no room for LOCK, or NULL.  Calls for one due time
 * must not cancel each other, so with a schedule the claim decides.
 */
static const struct snapshot_owner *
find_successor(const struct snapshot *in, const struct lock *lock)
{
	struct room room = { 1, lock->want.limit };
	size_t behind = in->waiter_count;

	if (lock->want.schedule != NULL)
		return NULL;
	for (size_t i = 0; i < in->holder_count; i++) {
		const struct snapshot_holder *h = &in->holders[i];

		if (h->state == SNAPSHOT_HELD &&
		    h->replace_at > lock->want.replace_at &&
		    !admit(&room, h->limit))
			return &h->owner;
	}
	for (size_t i = 0; i < in->waiter_count; i++)
		if (span_is(in->waiters[i].token, lock->token))
			behind = i + 1;
	for (; behind < in->waiter_count; behind++) {
		const struct snapshot_waiter *w = &in->waiters[behind];

		if (w->replaces && w->live && !admit(&room, w->limit))
			return &w->owner;
	}
	return NULL;
}

/* Whether a call with --replace runs.  An unconfirmed grant may be our own. */
static bool
has_predecessor(const struct snapshot *in)
{
	bool found = false;

	for (size_t i = 0; i < in->holder_count; i++) {
		const struct snapshot_holder *h = &in->holders[i];

		if (h->state == SNAPSHOT_GRANTED)
			return false;
		found |= h->state == SNAPSHOT_HELD && h->replace_at != 0;
	}
	return found;
}

struct pass {
	struct operator server;
	struct operator_removal removal; /* the part that all have in common */
	const struct lock *lock;
	bool again;
};

/* Stop no more than necessary, first those who have had it longest. */
static enum result
stop_holders(struct pass *p, const struct snapshot *in, struct failure *f)
{
	const struct lock_request *want = &p->lock->want;
	enum result result = RESULT_OK;
	char id[TOKEN_ROOM], who[512];

	for (size_t i = 0; i < in->holder_count && result == RESULT_OK; i++) {
		const struct snapshot_holder *h = &in->holders[i];
		struct operator_removal removal = p->removal;

		if (has_room(in, i, want->limit) || is_claimed(in, want))
			break;
		if (!runs(h) || is_program(h))
			continue;
		snprintf(id, sizeof(id), "%.*s", SPAN_ARGS(h->id));
		message_note(
		    in->name, "stopping %s", describe(who, sizeof(who), h));
		removal.name = in->name;
		removal.id = id;
		result = operator_reset(&p->server, &removal, f);
	}
	return result;
}

static enum result
take(struct pass *p, const char *name, struct failure *f)
{
	const struct snapshot_owner *newer;
	struct snapshot in;
	enum result result = operator_inspect(
	    &p->server, name, p->again ? WAITERS_SEEN : 0, &in, f);

	if (result != RESULT_OK)
		return result;
	newer = find_successor(&in, p->lock);
	if (newer != NULL) {
		failure_set(f, STATUS_BUSY, "replaced by %.*s@%.*s pid %.*s",
		    SPAN_ARGS(newer->user), SPAN_ARGS(newer->host),
		    SPAN_ARGS(newer->pid));
		result = RESULT_SENT_HOME;
	} else if (!p->again) {
		result = spare_others(&in, p->lock->want.limit, f);
	}
	if (result == RESULT_OK && (!p->again || has_predecessor(&in)))
		result = stop_holders(p, &in, f);
	snapshot_free(&in);
	return result;
}

enum result
replace_holders(const struct job *job, bool again, struct failure *f)
{
	const struct lock_request *want = &job->lock->want;
	const char *reason = job->spec->reason;
	struct session_settings settings = job_settings(job);
	enum result result;
	struct failure why = { .status = 0 };
	char by[256];
	struct pass p = {
		.server = { .backend = job->lock->backend, .no_runs = true },
		.removal = { .by = owner_format(by, sizeof(by), &job->owner),
		    .why = reason != NULL ? reason : "replaced" },
		.lock = job->lock,
		.again = again,
	};

	operator_open(&p.server, &settings);
	operator_interrupt(&p.server, job->signals.fd);
	result = take(&p, want->name, &why);
	for (size_t i = 0; i < want->with_count && result == RESULT_OK; i++)
		result = take(&p, want->with[i], &why);
	operator_close(&p.server);
	if (result == RESULT_INTERRUPTED)
		return result;
	/* A waiter outlasts an outage, and the next pass repeats this one. */
	if (result == RESULT_OK || (again && why.status == STATUS_UNAVAILABLE))
		return RESULT_RETRY;
	*f = why;
	return result == RESULT_SENT_HOME ? result : RESULT_FAILED;
}
