/* SPDX-License-Identifier: MIT */
/*
 * The client's side of lua/roster.lua and lua/enlist.lua.  These are members of
 * netflock_operator.
 */
#ifndef ROSTERS_H
#define ROSTERS_H

#include "lock/operator.h"

enum result rosters_visit(
    struct operator* a, struct roster *roster, struct failure *f);
enum result rosters_enlist(
    struct operator* a, struct roster_jobs *jobs, struct failure *f);
enum result rosters_commit(
    struct operator* a, const struct roster *roster, struct failure *f);

#endif
