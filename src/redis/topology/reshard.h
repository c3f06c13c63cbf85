/* SPDX-License-Identifier: MIT */
/*
 * How often the masters of a cluster must be scanned so that no key is missed.
 * A check that misses a job could pass wrongly.
 *
 * A pass over all masters misses a key only if that key moves during the pass.
 * So it takes one pass more than any key can have moved.  A key can move:
 *
 *   - once in a migration that is still open,
 *   - once to the master with the highest epoch, which gains slots silently,
 *   - and once for each rise of that epoch, which any other gain causes.
 *
 * Only CLUSTER NODES shows migrations and epochs.  If it is refused, a
 * migration is assumed, and each change of the slots counts as a move.
 *
 * Steps of use: begin with a zeroed struct; reshard_observe() before the first
 * scan, and on each master after its scan; reshard_passes() after each pass.
 */
#ifndef RESHARD_H
#define RESHARD_H

#include <stdint.h>

#include "base/error/result.h"

struct failure;
struct nodes;
struct session;

struct reshard {
	bool migrating; /* a migration was open */
	bool blind;	/* CLUSTER NODES was refused */
	uint64_t slots; /* the latest digest of their owners (nodes.h) */
	int64_t slot_changes;
	int64_t first_epoch, epoch; /* the highest, at first and so far */
};

/*
 * Ask S, once, until DEADLINE; after a failure close S.  Adds to *NODES, which
 * is NULL at first, the masters that have slots or receive keys from S.
 */
enum result reshard_observe(struct reshard *r, struct session *s,
    int64_t deadline, struct nodes **nodes, struct failure *f);
int64_t reshard_passes(const struct reshard *r);

#endif
