/* SPDX-License-Identifier: MIT */
/* What looks at the default kind of lock showed, out of its records. */
#ifndef NETFLOCK_SNAPSHOT_H
#define NETFLOCK_SNAPSHOT_H

#include "lock/snapshot.h"

struct record;
struct reply;

/*
 * Each takes REPLY over in any case, and fills what is to be freed as snapshot.h
 * says.
 */

/* From the script "inspect".  Returns 0, or -1 for an unexpected reply. */
int netflock_snapshot(
    struct snapshot *in, const char *name, struct reply *reply);
int netflock_snapshot_runs(struct snapshot_runs *runs, struct reply *reply);
/*
 * From the lock's text alone.  Returns false if others share it: then there is
 * more to ask for.
 */
bool netflock_snapshot_text(struct snapshot *in, const char *name,
    struct reply *reply, int64_t waiting, int64_t now_ms);
/*
 * Add the stored SUMMARY to such a snapshot.  Returns false if it needs the
 * HISTORY too, which must outlive the use of IN.  Both stay the caller's.
 */
bool netflock_snapshot_summary(
    struct snapshot *in, const struct reply *summary);
void netflock_snapshot_history(
    struct snapshot *in, const struct reply *history);

/*
 * Find the record of the holder with FENCE in a reply of "inspect", which stays
 * the caller's.  Returns false if that holder does not hold the lock.
 */
bool netflock_snapshot_find(
    struct record *r, const struct reply *reply, int64_t fence);

#endif
