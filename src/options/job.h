/* SPDX-License-Identifier: MIT */
/*
 * What the values say of a job.  Each form that acquires a lock has a function
 * here.  The result points into the options.
 */
#ifndef OPTIONS_JOB_H
#define OPTIONS_JOB_H

#include "run/job_spec.h"

struct options;

struct job_spec options_job_of_command(const struct options *o);
struct job_spec options_job_of_script(const struct options *o);
struct job_spec options_job_of_descriptor(const struct options *o);
struct job_spec options_job_of_flock(const struct options *o);
/* What the jobs of a crontab have in common: no command, and no schedule. */
struct job_spec options_job_of_crontab(const struct options *o);

/*
 * The values for one job of the crontab ALL: those in COMMENT, which follows
 * "# netflock:", and those of ALL that it leaves open.  The name in COMMENT, if
 * there is one, is among the operands' names.  LOCK, unless it is NULL, is the
 * job's own lock, and is dropped from --with.  Returns NULL with F set, or else
 * the caller owes options_free().
 */
struct options *options_of_comment(const struct options *all,
    const char *comment, const char *lock, struct failure *f);

/* What a line of a crontab adds to those values. */
struct options_line {
	const char *name;
	char **argv;
	char *const *variables; /* as in struct job_program */
	const struct schedule *schedule;
	int64_t due_ms;
	bool repeated; /* an earlier pass may have a run in the queue */
	bool plain;    /* it behaves as under cron: see struct crontab_job */
};

/* The result also points to what LINE points to. */
struct job_spec options_job_of_line(
    const struct options *o, const struct options_line *line);

#endif
