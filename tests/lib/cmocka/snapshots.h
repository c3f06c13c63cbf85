/* SPDX-License-Identifier: MIT */
/*
 * Models of snapshots, for tables of tests.  The members among the arguments of
 * a macro override its typical values.  snapshots_build() fills in the rest,
 * because the time of clang-tidy doubles with each level of an initializer.
 */
#ifndef SNAPSHOTS_H
#define SNAPSHOTS_H

#include <string.h>

#include "lock/snapshot.h"

#pragma GCC diagnostic ignored "-Woverride-init"

#define NOW INT64_C(1800000000000) /* 2027-01-15 08:00:00 UTC */
#define SECOND INT64_C(1000)
#define MINUTE INT64_C(60000)
#define HOUR INT64_C(3600000)
#define ZERO INT64_MIN /* for a number of a holder, where 0 means "typical" */

/* clang-format off */
#define TEXT(string) { string, sizeof(string) - 1 }
#define NO_TEXT { "", 0 }

/* Its token is "t" and its id "i", each followed by the string SUFFIX. */
#define HOLDER(suffix, ...) { .token.at = "t" suffix, .id.at = "i" suffix, .live = true, __VA_ARGS__ }
#define WAITER(...) { .token.at = "w", .waiting_ms = 3000, .limit = 1, .live = true, __VA_ARGS__ }
#define SERVER(name, ...) { .address.at = (name), .medium = SNAPSHOT_SERVER, .lease_ms = -1, __VA_ARGS__ }
/* A run of 2 s that ended AGO ms ago. */
#define RUN(ago, ...) { .known = true, .began = NOW - (ago) - 2000, .ended = NOW - (ago), \
	.ran_ms = 2000, .fence = 7, __VA_ARGS__ }

/* "holder_total" and "waiting" count only those that are not in the arrays. */
#define SNAPSHOT(string, ...) { .name = (string), __VA_ARGS__ }
#define LOCK(...) (&(const struct snapshot)SNAPSHOT(__VA_ARGS__))

/* Members of a snapshot.  Each array has room for a zeroed end. */
/* NOLINTBEGIN(bugprone-macro-parentheses) */
#define HOLDERS(...) .holders = (struct snapshot_holder[10]){ __VA_ARGS__ }
#define WAITERS(...) .waiters = (struct snapshot_waiter[4]){ __VA_ARGS__ }
#define LOCATIONS(...) .locations = (struct snapshot_location[5]){ __VA_ARGS__ }
#define HELD(...) HOLDERS(HOLDER("1", __VA_ARGS__))
#define DAMAGED .bad_key.at = "k", .bad_type.at = "hash"
#define FOREIGN .foreign = true, .bad_key.at = "k"
#define SUCCEEDED(ago) .summary.success = { 3, NOW - (ago), 2000, 0, true }
#define FAILED(ago, status) .summary.failure = { 2, NOW - (ago), 4000, status, true }
#define SKIPPED(ago) .summary.skip = { .count = 5, .at = NOW - (ago) }
/* An attempt that was granted AGO ms ago. */
#define FENCE(ago) ((NOW - (ago)) * 1000)
#define CLAIM(ago, result) { .count = 1, .status = (result), .fence = FENCE(ago) }
/* Its last attempt was an hour ago, and the next one is due in an hour. */
#define SCHEDULED(result) .schedule.grace_ms = 300000, .schedule.last = CLAIM(HOUR, result)
#define OVERDUE .schedule.next_due = NOW - 10 * MINUTE
#define PAUSED .schedule.pause.current = true
/* NOLINTEND(bugprone-macro-parentheses) */
/* clang-format on */

static inline void
snapshots_text(struct span *text, const char *typical)
{
	if (text->at == NULL)
		text->at = typical;
	if (text->len == 0)
		text->len = strlen(text->at);
}

static inline void
snapshots_number(int64_t *number, int64_t typical)
{
	if (*number == 0)
		*number = typical;
	else if (*number == ZERO)
		*number = 0;
}

static inline void
snapshots_owner(struct snapshot_owner *owner)
{
	snapshots_text(&owner->user, "ops");
	snapshots_text(&owner->host, "db3");
	snapshots_text(&owner->pid, "4711");
	snapshots_text(&owner->command, "pg_dump");
	snapshots_text(&owner->reason, "");
}

static inline void
snapshots_run(struct snapshot_run *run)
{
	snapshots_owner(&run->owner);
	snapshots_number(&run->waited_ms, 100);
	snapshots_number(&run->due, -1);
	snapshots_text(&run->by, "");
	snapshots_text(&run->why, "");
	snapshots_text(&run->output, "");
}

static inline void
snapshots_add_holder(struct snapshot *lock, struct snapshot_holder h)
{
	struct span *texts[] = { &h.token, &h.id, &h.by, &h.why, &h.survivors,
		&h.names.list, NULL };

	for (size_t i = 0; texts[i] != NULL; i++)
		snapshots_text(texts[i], "");
	snapshots_owner(&h.owner);
	snapshots_number(&h.held_ms, 5000);
	snapshots_number(&h.lease_ms, 20000);
	snapshots_number(&h.ttl_ms, 30000);
	snapshots_number(&h.fence, 7);
	snapshots_number(&h.limit, 1);
	if (h.state == SNAPSHOT_FREE)
		h.state = SNAPSHOT_HELD;
	snapshot_add_holder(lock, &h);
}

static inline void
snapshots_add_waiter(struct snapshot *lock, struct snapshot_waiter w)
{
	snapshots_text(&w.token, "");
	snapshots_text(&w.names.list, "");
	snapshots_owner(&w.owner);
	snapshot_add_waiter(lock, &w);
}

static inline void
snapshots_add_location(struct snapshot *lock, struct snapshot_location place)
{
	snapshots_text(&place.address, "");
	snapshots_text(&place.token, "");
	snapshots_text(&place.problem, "");
	snapshot_add_location(lock, &place);
}

static inline void
snapshots_summary(struct snapshot_summary *s)
{
	struct snapshot_event *events[] = { &s->success, &s->failure, &s->skip,
		NULL };
	bool has_run = s->success.count > 0 || s->failure.count > 0;

	s->known |= has_run || s->skip.count > 0;
	snapshots_text(&s->host, has_run ? "db3" : "");
	snapshots_text(&s->reason, s->skip.count > 0 ? "busy" : "");
	snapshots_number(&s->attempt.at, -1);
	for (size_t i = 0; events[i] != NULL; i++) {
		if (events[i]->count == 0)
			*events[i] = snapshot_no_event;
	}
}

/* One that is "known" without SCHEDULED() cannot be read. */
static inline void
snapshots_schedule(struct snapshot_schedule *s)
{
	bool is_readable = s->grace_ms > 0;

	s->known |= is_readable;
	snapshots_text(&s->text, is_readable ? "0 */2 * * *" : "");
	snapshots_text(&s->zone, is_readable ? "CET" : "");
	snapshots_number(&s->grace_ms, -1);
	snapshots_number(&s->next_due, is_readable ? NOW + HOUR : -1);
	snapshots_number(&s->last.due, s->last.fence / 1000);
	snapshots_number(&s->result.at, -1);
	snapshots_number(&s->pause.until, NOW + 2 * HOUR);
	snapshots_text(&s->pause.by, "ann@web1");
	snapshots_text(&s->pause.why, "move");
}

/* Build LOCK from MODEL, as a backend does, with at most WAITERS described. */
static inline void
snapshots_build(
    struct snapshot *lock, const struct snapshot *model, size_t waiters)
{
	const struct snapshot_holder *h = model->holders;
	const struct snapshot_waiter *w = model->waiters;
	const struct snapshot_location *place = model->locations;

	*lock = *model;
	lock->name_len = strlen(model->name);
	lock->holders = NULL;
	lock->waiters = NULL;
	lock->locations = NULL;
	snapshots_text(&lock->bad_key, "");
	snapshots_text(&lock->bad_type, "");
	snapshots_number(&lock->now_ms, NOW);
	snapshots_number(&lock->fence, -1);
	snapshots_number(&lock->hold_ms, -1);
	snapshots_run(&lock->last);
	snapshots_summary(&lock->summary);
	snapshots_schedule(&lock->schedule);
	for (; h != NULL && h->token.at != NULL; h++)
		snapshots_add_holder(lock, *h);
	for (; w != NULL && w->token.at != NULL; w++)
		snapshots_add_waiter(lock, *w);
	for (; place != NULL && place->address.at != NULL; place++)
		snapshots_add_location(lock, *place);
	if (lock->waiter_count > waiters)
		lock->waiter_count = waiters;
}

#endif
