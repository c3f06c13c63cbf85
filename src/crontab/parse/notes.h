/* SPDX-License-Identifier: MIT */
/*
 * Notes on the lines of a crontab that are valid, but may not do what their
 * author expects.  They are guesses, and never change how a line is read.  Each
 * function passes its notes on LINE to the remark() of HOST, if that wants
 * them.
 */
#ifndef CRONTAB_NOTES_H
#define CRONTAB_NOTES_H

#include "crontab/parse/crontab.h"

void notes_add(
    const struct crontab_host *host, unsigned line, const char *text);
void notes_on_variable(
    const struct crontab_host *host, unsigned line, struct span name);
/* NAME, which may be "", is from the valid OPTIONS of a "# netflock:". */
void notes_on_name(const struct crontab_host *host, unsigned line,
    const char *name, const char *options);
/* On the last line of JOB, before its times are added to the schedule. */
void notes_on_job(
    const struct crontab_host *host, const struct crontab_job *job);
/* Whether REMARK deserves a note as a misspelled "# netflock:". */
bool notes_is_near_miss(const struct crontab_host *host, struct span remark);

#endif
