/* SPDX-License-Identifier: MIT */
/*
 * "netflock FD": the lock is acquired as for a run (cmd/run.c), and a keeper in
 * the background renews it until the last copy of FD is closed
 * (run/descriptor/holders.h).
 */
#include "cmd/descriptor.h"

#include <errno.h>
#include <string.h>

#include "base/failure.h"
#include "cmd/cmd.h"
#include "run/background.h"
#include "run/descriptor/holders.h"
#include "run/getting.h"
#include "run/job.h"

/* design.md: the local lock stays.  A lock on FILE would end with us. */
static bool
fall_back(struct descriptor_call *call)
{
	const struct options *o = call->o;
	struct job *job = call->job;

	if (o->flock.file == NULL && !o->unlock && job->signals.fd != -1)
		(void)fdlock_fall_back(o, job, NULL);
	if (job->ended_by != 0)
		signals_die(job->ended_by);
	return false;
}

static bool
fail(struct descriptor_call *call, const struct failure *f)
{
	struct failure reported = *f;

	if (call->job->ended_by != 0)
		signals_die(call->job->ended_by);
	reported.status = status_unlike(f->status, call->o->conflict_status);
	call->status = getting_refuse(call->o, call->job, &reported);
	if (call->o->flock.called || f->status == STATUS_UNAVAILABLE)
		return fall_back(call);
	fdlock_cancel(&call->job->fdlock, true);
	return false;
}

static enum result
acquire(struct descriptor_call *call, struct failure *f)
{
	enum result result;

	if (!call->o->flock.local)
		return getting_acquire(call->o, call->job, &call->status, f);
	f->status = 0;
	result = fdlock_fall_back(call->o, call->job, f);
	call->status = result == RESULT_OK ? 0 : call->o->conflict_status;
	return result;
}

bool
descriptor_acquire(struct descriptor_call *call)
{
	struct failure f = { .status = STATUS_INTERNAL };
	struct job *job = call->job;

	if (job_prepare(job, call->o, &f) == -1)
		return fail(call, &f);
	call->status = call->o->flock.failed;
	if (call->status != 0)
		return fall_back(call);
	if (call->o->unlock) {
		fdlock_unlock(&job->fdlock);
		return true;
	}
	if (acquire(call, &f) == RESULT_OK)
		return true;
	call->conflict = f.status == 0 && job->ended_by == 0;
	return call->conflict ? false : fail(call, &f);
}

bool
descriptor_offer(struct descriptor_call *call)
{
	const struct options *o = call->o;
	struct job *job = call->job;
	struct failure f = { .status = STATUS_INTERNAL };

	if (job->acquired == 0)
		return true;
	if (o->argv != NULL &&
	    holders_expect_command(&job->work, !o->flock.no_fork, &f) == -1) {
		lock_release_unused(job->lock);
		return fail(call, &f);
	}
	holders_begin(&job->work, o->name, !o->name_given);
	if (background_start(job, &f) == 0) {
		job->ended_by = signals_ending(&job->signals);
		if (job->ended_by == 0)
			return true;
	}
	fdlock_cancel(&job->fdlock, job->ended_by != 0);
	return fail(call, &f);
}

int
descriptor_confirm(void *arg)
{
	const struct descriptor_call *call = arg;
	struct job *job = call->job;

	if (job->acquired == 0)
		return 0;
	if (call->o->argv != NULL && !holders_announce_command(&job->work))
		return EIO;
	if (background_confirm(job) == -1)
		return ECANCELED;
	fdlock_confirm(&job->fdlock);
	return 0;
}

int
descriptor_cancel(struct descriptor_call *call, int error)
{
	struct failure f;

	if (error == ECANCELED)
		failure_set(
		    &f, STATUS_LOST, "the lock was lost before anything ran");
	else
		failure_set(&f, STATUS_OS, "cannot start '%s': %s",
		    call->o->argv[0], strerror(error));
	background_cancel(call->job);
	fail(call, &f);
	return call->status;
}

int
descriptor_finish(struct descriptor_call *call)
{
	int error = descriptor_confirm(call);

	return error == 0 ? STATUS_OK : descriptor_cancel(call, error);
}

int
cmd_descriptor(const struct options *o)
{
	static struct job job; /* lives as long as the process */
	struct descriptor_call call = { .o = o, .job = &job };

	if (!descriptor_acquire(&call) || !descriptor_offer(&call))
		return call.status;
	return descriptor_finish(&call);
}
