/* SPDX-License-Identifier: MIT */
/*
 * The simulated renewal thread, after renewal.c.  It runs only while the plan
 * asks for it, and reports each loss once.
 */
#ifndef SIMULATED_RENEWER_H
#define SIMULATED_RENEWER_H

#include "world.h"

struct renewer {
	enum plan_renewal mode;
	bool running;
	bool confirms; /* see renewal_confirm_resets() */
	bool stopping; /* it renews although the lock was reset */
	bool answered; /* whether the lock is kept for survivors */
};

struct renewer_news {
	enum plan_event_kind kind; /* PLAN_ON_TIME: there is none */
	enum plan_lock lock;
};

/* Start or cancel the thread as MODE requires, and let it do what is due. */
struct renewer_news renewer_run(
    struct renewer *r, struct world *w, enum plan_renewal mode);
int64_t renewer_wake_at(const struct renewer *r, const struct world *w);
/* What a request that has FOUND the lock in this state reports to the plan. */
enum plan_lock renewer_translate(enum server_lock found);

#endif
