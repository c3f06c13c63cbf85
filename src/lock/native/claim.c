/* SPDX-License-Identifier: MIT */
#include "lock/native/claim.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/duration.h"
#include "base/status.h"
#include "lock/lock.h"
#include "lock/native/record.h"
#include "redis/session/reply.h"

#define AHEAD_MS 600000 /* as in lua/claims.lua */

/* Places of the words in replies. */
enum { CLAIMED_DUE = 1, CLAIMED_COUNT, CLAIMED_STATUS };
enum { AHEAD_NOW = 1 };

struct definition {
	int64_t grace_ms;
	char rule[ZONE_TEXT], zone[ZONE_TEXT];
	struct schedule schedule; /* without its zone */
	struct snapshot_text host;
	int64_t failed_at, status; /* of the last failed start; -1: none */
};

struct claim {
	int64_t due, count, status, fence;
};

void
claim_argument(char dst[static CLAIM_ARGUMENT], const struct lock_request *want)
{
	const struct schedule *s = want->schedule;

	if (s != NULL)
		snprintf(dst, CLAIM_ARGUMENT,
		    "%" PRId64 " %d %" PRId64 " %s %s %.*s\n%.64s",
		    want->due_ms, want->attempts, want->grace_ms, s->zone.rule,
		    s->zone.name, SPAN_ARGS(s->text), want->owner->host);
	else
		dst[0] = '\0';
}

enum result
claim_refusal(
    const struct lock_request *want, const struct reply *r, struct failure *f)
{
	struct snapshot_text word = record_at(r, CLAIMED_DUE);
	const char *status = reply_text(reply_at(r, CLAIMED_STATUS));
	int64_t count = reply_integer(reply_at(r, CLAIMED_COUNT), 0);
	int64_t last = record_number(&word);
	char due[SCHEDULE_TIME], other[SCHEDULE_TIME];

	schedule_time(due, want->due_ms);
	if (strcmp(reply_word(r), "ahead") == 0)
		return lock_fail(f, STATUS_USAGE,
		    "the due time %s is %s ahead of the server's clock: "
		    "correct the clock of this host or of the server",
		    due,
		    duration_format(other, sizeof(other),
			want->due_ms -
			    reply_integer(reply_at(r, AHEAD_NOW), 0)));
	if (last != want->due_ms)
		failure_set(f, STATUS_BUSY,
		    "it was due at %s, but the later due time %s is claimed",
		    due, schedule_time(other, last));
	else if (strcmp(status, "0") == 0 || strcmp(status, "-") == 0)
		failure_set(f, STATUS_BUSY,
		    "the due time %s is claimed by a run that has %s", due,
		    *status == '0' ? "succeeded" : "reported no result");
	else
		failure_set(f, STATUS_BUSY,
		    "the due time %s is claimed: its attempt %" PRId64
		    " of %d failed with status %.3s",
		    due, count, want->attempts, status);
	return RESULT_NEEDLESS;
}

static void
take_word(char dst[static ZONE_TEXT], struct snapshot_text *left)
{
	struct snapshot_text word = record_until(left, ' ');

	snprintf(dst, ZONE_TEXT, "%.*s", (int)word.len, word.data);
}

static bool
parse_definition(struct definition *d, struct snapshot_text text)
{
	struct snapshot_text line = record_until(&text, '\n');

	d->host = record_until(&text, '\n');
	d->failed_at = record_number(&text);
	d->status = record_number(&text);
	d->grace_ms = record_number(&line);
	take_word(d->rule, &line);
	take_word(d->zone, &line);
	return d->grace_ms >= 0 &&
	       schedule_parse(&d->schedule,
		   (struct span){ line.data, line.len }, NULL) == 0;
}

void
claim_compare(const struct lock_request *want, struct snapshot_text definition,
    struct failure *warning)
{
	const struct schedule *s = want->schedule;
	struct definition d;

	if (!parse_definition(&d, definition) ||
	    (schedule_same_fields(s, &d.schedule) &&
		strcmp(s->zone.rule, d.rule) == 0))
		return;
	failure_set(warning, STATUS_CONFIG,
	    "the schedule is now '%.*s' (%s), but host %.*s has used '%.*s' "
	    "(%s); while hosts disagree, the job runs at the times of both",
	    SPAN_ARGS(s->text), s->zone.name, (int)d.host.len, d.host.data,
	    SPAN_ARGS(d.schedule.text), d.zone);
}

/* Returns whether it is well formed. */
static bool
take_claim(struct claim *c, struct snapshot_text *left)
{
	c->due = record_number(left);
	c->count = record_number(left);
	c->status = record_number(left);
	c->fence = record_number(left);
	return c->due >= 0 && c->count >= 0 && c->fence >= 0 &&
	       record_until(left, ' ').len > 0;
}

static bool
is_running(const struct snapshot *in, const struct claim *c)
{
	for (size_t i = 0; c->status < 0 && i < in->holder_count; i++)
		if (in->holders[i].fence == c->fence &&
		    in->holders[i].state != SNAPSHOT_COOLING)
			return true;
	return false;
}

/* Set the result of the job from C, the latest claim that may have ended. */
static void
judge(struct snapshot *in, const struct claim *c, const struct definition *d)
{
	const struct snapshot_event *success = &in->summary.success;
	const struct snapshot_event *run = snapshot_last_run(&in->summary);
	int64_t granted = c->fence / 1000;
	/* By an operator; or it is this run, whose release could not say so. */
	bool succeeded = success->count > 0 && success->at > granted &&
			 success->at - success->ran_ms >= granted;

	/* With slots, runs can end after more claims than are stored. */
	if (is_running(in, c))
		in->schedule.status = run != NULL ? run->status : 0;
	else
		in->schedule.status =
		    c->count > 0 && !succeeded ? c->status : 0;
	if (d->failed_at >= granted && d->failed_at >= success->at)
		in->schedule.status = d->status;
	in->schedule.failed = in->schedule.status != 0;
}

bool
claim_parse(struct snapshot *in, struct snapshot_text text)
{
	struct snapshot_schedule *s = &in->schedule;
	struct claim last, before;
	struct definition d;
	bool stored = text.len > 0;
	bool valid = take_claim(&last, &text) && take_claim(&before, &text);

	/* A retired job has no definition. */
	if (!stored || (valid && text.len == 0))
		return false;
	*s = snapshot_no_schedule;
	s->known = s->failed = true;
	s->problem = "its stored schedule cannot be read";
	if (!valid || !parse_definition(&d, text) ||
	    zone_find_remote(&d.schedule.zone, d.zone, d.rule) == -1)
		return false;
	s->text = snapshot_copy(in, d.schedule.text.at, d.schedule.text.len);
	s->zone = snapshot_string(in, d.zone);
	s->grace_ms = d.grace_ms;
	/* Before the first claim, the stored time is that of the first call. */
	s->claimed = last.count > 0 ? last.due : -1;
	s->next_due = schedule_next(&d.schedule, last.due - (last.count == 0));
	s->overdue = s->next_due >= 0 && in->now_ms - s->next_due > s->grace_ms;
	s->problem = last.due > in->now_ms + AHEAD_MS
			 ? "its last due time is ahead of the server's clock"
			 : NULL;
	if (s->problem == NULL)
		judge(in, is_running(in, &last) ? &before : &last, &d);
	return last.count > 0 && last.status < 0;
}
