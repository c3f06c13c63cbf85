/* SPDX-License-Identifier: MIT */
#include "crontab/due.h"

#include "base/deadline.h"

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
	struct due d = { terms, schedule_latest(s, clock.minute), 0, DUE_LATE };
	int64_t start;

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
static bool
is_timely(const struct due *d)
{
	return d->phase == DUE_FIRST ||
	       (d->phase == DUE_GRACE &&
		   d->terms->outage != DUE_RUNS_UNCLAIMED);
}

bool
due_needs_answer(const struct due *d, int64_t settled)
{
	if (d->time == -1)
		return false;
	return is_timely(d) || settled == -1 ||
	       (d->terms->attempts > 1 &&
		   (d->time >= settled || d->phase != DUE_LATE));
}

enum due_decision
due_decide(const struct due *d, enum roster_state state)
{
	switch (state) {
	case ROSTER_UNKNOWN:
		if (d->phase == DUE_FIRST && d->terms->outage != DUE_FAILS)
			return DUE_START;
		return is_timely(d) ? DUE_UNASKED : DUE_NOTHING;
	case ROSTER_UNCLAIMED:
		return is_timely(d) ? DUE_START : DUE_NOTHING;
	case ROSTER_PAUSED: /* the run records the skip */
		return d->phase == DUE_FIRST ? DUE_START : DUE_NOTHING;
	case ROSTER_FAILED:
		return DUE_START;
	case ROSTER_FAILED_HERE:
		return DUE_YIELD;
	default:
		return DUE_NOTHING;
	}
}

bool
due_is_unsettled(const struct due *d, enum roster_state state)
{
	return d->terms->attempts > 1 && state != ROSTER_DONE &&
	       (state != ROSTER_PAUSED || d->phase != DUE_LATE);
}
