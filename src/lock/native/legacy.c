/* SPDX-License-Identifier: MIT */
#include "lock/native/legacy.h"

#include "lock/native/record.h"
#include "redis/session/reply.h"

/* How many holders the request of R admits. */
static int64_t
admits(const struct record *r)
{
	return r->limit > 0 ? r->limit : INT64_MAX;
}

/*
 * Whether R, a record with a due time, can decide the health.  Removes the
 * stored result if it is a failed start for a due time that had succeeded.
 */
static bool
check_attempt(struct snapshot_schedule *s, const struct record *r)
{
	bool failed_start = r->status > 0 && r->ran_ms < 0;

	if (!failed_start)
		return true;
	if (r->ends == s->result.at && r->due <= s->last.due &&
	    s->last.status == 0)
		s->result = (struct snapshot_result){ -1, -1 };
	return r->ends == s->result.at;
}

/* SUCCESS, which had no schedule, ended after the ATTEMPT had failed. */
static void
compare(struct snapshot *in, const struct record *success,
    const struct record *attempt)
{
	bool taken_for_reader = success->summary_ms < 0 && success->limit != 1;

	if (admits(success) > admits(attempt))
		in->summary.only_readers = true;
	else if (taken_for_reader && success->fence > attempt->fence)
		in->schedule.result =
		    (struct snapshot_result){ success->ends, 0 };
}

void
legacy_correct(struct snapshot *in, struct snapshot_text main_key,
    const struct reply *history)
{
	/* Of those since the last attempt, the one that admits the fewest. */
	struct record r, success = { .status = -1 };
	bool attempted = false;

	for (size_t i = 0; i <= reply_count(history); i++) {
		struct snapshot_text text =
		    i > 0 ? record_at(history, i - 1) : main_key;

		if (!record_parse(&r, text) ||
		    !record_is_of_job(&r, in->name) || !record_has_begun(&r) ||
		    r.ends > in->now_ms)
			continue;
		if (r.due < 0) {
			if (r.status == 0 && (success.status != 0 ||
						 admits(&r) < admits(&success)))
				success = r;
		} else if (check_attempt(&in->schedule, &r) && !attempted) {
			attempted = true;
			if (r.status != 0 && success.status == 0)
				compare(in, &success, &r);
		}
	}
}
