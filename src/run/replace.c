/* SPDX-License-Identifier: MIT */
#include "run/replace.h"

#include <stdio.h>

#include "base/failure.h"
#include "base/message.h"
#include "base/span.h"
#include "base/status.h"
#include "lock/operator.h"
#include "lock/snapshot.h"
#include "options/options.h"
#include "redis/session/session.h"
#include "run/job.h"

/* What --min-hold keeps is left alone: there is nobody to stop. */
static bool
runs(const struct snapshot_holder *h)
{
	return h->state == SNAPSHOT_HELD || h->state == SNAPSHOT_GRANTED;
}

/* Whether LIMIT lets us have it beside those of IN who run, from AT on. */
static bool
has_room(const struct snapshot *in, size_t at, int64_t limit)
{
	int64_t count = 1, least = limit > 0 ? limit : INT64_MAX;

	for (; at < in->holder_count; at++) {
		const struct snapshot_holder *h = &in->holders[at];

		if (!runs(h))
			continue;
		count++;
		if (h->limit > 0 && h->limit < least)
			least = h->limit;
	}
	return count <= least;
}

static const char *
describe(char *dst, size_t size, const struct snapshot_holder *h)
{
	const struct snapshot_owner *o = &h->owner;
	const struct snapshot_text *known =
	    o->command.len > 0 ? &o->command : &h->token;

	if (o->host.len == 0)
		snprintf(dst, size, "a program (%.*s)", (int)known->len,
		    known->data);
	else
		snprintf(dst, size, "%.*s@%.*s pid %.*s (%.*s)",
		    (int)o->user.len, o->user.data, (int)o->host.len,
		    o->host.data, (int)o->pid.len, o->pid.data,
		    (int)o->command.len, o->command.data);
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

		if (!runs(h) || !(h->foreign || h->kind == SNAPSHOT_PROGRAM))
			continue;
		failure_set(f, STATUS_UNAVAILABLE, h->data ? MESSAGE_HOLDS_DATA
		    : "held by %s, which is not netflock: stop it yourself",
		    describe(who, sizeof(who), h));
		return RESULT_FAILED;
	}
	return RESULT_OK;
}

/* Whether another host has started WANT's due time since we found it busy. */
static bool
is_claimed(const struct snapshot *in, const struct lock_request *want)
{
	for (size_t i = 0; want->schedule != NULL && i < in->holder_count; i++) {
		struct snapshot_text job = { in->name, in->name_len };
		size_t at = 0;

		/* Of several locks, the first one names the job. */
		(void)snapshot_name(&in->holders[i].names, &at, &job);
		if (in->holders[i].due >= want->due_ms &&
		    span_is((struct span){ job.data, job.len }, want->name))
			return true;
	}
	return false;
}

/* Stop no more than necessary, first those who have had it longest. */
static enum result
take(struct operator *a, const char *name, const struct lock_request *want,
    const struct operator_removal *like, struct failure *f)
{
	int64_t limit = want->limit;
	enum result result;
	struct snapshot in;
	char id[TOKEN_ROOM], who[512];

	result = operator_inspect(a, name, 0, &in, f);
	if (result != RESULT_OK)
		return result;
	result = spare_others(&in, limit, f);
	for (size_t i = 0; i < in.holder_count && result == RESULT_OK; i++) {
		const struct snapshot_holder *h = &in.holders[i];
		struct operator_removal removal = *like;

		if (has_room(&in, i, limit) || is_claimed(&in, want))
			break;
		if (!runs(h))
			continue;
		snprintf(id, sizeof(id), "%.*s", (int)h->id.len, h->id.data);
		message_note(
		    name, "stopping %s", describe(who, sizeof(who), h));
		removal.name = name;
		removal.id = id;
		result = operator_reset(a, &removal, f);
	}
	snapshot_free(&in);
	return result;
}

enum result
replace_holders(
    const struct options *o, const struct job *job, struct failure *f)
{
	struct session_settings settings = options_session(o, "netflock");
	struct operator a = { .backend = job->lock->backend };
	enum result result = RESULT_FAILED;
	const struct lock_request *want = &job->lock->want;
	char by[256];
	struct operator_removal removal = {
		.by = owner_format(by, sizeof(by), &job->owner),
		.why = o->reason != NULL ? o->reason : "replaced",
	};

	if (operator_open(&a, &settings, f) == 0) {
		operator_interrupt(&a, job->signals.fd);
		result = take(&a, o->name, want, &removal, f);
	}
	for (size_t i = 0; i < o->with_count && result == RESULT_OK; i++)
		result = take(&a, o->with[i], want, &removal, f);
	operator_close(&a);
	return result == RESULT_OK	     ? RESULT_RETRY
	       : result == RESULT_INTERRUPTED ? RESULT_INTERRUPTED
					     : RESULT_FAILED;
}
