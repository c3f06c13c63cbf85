/* SPDX-License-Identifier: MIT */
/* A short, read-only check of a lock, before a run acquires anything. */
#ifndef PROBE_H
#define PROBE_H

#include "base/error/result.h"

struct job;
struct job_spec;
struct roster;
struct snapshot;

/* Whether the holders of LOCK do not matter to the job of SPEC. */
typedef bool probe_ignores(
    const struct job_spec *spec, const struct snapshot *lock);

/*
 * Returns RESULT_BUSY if NAME is held, but neither by an ancestor of JOB nor by
 * holders that it IGNORES (which may be NULL); RESULT_OK if not; or
 * RESULT_FAILED.  The time that an unreachable server took is deducted from the
 * job's budget.  A signal ends it early.
 */
enum result probe_lock(
    struct job *job, const char *name, probe_ignores *ignores);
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
