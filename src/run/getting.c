/* SPDX-License-Identifier: MIT */
#include "run/getting.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/wait.h>

#include "base/os/ancestry.h"
#include "base/os/signals.h"
#include "base/time/duration.h"
#include "base/time/schedule.h"
#include "base/message.h"
#include "lock/backend.h"
#include "redis/url/url.h"
#include "run/job.h"
#include "run/outage.h"
#include "run/progress.h"
#include "run/replace.h"
#include "run/supervise/handback.h"
#include "run/workload/scheduling.h"

/* Returns the signal that ended it, or 0. */
static int
sleep_jitter(struct job *job)
{
	int64_t most_ms = job->spec->waiting.jitter_ms;
	uint64_t random = 0;
	char text[24];

	if (most_ms == 0 ||
	    getrandom(&random, sizeof(random), 0) != sizeof(random))
		return 0;
	random %= (uint64_t)most_ms + 1;
	message_note(job->spec->lock.name,
	    "sleeping for %s before the first attempt",
	    duration_format(text, sizeof(text), (int64_t)random));
	return signals_sleep(&job->signals, -1,
	    deadline_after_ms((int64_t)random));
}

/*
 * The first process of a container is given the children that others leave
 * behind.  As long as we wait the kernel reaps them, later the front.
 */
static void
reap_strangers(bool by_kernel)
{
	sighandler_t how = by_kernel ? SIG_IGN : SIG_DFL;

	/* Whoever waits for a command must not find that the kernel did. */
	if (signal(SIGCHLD, how) == SIG_ERR)
		signal(SIGCHLD, how);
	while (by_kernel && waitpid(-1, NULL, WNOHANG) > 0)
		;
}

/* How long the server may take to answer first. */
static int64_t
connect_time(const struct job *job, const struct job_budget *budget)
{
	int64_t share_ms = job_wait_share_ms(job, budget->wait_ms);

	return DEADLINE_MS * (share_ms < budget->wait_ms
	    ? deadline_min(budget->connect_ms, share_ms) : budget->connect_ms);
}

/*
 * A call with --schedule, and without -n, -w or --rerun, waits for a busy lock
 * within its grace, because cron makes no other call for that due time.  So
 * that waiters do not pile up, it gives up at the next due time, and at once if
 * a run of its own job is in the way.
 */
static int64_t
late_until(const struct job *job)
{
	const struct lock_request *want = &job->spec->lock;
	int64_t late_ms = job->spec->waiting.late_ms;

	if (late_ms == 0)
		return 0;
	return deadline_now() + DEADLINE_MS * deadline_min(late_ms,
	    schedule_next(want->schedule, want->due_ms) -
		deadline_wall_us() / 1000);
}

/*
 * Returns whether to repeat a request that was refused as nested, without the
 * ancestors that do not wait for us (base/os/ancestry.h).  It is repeated once,
 * even with the same chain, because the job and its keeper may have ended
 * meanwhile.
 */
static bool
drop_detached(struct job *job, struct failure *f)
{
	if (!job->outcome.nested || job->waiting_chain != NULL)
		return false;
	job->waiting_chain = ancestry_waiting(job->spec->caller.chain);
	return job->waiting_chain != NULL && job_make_lock(job, f) == 0;
}

/*
 * Returns whether to ask again without the aliases, because a cluster or an ACL
 * has refused the request with F.  They are kept once the server has ANSWERED,
 * since the call may be waiting for one of them.
 */
static bool
drop_aliases(struct job *job, bool answered, struct failure *f)
{
	if (answered || !aliases_are_refused(f) ||
	    job->lock->want.with_count == job->spec->lock.with_count)
		return false;
	job->aliases.count = 0;
	return job_make_lock(job, f) == 0;
}

/* The argument of the callbacks of one wait. */
struct wait {
	struct progress progress; /* first, for those of progress.h */
	struct outage outage;
};

static bool
keep_waiting(void *arg, int64_t lasted, struct failure *f)
{
	struct wait *wait = arg;

	return outage_keep_waiting(&wait->outage, wait->progress.job, lasted, f);
}

/* --replace */
static enum result
replace(void *arg, bool again, struct failure *f)
{
	const struct wait *wait = arg;

	return replace_holders(wait->progress.job, again, f);
}

/* A signal that does not end us only interrupts: then we ask again. */
static enum result
pursue(struct job *job, const struct job_budget *budget, struct failure *f)
{
	const struct job_waiting *how = &job->spec->waiting;
	struct lock *lock = job->lock;
	struct wait wait = { .progress = { .job = job, .budget = budget },
		.outage = OUTAGE_INIT };
	int64_t until = deadline_after_ms(budget->wait_ms);
	struct lock_patience patience = {
		.nonblock = budget->nonblock,
		.late_until = late_until(job),
		.full_attempt = how->full_attempt,
		.alone = how->alone,
		.persistent = how->if_unreachable == UNREACHABLE_WAIT,
		.wait_until = until == DEADLINE_NEVER ? until
		    : until - (deadline_now() - job->began),
		.connect_ns = connect_time(job, budget),
		.retry_until = job->began + how->retry_ms * DEADLINE_MS,
		.busy = how->replace ? replace : NULL,
		.waiting = progress_waiting,
		.outage = progress_outage,
		.keep_waiting = keep_waiting,
		.waiting_arg = &wait,
	};
	enum result result;
	bool reached = false;

	progress_warn(lock);
	handback_finish(&lock->want, deadline_now() + lock->want.terms.io);
	if (budget->nonblock || (how->full_attempt && budget->wait_ms != -1))
		job_ping(job);
	do {
		lock = job->lock;
		lock->interrupt_fd = job->signals.fd;
		result = lock_acquire(lock, &patience, &job->outcome);
		job->retried |= job->outcome.retried;
		wait.progress.answered |= job->outcome.answered;
		reached = job->outcome.reached |= reached;
		*f = job->outcome.failure;
		lock->interrupt_fd = -1;
		if (result == RESULT_OK || result == RESULT_INTERRUPTED)
			job->ended_by = signals_ending(&job->signals);
		/* If it came together with the lock, nothing is started. */
		if (result == RESULT_OK && job->ended_by != 0) {
			lock_release_unused(lock);
			result = RESULT_INTERRUPTED;
		}
	} while (result == RESULT_INTERRUPTED
	    ? job->ended_by == 0 && lock_start_over(lock, f) == 0
	    : drop_detached(job, f) ||
		drop_aliases(job, wait.progress.answered, f));
	outage_end(&wait.outage);
	job->waited_ms = (deadline_now() - job->began) / DEADLINE_MS;
	return result;
}

/* Without a command or a background keeper none of our processes goes on. */
static void
rise(struct job *job)
{
	if (job->spec->lock.renewed && scheduling_rise(&job->scheduling) == -1)
		message_say(MESSAGE_WARNING, job->spec->lock.name,
		    "netflock cannot run above the command's real-time "
		    "priority %d, so a command that never sleeps can outlive "
		    "the lock; lower that priority, or raise ulimit -r",
		    job->scheduling.priority);
}

/*
 * Whether there was no server at all: one that refuses is there.  Of --fallback
 * it may be the directory that is not.
 */
static bool
is_unreachable(const struct job *job, enum result result,
    const struct failure *f)
{
	bool directory = job->fallback && job->lock->backend == &lock_file;

	return result == RESULT_FAILED && !job->outcome.reached &&
	       (f->status == STATUS_UNAVAILABLE || directory);
}

/* --fallback: the same again, elsewhere. */
static enum result
fall_back(struct job *job, struct failure *f)
{
	job_use(job, &job->spec->fallback);
	message_say(MESSAGE_FALLBACK, job->spec->lock.name,
	    "%s; falling back to '%s'", f->text, job->server->url->endpoint);
	if (job_make_lock(job, f) == -1)
		return RESULT_FAILED;
	job->fallback = true;
	return pursue(job, &job->budget, f);
}

/* --if-unreachable run: the lock becomes one that keeps nobody out. */
static bool
runs_anyway(struct job *job, struct failure *f)
{
	struct lock *wanted = job->lock, *none;
	struct lock_request request = wanted->want;

	if (job->spec->waiting.if_unreachable != UNREACHABLE_RUN)
		return false;
	message_say(MESSAGE_UNLOCKED, request.name,
	    "%s; running the command WITHOUT THE LOCK", f->text);
	request.backend = &lock_none;
	none = lock_new(&request, NULL, f);
	if (none == NULL)
		return false;
	memcpy(none->token, wanted->token, sizeof(none->token));
	lock_free(wanted);
	job->lock = none;
	job->fallback = false;
	rise(job);
	return true;
}

/* Returns false if a signal has ended the jitter. */
static bool
begin(struct job *job)
{
	reap_strangers(true);
	job->ended_by = sleep_jitter(job);
	job->began = deadline_now();
	return job->ended_by == 0;
}

/* A wait that ends without the lock is not one of --schedule's silent skips. */
static bool
is_scheduled_skip(const struct job_spec *spec, enum result result)
{
	return spec->lock.schedule != NULL && !spec->lock.rerun &&
	    (spec->waiting.nonblock || result == RESULT_NEEDLESS ||
		result == RESULT_CROWDED);
}

/* Turn the RESULT of the wait into that of getting_acquire(). */
static enum result
conclude(struct job *job, enum result result, int *status, struct failure *f)
{
	const struct job_spec *spec = job->spec;
	bool skip = is_scheduled_skip(spec, result);

	reap_strangers(false);
	message_erase_live();
	if (job->fdlock.repeated)
		return result;
	if (job->outcome.disagreement != NULL)
		message_say(MESSAGE_HAZARD, spec->lock.name, "%s",
		    job->outcome.disagreement);
	switch (result) {
	case RESULT_OK:
		job->acquired = deadline_now();
		progress_acquired(job);
		rise(job);
		return RESULT_OK;
	case RESULT_BUSY:
	case RESULT_SENT_HOME:
	case RESULT_CROWDED:
	case RESULT_NEEDLESS:
		*status = spec->waiting.skip_succeeds && skip
		    ? STATUS_OK : spec->waiting.conflict_status;
		progress_given_up(job, result, *status, skip);
		f->status = 0;
		return spec->lock.rerun ? RESULT_BUSY : result;
	case RESULT_INTERRUPTED:
		if (job->ended_by == 0)	/* F says why not */
			return RESULT_FAILED;
		f->status = 0;
		*status = 128 + job->ended_by;
		return result;
	default:
		return is_unreachable(job, result, f) && runs_anyway(job, f)
		    ? RESULT_OK : result;
	}
}

enum result
getting_acquire(struct job *job, int *status, struct failure *f)
{
	enum result result =
	    begin(job) ? pursue(job, &job->budget, f) : RESULT_INTERRUPTED;

	if (job->spec->fallback.url != NULL && is_unreachable(job, result, f))
		result = fall_back(job, f);
	return conclude(job, result, status, f);
}

enum result
getting_acquire_descriptor(struct job *job, int *status, struct failure *f)
{
	enum result result =
	    begin(job) ? fdlock_acquire(job, pursue, f) : RESULT_INTERRUPTED;

	return conclude(job, result, status, f);
}

int
getting_refuse(const struct job *job, const struct failure *f,
    const char *advice)
{
	char text[sizeof(f->text) + 256];

	snprintf(text, sizeof(text), "%s%s", f->text, advice);
	progress_not_run(job, MESSAGE_FAILED, f->status, text);
	return f->status;
}
