/* SPDX-License-Identifier: MIT */
/* The client's side of lua/schedule/pauses.lua (protocol.md, "Pauses"). */
#ifndef PAUSES_H
#define PAUSES_H

#include "lock/snapshot.h"

struct schedule;

/*
 * Apply the stored TEXT to in->schedule, which has been read from S: fill in
 * the current pause, and move next_due past the due times that pauses excuse.
 */
void pauses_apply(
    struct snapshot *in, const struct schedule *s, struct span text);

#endif
