/* SPDX-License-Identifier: MIT */
/*
 * The scripts of 1.2.0 and before count a reader's success for a scheduled job
 * (rules.md: a reader), and store every failed start as its result
 * (rules.md: a failed start).  They do not store that a job shares its lock, so
 * a repair of such a job can be taken for a reader.  The records of the runs
 * show all three, as far as the history reaches.
 */
#ifndef LEGACY_H
#define LEGACY_H

#include "lock/snapshot.h"

/*
 * Correct IN, which has its summary and schedule, by the record in its MAIN_KEY
 * and those in its HISTORY.
 */
void legacy_correct(struct snapshot *in, struct snapshot_text main_key,
    const struct reply *history);

#endif
