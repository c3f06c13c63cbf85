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

#include "base/error/failure.h"
#include "base/message.h"
#include "base/os/ampersand.h"
#include "cmd/call/cmd.h"
#include "options/job.h"
#include "options/options.h"
#include "run/background.h"
#include "run/descriptor/holders.h"
#include "run/getting.h"
#include "run/job.h"
#include "run/workload/launch.h"
#include "run/workload/modes.h"

struct call {
	const struct job_spec *spec;
	const struct job_descriptor *how;
	int fd;
	struct job *job;
	int status;
};

/* design.md: the local lock stays.  A lock on FILE would end with us. */
static bool
fall_back(struct call *call)
{
	struct job *job = call->job;

	if (!call->how->owned && !call->how->unlock && job->signals.fd != -1)
		(void)fdlock_fall_back(job, NULL);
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
	reported.status =
	    status_unlike(f->status, call->spec->waiting.conflict_status);
	call->status = getting_refuse(call->job, &reported, "");
	if (call->how->local_first || f->status == STATUS_UNAVAILABLE)
		return fall_back(call);
	fdlock_cancel(&call->job->fdlock, true);
	return false;
}

static enum result
acquire(struct call *call, struct failure *f)
{
	enum result result;

	if (!call->how->local_only)
		return getting_acquire_descriptor(call->job, &call->status, f);
	f->status = 0;
	result = fdlock_fall_back(call->job, f);
	call->status =
	    result == RESULT_OK ? 0 : call->spec->waiting.conflict_status;
	return result;
}

static int
prepare(const struct call *call, struct failure *f)
{
	struct job *job = call->job;
	char **argv = call->spec->program.argv;
	int opened = job_open(job, call->spec, f);

	job->fdlock.fd = call->fd;
	if (opened == -1)
		return -1;
	if (call->how->local_only) {
		/* An unlock must succeed even if this fails. */
		if (call->how->unlock)
			(void)marker_open(&job->fdlock.marker, call->fd, NULL);
		return 0;
	}
	/* A job in the background keeps the lock if it has the descriptor. */
	if (call->how->close && argv != NULL &&
	    ampersand_check(argv, call->spec->caller.search, f) == -1)
		return -1;
	if (job_find_holders(job, f) == -1)
		return -1;
	return call->how->unlock ? 0 : job_make_lock(job, f);
}

/* Prepare the job, and acquire or unlock the lock of the descriptor. */
static bool
begin(struct call *call)
{
	struct failure f = { .status = STATUS_INTERNAL };
	struct job *job = call->job;

	if (prepare(call, &f) == -1)
		return fail(call, &f);
	call->status = call->how->failed;
	if (call->status != 0)
		return fall_back(call);
	if (call->how->unlock) {
		fdlock_unlock(&job->fdlock);
		return true;
	}
	if (acquire(call, &f) == RESULT_OK)
		return true;
	if (f.status != 0 || job->ended_by != 0)
		return fail(call, &f);
	if (call->how->verbose)
		message_always(NULL, call->spec->waiting.wait_ms == 0
					 ? "failed to get lock"
					 : "timeout while waiting to get lock");
	return false;
}

/* Start a keeper in the background for a lock that was just acquired. */
static bool
offer(struct call *call)
{
	struct job *job = call->job;
	struct failure f = { .status = STATUS_INTERNAL };

	if (job->acquired == 0)
		return true;
	if (job->command.argv != NULL &&
	    holders_expect_command(&job->work, !call->how->no_fork, &f) == -1) {
		lock_release_unused(job->lock);
		return fail(call, &f);
	}
	holders_begin(&job->work, !call->how->named);
	if (!job->policy.warn_only)
		holders_warn_if_unstoppable(&job->work, call->spec->lock.name);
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
	if (job->command.argv != NULL && !holders_announce_command(&job->work))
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
		    call->job->command.argv[0], strerror(error));
	background_cancel(call->job);
	fail(call, &f);
	return call->status;
}

/* The texts of --verbose are util-linux's, and are buffered in the same way. */
static void
report_acquired(char **argv, int64_t took)
{
	int64_t us = took / 1000;

	printf("flock: getting lock took %" PRId64 ".%06" PRId64 " seconds\n",
	    us / 1000000, us % 1000000);
	if (argv != NULL)
		printf("flock: executing %s\n", argv[0]);
}

static int
run_command(struct call *call)
{
	struct job *job = call->job;
	struct launch launch = { .command = &job->command,
		.no_fork = call->how->no_fork,
		.close_fd = call->how->close ? call->fd : -1,
		.ready = confirm,
		.arg = call };
	struct modes modes;
	int error, wstatus;

	modes_save(&modes);
	error = launch_start(&launch);
	if (error != 0)
		return cancel(call, error);
	if (job->acquired != 0)
		marker_close(&job->fdlock.marker);
	wstatus = launch_wait(&launch);
	if (job->acquired == 0)
		return ending_status(wstatus);
	holders_report(&job->work, wstatus);
	close(call->fd);
	if (background_finish(job) == -1) {
		modes_restore(&modes);
		return status_unlike(
		    STATUS_LOST, call->spec->waiting.conflict_status);
	}
	return ending_status(wstatus);
}

int
cmd_descriptor_lock(const struct job_spec *spec, int fd)
{
	static struct job job; /* lives as long as the process */
	struct call call = {
		.spec = spec, .how = &spec->descriptor, .fd = fd, .job = &job
	};
	int64_t began = deadline_now();
	int error;

	if (!begin(&call) || !offer(&call))
		return call.status;
	if (call.how->verbose)
		report_acquired(spec->program.argv, deadline_now() - began);
	if (spec->program.argv != NULL)
		return run_command(&call);
	error = confirm(&call);
	return error == 0 ? STATUS_OK : cancel(&call, error);
}

int
cmd_descriptor(const struct options *o)
{
	const struct job_spec spec = options_job_of_descriptor(o);

	return cmd_descriptor_lock(&spec, options_operands(o)->fd);
}
