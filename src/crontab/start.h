/* SPDX-License-Identifier: MIT */
/* Turn one job of a crontab into an ordinary scheduled run. */
#ifndef CRONTAB_START_H
#define CRONTAB_START_H

#include "crontab/crontab.h"

struct options;

struct start {
	const struct options *o;
	const struct crontab_job *job;
	char name[LIMIT_NAME + 1]; /* "shop/backup" */
	int64_t due_ms;
	int64_t delay_ms; /* before it asks for the lock */
	bool repeated;	  /* an earlier pass may have a run in the queue */
};

/*
 * Give this process the job's standard input, and return the options of its
 * run. They refer to S.  NULL: the reason has been printed.
 */
const struct options *start_prepare(const struct start *s);

#endif
