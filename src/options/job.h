/* SPDX-License-Identifier: MIT */
/*
 * What the values say of a job.  Each form that acquires a lock has a function
 * here.  The result points into the options.
 */
#ifndef OPTIONS_JOB_H
#define OPTIONS_JOB_H

#include "run/job_spec.h"

struct options;
struct text;

struct job_spec options_job_of_command(const struct options *o);
struct job_spec options_job_of_script(const struct options *o);
struct job_spec options_job_of_descriptor(const struct options *o);
struct job_spec options_job_of_flock(const struct options *o);
/* Of a crontab, or of a comment in it: no command, and no schedule. */
struct job_spec options_job_of_crontab(const struct options *o);

/*
 * The values for one job of the crontab ALL: those in COMMENT, which follows
 * "# netflock:", and those of ALL that it leaves open.  The name in COMMENT, if
 * there is one, is among the operands' names.  Returns NULL with F set, or else
 * the caller owes options_free().
 */
struct options *options_of_comment(
    const struct options *all, const char *comment, struct failure *f);
/* Add the comment's words without the name: equal keys mean equal values. */
void options_comment_key(struct text *key, const struct options *job);
/* Fill OUT with the options in effect from the comment and the command line. */
void options_comment_describe(struct text *out, const struct options *job);

#endif
