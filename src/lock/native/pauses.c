/* SPDX-License-Identifier: MIT */
#include "lock/native/pauses.h"

#include "base/time/schedule.h"
#include "lock/native/parts.h"
#include "lock/native/record.h"

/*
 * Whether P excuses the job's next due time.  A pause must neither cause an
 * alarm nor hide an earlier one.  A due time from just before P may have been
 * about to be claimed.  A later call can still do that, unless a due time
 * within P has superseded it.  If none has, it is not excused, even if P has
 * made its waiting call skip.
 */
static bool
excuses(const struct snapshot_pause *p, const struct snapshot_schedule *job,
    const struct schedule *s)
{
	return job->next_due + job->grace_ms >= p->since &&
	       schedule_next(s, p->since - 1) < p->until;
}

void
pauses_apply(struct snapshot *in, const struct schedule *s, struct span text)
{
	struct snapshot_schedule *job = &in->schedule;
	struct span times, by;
	struct snapshot_pause p = { 0 };

	if (text.len == 0)
		return;
	times = record_until(&text, '\n');
	do {
		p.since = record_number(&times);
		p.until = record_number(&times);
		if (p.since < 0 || p.until < 0) {
			in->damaged = parts[PARTS_PAUSE].content;
			return;
		}
		p.current =
		    times.len == 0 && text.len > 0 && p.until > in->now_ms;
		if (job->next_due >= 0 && job->next_due < p.until &&
		    (p.current || excuses(&p, job, s)))
			job->next_due = schedule_next(s, p.until - 1);
	} while (times.len > 0);
	if (!p.current)
		return;
	by = record_until(&text, '\n');
	p.by = snapshot_copy(in, by.at, by.len);
	p.why = snapshot_copy(in, text.at, text.len);
	job->pause = p;
}
