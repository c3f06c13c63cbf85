/* SPDX-License-Identifier: MIT */
/*
 * Subscriptions are not replicated, so after a failover a holder subscribes
 * again on the new master.  Counted from the promotion, it has MOVE_TIME for
 * that, and nobody acquires a lock before HOLD_OFF has passed.  So a holder
 * that is in time has held the lock throughout.  Where the time of the
 * promotion is unknown nobody holds off, so the holder is always too late.
 *
 * Only the keeper has the new subscriptions.  If it dies, the lock is therefore
 * free a moment before the front has killed the job.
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

int64_t
portalocker_failover_settled_at(const struct portalocker *p)
{
	int64_t promoted_at = session_promoted_at(p->requests);

	return promoted_at > 0 ? promoted_at + HOLD_OFF : 0;
}

/* The old subscriptions stay, to exclude clients that still use that server. */
static void
begin_move(struct portalocker *p)
{
	portalocker_subscription_drop_former(p);
	for (int i = 0; i < 2; i++) {
		struct session *unused = p->former[i];

		p->former[i] = p->subscriptions[i];
		p->subscriptions[i] = unused;
	}
	p->subscribed = 0;
	p->state = PORTALOCKER_MOVING;
	p->copied = false;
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
give_up(struct portalocker *p, const char *why)
{
	portalocker_subscription_drop(p);
	p->out->loss = LOCK_LOSS_GONE;
	return failure_as(
	    RESULT_LOST, &p->out->failure, STATUS_LOST, "%s", why);
}

static bool
has_rival(const struct portalocker *p)
{
	return p->round.holders > 0 ||
	       (p->round.readers > 0 && p->mode != PORTALOCKER_SHARED);
}

static int64_t
until_verified(const struct portalocker *p)
{
	if (has_rival(p) || p->round.answers >= p->round.others)
		return 0;
	return deadline_min(p->counted + ANSWER_TIME, p->call.deadline);
}

enum result
portalocker_failover_follow(struct portalocker *p)
{
	enum result result = RESULT_OK;

	if (portalocker_subscription_is_stranded(p))
		begin_move(p);
	while (result == RESULT_OK && p->state == PORTALOCKER_MOVING) {
		if (!is_in_time(p))
			return give_up(p,
			    "the master changed, and the subscription could "
			    "not follow in time");
		if (portalocker_subscription_is_complete(p))
			p->state = PORTALOCKER_VERIFYING;
		else
			result = portalocker_peers_join(p);
	}
	/* Python programs do not hold off: one may have the lock already. */
	if (result == RESULT_OK)
		result = portalocker_peers_survey(p, until_verified);
	if (result != RESULT_OK)
		return result;
	if (has_rival(p))
		return give_up(p, "another client holds it now");
	session_close(p->answers);
	p->state = PORTALOCKER_HOLDING;
	return RESULT_OK;
}
