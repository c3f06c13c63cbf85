/* SPDX-License-Identifier: MIT */
/* Getting a lock: attempts, the queue, and when to give up. */
#include "base/time/backoff.h"
#include "base/error/failure.h"
#include "lock/backend.h"
#include "lock/lease.h"
#include "redis/topology/failover.h"
#include "redis/session/proxy.h"
#include "redis/session/session.h"
#include "redis/url/addresses.h"
#include "redis/url/url.h"

/* How long a waiter that gives up may take to say so (-w is exact). */
#define LEAVE_TIME (30 * DEADLINE_MS)
/* A request that had less time than this proves nothing by failing. */
#define FAIR_TIME (100 * DEADLINE_MS)
#define NOTICE_TIME (1000 * DEADLINE_MS)
/*
 * Who gives up should know that the server is there: ask once more this long
 * before the end, if the last answer is older than that.
 */
#define LAST_ASK (500 * DEADLINE_MS)
/*
 * If the lock can move to another server, a waiter asks this often, because its
 * subscription may be on a master that has been replaced.
 */
#define MOVED_ASK (2000 * DEADLINE_MS)
/* The interval of patience.busy grows with the wait, between these. */
#define BUSY_FIRST (100 * DEADLINE_MS)
#define BUSY_LIMIT (1000 * DEADLINE_MS)

/* One lock_acquire() on its way. */
struct pursuit {
	struct lock *lock;
	const struct lock_patience *patience;
	struct lock_outcome *out; /* the caller's: the sum of all operations */
	bool ready;	   /* no connection has to be made first */
	int64_t ask_again;
	int64_t begin;
	bool answered;	   /* the server has given a usable answer ... */
	bool unanswered;   /* ... but not to the last request */
	bool queued;	   /* waiting, as opposed to the first attempt ... */
	bool placed;	   /* ... and the server has given us a place */
	int64_t failing;   /* no usable answer since then; 0: there was one */
	bool outage;	   /* and that has been said */
	int refusals;	   /* confirmations refused in a row */
	int closed;	   /* attempts in a row that a closed connection ended */
	struct backoff backoff;
	int64_t answer_at; /* when the last usable one came */
	int64_t notice_at;
	int64_t busy_at;   /* when patience.busy is due again */
	const char *skip;  /* why it gives up, for the summary; or NULL */
};

static int64_t
resolved_at(const struct pursuit *p)
{
	return addresses_timeout_start(p->begin, p->lock->settings.lookup_ns);
}

static int64_t
usual_limit(const struct pursuit *p)
{
	int64_t first = resolved_at(p) + p->patience->connect_ns;

	if (p->patience->nonblock && p->queued)
		return p->patience->late_until;
	if ((p->patience->nonblock && !p->patience->persistent) ||
	    (p->patience->full_attempt && !p->queued))
		return first;
	return p->answered || p->patience->persistent ? p->patience->wait_until
			   : deadline_min(first, p->patience->wait_until);
}

/* Until when all this may take.  "retry_until" prolongs no wait for a holder. */
static int64_t
limit(const struct pursuit *p)
{
	int64_t usual = usual_limit(p), retry = p->patience->retry_until;

	return !p->queued && retry > usual ? retry : usual;
}

/* The deadline of one request: connecting is part of it. */
static int64_t
request_deadline(const struct pursuit *p)
{
	int64_t time = p->lock->want.terms.io;

	if (!p->answered)
		return deadline_min(limit(p),
		    deadline_now() + p->patience->connect_ns);
	if (!p->ready)
		time += p->patience->connect_ns;
	return deadline_min(deadline_now() + time, limit(p));
}

/* Whether any holder ends the call.  The server then counts the skip. */
static bool
tries_once(const struct pursuit *p)
{
	return p->patience->nonblock && p->patience->late_until == 0;
}

static const char *
skip_reason(const struct pursuit *p, enum lock_operation operation)
{
	if (p->lock->want.rerun)
		return NULL;
	if (operation != LOCK_TRY)
		return p->skip;
	return tries_once(p) ? "busy" : p->patience->alone ? "waiters" : NULL;
}

/* One operation.  F gets its failure, if it has one. */
static enum result
perform(struct pursuit *p, enum lock_operation operation, int64_t deadline,
    struct failure *f)
{
	const struct lock_call call = { .operation = operation,
		.deadline = deadline, .skip = skip_reason(p, operation) };
	struct lock_outcome out;
	enum result result = lock_do(p->lock, &call, &out);

	p->ready = out.connected && out.subscribed;
	p->out->reached |= out.reached;
	p->out->nested |= out.nested;
	if (out.disagreement != NULL)
		p->out->disagreement = out.disagreement;
	if (out.holder.name != NULL)
		p->out->holder = out.holder;
	if (out.first_in_queue)
		p->out->holder.ahead = 0;
	if (result == RESULT_WAITING)
		p->ask_again = out.ask_again;
	if (out.failure.status != 0 && f != NULL)
		*f = out.failure;
	return result;
}

/* What the server has of us is not to keep others out. */
static void
leave(struct pursuit *p, int64_t time)
{
	p->lock->interrupt_fd = -1;
	(void)perform(p, LOCK_LEAVE, deadline_now() + time, NULL);
}

static enum result
interrupted(struct pursuit *p)
{
	leave(p, 10 * LEAVE_TIME);
	return RESULT_INTERRUPTED;
}

static enum result
out_of_time(struct pursuit *p)
{
	bool busy = p->answered && !p->unanswered;
	bool min_hold = p->out->holder.state == SNAPSHOT_COOLING;

	p->skip = !busy ? NULL : !p->patience->nonblock ? "timeout"
	    : min_hold ? "min-hold" : "busy";
	leave(p, LEAVE_TIME);
	/* If it has failed, F still holds the last reason. */
	return busy ? RESULT_BUSY : RESULT_FAILED;
}

static enum result
back_off(struct pursuit *p)
{
	int64_t until = deadline_now() + backoff_next(&p->backoff);

	if (lock_sleep(p->lock, deadline_min(until, limit(p)), false) ==
	    LOCK_SIGNALLED)
		return interrupted(p);
	return deadline_now() >= limit(p) ? out_of_time(p) : RESULT_RETRY;
}

/*
 * Only the first reply shows what a failover needs.  If this renewal gets no
 * answer the shorter lease still holds, and the next renewal is due at once.
 */
static enum result
cover_failover(struct pursuit *p)
{
	struct lock *lock = p->lock;
	struct failover failover;

	if (!lock->want.renewed || lock->want.endless || lock->session == NULL)
		return RESULT_OK;
	failover = failover_estimate(lock->session, request_deadline(p));
	if (!lease_cover_failover(&lock->want, &failover))
		return RESULT_OK;
	return perform(p, LOCK_RENEW, request_deadline(p), NULL);
}

/*
 * Ours, and time enough left to run something: if not, give it back.  A
 * reply can be late because it, or we, were held up.  That release may be held up
 * as well: only a new identity is safe from it when it arrives at last.
 */
static enum result
accept_grant(struct pursuit *p)
{
	struct lock *lock = p->lock;
	enum result covered = cover_failover(p);
	int64_t now = deadline_now();

	if (covered == RESULT_INTERRUPTED)
		return interrupted(p);
	if (covered != RESULT_LOST &&
	    terms_may_start(&lock->want.terms, lock->lease_end, now))
		return RESULT_OK;
	(void)perform(p, LOCK_LEAVE, now + lock->want.terms.io, NULL);
	failure_set(&p->out->failure, STATUS_UNAVAILABLE, covered == RESULT_LOST
	    ? "the lock was lost before anything ran"
	    : "acquired too late: the reply took longer than the lease allows "
	    "(raise --ttl)");
	p->unanswered = true;
	p->ready = false;
	return lock_start_over(lock, &p->out->failure) == 0 ? back_off(p)
							    : RESULT_FAILED;
}

/* No use going on; what the server has of us is not to keep others out. */
static enum result
give_up(struct pursuit *p)
{
	leave(p, LEAVE_TIME);
	return RESULT_FAILED;
}

/* A grant is a hint: only a renewal proves it. */
static enum result
confirm(struct pursuit *p)
{
	int64_t deadline = request_deadline(p);
	int64_t least = deadline_now() + LEAVE_TIME;
	enum result result;

	/* What is granted at the last moment can still be confirmed. */
	if (deadline < least)
		deadline = least;
	result = perform(p, LOCK_RENEW, deadline, &p->out->failure);
	switch (result) {
	case RESULT_OK:
		return accept_grant(p);
	case RESULT_LOST:
		/* Ask again: at once, and then after a second. */
		if (p->refusals++ == 0)
			return RESULT_RETRY;
		p->backoff.delay = p->backoff.limit;
		return back_off(p);
	case RESULT_NEEDLESS:
	case RESULT_SENT_HOME:
		return result;
	case RESULT_FAILED:
		return give_up(p);
	case RESULT_INTERRUPTED:
		return interrupted(p);
	default:
		p->unanswered = true;
		return back_off(p);
	}
}

/*
 * The confirmation claims the due time, and sharers that were granted the lock
 * together would skip it (rules.md: no start, no claim).
 */
static bool
may_claim(struct pursuit *p)
{
	const struct lock_request *want = &p->lock->want;

	return want->schedule == NULL || want->before_claim == NULL ||
	    want->before_claim(want->before_claim_arg, &p->out->failure) == 0;
}

/* When to ask next: what the protocol says, or for the last time. */
static int64_t
next_ask(const struct pursuit *p)
{
	int64_t end = limit(p), at = deadline_min(p->ask_again, p->busy_at);

	if (lock_may_move(p->lock))
		at = deadline_min(at, p->answer_at + MOVED_ASK);
	if (end == DEADLINE_NEVER || end - LAST_ASK <= p->answer_at)
		return at;
	return deadline_min(at, end - LAST_ASK);
}

/*
 * In the queue: until something happens.  RETRY: ask again.  The place that we
 * are given first tells whether somebody came before us: of two who ask at the
 * same time one has it.
 */
static enum result
wait_turn(struct pursuit *p)
{
	struct lock *lock = p->lock;

	if (p->patience->alone && !p->placed && p->out->holder.ahead > 0) {
		p->skip = "waiters";
		leave(p, LEAVE_TIME);
		return RESULT_CROWDED;
	}
	p->placed = true;
	for (;;) {
		int64_t until = deadline_min(next_ask(p), limit(p));
		enum lock_event event = lock_sleep(lock,
		    deadline_min(until, p->notice_at), true);
		int64_t now = deadline_now();

		if (event == LOCK_SIGNALLED)
			return interrupted(p);
		if (now >= limit(p))
			return out_of_time(p);
		/* A server that hangs up after each answer is not hammered. */
		if (now - p->answer_at >= p->backoff.limit)
			backoff_reset(&p->backoff);
		if (event == LOCK_READABLE) {
			enum result heard =
			    perform(p, LOCK_HEAR, now, &p->out->failure);

			if (heard == RESULT_GRANTED)
				return may_claim(p) ? confirm(p) : give_up(p);
			if (heard != RESULT_WAITING)
				return back_off(p);
		}
		if (now >= p->notice_at)
			p->notice_at = p->patience->waiting != NULL &&
			    p->patience->waiting(p->patience->waiting_arg,
				&p->out->holder)
			    ? now + NOTICE_TIME : DEADLINE_NEVER;
		if (now >= next_ask(p))
			return RESULT_RETRY;
	}
}

/*
 * RESULT is that of a request which was begun at BEGIN.  What heals within a
 * second is nothing to speak of.
 */
static void
watch_outage(struct pursuit *p, enum result result, int64_t begin)
{
	const struct lock_patience *patience = p->patience;
	bool before = p->outage;

	if (result == RESULT_FAILED || result == RESULT_INTERRUPTED)
		return;
	if (result != RESULT_RETRY)
		p->failing = 0;
	else if (p->failing == 0)
		p->failing = begin;
	if (p->failing != 0 && p->failing < resolved_at(p))
		p->failing = resolved_at(p);
	p->outage = p->failing != 0 &&
	    deadline_now() - p->failing >= NOTICE_TIME;
	if (p->outage != before && patience->outage != NULL)
		patience->outage(patience->waiting_arg,
		    p->outage ? &p->out->failure : NULL);
}

static enum result
busy(struct pursuit *p)
{
	enum result result = p->patience->busy(
	    p->patience->waiting_arg, p->placed, &p->out->failure);
	int64_t now = deadline_now();

	p->busy_at =
	    now + deadline_min(BUSY_FIRST + (now - p->begin) / 10, BUSY_LIMIT);
	if (result == RESULT_INTERRUPTED)
		return interrupted(p);
	p->skip = result == RESULT_SENT_HOME ? "cancelled" : NULL;
	if (result != RESULT_RETRY && p->placed)
		leave(p, LEAVE_TIME);
	return result;
}

static enum result
answer(struct pursuit *p, enum result result)
{
	bool usable = result != RESULT_RETRY;

	p->unanswered = !usable;
	if (usable) {
		p->answered = true;
		p->out->answered |= result != RESULT_FAILED &&
		    result != RESULT_INTERRUPTED;
		p->answer_at = deadline_now();
	}
	switch (result) {
	case RESULT_OK:
		return accept_grant(p);
	case RESULT_GRANTED:
		return confirm(p);
	case RESULT_BUSY:
		if (tries_once(p))
			return RESULT_BUSY;
		if (p->patience->alone && p->out->holder.ahead > 0)
			return RESULT_CROWDED;
		p->queued = true;
		if (deadline_now() >= limit(p) ||
		    (p->patience->nonblock && p->out->holder.same_job))
			return out_of_time(p);
		return p->patience->busy != NULL ? busy(p) : RESULT_RETRY;
	case RESULT_WAITING:
		p->refusals = 0;
		if (p->placed && p->answer_at >= p->busy_at &&
		    (result = busy(p)) != RESULT_RETRY)
			return result;
		return wait_turn(p);
	case RESULT_NEEDLESS:
	case RESULT_SENT_HOME:
		return result;
	case RESULT_INTERRUPTED:
		return interrupted(p);
	case RESULT_RETRY:
		return back_off(p);
	default:
		return p->queued ? give_up(p) : RESULT_FAILED;
	}
}

/*
 * Whether a request that failed had enough TIME.  The last one knows no better
 * reason than the one before it, if it had less than usual and ran out of it.
 */
static bool
was_fair(const struct pursuit *p, int64_t time)
{
	bool ran_out = p->unanswered && deadline_now() >= limit(p);

	return time >= FAIR_TIME && (!ran_out || time >= p->lock->want.terms.io);
}

/*
 * Whether an attempt failed with F because a proxy closes the connection at a
 * command, so that retries are useless.  One closed connection is no reason to
 * test that, and neither is one server of a quorum while others answer.
 */
static bool
is_refused(struct pursuit *p, struct failure *f)
{
	const struct lock *lock = p->lock;

	p->closed = proxy_suspected(f) ? p->closed + 1 : 0;
	return p->closed == 2 &&
	    (lock->settings.url->next == NULL || !p->out->reached) &&
	    proxy_diagnose(
		&lock->settings, request_deadline(p), lock->interrupt_fd, f);
}

/*
 * One request.  What cut it short was the end of our patience: then the
 * answer before it, or the reason why there was none, is what counts.
 */
static enum result
attempt(struct pursuit *p)
{
	int64_t deadline = request_deadline(p);
	int64_t begin = deadline_now();
	struct failure f = { .status = 0 };
	enum result result = perform(p, p->queued ? LOCK_QUEUE : LOCK_TRY,
	    deadline, &f);
	bool cut = result == RESULT_RETRY && !was_fair(p, deadline - begin) &&
	    (p->answered || p->out->failure.status != 0);

	if (is_refused(p, &f)) {
		result = RESULT_FAILED;
		cut = false;
	}
	if (f.status != 0 && !cut)
		p->out->failure = f;
	watch_outage(p, result, begin);
	return cut ? back_off(p) : answer(p, result);
}

static bool
may_retry(const struct pursuit *p)
{
	const struct lock_patience *patience = p->patience;
	int64_t now = deadline_now();

	return now < limit(p) &&
	    (p->failing == 0 || patience->keep_waiting == NULL ||
		patience->keep_waiting(
		    patience->waiting_arg, now - p->failing, &p->out->failure));
}

enum result
lock_acquire(struct lock *lock, const struct lock_patience *patience,
    struct lock_outcome *out)
{
	struct pursuit p = {
		.lock = lock,
		.patience = patience,
		.out = out,
		.begin = deadline_now(),
		.busy_at = DEADLINE_NEVER,
		.backoff = backoff_start(LOCK_RETRY_FIRST, LOCK_RETRY_LIMIT),
	};
	enum result result;

	*out = (struct lock_outcome){ .holder.name = lock->want.name };
	p.notice_at = p.begin + NOTICE_TIME;
	do {
		result = attempt(&p);
		out->retried |= result != RESULT_OK;
		if (result == RESULT_RETRY && !may_retry(&p))
			result = out_of_time(&p);
	} while (result == RESULT_RETRY);
	addresses_cancel_all();
	if (result == RESULT_OK && lock->session != NULL)
		session_hold(lock->session);
	if (result == RESULT_BUSY && out->holder.unavailable)
		return RESULT_FAILED;
	return result;
}
