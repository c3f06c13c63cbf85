/* SPDX-License-Identifier: MIT */
#include "crontab/plan/due.h"

#include "base/time/deadline.h"

struct due_clock
due_clock(int64_t now, int64_t tolerance_ms)
{
	return (struct due_clock){ now,
		(now + tolerance_ms) / DUE_MINUTE * DUE_MINUTE };
}

/*
 * All passes get the same jitter, so that only one of them sleeps.  It ends
 * before the next due time, which would supersede this one.
 */
static int64_t
jitter(const struct schedule *s, const struct due *d, uint64_t seed)
{
	int64_t range = d->terms->jitter_ms, next;

	if (range == 0)
		return 0;
	next = schedule_next(s, d->time);
	if (next != -1)
		range = deadline_min(range, next - d->time);
	seed = text_hash(seed, (const char *)&d->time, sizeof(d->time));
	return (int64_t)(seed % (uint64_t)range);
}

struct due
due_find(const struct schedule *s, const struct due_terms *terms,
    struct due_clock clock, uint64_t seed)
{
	struct due d = { .terms = terms, .time = -1, .phase = DUE_LATE };
	int64_t start;

	if (s->text.len > 0)
		d.time = schedule_latest(s, clock.minute);
	if (d.time == -1)
		return d;
	start = d.time + jitter(s, &d, seed);
	if (start >= clock.minute + DUE_MINUTE)
		d.phase = DUE_EARLY;
	else if (start >= clock.minute)
		d.phase = DUE_FIRST;
	else if (clock.now - d.time <= terms->grace_ms)
		d.phase = DUE_GRACE;
	if (d.phase == DUE_FIRST && start > d.time && start > clock.now)
		d.delay_ms = start - clock.now;
	return d;
}

/* A job that runs without a claim may have run, so it is not made up. */
bool
due_is_timely(const struct due *d)
{
	return d->phase == DUE_FIRST ||
	       (d->phase == DUE_GRACE &&
		   d->terms->outage != DUE_RUNS_UNCLAIMED);
}

bool
due_expires(const struct due *d, const struct schedule *s, int64_t minute)
{
	int64_t next_pass = minute + DUE_MINUTE;

	return d->terms->outage == DUE_RUNS_UNCLAIMED ||
	       next_pass - d->time >= d->terms->grace_ms ||
	       schedule_latest(s, next_pass) != d->time;
}

bool
due_needs_active_host(const struct due *d, const struct roster *r)
{
	bool any_host_may_win = d->terms->jitter_ms > 0 && r->in_sync;

	return due_is_timely(d) && !any_host_may_win &&
	       (d->phase == DUE_FIRST || d->time >= r->progress.start_from);
}

static bool
may_start(
    const struct due *d, enum due_duty duty, const struct due_fleet *fleet)
{
	const struct roster_progress *p = &fleet->progress;
	bool open_to_all =
	    d->terms->jitter_ms > 0 || (p->dispatched && p->leftovers);

	if (duty == DUE_BACKUP)
		return due_is_timely(d) && open_to_all &&
		       d->time >= p->start_from;
	return duty == DUE_OWN && due_is_timely(d);
}

/* A failure during the wait of a standby is for the next pass to retry. */
static bool
may_retry(
    const struct due *d, enum due_duty duty, const struct due_fleet *fleet)
{
	const struct roster_progress *p = &fleet->progress;
	bool is_final = d->phase == DUE_LATE && d->time < p->retry_from;
	bool may_have_failed = !p->dispatched || p->retries;
	bool too_recent = fleet->waited && d->phase == DUE_FIRST;

	if (d->terms->attempts == 1 || is_final)
		return false;
	return duty == DUE_OWN ||
	       (duty == DUE_BACKUP && may_have_failed && !too_recent);
}

bool
due_needs_answer(
    const struct due *d, enum due_duty duty, const struct due_fleet *fleet)
{
	return may_start(d, duty, fleet) || may_retry(d, duty, fleet);
}

enum due_decision
due_decide(const struct due *d, enum due_duty duty,
    const struct due_fleet *fleet, enum roster_state state)
{
	bool starts = may_start(d, duty, fleet);
	bool first = d->phase == DUE_FIRST && duty == DUE_OWN;

	switch (state) {
	case ROSTER_UNKNOWN:
		if (first && d->terms->outage != DUE_FAILS)
			return DUE_START;
		return starts ? DUE_UNASKED : DUE_NOTHING;
	case ROSTER_UNCLAIMED:
		return starts ? DUE_START : DUE_NOTHING;
	case ROSTER_PAUSED: /* the run records the skip */
		return first ? DUE_START : DUE_NOTHING;
	case ROSTER_FAILED:
		return may_retry(d, duty, fleet) ? DUE_START : DUE_NOTHING;
	case ROSTER_FAILED_HERE:
		return may_retry(d, duty, fleet) ? DUE_YIELD : DUE_NOTHING;
	default:
		return DUE_NOTHING;
	}
}

void
due_limit_progress(
    const struct due *d, enum roster_state state, struct roster_progress *p)
{
	bool unanswered = state == ROSTER_UNKNOWN && due_is_timely(d);
	bool unclaimed = state == ROSTER_UNCLAIMED && due_is_timely(d);
	bool may_need_retry = d->terms->attempts > 1 && state != ROSTER_DONE &&
			      (state != ROSTER_PAUSED || d->phase != DUE_LATE);

	if (d->time == -1)
		return;
	if (unanswered || unclaimed || d->phase == DUE_EARLY)
		p->start_from = deadline_min(p->start_from, d->time);
	if (may_need_retry)
		p->retry_from = deadline_min(p->retry_from, d->time);
	p->leftovers |= unanswered;
	p->retries |= state == ROSTER_FAILED || state == ROSTER_FAILED_HERE;
}
