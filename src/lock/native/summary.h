/* SPDX-License-Identifier: MIT */
/*
 * The summary of a job (protocol.md, "The summary").  The scripts write
 * it.  They count some runs late, and those of 1.0.0 not always, so the records
 * of the lock complete it.
 *
 * Steps of use: summary_parse(); then summary_add() for each record, the newest
 * first, until it returns false.  That needs in->schedule.  The texts must
 * outlive the summary.
 */
#ifndef SUMMARY_H
#define SUMMARY_H

#include "lock/snapshot.h"

/* Returns false if TEXT is damaged.  Then S is empty, as for an empty TEXT. */
bool summary_parse(struct snapshot_summary *s, struct span text);
/*
 * Add what the record TEXT says, if in->summary lacks it.  Returns whether
 * older records matter: they do not before a success, or if the job is
 * forgotten.
 */
bool summary_add(struct snapshot *in, struct span text);

#endif
