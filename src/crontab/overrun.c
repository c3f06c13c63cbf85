/* SPDX-License-Identifier: MIT */
#include "crontab/overrun.h"

#include <string.h>

#include "crontab/start.h"
#include "run/job.h"
#include "run/report.h"

/* Without --as-cron, a pass must not send a mail that 1.3.0 did not. */
bool
overrun_is_reported(const struct overrun_facts *facts)
{
	return facts->blocked && facts->last_chance && !facts->intended &&
	       (facts->as_cron || facts->loop);
}

static bool
is_blocked_by_own_run(const struct report *r)
{
	const struct lock_holder *holder = &r->job->outcome.holder;

	return strcmp(r->outcome, "busy") == 0 && holder->scheduled &&
	       holder->state != SNAPSHOT_COOLING &&
	       strcmp(holder->name, r->name) == 0;
}

void
overrun_report(const struct start *s, const struct report *r)
{
	const struct job_spec *spec = r->job->spec;
	const struct overrun_facts facts = { .blocked =
						 is_blocked_by_own_run(r),
		.last_chance = s->last_chance,
		/* A wait that runs out has its own message. */
		.intended =
		    spec->waiting.expects_busy || !spec->waiting.nonblock,
		.as_cron = s->call->as_cron,
		.loop = s->call->loop };
	char time[SCHEDULE_TIME];

	if (overrun_is_reported(&facts))
		message_say(MESSAGE_WARNING, s->name,
		    "skipped the run of %s, because the previous one is still "
		    "running%s",
		    schedule_time(time, s->due_ms),
		    spec->lock.limit == 0
			? " with an exclusive lock"
			: " (in the job's '# netflock:' comment, -s lets runs "
			  "overlap, and -n skips them silently)");
}
