/* SPDX-License-Identifier: MIT */
/* The parser of the replies of lua/crontab/roster.lua. */
#ifndef ROSTERS_REPLY_H
#define ROSTERS_REPLY_H

#include "lock/roster.h"

struct reply;

/* A damaged line is left out. */
void rosters_reply_parse(struct roster *roster, enum roster_operation operation,
    const struct reply *r);

#endif
