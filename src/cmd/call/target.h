/* SPDX-License-Identifier: MIT */
/* Whether an operand stands for a whole crontab. */
#ifndef TARGET_H
#define TARGET_H

#include "base/error/result.h"

struct failure;
struct operator;
struct snapshot;
struct strings;

/* A walk reports the roster of the crontab "shop" as the lock "shop/". */
bool target_may_be_roster(const struct snapshot *lock);
/* Append the name of that crontab to NAMES. */
void target_add_crontab(struct strings *names, const struct snapshot *roster);
/* Whether PREFIX ends in a slash, and GLOB matches every name below it. */
bool target_covers(const char *glob, const char *prefix);
/*
 * Set *FOUND to whether the server has the crontab NAME.  One that the user may
 * not read counts as absent.  F changes only if the result is not RESULT_OK.
 */
enum result target_find_crontab(
    struct operator* server, const char *name, bool *found, struct failure *f);
/*
 * Whether F refuses access to the lock NAME, but there is a crontab of that
 * name.  An ACL for the jobs of a crontab does not cover its bare name.
 */
bool target_is_crontab_instead(
    struct operator* server, const char *name, const struct failure *f);

#endif
