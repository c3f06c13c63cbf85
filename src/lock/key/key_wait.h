/* SPDX-License-Identifier: MIT */
/*
 * A waiter for a key lock.  There is no queue: waiters poll, or are notified.
 *
 * Steps of use: key_wait_blocked() after each refusal, then set ask_again;
 * key_wait_notified() when the key has changed, which may advance it.
 */
#ifndef KEY_WAIT_H
#define KEY_WAIT_H

#include "lock/key/key_client.h"

struct key_wait {
	int64_t poll_ms; /* of the library's own waiters; 0: they do not poll */
	int64_t since;	 /* 0: the wait has not begun */
	int64_t until;	 /* the deadline of the last request */
	bool yields;	 /* this holder's release is left to those who poll */
	int64_t ask_again; /* instant of the next request */
};

/*
 * Describe HOLDER in OUT.  Returns RESULT_BUSY for LOCK_TRY, else
 * RESULT_WAITING; or RESULT_FAILED if the holder is an ancestor process.
 */
enum result key_wait_blocked(struct key_wait *w, const struct lock *lock,
    enum lock_operation operation, const struct key_reply *holder,
    struct lock_outcome *out);
/* DELAY_MS, or less if the holder's lease ends in TTL_MS (-1: never). */
int64_t key_wait_delay(int64_t delay_ms, int64_t ttl_ms);
void key_wait_notified(struct key_wait *w);

#endif
