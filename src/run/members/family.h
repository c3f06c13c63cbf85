/* SPDX-License-Identifier: MIT */
/* A child, its parent and its siblings in a snapshot.  These are pure. */
#ifndef FAMILY_H
#define FAMILY_H

#include "run/members/proctab.h"
#include "run/members/starter.h"

/* How many subshells and timeouts are followed to the program below them. */
#define FAMILY_WRAPPERS_MAX 4

/* How many children of PARENT are known to form its youngest pipeline. */
size_t family_stages(
    const struct proctab *s, const struct proctab_process *parent);
/* The next older child that PARENT may be waiting for; 0: there is none. */
pid_t family_older_child(
    const struct proctab *s, const struct proctab_process *parent);
/* Whether P only runs another program. */
bool family_is_wrapper(const struct proctab_process *p);
/* Fill F as far as it is known.  Returns whether that is all of it. */
bool family_gather(const struct proctab *s, pid_t parent_pid, pid_t child,
    struct starter_facts *f);

#endif
