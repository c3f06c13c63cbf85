/* SPDX-License-Identifier: MIT */
/* Whether --attempts will start a failed job again, and how to say so. */
#ifndef RETRY_H
#define RETRY_H

#include "cmd/health/view.h"

struct connection;
struct operator;

/*
 * How many attempts are left for the last due time; 0 unless one can follow.
 * This is a pure function, and foresees crontab/plan/due.h and claims.lua.
 */
int64_t retry_attempts_left(const struct view *v);
/* "2 attempts are left", for LEFT > 0. */
void retry_count(struct text *out, int64_t left);
/* The lines of "status NAME"; none unless an attempt can follow. */
void retry_details(
    struct text *out, const struct connection *server, const struct view *v);
/*
 * H has just lost LOCK in a reset.  Add lines to OUT if SESSION shows that its
 * job will start again.
 */
void retry_announce(struct text *out, struct operator* session,
    const struct connection *server, const struct snapshot *lock,
    const struct snapshot_holder *h);

#endif
