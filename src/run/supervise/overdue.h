/* SPDX-License-Identifier: MIT */
/*
 * When the front stops waiting for the keeper (design.md: a hung keeper).  This
 * is a part of the plan, and as pure.  FRONT is the plan of a front that is
 * watching, and EVENT has the keeper's.
 */
#ifndef OVERDUE_H
#define OVERDUE_H

#include "run/supervise/plan.h"

/* Each may be DEADLINE_NEVER. */
struct overdue_times {
	int64_t take_over_at; /* kill the keeper, and finish its job */
	int64_t replace_at;   /* kill it, and fork another */
	int64_t look_at;      /* examine it again */
};

struct overdue_times overdue_times(
    const struct plan *front, const struct plan_event *event, int64_t now);
/* When --max-runtime has passed. */
int64_t overdue_limit_at(
    const struct plan *front, const struct plan_event *event);

#endif
