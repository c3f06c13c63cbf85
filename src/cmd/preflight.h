/* SPDX-License-Identifier: MIT */
/* What a run does before it asks for its lock. */
#ifndef PREFLIGHT_H
#define PREFLIGHT_H

struct failure;
struct job;
struct job_spec;
struct options_typed;

/*
 * Open JOB, find its command and make its lock (run/job.h).  Returns 0, or -1
 * with F set.
 */
int preflight_prepare(
    struct job *job, const struct job_spec *spec, struct failure *f);
/* Whether F says that the command cannot be run: status 126 or 127. */
bool preflight_is_lookup_failure(const struct failure *f);
/*
 * preflight_prepare() has failed in that way.  Make the lock anyway if a
 * holder, such as a deployment, may be rebuilding the command or has just done
 * so.  The call then waits or skips as usual.  So does one that would wait for
 * an unreachable server, or fall back.  Returns 0, or -1 with F set.  After 0,
 * the caller must find the command once it has the lock.
 */
int preflight_defer_lookup(
    struct job *job, const struct options_typed *typed, struct failure *f);
/* Returns -1 with F set if a shell would detach the command ARGV of SPEC. */
int preflight_check_script(
    const struct job_spec *spec, char *const *argv, struct failure *f);
/*
 * The run has failed with F, and does not hold the lock.  Record that on the
 * server as a failed start, unless it looks like a typing error.  A broken job
 * must not look healthy.  The run claims no due time, because a broken host
 * must not block the others.  If its NAME looks like the first word of its
 * command, it stores no schedule.
 */
void preflight_record_failure(struct job *job,
    const struct options_typed *typed, const struct failure *f);

#endif
