/* SPDX-License-Identifier: MIT */
/* What /proc shows of a child, its parent and its siblings, for starter.h. */
#ifndef FAMILY_H
#define FAMILY_H

#include "run/workload/starter.h"

/* Returns false if the family has changed meanwhile, or is hidden. */
bool family_read(pid_t parent, pid_t child, struct starter_facts *f);

#endif
