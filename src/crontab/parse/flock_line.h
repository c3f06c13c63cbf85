/* SPDX-License-Identifier: MIT */
/* Plain lines that rely on a local lock (rules.md: a line with flock). */
#ifndef CRONTAB_FLOCK_LINE_H
#define CRONTAB_FLOCK_LINE_H

struct crontab_job;

/* Whether the runs of JOB may overlap on one host, but not across hosts. */
bool flock_line_needs_one_host(const struct crontab_job *job);

#endif
