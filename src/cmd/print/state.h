/* SPDX-License-Identifier: MIT */
/* The state of a lock, in the words and numbers that the subcommands print. */
#ifndef STATE_H
#define STATE_H

#include "lock/snapshot.h"

/* How many may hold it at a time: 0 any number, -1 if nobody does. */
int64_t state_limit(const struct snapshot *in);
/* How many do. */
int64_t state_held(const struct snapshot *in);
/* "held", "shared", "slots", "foreign", ... */
const char *state_word(const struct snapshot *in);
/* Whether it is "shared", but only by runs that need no lock. */
bool state_is_advisory(const struct snapshot *in);
/* "held", "shared 3", "slots 2/4", ... into DST; returns it.  48 bytes. */
char *state_text(char *dst, size_t size, const struct snapshot *in);
const char *state_name(enum snapshot_state state);

#endif
