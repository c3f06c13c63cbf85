/* SPDX-License-Identifier: MIT */
/*
 * Plain lines that rely on a local lock.  A line that calls flock locks its
 * file on one host only.  So it does not start while it runs on another host,
 * also under the name of its counterpart (schedule/elsewhere.lua).
 *
 * A call of flock inside a script is not seen.  A host that is cut off looks
 * like a dead one, so the line starts elsewhere when the lease of its run has
 * expired.
 */
#ifndef CRONTAB_FLOCK_LINE_H
#define CRONTAB_FLOCK_LINE_H

struct crontab_job;

/* Whether the runs of JOB may overlap on one host, but not across hosts. */
bool flock_line_needs_one_host(const struct crontab_job *job);

#endif
