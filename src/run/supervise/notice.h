/* SPDX-License-Identifier: MIT */
/* The supervisor's messages, which it passes to the role's say(). */
#ifndef NOTICE_H
#define NOTICE_H

#include "run/supervise/loop.h"

void notice_say(struct loop *l, enum message_event event, const char *format,
    ...) __attribute__((format(printf, 3, 4)));
/* Carry out PLAN_RECORD_LOSS.  Without L->why, the lease has run out. */
void notice_record_loss(struct loop *l);
/* Carry out the PLAN_SAY_* that EVENT has caused. */
void notice_actions(struct loop *l, const struct plan_event *event);
void notice_renewal(struct loop *l, enum message_event event, const char *text);
/*
 * Log the processes that are new in the workload's record, and the cause.  At
 * the job's end, warn of stopped clients (clients.h).
 */
void notice_stopped(struct loop *l);
/* The keeper's release has failed, or was not replicated, because of L->why. */
void notice_unreleased(struct loop *l, bool unreplicated);
/* When the front's plan is done: describe what went wrong, if anything. */
void notice_failure(const struct loop *l, struct failure *f);
/* Name the processes that keep the lock after the main process has ended. */
void notice_waiting(struct loop *l);

#endif
