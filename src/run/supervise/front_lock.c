/* SPDX-License-Identifier: MIT */
/*
 * What the front does with the lock where the keeper cannot: renew it while
 * exec hangs, and clean up after a keeper that was killed.
 */
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include "base/message.h"
#include "base/status.h"
#include "run/supervise/front_inner.h"
#include "run/job.h"
#include "run/workload/script.h"

/* ------------------------------------------------------------------ */
/* While exec hangs. */

/* Returns whether the lock is ours still; if not, PAGE says so, and why. */
static bool
renew(struct lock *lock, struct keeper_page *page)
{
	struct deadline_cell *lease = &page->lease;
	int64_t until = deadline_min(deadline_now() + lease->terms.io,
	    deadline_cell_term_at(lease));
	struct lock_outcome out;
	enum result result = lock_renew(lock, until, false, &out);

	if (result != RESULT_LOST && (result != RESULT_OK ||
	    deadline_cell_extend(lease, lock->lease_end, deadline_now())))
		return true;	/* the front sees when it is too late */
	failure_set(&page->result.failure, STATUS_LOST, "lock lost: %s",
	    result == RESULT_LOST ? out.failure.text : "renewed too late");
	atomic_store(&page->lost, true);
	return false;
}

pid_t
front_fork_deputy(const struct front *front)
{
	const struct timespec apart = { 0, 50000000 };
	struct keeper_page *page = front->page;
	pid_t parent = getpid(), pid = fork();

	if (pid != 0)
		return pid;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	while (atomic_load(&page->phase) == KEEPER_STARTING &&
	    getppid() == parent && (!atomic_load(&page->begun) ||
	    deadline_now() < deadline_cell_renew_at(&page->lease) ||
	    renew(front->job->lock, page)))
		nanosleep(&apart, NULL);
	_exit(STATUS_OK);
}

/* ------------------------------------------------------------------ */
/* When the keeper is dead. */

/*
 * Over a new connection, instead of the keeper.  A lock that is lost may still
 * keep others waiting; one that has run out does not.
 */
static enum result
release(const struct front *front, const struct lock_run *run,
    struct failure *f)
{
	struct lock *lock = front->job->lock;
	int64_t io = lock->want.terms.io, now = deadline_now();
	int64_t end = deadline_cell_end(&front->page->lease);
	/* The keeper may have released it just before it died. */
	bool again = atomic_load(&front->page->phase) == KEEPER_OVER;
	struct lock_outcome out;
	enum result result;

	lock->lease_end = end;	/* our copy has not seen the renewals */
	if (atomic_load(&front->page->lost))
		end = now + io;
	if (now >= end) {
		failure_set(f, STATUS_LOST, "the lease has expired");
		return RESULT_RETRY;
	}
	result = (again ? lock_release_again : lock_release)(lock, run,
	    deadline_min(end, now + 2 * io), &out);
	*f = out.failure;
	if (out.warning == NULL)
		return result;
	failure_set(f, STATUS_UNAVAILABLE, "%s", out.warning);
	return RESULT_FAILED;
}

static void
say_error(void *arg, const char *text)
{
	const struct lock *lock = arg;

	message_error(lock->want.name, "%s", text);
}

/* Whether anything may run that counts on the lock. */
static bool
began(const struct front *front)
{
	int link = front->job->link;

	return atomic_load(&front->page->begun) ||
	    (link != -1 && script_told_in_time(link));
}

/* Returns whether nothing runs under the lock any more, which is ours then. */
static bool
kill_rest(const struct front *front)
{
	struct job *job = front->job;
	struct workload_lock l = { job->acquired != 0 ? job->lock : NULL,
		&front->page->lease, say_error, job->lock, { .status = 0 } };

	if (job->warn_only && !job->work.kind->foreground)
		return false;
	return workload_kill(&job->work, l.lease) ||
	    workload_outlast(&job->work, &l);
}

/*
 * The keeper was still killing at its deadline.  It may only have been slow, so
 * the front finishes its work and reports the loss as the keeper would have.
 */
static void
report_relief(const struct front *front, struct front_result *result)
{
	if (!front->overdue || front->stops > 1 ||
	    atomic_load(&front->page->phase) < KEEPER_KILLING)
		return;
	result->outcome = FRONT_LOST;
	result->failure = front->page->result.failure;
	if (!atomic_load(&front->page->lost))
		failure_set(&result->failure, STATUS_LOST,
		    "lock lost: it could not be renewed in time");
}

/* It died with the command: nothing may run on. */
static void
clean_up(const struct front *front, struct front_result *result)
{
	struct failure f = { .status = 0 };
	bool lost = front->overdue || atomic_load(&front->page->lost);
	bool ran = began(front), over = !ran || kill_rest(front);
	/* It may have died before it could note that the command started. */
	struct lock_run run = { .lost = atomic_load(&front->page->lost),
		.status = result->started == 0 ? -1
		    : lost ? STATUS_LOST : STATUS_INTERNAL,
		.waited_ms = front->job->waited_ms,
		.ran_ms = (deadline_now() - result->started) / DEADLINE_MS };

	result->ran_ms = result->started > 0 ? run.ran_ms : -1;
	result->outcome = ran ? FRONT_FAILED : FRONT_NOT_STARTED;
	failure_set(&result->failure, !lost ? STATUS_INTERNAL
	    : ran ? STATUS_LOST : STATUS_UNAVAILABLE, "%s%s%s",
	    front->idle ? front->page->result.failure.text : front->overdue
		? "the lock's keeper process was stopped"
		: "the lock's keeper process was killed",
	    ran ? "; the command was killed" : "",
	    over ? "" : ", but some of its processes survived: the lock is "
	    "left to expire");
	if (!over)
		return;
	if (release(front, ran ? &run : NULL, &f) == RESULT_OK || lost)
		return;
	failure_set(&result->failure, result->failure.status,
	    "%s; the lock was not released: %s", result->failure.text, f.text);
}

/* It died after the command's end: only the release is left to do. */
static void
finish(const struct front *front, struct front_result *result,
    struct failure *unsaid)
{
	bool told = result->outcome == FRONT_ENDED ||
	    result->outcome == FRONT_TIMED_OUT;
	struct failure f = { .status = 0 };
	enum result released;

	released = release(front, told ? &front->page->run : NULL, &f);
	if (released == RESULT_OK)
		return;
	if (released == RESULT_LOST && result->outcome == FRONT_ENDED) {
		result->outcome = FRONT_LOST;
		failure_set(&result->failure, STATUS_LOST, "lock lost: %s",
		    f.text);
	}
	if (result->outcome != FRONT_NOT_STARTED)
		failure_set(unsaid, STATUS_UNAVAILABLE,
		    "cannot release the lock: %s", f.text);
}

void
front_settle(struct front *front, struct front_result *result,
    struct failure *unsaid)
{
	const struct keeper_page *page = front->page;
	int phase = atomic_load(&page->phase);

	unsaid->status = 0;
	*result = page->result;
	if (phase < KEEPER_OVER) {
		clean_up(front, result);
		report_relief(front, result);
	}
	if (!page->said && (result->outcome == FRONT_TIMED_OUT ||
	    result->outcome == FRONT_LOST))
		say_error(front->job->lock, result->failure.text);
	if (phase == KEEPER_OVER && page->released)
		finish(front, result, unsaid);
	result->renewals = atomic_load(&page->lease.extended);
}
