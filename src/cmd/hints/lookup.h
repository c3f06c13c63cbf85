/* SPDX-License-Identifier: MIT */
/*
 * The time limit of a lookup that only serves a hint.  All its requests share
 * the I/O timeout, however large the database is.  After that they end with
 * RESULT_INTERRUPTED.
 *
 * Steps of use: lookup_begin(); if that succeeds, ask the server, and then call
 * lookup_end().
 */
#ifndef LOOKUP_H
#define LOOKUP_H

#include <stdint.h>

struct operator;

struct lookup {
	struct operator* server;
	int timer, previous_interrupt_fd;
	int64_t until;
};

/* From now on, the snapshots of SERVER have summaries but no runs. */
bool lookup_begin(struct lookup *l, struct operator* server);
/* A walk must check this itself: one over files cannot be interrupted. */
bool lookup_has_time(const struct lookup *l);
void lookup_end(struct lookup *l);

#endif
