/* SPDX-License-Identifier: MIT */
/*
 * Subscriptions are not replicated, so after a failover a holder subscribes
 * again on the new master (rules.md: subscriptions follow the master).  Counted
 * from the promotion, it has MOVE_TIME for that, and nobody acquires a lock
 * before HOLD_OFF has passed.  Where the time of the promotion is unknown
 * nobody holds off, so the holder is always too late.
 */
#include "lock/portalocker/portalocker.h"

/* A renewal interval, and as much again to ask the Sentinels and subscribe. */
#define MOVE_TIME (2 * PORTALOCKER_RENEW)
/* Two processes may date the same promotion differently. */
#define HOLD_OFF (MOVE_TIME + 500 * DEADLINE_MS)
/*
 * The old subscriptions count as alive if they have not ended, and a renewal
 * this recent came back through them.  No renewal succeeds while the Sentinels
 * promote a replica, which takes them 1 to 2 s.
 */
#define RENEWED_WITHIN (PORTALOCKER_RENEW + 2000 * DEADLINE_MS + MOVE_TIME)
/* How long other subscribers may take to answer.  Python polls every 100 ms. */
#define ANSWER_TIME (500 * DEADLINE_MS)

bool
portalocker_is_stranded(const struct portalocker *p)
{
	return p->taken > 0 &&
	       (p->absent || p->server_id != session_server_id(p->requests));
}

int64_t
portalocker_settled_at(const struct portalocker *p)
{
	int64_t promoted_at = session_promoted_at(p->requests);

	return promoted_at > 0 ? promoted_at + HOLD_OFF : 0;
}

void
portalocker_drop(struct session *subscriptions[2])
{
	for (int i = 0; i < 2; i++) {
		if (session_is_open(subscriptions[i]))
			session_hang_up(subscriptions[i]);
		session_close(subscriptions[i]);
	}
}

void
portalocker_drop_all(struct portalocker *p)
{
	portalocker_drop(p->former);
	portalocker_drop(p->seats);
	p->taken = 0;
	p->held = p->moving = p->entering = p->looking = false;
}

/* The old subscriptions stay, to exclude clients that still use that server. */
void
portalocker_begin_move(struct portalocker *p)
{
	portalocker_drop(p->former);
	for (int i = 0; i < 2; i++) {
		struct session *unused = p->former[i];

		p->former[i] = p->seats[i];
		p->seats[i] = unused;
	}
	p->taken = 0;
	p->moving = p->entering = true;
	p->looking = p->copied = false;
}

static bool
is_in_time(const struct portalocker *p)
{
	int64_t promoted_at = session_promoted_at(p->requests);
	int64_t now = deadline_now();

	return promoted_at > 0 && now < promoted_at + MOVE_TIME &&
	       now < p->renewed_at + RENEWED_WITHIN;
}

static enum result
give_up(struct portalocker *p, struct lock_outcome *out, const char *why)
{
	portalocker_drop_all(p);
	out->loss = LOCK_LOSS_GONE;
	failure_set(&out->failure, STATUS_LOST, "%s", why);
	return RESULT_LOST;
}

/* Python programs do not hold off: one of them may have the lock already. */
static enum result
verify(struct portalocker *p, struct lock_outcome *out)
{
	const struct portalocker_round *round = &p->round;

	if (!p->looking)
		return portalocker_look(p);
	if (round->others > 0 && !session_is_open(p->answers))
		return portalocker_await_answers(p, &out->failure);
	if (round->holders > 0 ||
	    (round->readers > 0 && p->mode != PORTALOCKER_SHARED))
		return give_up(p, out, "another client holds it now");
	p->wake_at = deadline_min(p->counted + ANSWER_TIME, p->call.deadline);
	if (round->answers < round->others && deadline_now() < p->wake_at)
		return RESULT_PENDING;
	session_close(p->answers);
	p->moving = false;
	return RESULT_OK;
}

enum result
portalocker_move(struct portalocker *p, struct lock_outcome *out)
{
	if (p->entering && !is_in_time(p))
		return give_up(p, out,
		    "the master changed, and the subscription could not follow "
		    "in time");
	if (portalocker_sit_down(p))
		return RESULT_PENDING;
	p->entering = false;
	return verify(p, out);
}
