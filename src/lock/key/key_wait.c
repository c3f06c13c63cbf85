/* SPDX-License-Identifier: MIT */
#include "lock/key/key_wait.h"

#include <stdio.h>

enum result
key_wait_blocked(struct key_wait *w, const struct lock *lock,
    enum lock_operation operation, const struct key_reply *holder,
    struct lock_outcome *out)
{
	struct lock_holder *h = &out->holder;
	unsigned sum = 0;

	*h = (struct lock_holder){ .name = lock->want.name,
		.learned = deadline_now(),
		.ends_ms = holder->ttl_ms,
		.state = SNAPSHOT_HELD,
		.data = holder->data };
	if (holder->len > 0 && lock_is_ancestor(lock, holder->value))
		return lock_refuse_ancestor(lock, out);
	if (!holder->data)
		snprintf(h->token, sizeof(h->token), "%.*s", TOKEN_MAX,
		    holder->value);
	/* All notified waiters agree on when to yield, by the holder's token.
	 */
	for (const char *c = h->token; *c != '\0'; c++)
		sum += (unsigned char)*c;
	w->yields = sum % 4 == 0;
	if (w->since == 0)
		w->since = h->learned;
	return operation == LOCK_TRY ? RESULT_BUSY : RESULT_WAITING;
}

/* Nobody is notified when the lease of a dead holder expires. */
int64_t
key_wait_delay(int64_t delay_ms, int64_t ttl_ms)
{
	return ttl_ms >= 0 && ttl_ms < delay_ms ? ttl_ms + 1 : delay_ms;
}

/*
 * A notified waiter would always beat those who poll.  Early in its wait it
 * yields one time in four, so that they do not starve.
 */
void
key_wait_notified(struct key_wait *w)
{
	int64_t now = deadline_now(), poll = w->poll_ms * DEADLINE_MS;
	bool early = now <= w->since + 2 * poll && now + 2 * poll <= w->until;

	w->ask_again =
	    w->yields && early ? deadline_min(w->ask_again, now + poll) : 0;
}
