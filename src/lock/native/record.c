/* SPDX-License-Identifier: MIT */
#include "lock/native/record.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error/limits.h"
#include "base/text/number.h"
#include "base/text/span.h"
#include "lock/lease.h"
#include "lock/lock.h"
#include "redis/session/reply.h"

/* ------------------------------------------------------------------ */
/* Reading: each step takes something off the front of what is left. */

#define TEXT_MAX 256 /* no client writes longer ones of people */

struct span
record_until(struct span *left, char end)
{
	const char *at = memchr(left->at, end, left->len);
	struct span taken = { left->at,
		at != NULL ? (size_t)(at - left->at) : left->len };
	size_t used = taken.len + (at != NULL);

	/* A call of span_from() would add 1% to a long listing. */
	*left = (struct span){ left->at + used, left->len - used };
	return taken;
}

void
record_take(char *dst, size_t size, struct span *left, char end)
{
	struct span field = record_until(left, end);

	snprintf(dst, size, "%.*s", SPAN_ARGS(field));
}

int64_t
record_number(struct span *left)
{
	struct span word = record_until(left, ' ');

	return number_parse(word.at, word.len, LIMIT_NUMBER);
}

int64_t
record_time(struct span *left)
{
	struct span digits = record_until(left, ' ');

	(void)span_strip_suffix(&digits, ".0");
	return number_parse(digits.at, digits.len, LIMIT_NUMBER);
}

/* The keys of all the locks, if there are several. */
static void
take_names(struct snapshot_names *names, struct span *left)
{
	names->list = (struct span){ left->at, 0 };
	for (int64_t i = 0; i < names->count && names->count > 1; i++)
		(void)record_until(left, '\0');
	if (left->at > names->list.at)
		names->list.len = (size_t)(left->at - names->list.at) - 1;
}

/* The letters of the notes that a client reads. */
enum {
	NOTE_SURVIVORS = 'w',
	NOTE_CURE = 'c',
	NOTE_ENDED = 'f',
	NOTE_REPLACES = 'x',
	NOTE_ADVISORY = 'v',
	NOTE_DUE = 'd',
	NOTE_ATTEMPTS = 'a',
	NOTE_KEEP_SUMMARY = 'k',
	NOTE_REQUESTED_TTL = 't',
	NOTE_RESET_BY = 'b',
	NOTE_RESULT = 'r',
	NOTE_OUTPUT = 'o',
};

static void
take_result(struct record *r, struct span note)
{
	int64_t tolerated;

	r->status = record_number(&note);
	r->ran_ms = record_number(&note);
	r->waited_ms = record_number(&note);
	tolerated = record_number(&note);
	r->tolerated_status = r->status == 0 && tolerated > 0 ? tolerated : 0;
}

/* The output is the last note, and can contain NUL. */
static void
take_notes(struct record *r, struct span *left)
{
	while (left->len > 0 && left->at[0] != NOTE_OUTPUT) {
		struct span note = record_until(left, '\0');
		char kind = note.len > 0 ? note.at[0] : '\0';

		note = span_from(note, 1);
		if (kind == NOTE_RESET_BY) {
			r->reset = true;
			r->by = record_until(&note, '\n');
			r->why = note;
		} else if (kind == NOTE_SURVIVORS) {
			r->survivors = note;
		} else if (kind == NOTE_CURE) {
			r->are_work = record_number(&note) == 1;
			r->cure = note;
		} else if (kind == NOTE_ENDED) {
			r->early_status = record_number(&note);
			r->early_ran_ms = record_number(&note);
		} else if (kind == NOTE_REPLACES) {
			r->replaces = true;
		} else if (kind == NOTE_ADVISORY) {
			r->advisory = true;
		} else if (kind == NOTE_DUE) {
			r->due = record_number(&note);
		} else if (kind == NOTE_ATTEMPTS) {
			r->attempts = record_number(&note);
		} else if (kind == NOTE_KEEP_SUMMARY) {
			r->summary_ms = record_number(&note);
		} else if (kind == NOTE_REQUESTED_TTL) {
			r->ttl = record_number(&note);
		} else if (kind == NOTE_RESULT) {
			take_result(r, note);
		}
	}
	r->has_output = left->len > 0;
	r->output = span_from(*left, 1);
}

static enum snapshot_kind
as_kind(struct span text)
{
	if (span_is(text, "s"))
		return SNAPSHOT_SCRIPT;
	return span_is(text, "l") ? SNAPSHOT_LEASE : SNAPSHOT_COMMAND;
}

struct span
record_text(const struct reply *r)
{
	return (struct span){ reply_text(r), reply_length(r) };
}

struct span
record_at(const struct reply *r, size_t i)
{
	return record_text(reply_at(r, i));
}

bool
record_parse_tail(struct record *r, struct span left)
{
	struct span *const owner[] = { &r->owner.user, &r->owner.host,
		&r->owner.pid, &r->owner.command, &r->owner.reason };
	int64_t hold;

	r->tail = left;
	r->by = r->why = r->survivors = r->cure = (struct span){ "", 0 };
	r->replaces = r->advisory = r->reset = false;
	r->status = r->ran_ms = r->waited_ms = r->due = -1;
	r->early_status = r->early_ran_ms = -1;
	r->tolerated_status = r->attempts = 0;
	r->summary_ms = INT64_MAX;
	r->id = record_until(&left, ' ');
	r->ttl = record_number(&left);
	r->limit = record_number(&left);
	r->cool = record_number(&left);
	r->keep = record_number(&left);
	hold = record_number(&left);
	r->names.count = record_number(&left);
	take_names(&r->names, &left);
	r->token = record_until(&left, '\0');
	if (r->token.len == 0)
		r->token = r->id;
	r->kind = as_kind(record_until(&left, '\0'));
	for (size_t i = 0; i < sizeof(owner) / sizeof(*owner); i++) {
		*owner[i] = record_until(&left, '\0');
		if (owner[i]->len > TEXT_MAX)
			owner[i]->len = TEXT_MAX;
	}
	take_notes(r, &left);
	return r->id.len > 0 && r->ttl >= 0 && r->limit >= 0 && r->cool >= 0 &&
	       hold >= 0 && r->names.count > 0;
}

bool
record_parse(struct record *r, struct span left)
{
	struct span edition = record_until(&left, ' '), state;

	state = record_until(&left, ' ');
	r->state = state.len == 1 ? state.at[0] : '\0';
	r->fence = record_number(&left);
	r->ends = record_time(&left);
	r->kept = record_time(&left);
	r->shared = record_until(&left, ' ');
	return span_is(edition, RECORD_EDITION) && r->state != '\0' &&
	       r->fence >= 0 && r->ends >= 0 && r->kept >= 0 &&
	       record_parse_tail(r, left);
}

bool
record_is_of_job(const struct record *r, const char *name)
{
	return span_is(snapshot_job(&r->names, name), name);
}

bool
record_has_begun(const struct record *r)
{
	return r->state == RECORD_HELD || r->state == RECORD_RESET ||
	       r->state == RECORD_ENDED;
}

bool
record_is_released(const struct record *r)
{
	return r->state == RECORD_ENDED || r->state == RECORD_VACANT;
}

enum snapshot_state
record_state(const struct record *r, int64_t now_ms)
{
	if (r->ends <= now_ms || record_is_released(r))
		return SNAPSHOT_COOLING;
	return r->state == RECORD_GRANTED ? SNAPSHOT_GRANTED
	       : r->state == RECORD_RESET ? SNAPSHOT_REVOKED
					  : SNAPSHOT_HELD;
}

bool
record_outlives_run(const struct record *r, int64_t now_ms)
{
	bool has_lease = !record_is_released(r) && r->ends > now_ms;

	return has_lease && r->early_status >= 0 && r->early_ran_ms >= 0;
}

bool
record_is_kept_after_failure(const struct record *r, int64_t now_ms)
{
	return record_outlives_run(r, now_ms) && r->early_status > 0;
}

char *
record_reset_by(char *dst, size_t size, struct span why)
{
	struct span by = record_until(&why, '\n');

	dst[0] = '\0';
	if (by.len > 0)
		snprintf(dst, size, why.len > 0 ? " by %.*s (%.*s)" : " by %.*s",
		    SPAN_ARGS(by), SPAN_ARGS(why));
	return dst;
}

/* ------------------------------------------------------------------ */
/* Writing */

/* A text and the NUL that ends it. */
static void
put(struct text *t, const char *string)
{
	text_add(t, string, strlen(string) + 1);
}

/* In the order of protocol.md, "Notes". */
static void
put_notes(struct text *t, const struct lock *lock)
{
	const struct lock_request *want = &lock->want;
	const struct lock_survivors *s = &lock->survivors;
	int64_t ttl_ms = want->terms.ttl / DEADLINE_MS;

	if (s->names[0] != '\0')
		text_format(t, "w%s%c", s->names, '\0');
	if (s->are_work || s->cure[0] != '\0')
		text_format(t, "c%d %s%c", s->are_work, s->cure, '\0');
	if (lock->early_result != NULL)
		text_format(t, "f%d %" PRId64 "%c", lock->early_result->status,
		    lock->early_result->ran_ms, '\0');
	if (want->sets_history || want->sets_summary) {
		text_format(t, want->sets_history ? "j%d " : "j ",
		    want->keep_history);
		if (want->sets_summary)
			text_format(t, "%" PRId64, want->summary_ms);
		put(t, "");
	}
	if (want->replace_at != 0)
		put(t, "x");
	if (want->advisory)
		put(t, "v");
	if (lease_server_ms(want) != ttl_ms)
		text_format(t, "t%" PRId64 "%c", ttl_ms, '\0');
	if (want->handback)
		return;
	if (want->schedule != NULL || want->due_ms > 0)
		text_format(t, "d%" PRId64 "%c", want->due_ms, '\0');
	if (want->attempts > 1 && !want->keeps_definition)
		text_format(t, "a%d%c", want->attempts, '\0');
	if (want->summary_ms < 0)
		put(t, "k-");
	else
		text_format(t, "k%" PRId64 "%c", want->summary_ms, '\0');
}

void
record_tail(struct text *t, const struct lock *lock, const char *id,
    char *const *keys, size_t key_count)
{
	const struct lock_request *want = &lock->want;
	const struct terms *terms = &want->terms;
	const struct owner *o = want->owner;
	/* 0: nobody renews it, and so nobody comes back with it. */
	int64_t hold = want->renewed ? terms->renew + terms->io : 0;

	text_empty(t);
	text_format(t, "%s %" PRId64 " %d %" PRId64 " ", id,
	    lease_server_ms(want), want->limit, want->min_hold_ms);
	/* What a script does under its lock is no run. */
	if (want->handback)
		text_put(t, "-");
	else
		text_format(t, "%d", want->keep_history);
	text_format(t, " %" PRId64 " %zu ", hold / DEADLINE_MS, key_count);
	for (size_t i = 0; i < key_count && key_count > 1; i++)
		put(t, keys[i]);
	put(t, strcmp(lock->token, id) == 0 ? "" : lock->token);
	put(t, !want->handback ? "c" : want->renewed ? "s" : "l");
	put(t, o->user);
	put(t, o->host);
	put(t, o->pid);
	put(t, o->command);
	put(t, o->reason);
	put_notes(t, lock);
}

void
record_tail_for(struct text *t, struct span tail, int64_t ttl_ms)
{
	struct span id = record_until(&tail, ' ');

	(void)record_until(&tail, ' ');
	text_empty(t);
	text_add(t, id.at, id.len);
	text_format(t, " %" PRId64 " ", ttl_ms);
	text_add(t, tail.at, tail.len);
}
