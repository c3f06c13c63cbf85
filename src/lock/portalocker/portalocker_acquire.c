/* SPDX-License-Identifier: MIT */
/*
 * Survey the peers without subscribing.  If none is in the way, subscribe,
 * claim the lock, and survey them again.  In portalocker, the last to count the
 * subscribers wins.  So we win only if there are no others, or if all have had
 * our answer "exclusive" for longer than they act on an earlier one.  In this
 * file, RESULT_PENDING asks for another round.
 */
#include "lock/portalocker/portalocker.h"

/* How often a waiter asks. */
constexpr int64_t POLL_MS = 100;
/* The pause after a survey that decided nothing. */
constexpr int64_t UNSURE_PAUSE = 20 * DEADLINE_MS;
/*
 * A portalocker that counts between our two subscriptions finds one, and takes
 * it for its own, which may not be there yet.  By then it is, and we find it.
 */
constexpr int64_t SETTLE = 20 * DEADLINE_MS;
/* How long peers may take to answer, besides two round trips. */
constexpr int64_t ANSWER_TIME = 100 * DEADLINE_MS;
/* By then no peer acts on an earlier answer: they take a second to decide. */
constexpr int64_t FORGOTTEN = 2000 * DEADLINE_MS;
/* How long surveys may stay undecided, before and after we have subscribed. */
constexpr int64_t DECIDE_OUTSIDE = 1000 * DEADLINE_MS;
constexpr int64_t DECIDE_INSIDE = 5000 * DEADLINE_MS;
/* The time that one more survey needs, at least. */
constexpr int64_t ASK_LEAST = 100 * DEADLINE_MS;

static void
decide_by(struct portalocker *p, int64_t instant)
{
	p->decide_by = deadline_min(p->call.deadline - ASK_LEAST, instant);
}

/* Serve the peers until the next round. */
static enum result
pause_until(struct portalocker *p, int64_t until)
{
	enum result result;

	do {
		if (lock_sleep(&p->lock, until, true) == LOCK_SIGNALLED)
			return RESULT_INTERRUPTED;
		result = portalocker_peers_serve(p);
	} while (result == RESULT_OK && deadline_now() < until);
	return result == RESULT_OK ? RESULT_PENDING : result;
}

static void
report_holder(struct portalocker *p)
{
	const struct portalocker_answer *a = &p->round.holder;

	p->out->holder = (struct lock_holder){ .name = p->lock.want.name,
		.owner = a->owner,
		.known = a->known,
		.learned = deadline_now(),
		.since_ms = a->held_ms,
		.ends_ms = -1,
		.state = SNAPSHOT_HELD };
}

/* A peer holds the lock, or goes first. */
static enum result
busy(struct portalocker *p)
{
	report_holder(p);
	p->ask_again =
	    deadline_now() +
	    (p->freed ? 0 : lock_poll_ms(&p->lock, POLL_MS) * DEADLINE_MS);
	return p->call.operation == LOCK_TRY ? RESULT_BUSY : RESULT_WAITING;
}

static enum result
withdraw(struct portalocker *p)
{
	enum result result = portalocker_subscription_end(p);

	return result == RESULT_OK ? busy(p) : result;
}

static void
set_mode(struct portalocker *p, enum portalocker_mode mode)
{
	if (p->mode != mode || p->subscribed == 0)
		p->since = deadline_now();
	p->mode = mode;
}

static enum result
subscribe(struct portalocker *p)
{
	while (!portalocker_subscription_is_complete(p)) {
		enum result result = portalocker_peers_join(p);

		if (result != RESULT_OK)
			return result;
	}
	p->state = PORTALOCKER_CONTENDING;
	decide_by(p, deadline_now() + DECIDE_INSIDE);
	return pause_until(p, deadline_now() + SETTLE);
}

/* Late answers were harmless so far, but must not count for a subscriber. */
static enum result
enter(struct portalocker *p, enum portalocker_mode mode)
{
	set_mode(p, mode);
	session_close(p->answers);
	p->state = PORTALOCKER_SUBSCRIBING;
	return subscribe(p);
}

/*
 * The master is new, so a holder may not have arrived yet
 * (portalocker_failover.c).  A first attempt waits that out: "busy" would skip
 * a job whose lock is free.
 */
static enum result
hold_off(struct portalocker *p)
{
	int64_t until = portalocker_failover_settled_at(p);

	portalocker_subscription_drop(p);
	if (p->call.operation != LOCK_TRY)
		return busy(p);
	if (until > p->call.deadline - ASK_LEAST)
		return failure_as(RESULT_RETRY, &p->out->failure,
		    STATUS_UNAVAILABLE,
		    "the master has just changed, and a holder may still "
		    "follow");
	decide_by(p, until + DECIDE_OUTSIDE);
	return pause_until(p, until);
}

/* No peer is in the way. */
static enum result
take(struct portalocker *p)
{
	struct lock *lock = &p->lock;
	enum portalocker_mode mode =
	    lock->want.limit == 0 ? PORTALOCKER_SHARED : PORTALOCKER_EXCLUSIVE;

	if (p->sent < portalocker_failover_settled_at(p))
		return hold_off(p);
	if (p->subscribed == 0)
		return enter(p, mode);
	/* The peers were told that we wait, so claim it and survey again. */
	if (p->mode != mode) {
		set_mode(p, mode);
		return pause_until(p, 0);
	}
	session_close(p->answers);
	p->state = PORTALOCKER_HOLDING;
	p->since = deadline_now();
	p->renewed_at = p->sent;
	lock->lease_end = terms_lease_end(&lock->want.terms, p->sent);
	return RESULT_OK;
}

/* Readers hold the lock.  A pending writer keeps new ones out. */
static enum result
queue(struct portalocker *p)
{
	if (p->call.operation == LOCK_TRY)
		return withdraw(p);
	if (p->subscribed == 0)
		return enter(p, PORTALOCKER_PENDING);
	set_mode(p, PORTALOCKER_PENDING);
	return busy(p);
}

/* Some peers have not answered, or have yet to give way. */
static enum result
unsure(struct portalocker *p)
{
	int64_t now = deadline_now();

	if (now >= p->decide_by ||
	    (p->subscribed == 0 && p->call.operation != LOCK_TRY))
		return withdraw(p);
	if (p->mode == PORTALOCKER_PENDING && p->round.readers == 0)
		set_mode(p, PORTALOCKER_EXCLUSIVE);
	return pause_until(p, now + UNSURE_PAUSE);
}

static int64_t
until_answered(const struct portalocker *p)
{
	if (!portalocker_peers_has_echo(p))
		return p->call.deadline;
	if (p->round.answers >= p->round.others)
		return 0;
	return p->counted + ANSWER_TIME + 2 * (p->counted - p->sent);
}

/* One survey, and what follows from it. */
static enum result
contend(struct portalocker *p)
{
	enum result result = portalocker_peers_survey(p, until_answered);

	if (result != RESULT_OK)
		return result;
	if (p->subscribed > 0 && p->round.answers < p->round.others)
		session_close(p->answers); /* the rest may come later */
	if (!portalocker_peers_has_echo(p))
		return failure_as(RESULT_BROKEN, &p->out->failure,
		    STATUS_UNAVAILABLE,
		    "the subscription did not receive its test message");
	if (p->round.holder.known &&
	    lock_is_ancestor(&p->lock, p->round.holder.id)) {
		report_holder(p);
		return lock_refuse_ancestor(&p->lock, p->out);
	}

	const struct portalocker_stand stand = { .id = p->lock.token,
		.shared = p->lock.want.limit == 0,
		.inside = p->subscribed > 0,
		.proven = p->mode == PORTALOCKER_EXCLUSIVE &&
			  p->sent - p->since >= FORGOTTEN };

	switch (portalocker_decide(&p->round, &stand)) {
	case PORTALOCKER_TAKE:
		return take(p);
	case PORTALOCKER_UNSURE:
		return unsure(p);
	case PORTALOCKER_QUEUE:
		return queue(p);
	default:
		return withdraw(p);
	}
}

enum result
portalocker_acquire(struct portalocker *p)
{
	enum result result;

	decide_by(p, deadline_now() +
			 (p->subscribed > 0 ? DECIDE_INSIDE : DECIDE_OUTSIDE));
	do {
		if (portalocker_subscription_is_stranded(p)) {
			/* It may be the requests that go to the old server. */
			session_close(p->requests);
			portalocker_subscription_drop(p);
		}
		result = p->state == PORTALOCKER_SUBSCRIBING ? subscribe(p)
							     : contend(p);
	} while (result == RESULT_PENDING);
	return result;
}
