/* SPDX-License-Identifier: MIT */
/* A short, read-only check of a lock, before a run acquires anything. */
#ifndef PROBE_H
#define PROBE_H

#include "base/error/result.h"

struct job;
struct job_spec;
struct roster;

/*
 * Returns RESULT_BUSY if NAME is held, but not by an ancestor of JOB;
 * RESULT_OK if not; or RESULT_FAILED.  The time that an unreachable server took
 * is deducted from the job's budget.  A signal ends it early.
 */
enum result probe_lock(struct job *job, const char *name);
/*
 * Whether the server answers, and has no schedule for the job of SPEC.  If it
 * has one, read the ROSTER of the job's crontab too, if possible.
 */
bool probe_is_unscheduled(const struct job_spec *spec, struct roster *roster);
/*
 * Whether the server answers that the name in SPEC is a scheduled job, that
 * CRONTAB exists, and that the name is no crontab itself.
 */
bool probe_is_job_of(const struct job_spec *spec, const char *crontab);

#endif
