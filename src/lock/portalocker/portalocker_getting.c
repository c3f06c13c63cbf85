/* SPDX-License-Identifier: MIT */
/*
 * Getting the lock: look from outside, and when nobody is in the way subscribe,
 * say that we have it, and look again (rules.md: say it, then look).
 */

#include "lock/portalocker/portalocker.h"

/* From outside. */
#define POLL_MS 100
/* While we are about to get it. */
#define LOOK_AGAIN (20 * DEADLINE_MS)
/*
 * A portalocker that counts between our two subscriptions finds one, and takes it
 * for its own, which may not be there yet.  By then it is, and we find it.
 */
#define SETTLE (20 * DEADLINE_MS)
/* So long others may take to answer, besides the way there and back. */
#define ANSWERS (100 * DEADLINE_MS)
/* What others were told before is forgotten: they take a second to decide. */
#define FORGOTTEN (2000 * DEADLINE_MS)
/* So long it may take to find out whose it is. */
#define DECIDE_OUTSIDE (1000 * DEADLINE_MS)
#define DECIDE_INSIDE (5000 * DEADLINE_MS)
/* Less than this is no time to ask once more. */
#define ASK_LEAST (100 * DEADLINE_MS)

static enum result
pause(struct portalocker *p, int64_t until)
{
	p->wake_at = until;
	return RESULT_PENDING;
}

static int64_t
decide_by(const struct portalocker *p, int64_t time)
{
	return deadline_min(
	    p->call.deadline - ASK_LEAST, deadline_now() + time);
}

/* Somebody else has it, or goes first. */
static enum result
busy(struct portalocker *p, struct lock_outcome *out)
{
	struct lock *lock = &p->lock;
	const struct portalocker_answer *a = &p->round.holder;
	int64_t now = deadline_now();

	out->holder = (struct lock_holder){ .name = lock->want.name,
		.owner = a->owner, .known = a->known, .learned = now,
		.since_ms = a->held_ms, .ends_ms = -1, .state = SNAPSHOT_HELD };
	p->ask_again =
	    p->freed ? now : now + lock_poll_ms(lock, POLL_MS) * DEADLINE_MS;
	return p->call.operation == LOCK_TRY ? RESULT_BUSY : RESULT_WAITING;
}

static void
say(struct portalocker *p, enum portalocker_mode mode)
{
	if (p->mode != mode || p->taken == 0)
		p->since = deadline_now();
	p->mode = mode;
}

/*
 * Subscribe as often as it takes.  Answers that come too late do no harm to who
 * is outside; from here on they would.
 */
static enum result
enter(struct portalocker *p)
{
	if (!p->entering)
		session_close(p->answers);
	p->entering = true;
	if (portalocker_sit_down(p))
		return RESULT_PENDING;
	p->entering = false;
	p->decide_by = decide_by(p, DECIDE_INSIDE);
	return pause(p, deadline_now() + SETTLE);
}

/*
 * The master is new, so a holder may not have arrived yet
 * (rules.md: subscriptions follow the master).  A first attempt waits that out:
 * "busy" would skip a job whose lock is free.
 */
static enum result
hold_off(struct portalocker *p, struct lock_outcome *out)
{
	int64_t until = portalocker_settled_at(p);

	portalocker_drop_all(p);
	if (p->call.operation != LOCK_TRY)
		return busy(p, out);
	if (until > p->call.deadline - ASK_LEAST)
		return failure_as(RESULT_RETRY, &out->failure,
		    STATUS_UNAVAILABLE,
		    "the master has just changed, and a holder may still follow");
	p->decide_by = deadline_min(
	    p->call.deadline - ASK_LEAST, until + DECIDE_OUTSIDE);
	return pause(p, until);
}

static enum result
take(struct portalocker *p)
{
	struct lock *lock = &p->lock;
	enum portalocker_mode mode =
	    lock->want.limit == 0 ? PORTALOCKER_SHARED : PORTALOCKER_EXCLUSIVE;

	if (p->taken == 0) {
		say(p, mode);
		return enter(p);
	}
	/* Whoever has asked was told that we wait: say it, then look again. */
	if (p->mode != mode) {
		say(p, mode);
		return pause(p, 0);
	}
	session_close(p->answers);
	p->held = true;
	p->since = deadline_now();
	p->renewed_at = p->sent;
	lock->lease_end = deadline_lease(&lock->want.terms, p->sent);
	return RESULT_OK;
}

static enum result
wait_outside(struct portalocker *p, struct lock_outcome *out)
{
	enum result result = portalocker_leave(p);

	return result == RESULT_OK ? busy(p, out) : result;
}

/* Readers have it. */
static enum result
queue(struct portalocker *p, struct lock_outcome *out)
{
	if (p->call.operation == LOCK_TRY)
		return wait_outside(p, out);
	say(p, PORTALOCKER_PENDING);
	return p->taken > 0 ? busy(p, out) : enter(p);
}

static enum result
unsure(struct portalocker *p, struct lock_outcome *out)
{
	int64_t now = deadline_now();

	if (now >= p->decide_by ||
	    (p->taken == 0 && p->call.operation != LOCK_TRY))
		return wait_outside(p, out);
	if (p->mode == PORTALOCKER_PENDING && p->round.readers == 0)
		say(p, PORTALOCKER_EXCLUSIVE);
	return pause(p, now + LOOK_AGAIN);
}

static enum result
decide(struct portalocker *p, struct lock_outcome *out)
{
	struct portalocker_stand stand = { .id = p->lock.token,
		.shared = p->lock.want.limit == 0,
		.inside = p->taken > 0,
		.proven = p->mode == PORTALOCKER_EXCLUSIVE &&
			  p->sent - p->since >= FORGOTTEN };

	p->looking = false;
	if (p->taken > 0 && p->round.answers < p->round.others)
		session_close(p->answers); /* the rest may come later */
	if (!portalocker_is_alive(p))
		return failure_as(RESULT_BROKEN, &out->failure,
		    STATUS_UNAVAILABLE,
		    "the subscription did not receive its test message");
	if (p->round.holder.known &&
	    lock_is_ancestor(&p->lock, p->round.holder.id)) {
		busy(p, out);
		return lock_refuse_ancestor(&p->lock, out);
	}
	switch (portalocker_decide(&p->round, &stand)) {
	case PORTALOCKER_TAKE:
		return p->sent < portalocker_settled_at(p) ? hold_off(p, out)
							   : take(p);
	case PORTALOCKER_UNSURE:
		return unsure(p, out);
	case PORTALOCKER_QUEUE:
		return queue(p, out);
	default:
		return wait_outside(p, out);
	}
}

/* Until when to wait for what the last ping brings. */
static int64_t
look_until(const struct portalocker *p)
{
	if (!portalocker_is_alive(p))
		return p->call.deadline;
	if (p->round.answers >= p->round.others)
		return 0;
	return p->counted + ANSWERS + 2 * (p->counted - p->sent);
}

enum result
portalocker_get(struct portalocker *p, struct lock_outcome *out)
{
	int64_t now = deadline_now();

	if (p->decide_by == 0)
		p->decide_by =
		    decide_by(p, p->taken > 0 ? DECIDE_INSIDE : DECIDE_OUTSIDE);
	if (p->leaving)
		return wait_outside(p, out);
	if (portalocker_is_stranded(p)) {
		/* It may be the requests that still go to the old server. */
		session_close(p->requests);
		portalocker_drop_all(p);
		p->wake_at = 0;
	}
	if (p->entering)
		return enter(p);
	if (!p->looking)
		return now >= p->wake_at ? portalocker_look(p) : RESULT_PENDING;
	if (p->round.others > 0 && !session_is_open(p->answers)) {
		p->wake_at = 0;
		return portalocker_await_answers(p, &out->failure);
	}
	if (now < look_until(p))
		return pause(p, look_until(p));
	return decide(p, out);
}
