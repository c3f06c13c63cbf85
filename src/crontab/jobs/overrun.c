/* SPDX-License-Identifier: MIT */
#include "crontab/jobs/overrun.h"

#include <string.h>

#include "crontab/jobs/start.h"
#include "run/job.h"
#include "run/report.h"

/* Without --as-cron, a pass from cron is silent, since cron would mail it. */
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

	return strcmp(r->outcome, "busy") == 0 && holder->same_job &&
	       holder->state != SNAPSHOT_COOLING;
}

static void
warn(const struct start *s, struct overrun_facts facts)
{
	const struct job_spec *spec = &s->job->settings->spec;
	char time[SCHEDULE_TIME];

	facts.last_chance = s->last_chance;
	facts.intended |= spec->waiting.expects_busy;
	facts.as_cron = s->call->as_cron;
	facts.loop = s->call->loop;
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

/* A wait that runs out has its own message. */
void
overrun_report(const struct start *s, const struct report *r)
{
	warn(s, (struct overrun_facts){ .blocked = is_blocked_by_own_run(r),
		    .intended = !r->job->spec->waiting.nonblock });
}

void
overrun_report_counterpart(const struct start *s)
{
	warn(s, (struct overrun_facts){ .blocked = true });
}
