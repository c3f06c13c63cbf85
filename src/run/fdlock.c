/* SPDX-License-Identifier: MIT */
#include "run/fdlock.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/file.h>

#include "base/backoff.h"
#include "base/failure.h"
#include "base/proc.h"
#include "base/text.h"
#include "lock/file/file_wait.h"
#include "options/options.h"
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

/* A path is left out, because the file may be renamed between two calls. */
static uint32_t
tag_of(const struct options *o)
{
	const char *name = o->name_given ? o->name : "";
	uint64_t hash = text_hash(TEXT_HASH, name, strlen(name) + 1);

	for (size_t i = 0; i < o->with_count; i++)
		hash = text_hash(hash, o->with[i], strlen(o->with[i]) + 1);
	return (uint32_t)(hash * MODES +
			  (o->limit > 1 ? 2U : (unsigned)o->limit)) &
	       ((1U << MARKER_TAG_BITS) - 1);
}

static int
operation_of(const struct options *o)
{
	return o->limit == 1 ? LOCK_EX : LOCK_SH;
}

/* Report that the file cannot be locked because of errno. */
static enum result
refuse(struct failure *f)
{
	return lock_fail(f, errno == EBADF ? STATUS_USAGE : STATUS_OS,
	    "cannot lock the file on this host: %s", strerror(errno));
}

static enum result
try_locally(const struct options *o, struct fdlock *l, struct failure *f)
{
	l->local = l->emulated || flock(o->fd, operation_of(o) | LOCK_NB) == 0;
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
convert(const struct options *o, struct fdlock *l, const struct marker *held,
    struct failure *f)
{
	if (marker_tag(held) / MODES != tag_of(o) / MODES)
		return lock_fail(f, STATUS_USAGE,
		    "descriptor %d holds a lock of another name: unlock it "
		    "first",
		    o->fd);
	/* util-linux's flock -u may have removed the local lock. */
	if (try_locally(o, l, f) != RESULT_OK)
		flock(o->fd, LOCK_UN);
	l->repeated = l->local && marker_tag(held) == tag_of(o);
	if (l->repeated)
		return RESULT_OK;
	l->downgraded = l->local && o->limit != 1;
	release(held);
	return RESULT_RETRY;
}

/* OK: the marker is the only one, or the call is repeated.  BUSY, RETRY. */
static enum result
try_marking(const struct options *o, struct fdlock *l, struct failure *f)
{
	struct marker other;
	enum marker_state state;

	if (marker_choose(&l->marker, tag_of(o)) == -1 ||
	    marker_place(&l->marker) == -1) {
		if (errno != EAGAIN)
			return refuse(f);
		/*
		 * The owner of the fcntl lock may be waiting for flock(2).  If
		 * that is emulated, it may be our own from fdlock_fall_back().
		 */
		if (l->local || l->emulated)
			flock(o->fd, LOCK_UN);
		l->local = false;
		return RESULT_BUSY;
	}
	state = marker_find(&l->marker, &other);
	if (state == MARKER_STALE)
		return RESULT_OK;
	marker_remove(&l->marker);
	l->local = false; /* it is the other call's */
	return state == MARKER_HELD ? convert(o, l, &other, f) : RESULT_BUSY;
}

/* The instant at which -n or -w gives up, but not before LEAST_MS. */
static int64_t
wait_until(const struct options *o, const struct job *job, int64_t least_ms)
{
	int64_t ms = o->nonblock ? 0 : o->wait_ms;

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
wait_locally(const struct options *o, struct job *job, struct failure *f)
{
	int64_t until = wait_until(o, job, 0);
	enum result result = try_locally(o, &job->fdlock, f);

	/* A keeper may have a copy of a descriptor that its job has closed. */
	if (result == RESULT_BUSY && !o->flock.local) {
		job_ping(job, o);
		result = try_locally(o, &job->fdlock, f);
	}
	while (result == RESULT_BUSY && deadline_now() < until) {
		int number =
		    local_wait(o->fd, operation_of(o), until, &job->signals);

		if (number == -1)
			return refuse(f);
		job->ended_by = number;
		job->fdlock.local = number != 0; /* it may have come just now */
		if (number != 0)
			return RESULT_INTERRUPTED;
		/* A failed attempt would drop a lock of the other mode. */
		if (deadline_now() >= until && has_other_call(&job->fdlock))
			break;
		result = try_locally(o, &job->fdlock, f);
	}
	return result;
}

/* The marker of a waiter would conflict with the fcntl locks of the holder. */
static enum result
wait_unmarked(const struct options *o, struct job *job, struct failure *f)
{
	if (!o->flock.called || job->fdlock.emulated ||
	    has_other_call(&job->fdlock))
		return RESULT_OK;
	return wait_locally(o, job, f);
}

/* No earlier call can have marked a file that this one has opened. */
static bool
defer_marker(const struct options *o, struct fdlock *l)
{
	if (o->flock.file == NULL || l->emulated ||
	    marker_choose(&l->marker, tag_of(o)) == -1)
		return false;
	return (o->flock.close && witness_begin_sole(&l->witness) == 0) ||
	       witness_begin(&l->witness, o->fd) == 0;
}

/* Two concurrent calls may both withdraw, so their pauses differ. */
static enum result
mark(const struct options *o, struct job *job, struct failure *f)
{
	struct backoff backoff = backoff_start(POLL_FIRST, POLL_LIMIT);
	struct fdlock *l = &job->fdlock;

	if (defer_marker(o, l))
		return RESULT_OK;
	witness_request_marker(o->fd, deadline_now() + RELEASE_TIME);
	for (;;) {
		enum result result = wait_unmarked(o, job, f);

		if (result != RESULT_OK)
			return result;
		result = try_marking(o, l, f);
		if (result == RESULT_RETRY)
			continue;
		if (result != RESULT_BUSY ||
		    deadline_now() >= wait_until(o, job, GRACE_MS))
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
acquire_in_turn(const struct options *o, struct job *job,
    fdlock_request *request, struct failure *f)
{
	enum result result = request(o, job, f);

	if (result != RESULT_OK)
		return result;
	result = try_locally(o, &job->fdlock, f);
	if (result != RESULT_OK)
		lock_release_unused(job->lock);
	if (result != RESULT_BUSY)
		return result;
	return job_make_lock(job, o, f) == 0 ? RESULT_RETRY : RESULT_FAILED;
}

/* design.md: lock order */
static enum result
acquire(const struct options *o, struct job *job, fdlock_request *request,
    struct failure *f)
{
	enum result result = o->flock.called
				 ? RESULT_RETRY
				 : acquire_in_turn(o, job, request, f);

	if (result != RESULT_RETRY)
		return result;
	job->outcome.holder = (struct lock_holder){ .local = true };
	result = wait_locally(o, job, f);
	return result == RESULT_OK ? request(o, job, f) : result;
}

/* design.md: the local lock stays */
static bool
keeps_local_lock(
    const struct options *o, const struct job *job, enum result result)
{
	if (result == RESULT_INTERRUPTED)
		return o->flock.called && !job->outcome.answered;
	return result == RESULT_FAILED || result == RESULT_SENT_HOME;
}

enum result
fdlock_acquire(const struct options *o, struct job *job,
    fdlock_request *request, struct failure *f)
{
	struct fdlock *l = &job->fdlock;
	struct options patient;
	enum result result;

	l->emulated = file_wait_is_emulated(PROC_FD_PATH(o->fd));
	result = mark(o, job, f);
	job->outcome.holder.local = result == RESULT_BUSY;
	/* After a downgrade, a local waiter has the lock for a moment. */
	if (l->downgraded &&
	    wait_until(o, job, 0) < wait_until(o, job, GRACE_MS)) {
		patient = *o;
		patient.nonblock = false;
		patient.wait_ms = GRACE_MS;
		o = &patient;
	}
	if (result == RESULT_OK && !l->repeated)
		result = acquire(o, job, request, f);
	if (result != RESULT_OK)
		fdlock_cancel(l, !keeps_local_lock(o, job, result));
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
fdlock_fall_back(const struct options *o, struct job *job, struct failure *f)
{
	fdlock_cancel(&job->fdlock, false);
	if (job->began == 0)
		job->began = deadline_now();
	job->fdlock.emulated = false;
	return wait_locally(o, job, f);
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
