/* SPDX-License-Identifier: MIT */
/* The supervisor's messages, which it passes to the role's say(). */
#ifndef NOTICE_H
#define NOTICE_H

#include "run/supervise/loop.h"

#define NOTICE_SIZE (sizeof(struct page_message) - 1)

void notice_say(struct loop *l, enum message_event event, const char *format,
    ...) __attribute__((format(printf, 3, 4)));
/* Carry out PLAN_RECORD_LOSS.  Without L->why, the lease has run out. */
void notice_record_loss(struct loop *l);
/* Why the lock could not be kept. */
const char *notice_why(const struct loop *l);
/* Carry out the PLAN_SAY_* that survivors.h does not. */
void notice_actions(struct loop *l);
void notice_renewal(struct loop *l, enum message_event event, const char *text);
/* The keeper's release has failed, or was not replicated, because of L->why. */
void notice_unreleased(struct loop *l, bool unreplicated);
/* When the front's plan is done: describe what went wrong, if anything. */
void notice_failure(const struct loop *l, struct failure *f);

#endif
