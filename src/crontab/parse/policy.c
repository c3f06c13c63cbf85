/* SPDX-License-Identifier: MIT */
#include "crontab/parse/policy.h"

#include <unistd.h>

#include "run/job_spec.h"

static void
apply_cron(struct job_spec *spec, struct policy_facts facts)
{
	struct lock_request *lock = &spec->lock;

	spec->policy.tolerant = true;
	if (facts.sets_exclusion || lock->with_count > 0)
		return;
	lock->limit = 0;
	if (facts.sets_on_lost)
		return;
	spec->policy.warn_only = false;
	/* The next attempt starts when the lease of this one has expired. */
	lock->advisory = lock->attempts == 1;
	/* A rerun must stay within reach of Ctrl-C. */
	spec->program.own_session = lock->advisory && !lock->rerun;
}

struct job_spec
policy_apply(struct job_spec spec, struct policy_facts facts)
{
	spec.policy.foreground = spec.policy.reports_late = true;
	spec.program.retries_fork = true;
	spec.waiting.skip_succeeds = true;
	/* The pass has slept, stored the schedule and opened the input. */
	spec.waiting.jitter_ms = 0;
	spec.lock.keeps_definition = true;
	spec.caller.closed_fds &= ~(1U << STDIN_FILENO);
	if (facts.plain)
		apply_cron(&spec, facts);
	return spec;
}
