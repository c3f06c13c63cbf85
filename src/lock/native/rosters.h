/* SPDX-License-Identifier: MIT */
/*
 * The client's side of lua/crontab/roster.lua, and a member of
 * netflock_operator.
 */
#ifndef ROSTERS_H
#define ROSTERS_H

#include "lock/operator.h"

enum result rosters_ask(struct operator* a, const struct roster_request *q,
    struct roster *roster, struct failure *f);

#endif
