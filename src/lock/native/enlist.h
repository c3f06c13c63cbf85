/* SPDX-License-Identifier: MIT */
/*
 * The client's side of lua/crontab/enlist.lua, and a member of
 * netflock_operator.
 */
#ifndef ENLIST_H
#define ENLIST_H

#include "lock/operator.h"

enum result enlist_jobs(
    struct operator* a, struct roster_jobs *jobs, struct failure *f);

#endif
