/* SPDX-License-Identifier: MIT */
/* The warning that a job has lost a due time to its own previous run. */
#ifndef CRONTAB_OVERRUN_H
#define CRONTAB_OVERRUN_H

struct report;
struct start;

struct overrun_facts {
	bool blocked;	  /* a scheduled run holds the job's own lock */
	bool last_chance; /* no later pass will make up for the due time */
	bool intended;	  /* the user has chosen what a busy lock means */
	bool as_cron, loop;
};

bool overrun_is_reported(const struct overrun_facts *facts);
/* R is how the run of S has come out. */
void overrun_report(const struct start *s, const struct report *r);
/* S is not started, because a run under its former name goes on. */
void overrun_report_counterpart(const struct start *s);

#endif
