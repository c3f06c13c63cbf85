/* SPDX-License-Identifier: MIT */
/*
 * A script can leave its release to its keeper
 * (design.md: a release beside a step).  A request is a ping (ping.h) with a
 * message.  Its address is the tag that the script's processes inherit, so
 * other callers reach no keeper.
 */
#ifndef HANDBACK_H
#define HANDBACK_H

#include <stdint.h>

struct lock_request;
struct loop;

/*
 * For a call.  Each waits for the keepers until the instant UNTIL.  The first
 * two return whether one has taken on the release of the holder that has TOKEN
 * and the lock NAME; only the first asks it to.
 */
bool handback_release(const char *name, const char *token, int64_t until);
bool handback_is_pending(const char *name, const char *token, int64_t until);
/* The script goes on, so have such a release made if WANT needs its lock. */
void handback_finish(const struct lock_request *want, int64_t until);

/* For the keeper.  The first two are used like ping_listen() and ping_answer().
 */
int handback_listen(const struct loop *l);
bool handback_answer(struct loop *l, int listener);
/* After a survey: release the lock if the steps have ended. */
void handback_review(struct loop *l);

#endif
