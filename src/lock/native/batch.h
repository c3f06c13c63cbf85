/* SPDX-License-Identifier: MIT */
/*
 * Reads the locks that a walk has found, many in one write, and reports each to
 * the walk once.
 *
 * Steps of use: batch_new(); batch_add() for each key; batch_flush(); free().
 */
#ifndef BATCH_H
#define BATCH_H

#include "lock/operator.h"

struct batch;

struct batch *batch_new(struct operator* a, struct operator_walk *walk);
/*
 * Add the lock that KEY is a part of; a full batch is flushed.  KEY has a valid
 * name, and lasts until the flush.  SUSPECT: check the types of all parts.
 */
enum result batch_add(
    struct batch *b, const char *key, bool suspect, struct failure *f);
enum result batch_flush(struct batch *b, struct failure *f);

#endif
