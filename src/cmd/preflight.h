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
/* Returns -1 with F set if a shell would detach the command ARGV of SPEC. */
int preflight_check_script(
    const struct job_spec *spec, char *const *argv, struct failure *f);
/*
 * The run has failed with F before it asked for the lock.  Record that on the
 * server (rules.md: a failed start), unless it looks like a typing error.
 */
void preflight_record_failure(struct job *job,
    const struct options_typed *typed, const struct failure *f);

#endif
