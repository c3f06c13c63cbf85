/* SPDX-License-Identifier: MIT */
/*
 * "netflock FD": the lock is acquired as for a run (cmd/run.c), and a keeper in
 * the background renews it until the last copy of FD is closed
 * (run/descriptor/holders.h).
 */
#include "cmd/descriptor.h"

#include "base/failure.h"
#include "cmd/cmd.h"
#include "run/background.h"
#include "run/descriptor/holders.h"
#include "run/getting.h"
#include "run/job.h"

static bool
fail(struct descriptor_call *call, const struct failure *f)
{
	struct failure reported = *f;

	if (call->job->ended_by != 0)
		signals_die(call->job->ended_by);
	reported.status = status_unlike(f->status, call->o->conflict_status);
	call->status = getting_refuse(call->o, call->job, &reported);
	return false;
}

bool
descriptor_acquire(struct descriptor_call *call)
{
	struct failure f = { .status = STATUS_INTERNAL };
	struct job *job = call->job;

	if (job_prepare(job, call->o, &f) == -1)
		return fail(call, &f);
	if (call->o->unlock) {
		fdlock_unlock(&job->fdlock);
		return true;
	}
	if (getting_acquire(call->o, job, &call->status, &f) == RESULT_OK)
		return true;
	call->conflict = f.status == 0 && job->ended_by == 0;
	return call->conflict ? false : fail(call, &f);
}

static int
start_keeper(struct job *job, struct failure *f)
{
	if (background_start(job, f) == -1)
		return -1;
	job->ended_by = signals_ending(&job->signals);
	if (job->ended_by == 0 && background_confirm(job) == 0)
		return 0;
	background_cancel(job);
	return failure_set(
	    f, STATUS_LOST, "the lock was lost before anything ran");
}

bool
descriptor_keep(struct descriptor_call *call)
{
	struct job *job = call->job;
	struct failure f = { .status = STATUS_INTERNAL };

	if (job->acquired == 0)
		return true;
	holders_begin(&job->work, call->o->name);
	if (start_keeper(job, &f) == -1) {
		fdlock_cancel(&job->fdlock);
		return fail(call, &f);
	}
	fdlock_confirm(&job->fdlock);
	return true;
}

bool
descriptor_abort(struct descriptor_call *call, const struct failure *f)
{
	struct job *job = call->job;

	if (job->acquired != 0) {
		fdlock_cancel(&job->fdlock);
		lock_release_unused(job->lock);
	}
	return fail(call, f);
}

int
cmd_descriptor(const struct options *o)
{
	static struct job job; /* lives as long as the process */
	struct descriptor_call call = { .o = o, .job = &job };

	return descriptor_acquire(&call) && descriptor_keep(&call)
		   ? STATUS_OK
		   : call.status;
}
