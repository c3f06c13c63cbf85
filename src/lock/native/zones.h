/* SPDX-License-Identifier: MIT */
/* The reader of what lua/schedule/zones.lua stores. */
#ifndef ZONES_H
#define ZONES_H

#include "lock/snapshot.h"

/* Fill in->schedule.zones from the stored TEXT.  A damaged one shows none. */
void zones_apply(struct snapshot *in, struct span text);

#endif
