/* SPDX-License-Identifier: MIT */
/* The hand-over of a job whose lock is held to the supervisor. */
#include <errno.h>
#include <signal.h>
#include <string.h>

#include "run/environment.h"
#include "run/job.h"
#include "run/stand_in.h"
#include "run/supervise/front.h"

int
job_share(struct job *job)
{
	const struct lock *lock = job->lock;

	if (job->page != NULL)
		return 0;
	job->policy.terms = lock->want.terms;
	job->policy.locked = job->acquired != 0;
	job->policy.losable =
	    lock->lease_end != DEADLINE_NEVER || lock->want.endless;
	job->policy.once = lock_needs_success(lock);
	job->page = page_new(&job->policy, lock->lease_end);
	return job->page != NULL ? 0 : -1;
}

static void
log_event(void *arg, enum message_event event, const char *text)
{
	const struct job *job = arg;
	int status = event == MESSAGE_LOST || event == MESSAGE_RESET
			 ? STATUS_LOST
		     : event == MESSAGE_TIMED_OUT ? STATUS_TIMEOUT
						  : -1;
	struct message_facts facts = job_facts(job, status);

	message_tell(event, job->lock->want.name, &facts, "%s", text);
}

static void
notify_started(void *arg)
{
	const struct job *job = arg;

	if (job->stand_in != 0)
		kill(job->stand_in, STAND_IN_READY);
	else
		job_ready(job);
}

static int
supervise(struct job *job, struct front_result *result)
{
	struct loop_job supervised = { .lock = job->lock,
		.waited_ms = job->waited_ms,
		.work = &job->work,
		.command = &job->command,
		.signals = &job->signals,
		.link = job->link,
		.attended = job->attended,
		.log = log_event,
		.arg = job };

	if (stand_in(job) == -1)
		return failure_set(&result->failure, STATUS_OS,
		    "cannot fork: %s", strerror(errno));
	if (job_share(job) == -1)
		return failure_set(&result->failure, STATUS_OS,
		    "cannot prepare to fork: %s", strerror(errno));
	supervised.page = job->page;
	if (job->policy.foreground) {
		job->command.envp =
		    environment_make(job, &job->command.pid_count);
		supervised.started =
		    job->notify != NULL ? notify_started : NULL;
	}
	return front_run(&supervised, result);
}

void
job_run(struct job *job, struct front_result *result)
{
	memset(result, 0, sizeof(*result));
	if (supervise(job, result) == 0)
		return;
	result->verdict.outcome = PLAN_NOT_STARTED;
	result->verdict.status = result->failure.status;
	lock_release_unused(job->lock);
}
