/* SPDX-License-Identifier: MIT */
/* A short, read-only check of a lock, before a run acquires anything. */
#ifndef PROBE_H
#define PROBE_H

#include <stdbool.h>

#include "base/result.h"

struct options;

/*
 * Returns RESULT_BUSY if NAME is held, but not by an ancestor of the run O;
 * RESULT_OK if not; or RESULT_FAILED.  The time that an unreachable server took
 * is deducted from O's limits.  It ends early when INTERRUPT_FD is readable.
 */
enum result probe_lock(struct options *o, const char *name, int interrupt_fd);
/* Whether the server answers, and has no schedule for the job O->name. */
bool probe_is_unscheduled(const struct options *o);

#endif
