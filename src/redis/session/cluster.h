/* SPDX-License-Identifier: MIT */
/*
 * A node of a cluster that has not the keys says which one has: "MOVED 7365
 * db2:6379", for good, or "ASK ..." while the keys are on their way there.
 */
#ifndef CLUSTER_H
#define CLUSTER_H

#include <stdbool.h>

struct where;

/* Go where the error TEXT sends us.  False if it is no such one, or odd. */
bool cluster_redirect(struct where *w, const char *text);
/* Whether TEXT quotes an error about keys in a slot that is being moved. */
bool cluster_is_moving(const char *text);

#endif
