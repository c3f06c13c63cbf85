/* SPDX-License-Identifier: MIT */
/*
 * The facts from which the front's plan tells a hung keeper from a slow one,
 * and learns that the job has ended without it (design.md: a hung keeper).
 * Nothing is read while the keeper is on time.
 */
#ifndef BACKSTOP_H
#define BACKSTOP_H

#include <stdint.h>

struct loop;
struct plan_event;

/* All zeros at first. */
struct backstop {
	int64_t keeper_due; /* what the page had at the last look */
	int64_t blocked_at; /* as in struct plan_event */
};

/* Fill the members of EVENT that are only for the front. */
void backstop_examine(struct loop *l, struct plan_event *event, int64_t now);
/*
 * For a keeper that outlives its front.  If it hangs, a thread ends it after
 * the last process of the job, and the lease expires.
 */
void backstop_start_thread(struct loop *l);

#endif
