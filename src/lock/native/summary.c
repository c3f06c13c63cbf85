/* SPDX-License-Identifier: MIT */
#include "lock/native/summary.h"

#include "base/error/limits.h"
#include "base/error/status.h"
#include "base/text/number.h"
#include "lock/native/record.h"

/* Take "COUNT AT RAN DETAIL" off LEFT.  Returns whether it is well formed. */
static bool
take_event(struct snapshot_event *e, struct span *detail, struct span *left)
{
	e->count = record_number(left);
	e->at = record_time(left);
	e->ran_ms = record_number(left);
	*detail = record_until(left, ' ');
	e->status = number_parse(detail->at, detail->len, LIMIT_NUMBER);
	if (e->count < 0 || e->at < 0)
		return false;
	if (e->count == 0)
		*e = snapshot_no_event;
	return true;
}

bool
summary_parse(struct snapshot_summary *s, struct span text)
{
	struct snapshot_summary found = snapshot_no_summary;
	struct span left = text, status;

	*s = snapshot_no_summary;
	if (!take_event(&found.success, &status, &left) ||
	    !take_event(&found.failure, &status, &left) ||
	    !take_event(&found.skip, &found.reason, &left))
		return text.len == 0;
	*s = found;
	s->host = left;
	s->known = s->success.count + s->failure.count + s->skip.count > 0;
	return true;
}

/* Returns as summary_add(). */
static bool
add_run(struct snapshot_summary *s, const struct record *r, int64_t now_ms)
{
	bool released = r->state == RECORD_ENDED;
	int64_t status = released || r->status < 0 ? r->status : STATUS_LOST;
	struct snapshot_event *e = status == 0 ? &s->success : &s->failure;
	const struct snapshot_event *last = snapshot_last_run(s);

	if (r->keep < 0 || r->summary_ms < 0 || !record_has_begun(r))
		return true;
	if (!released && r->ends > now_ms) {
		s->known = s->known || r->summary_ms > 0;
		return true;
	}
	if (r->summary_ms == 0 || now_ms - r->ends >= r->summary_ms)
		return false;
	/* After the clock was set back, an older record has the later end. */
	if (r->ends > now_ms)
		return true;
	/* The stored host may be cut. */
	if (last == NULL || r->ends > last->at ||
	    (e == last && r->ends == e->at))
		s->host = r->owner.host;
	/* The stored summary lacks a tolerated status. */
	if (status == 0 && r->ends == e->at) {
		e->status = r->tolerated_status;
		e->has_record = true;
	}
	/* A failed start leaves the record of an earlier run in place. */
	if (r->ends <= e->at)
		return status != 0 || last != e;
	*e = (struct snapshot_event){ .count = e->count > 0 ? e->count : 1,
		.at = r->ends,
		.ran_ms = r->ran_ms,
		.has_record = true,
		.status = status != 0 ? status : r->tolerated_status };
	s->known = true;
	return status != 0;
}

/* Note the result of R, if it is an attempt that has ended. */
static void
add_attempt(struct snapshot_summary *s, const struct record *r, int64_t now_ms)
{
	/* Neither a failed start, nor a late report after a loss. */
	bool ran = r->state == RECORD_ENDED
		       ? r->ran_ms >= 0
		       : record_has_begun(r) && r->status < 0;

	if (ran && r->due >= 0 && r->ends <= now_ms && r->ends > s->attempt.at)
		s->attempt = (struct snapshot_result){ r->ends, r->status };
}

/*
 * The call of R has failed, and other processes keep its lock.  The server has
 * not recorded the run if the holder is of the last release, or while the slot
 * moves.  So R is added as if it had been released when it failed.
 */
static void
add_kept_failure(struct snapshot_summary *s, struct record r, int64_t now_ms)
{
	/* A fence is the time of its grant, in microseconds. */
	int64_t failed_at = r.fence / 1000 + r.early_ran_ms;

	r.state = RECORD_ENDED;
	r.status = r.early_status;
	r.ran_ms = r.early_ran_ms;
	r.ends = failed_at < now_ms ? failed_at : now_ms;
	add_attempt(s, &r, now_ms);
	(void)add_run(s, &r, now_ms);
}

bool
summary_add(struct snapshot *in, struct span text)
{
	struct record r;

	if (!record_parse(&r, text) || !record_is_of_job(&r, in->name))
		return true;
	/* It is no run of the job (history/settings.lua). */
	if (in->schedule.known && r.due < 0)
		return true;
	if (!in->schedule.of_crontab && r.fence == in->schedule.last.fence)
		in->schedule.attempts = r.attempts;
	if (record_is_kept_after_failure(&r, in->now_ms))
		add_kept_failure(&in->summary, r, in->now_ms);
	else if (r.limit != 1) /* the claims show an exclusive attempt */
		add_attempt(&in->summary, &r, in->now_ms);
	return add_run(&in->summary, &r, in->now_ms);
}
