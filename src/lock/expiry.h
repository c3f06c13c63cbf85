/* SPDX-License-Identifier: MIT */
/*
 * The end of a held lease, D, and the instants of TERM and KILL (terms.h). Both
 * are earlier where stopping the command was measured to take long.
 *
 * The thread that renews extends it.  The thread that watches reads it, and so
 * does the front, on a shared page.
 */
#ifndef EXPIRY_H
#define EXPIRY_H

#include <stdatomic.h>

#include "lock/terms.h"

struct expiry {
	struct terms terms;
	bool advisory;		  /* the command may run on after D */
	_Atomic int64_t end;	  /* D */
	_Atomic int64_t extended; /* how often it was moved */
	/* What rehearsals have shown; the last two are one thread's alone. */
	_Atomic int64_t late;	  /* at the worst */
	_Atomic int64_t stopping; /* usually */
	int64_t last_late[2], last_found[2];
};

void expiry_init(struct expiry *e, const struct terms *t, int64_t lease_end);
/* A lease that ends at DEADLINE_NEVER does so in more than a hundred years. */
int64_t expiry_end(const struct expiry *e);
/* When the lease is to be renewed. */
int64_t expiry_renew_at(const struct expiry *e);
/* When the command must be dead: at D, or practically never if advisory. */
int64_t expiry_dead_at(const struct expiry *e);
/* TERM and KILL: so much earlier as it takes to stop the command here. */
int64_t expiry_term_at(const struct expiry *e);
int64_t expiry_kill_at(const struct expiry *e);

struct expiry_cost {
	int64_t elapsed;
	int64_t used; /* of a processor */
};
/*
 * A rehearsal of stopping the command: we woke up so LATE, and to find its
 * processes took FOUND.  From the usual values follows how early TERM is due.
 */
void expiry_rehearsed(struct expiry *e, int64_t late, struct expiry_cost found);
/*
 * 0, or the ttl in ms that the command would need: after a renewal that failed
 * at the last moment there would not be the time to stop it.
 */
int64_t expiry_needs_ttl_ms(const struct expiry *e);
/*
 * The renewing side: move D forward to LEASE_END.  Returns false if it is
 * too late (TERM is due at NOW under the old D): the lease is lost.
 */
bool expiry_extend(struct expiry *e, int64_t lease_end, int64_t now);
/* Move D forward however late it is, for what cannot be killed. */
void expiry_move(struct expiry *e, int64_t lease_end);

#endif
