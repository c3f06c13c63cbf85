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

/* Whether R is the stored failed start, and its due time had succeeded. */
static bool
was_needless(const struct snapshot_schedule *s, const struct record *r)
{
	return r->status > 0 && r->ran_ms < 0 && r->ends == s->result.at &&
	       r->due <= s->last.due && s->last.status == 0;
}

void
legacy_correct(struct snapshot *in, struct snapshot_text main_key,
    const struct reply *history)
{
	/* The fewest holders that a success since the last attempt admits. */
	int64_t fewest = 0;
	bool attempted = false;
	struct record r;

	for (size_t i = 0; i <= reply_count(history); i++) {
		if (!record_parse(
			&r, i > 0 ? record_at(history, i - 1) : main_key) ||
		    !record_is_of_job(&r, in->name) || !record_has_begun(&r) ||
		    r.ends > in->now_ms)
			continue;
		if (r.due < 0) {
			if (r.status == 0 &&
			    (fewest == 0 || admits(&r) < fewest))
				fewest = admits(&r);
		} else if (was_needless(&in->schedule, &r)) {
			in->schedule.result =
			    (struct snapshot_result){ -1, -1 };
		} else if (!attempted) {
			attempted = true;
			in->summary.only_readers =
			    r.status != 0 && fewest > admits(&r);
		}
	}
}
