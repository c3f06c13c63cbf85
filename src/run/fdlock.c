/* SPDX-License-Identifier: MIT */
#include "run/fdlock.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/file.h>

#include "base/error/failure.h"
#include "base/os/proc.h"
#include "base/text/text.h"
#include "base/time/backoff.h"
#include "lock/file/file_wait.h"
#include "run/descriptor/local.h"
#include "run/job.h"

/*
 * How long even -n waits where flock(2) would have succeeded: for a concurrent
 * call on the same description, and for a conversion to a shared lock.
 */
#define GRACE_MS 1000
/* An unreachable server must not delay --unlock until the lease ends. */
#define RELEASE_TIME (5000 * DEADLINE_MS)
#define POLL_FIRST (1 * DEADLINE_MS)
#define POLL_LIMIT (20 * DEADLINE_MS)

/* The low bits of a tag: 0 shared, 1 exclusive, 2 slots. */
#define MODES 4U

/*
 * A path is left out, because the file may be renamed between two calls.  The
 * server is left out too, so a second call does nothing even if it names
 * another one.
 */
static uint32_t
tag_of(const struct job_spec *spec)
{
	const struct lock_request *want = &spec->lock;
	const char *name = spec->descriptor.named ? want->name : "";
	uint64_t hash = text_hash(TEXT_HASH, name, strlen(name) + 1);

	for (size_t i = 0; i < want->with_count; i++)
		hash =
		    text_hash(hash, want->with[i], strlen(want->with[i]) + 1);
	return (uint32_t)(hash * MODES +
			  (want->limit > 1 ? 2U : (unsigned)want->limit)) &
	       ((1U << MARKER_TAG_BITS) - 1);
}

static int
operation_of(const struct job *job)
{
	return job->spec->lock.limit == 1 ? LOCK_EX : LOCK_SH;
}

/* Report that the file cannot be locked because of errno. */
static enum result
refuse(struct failure *f)
{
	return lock_fail(f, errno == EBADF ? STATUS_USAGE : STATUS_OS,
	    "cannot lock the file on this host: %s", strerror(errno));
}

static enum result
try_locally(struct job *job, struct failure *f)
{
	struct fdlock *l = &job->fdlock;

	l->local =
	    l->emulated || flock(l->fd, operation_of(job) | LOCK_NB) == 0;
	if (l->local)
		return RESULT_OK;
	return errno == EWOULDBLOCK ? RESULT_BUSY : refuse(f);
}

/* Remove the marker of an earlier call, and wait until its keeper has ended. */
static void
release(const struct marker *held)
{
	struct backoff backoff = backoff_start(POLL_FIRST, POLL_LIMIT);
	int64_t until = deadline_now() + RELEASE_TIME;

	marker_remove(held);
	marker_notify(held);
	while (marker_state(held) != MARKER_STALE && deadline_now() < until)
		poll(NULL, 0, deadline_poll_ms(backoff_next(&backoff), 0));
}

/*
 * The description has a lock already.  As with flock(2), a conversion is not
 * atomic.  The local lock is converted in place if possible, so that no waiter
 * on this host gets in between.  RETRY: the old lock is released.
 */
static enum result
convert(struct job *job, const struct marker *held, struct failure *f)
{
	struct fdlock *l = &job->fdlock;

	if (marker_tag(held) / MODES != tag_of(job->spec) / MODES)
		return lock_fail(f, STATUS_USAGE,
		    "descriptor %d holds a lock of another name: unlock it "
		    "first",
		    l->fd);
	/* util-linux's flock -u may have removed the local lock. */
	if (try_locally(job, f) != RESULT_OK)
		flock(l->fd, LOCK_UN);
	l->repeated = l->local && marker_tag(held) == tag_of(job->spec);
	if (l->repeated)
		return RESULT_OK;
	l->downgraded = l->local && job->spec->lock.limit != 1;
	release(held);
	return RESULT_RETRY;
}

/* OK: the marker is the only one, or the call is repeated.  BUSY, RETRY. */
static enum result
try_marking(struct job *job, struct failure *f)
{
	struct fdlock *l = &job->fdlock;
	struct marker other;
	enum marker_state state;

	if (marker_choose(&l->marker, tag_of(job->spec)) == -1 ||
	    marker_place(&l->marker) == -1) {
		if (errno != EAGAIN)
			return refuse(f);
		/*
		 * The owner of the fcntl lock may be waiting for flock(2).  If
		 * that is emulated, it may be our own from fdlock_fall_back().
		 */
		if (l->local || l->emulated)
			flock(l->fd, LOCK_UN);
		l->local = false;
		return RESULT_BUSY;
	}
	state = marker_find(&l->marker, &other);
	if (state == MARKER_STALE)
		return RESULT_OK;
	marker_remove(&l->marker);
	l->local = false; /* it is the other call's */
	return state == MARKER_HELD ? convert(job, &other, f) : RESULT_BUSY;
}

/* The instant at which -n or -w gives up, but not before LEAST_MS. */
static int64_t
wait_until(
    const struct job *job, const struct job_budget *budget, int64_t least_ms)
{
	int64_t ms = budget->nonblock ? 0 : budget->wait_ms;

	if (ms < 0)
		return DEADLINE_NEVER;
	return job->began + (ms > least_ms ? ms : least_ms) * DEADLINE_MS;
}

/* Whether another call has marked the description. */
static bool
has_other_call(const struct fdlock *l)
{
	struct marker other;

	return marker_find(&l->marker, &other) != MARKER_STALE;
}

static enum result
wait_locally(
    struct job *job, const struct job_budget *budget, struct failure *f)
{
	int64_t until = wait_until(job, budget, 0);
	enum result result = try_locally(job, f);

	/* A keeper may have a copy of a descriptor that its job has closed. */
	if (result == RESULT_BUSY && !job->spec->descriptor.local_only) {
		job_ping(job);
		result = try_locally(job, f);
	}
	while (result == RESULT_BUSY && deadline_now() < until) {
		int number = local_wait(
		    job->fdlock.fd, operation_of(job), until, &job->signals);

		if (number == -1)
			return refuse(f);
		job->ended_by = number;
		job->fdlock.local = number != 0; /* it may have come just now */
		if (number != 0)
			return RESULT_INTERRUPTED;
		/* A failed attempt would drop a lock of the other mode. */
		if (deadline_now() >= until && has_other_call(&job->fdlock))
			break;
		result = try_locally(job, f);
	}
	return result;
}

/* The marker of a waiter would conflict with the fcntl locks of the holder. */
static enum result
wait_unmarked(struct job *job, struct failure *f)
{
	if (!job->spec->descriptor.local_first || job->fdlock.emulated ||
	    has_other_call(&job->fdlock))
		return RESULT_OK;
	return wait_locally(job, &job->budget, f);
}

/* No earlier call can have marked a file that this one has opened. */
static bool
defer_marker(struct job *job)
{
	const struct job_descriptor *how = &job->spec->descriptor;
	struct fdlock *l = &job->fdlock;

	if (!how->owned || l->emulated ||
	    marker_choose(&l->marker, tag_of(job->spec)) == -1)
		return false;
	return (how->close && witness_begin_sole(&l->witness) == 0) ||
	       witness_begin(&l->witness, l->fd) == 0;
}

/* Two concurrent calls may both withdraw, so their pauses differ. */
static enum result
mark(struct job *job, struct failure *f)
{
	struct backoff backoff = backoff_start(POLL_FIRST, POLL_LIMIT);
	struct fdlock *l = &job->fdlock;

	if (defer_marker(job))
		return RESULT_OK;
	witness_request_marker(l->fd, deadline_now() + RELEASE_TIME);
	for (;;) {
		enum result result = wait_unmarked(job, f);

		if (result != RESULT_OK)
			return result;
		result = try_marking(job, f);
		if (result == RESULT_RETRY)
			continue;
		if (result != RESULT_BUSY ||
		    deadline_now() >= wait_until(job, &job->budget, GRACE_MS))
			return result;
		job->ended_by = signals_sleep(&job->signals, -1,
		    deadline_now() + POLL_FIRST +
			l->marker.offset % backoff_next(&backoff));
		if (job->ended_by != 0)
			return RESULT_INTERRUPTED;
	}
}

/* RETRY: another program has the file, and other hosts must not wait for it. */
static enum result
acquire_in_turn(struct job *job, const struct job_budget *budget,
    fdlock_request *request, struct failure *f)
{
	enum result result = request(job, budget, f);

	if (result != RESULT_OK)
		return result;
	result = try_locally(job, f);
	if (result != RESULT_OK)
		lock_release_unused(job->lock);
	if (result != RESULT_BUSY)
		return result;
	return job_make_lock(job, f) == 0 ? RESULT_RETRY : RESULT_FAILED;
}

/*
 * While a call waits for the file, it is not in the server's queue, so another
 * host can overtake it (design.md: lock order).
 */
static enum result
acquire(struct job *job, const struct job_budget *budget,
    fdlock_request *request, struct failure *f)
{
	enum result result = job->spec->descriptor.local_first
				 ? RESULT_RETRY
				 : acquire_in_turn(job, budget, request, f);

	if (result != RESULT_RETRY)
		return result;
	job->outcome.holder = (struct lock_holder){ .local = true };
	result = wait_locally(job, budget, f);
	return result == RESULT_OK ? request(job, budget, f) : result;
}

/* design.md: the local lock stays */
static bool
keeps_local_lock(const struct job *job, enum result result)
{
	if (result == RESULT_INTERRUPTED)
		return job->spec->descriptor.local_first &&
		       !job->outcome.answered;
	return result == RESULT_FAILED || result == RESULT_SENT_HOME;
}

enum result
fdlock_acquire(struct job *job, fdlock_request *request, struct failure *f)
{
	struct fdlock *l = &job->fdlock;
	struct job_budget budget = job->budget;
	enum result result;

	l->emulated = file_wait_is_emulated(PROC_FD_PATH(l->fd));
	result = mark(job, f);
	job->outcome.holder.local = result == RESULT_BUSY;
	/* After a downgrade, a local waiter has the lock for a moment. */
	if (l->downgraded &&
	    wait_until(job, &budget, 0) < wait_until(job, &budget, GRACE_MS)) {
		budget.nonblock = false;
		budget.wait_ms = GRACE_MS;
	}
	if (result == RESULT_OK && !l->repeated)
		result = acquire(job, &budget, request, f);
	if (result != RESULT_OK)
		fdlock_cancel(l, !keeps_local_lock(job, result));
	return result;
}

void
fdlock_cancel(struct fdlock *l, bool local_too)
{
	if (l->local && local_too)
		flock(l->marker.fd, LOCK_UN);
	if (l->marker.offset != 0)
		marker_remove(&l->marker);
}

void
fdlock_confirm(struct fdlock *l)
{
	if (!l->witness.deferred)
		marker_advance(&l->marker, MARKER_HELD);
}

enum result
fdlock_fall_back(struct job *job, struct failure *f)
{
	fdlock_cancel(&job->fdlock, false);
	if (job->began == 0)
		job->began = deadline_now();
	job->fdlock.emulated = false;
	return wait_locally(job, &job->budget, f);
}

void
fdlock_unlock(struct fdlock *l)
{
	struct marker held;
	enum marker_state state;

	witness_request_marker(l->marker.fd, deadline_now() + RELEASE_TIME);
	state = marker_find(&l->marker, &held);
	/* First, so that the next holder on the server finds the file free. */
	flock(l->marker.fd, LOCK_UN);
	if (state >= MARKER_HELD)
		release(&held);
}
