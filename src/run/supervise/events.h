/* SPDX-License-Identifier: MIT */
/* The events that the front and the keeper make in the same way. */
#ifndef EVENTS_H
#define EVENTS_H

#include "run/supervise/loop.h"

/* The lock of a file was reset.  Sets L->why. */
struct plan_event events_reset(struct loop *l);
/* PLAN_ON_REAPED, after the workload's reap(), but without its "end". */
struct plan_event events_reaped(const struct loop *l);
/* What the workload and the page say about the end of the main process. */
struct interrupt_facts events_end(const struct loop *l);

#endif
