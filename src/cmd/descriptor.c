/* SPDX-License-Identifier: MIT */
/*
 * "netflock FD": the lock is acquired as for a run (cmd/run.c), and a keeper in
 * the background renews it until the last copy of FD is closed
 * (run/descriptor/holders.h).  flock's command line may add a command
 * (run/workload/launch.h).
 *
 * A step returns false if the call must end with its status; the reason has
 * been printed.  A fatal signal ends the process in any step.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/message.h"
#include "cmd/cmd.h"
#include "run/background.h"
#include "run/descriptor/holders.h"
#include "run/getting.h"
#include "run/job.h"
#include "run/workload/launch.h"

struct call {
	const struct options *o;
	struct job *job;
	int status;
};

/* design.md: the local lock stays.  A lock on FILE would end with us. */
static bool
fall_back(struct call *call)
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
fail(struct call *call, const struct failure *f)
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
acquire(struct call *call, struct failure *f)
{
	enum result result;

	if (!call->o->flock.local)
		return getting_acquire(call->o, call->job, &call->status, f);
	f->status = 0;
	result = fdlock_fall_back(call->o, call->job, f);
	call->status = result == RESULT_OK ? 0 : call->o->conflict_status;
	return result;
}

/* Prepare the job, and acquire or unlock the lock of the descriptor. */
static bool
begin(struct call *call)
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
	if (f.status != 0 || job->ended_by != 0)
		return fail(call, &f);
	if (call->o->flock.verbose)
		message_always(NULL, call->o->wait_ms == 0
					 ? "failed to get lock"
					 : "timeout while waiting to get lock");
	return false;
}

/* Start a keeper in the background for a lock that was just acquired. */
static bool
offer(struct call *call)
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
	holders_begin(&job->work, !o->name_given);
	if (!job->policy.warn_only)
		holders_warn_if_unstoppable(&job->work, o->name);
	if (background_start(job, &f) == 0) {
		job->ended_by = signals_ending(&job->signals);
		if (job->ended_by == 0)
			return true;
	}
	fdlock_cancel(&job->fdlock, job->ended_by != 0);
	return fail(call, &f);
}

/*
 * Leave the lock of the call ARG to that keeper.  If there is a command, its
 * process calls this.  Returns 0, or an errno.
 */
static int
confirm(void *arg)
{
	const struct call *call = arg;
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

/* Instead: cancel the offer, and report ERROR.  Returns the exit status. */
static int
cancel(struct call *call, int error)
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

/* The texts of --verbose are util-linux's, and are buffered in the same way. */
static void
report_acquired(const struct options *o, int64_t took)
{
	int64_t us = took / 1000;

	printf("flock: getting lock took %" PRId64 ".%06" PRId64 " seconds\n",
	    us / 1000000, us % 1000000);
	if (o->argv != NULL)
		printf("flock: executing %s\n", o->argv[0]);
}

static int
run_command(struct call *call)
{
	const struct options *o = call->o;
	struct job *job = call->job;
	struct launch launch = { .command = &job->command,
		.no_fork = o->flock.no_fork,
		.close_fd = o->flock.close ? o->fd : -1,
		.ready = confirm,
		.arg = call };
	int error = launch_start(&launch), wstatus;

	if (error != 0)
		return cancel(call, error);
	if (job->acquired != 0)
		marker_close(&job->fdlock.marker);
	wstatus = launch_wait(&launch);
	if (job->acquired == 0)
		return interrupt_status(wstatus);
	holders_report(&job->work, wstatus);
	close(o->fd);
	if (background_finish(job) == -1)
		return status_unlike(STATUS_LOST, o->conflict_status);
	return interrupt_status(wstatus);
}

int
cmd_descriptor(const struct options *o)
{
	static struct job job; /* lives as long as the process */
	struct call call = { .o = o, .job = &job };
	int64_t began = deadline_now();
	int error;

	if (!begin(&call) || !offer(&call))
		return call.status;
	if (o->flock.verbose)
		report_acquired(o, deadline_now() - began);
	if (o->argv != NULL)
		return run_command(&call);
	error = confirm(&call);
	return error == 0 ? STATUS_OK : cancel(&call, error);
}
