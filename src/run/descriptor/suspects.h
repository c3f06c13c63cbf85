/* SPDX-License-Identifier: MIT */
/*
 * The processes that may have a descriptor although /proc shows no holder.  A
 * program such as ssh-agent hides its descriptors even from its own user.  This
 * is a guess, so suspects are named, but never signalled.
 */
#ifndef SUSPECTS_H
#define SUSPECTS_H

#include "run/workload/workload.h"

/* Add those of our user that are younger than LOCKED.  Takes a SCAN_SLICE. */
void suspects_find(struct moment locked, struct workload_group *suspects);

#endif
