/* SPDX-License-Identifier: MIT */
/*
 * The story of an acquire: a lock is got as for a run (cmd/run.c), but for a
 * script that runs already.  With --pid a keeper in the background renews it
 * as long as that process lives (background.h); without, the lease is all
 * there is.  Only then the script is told its token.
 */
#include "cmd/call/cmd.h"

#include <stdio.h>

#include "base/error/failure.h"
#include "base/message.h"
#include "lock/lock.h"
#include "options/job.h"
#include "options/options.h"
#include "run/background.h"
#include "run/getting.h"
#include "run/job.h"
#include "run/workload/platform.h"
#include "run/workload/script.h"
#include "base/os/signals.h"

/* status and history take patterns, so one looks like a way to pause jobs. */
static const char *
find_pattern(const struct lock_request *lock)
{
	if (cmd_is_surely_glob(lock->name))
		return lock->name;
	for (size_t i = 0; i < lock->with_count; i++)
		if (cmd_is_surely_glob(lock->with[i]))
			return lock->with[i];
	return nullptr;
}

/*
 * Print the token, and nothing else unless it was asked for.  Returns the
 * status.  After Ctrl-C a shell goes on unless we die of it: so a signal that
 * came while we printed counts, and the lock is given back.
 */
static int
tell(struct job *job, bool with_fence)
{
	fputs(job->lock->token, stdout);
	if (with_fence)
		printf(" %lld", (long long)job->lock->fence);
	putchar('\n');
	if (fflush(stdout) == EOF || ferror(stdout)) {
		message_always(job->spec->lock.name,
		    "cannot write the token to the standard output: %m; the "
		    "lock is released");
		return STATUS_OS;
	}
	job->ended_by = signals_ending(&job->signals);
	return job->ended_by == 0 ? STATUS_OK : 128 + job->ended_by;
}

/* If the token cannot be told, nobody could give the lock back: so we do. */
static int
hand_over(struct job *job, bool with_fence)
{
	int status = tell(job, with_fence);

	if (status != STATUS_OK)
		lock_release_unused(job->lock);
	return status;
}

static int
keep_and_hand_over(struct job *job, bool with_fence)
{
	const char *warning = platform_warning(PLATFORM_SCRIPT, -1);
	struct failure f;
	int status;

	if (warning != NULL && !job->policy.warn_only)
		message_say(
		    MESSAGE_WARNING, job->spec->lock.name, "%s", warning);
	script_tag(&job->work);
	if (background_start(job, &f) == -1)
		return job->ended_by != 0 ? 128 + job->ended_by
					  : getting_refuse(job, &f, "");
	status = tell(job, with_fence);
	if (status != STATUS_OK) {
		background_cancel(job);
	} else if (background_confirm(job) == -1) {
		message_error(job->spec->lock.name,
		    "lock lost while the token was printed");
		return STATUS_LOST;
	}
	return status;
}

int
cmd_acquire(const struct options *o)
{
	static struct job job; /* as long as the process */
	const struct job_spec spec = options_job_of_script(o);
	const char *pattern = find_pattern(&spec.lock);
	bool with_fence = options_flag(o, OPTION_FENCE);
	struct failure f = { .status = STATUS_INTERNAL };
	int status = STATUS_INTERNAL;

	if (pattern != nullptr) {
		message_always(pattern, "acquire takes no pattern: to keep "
		    "scheduled jobs from starting, use --pause DUR");
		return STATUS_USAGE;
	}
	if (job_open(&job, &spec, &f) == 0 && job_find_script(&job, &f) == 0 &&
	    job_make_lock(&job, &f) == 0 &&
	    getting_acquire(&job, &status, &f) == RESULT_OK)
		status = spec.lock.renewed
		    ? keep_and_hand_over(&job, with_fence)
		    : hand_over(&job, with_fence);
	else if (f.status != 0)
		status = getting_refuse(&job, &f, "");
	if (job.ended_by != 0)
		signals_die(job.ended_by);
	return status;
}
