/* SPDX-License-Identifier: MIT */
/* A short, read-only check of a lock, before a run acquires anything. */
#ifndef PROBE_H
#define PROBE_H

#include <stdbool.h>

#include "base/result.h"

struct job;
struct job_spec;

/*
 * Returns RESULT_BUSY if NAME is held, but not by an ancestor of JOB;
 * RESULT_OK if not; or RESULT_FAILED.  The time that an unreachable server took
 * is deducted from the job's budget.  A signal ends it early.
 */
enum result probe_lock(struct job *job, const char *name);
/* Whether the server answers, and has no schedule for the job of SPEC. */
bool probe_is_unscheduled(const struct job_spec *spec);

#endif
