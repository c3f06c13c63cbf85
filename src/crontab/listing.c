/* SPDX-License-Identifier: MIT */
#include "crontab/listing.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/deadline.h"
#include "crontab/name.h"

/* rules.md: a listed job is watched */
static bool
is_listed(const struct crontab_job *job)
{
	return job->schedule.len > 0 || job->has_bad_line;
}

char *
listing_version(char dst[static LISTING_VERSION], const struct crontab *c,
    const struct zone *local)
{
	char line[LIMIT_NAME + SCHEDULE_TEXT_MAX + ZONE_TEXT + 64];
	uint64_t jobs = 0, zone = 0;

	for (size_t i = 0; i < c->count; i++) {
		const struct crontab_job *job = c->jobs[i];

		snprintf(line, sizeof(line), "%s\n%s\n%s %" PRId64 " %d %d %d",
		    job->name, text_string(&job->schedule),
		    job->zone != local ? job->zone->rule : "",
		    job->terms.grace_ms, job->terms.attempts, job->has_bad_line,
		    c->incomplete);
		jobs += name_hash(line);
		if (job->zone == local)
			zone = name_hash(local->rule);
	}
	snprintf(dst, LISTING_VERSION, "%" PRIx64 ".%" PRIx32 "%s", jobs,
	    (uint32_t)zone, c->incomplete ? "?" : "");
	return dst;
}

void
listing_names(struct text *names, const struct crontab *c)
{
	for (size_t i = 0; i < c->count; i++)
		if (is_listed(c->jobs[i]))
			text_format(names, "%s\n", c->jobs[i]->name);
}

/*
 * A host may miss two passes.  But if it is gone, another host must drop its
 * jobs before they are overdue, so a short grace allows fewer.
 */
int64_t
listing_life_ms(const struct crontab *c)
{
	int64_t passes = 3;

	for (size_t i = 0; i < c->count; i++)
		passes = deadline_min(
		    passes, c->jobs[i]->terms.grace_ms / DUE_MINUTE - 1);
	return (passes > 1 ? passes : 1) * DUE_MINUTE + DUE_MINUTE / 2;
}
