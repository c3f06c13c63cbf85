/* SPDX-License-Identifier: MIT */
/*
 * Read the summary of a job (docs/protocol.md, "The summary").  The scripts
 * write it; they count some runs late and those of 1.0.0 not always, so the
 * records of the lock complete it.
 *
 * Steps of use: summary_parse(), then summary_add() for each record, the newest
 * first.  Texts point into the arguments.
 */
#ifndef SUMMARY_H
#define SUMMARY_H

#include "lock/snapshot.h"

struct record;

/* It follows the main key. */
#define SUMMARY_SUFFIX ":freed:#summary"

/* An empty or damaged TEXT gives an empty summary. */
void summary_parse(struct snapshot_summary *s, struct snapshot_text text);
/*
 * Add what R says, if S does not have it.  Returns whether older records
 * matter: they do not before a success, or if the job is forgotten by NOW_MS.
 */
bool summary_add(
    struct snapshot_summary *s, const struct record *r, int64_t now_ms);

#endif
