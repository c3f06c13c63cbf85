/* SPDX-License-Identifier: MIT */
/* Turn one job of a crontab into an ordinary scheduled run. */
#ifndef CRONTAB_START_H
#define CRONTAB_START_H

#include "base/text/text.h"
#include "crontab/jobs/copies.h"
#include "crontab/parse/call.h"
#include "crontab/parse/crontab.h"

struct output;

struct start {
	const struct crontab_call *call;
	const struct crontab_job *job;
	char name[LIMIT_NAME + 1]; /* "shop/backup" */
	int64_t due_ms;
	int64_t delay_ms;    /* before it asks for the lock */
	int64_t retry_until; /* an instant (run/outage.h), or 0 */
	bool repeated;	     /* an earlier pass may have a run in the queue */
	bool awaited;	     /* it counts in the tally of the children */
	bool last_chance;    /* the due time is lost if this run is skipped */
	struct copies copies;
	const struct output *output; /* in the child of a pass; else NULL */
	/* Called once the command runs; or NULL. */
	void (*started)(void *arg);
	void *arg;
};

/* The run of a job, and what its spec points to.  It must not move. */
struct start_run {
	struct job_spec spec;
	struct schedule schedule;
	char *argv[4];
	char *rejoined[4];  /* what runs in its place, if that differs ... */
	struct text script; /* ... with this script */
	char **variables;
};

/*
 * Give this process the job's standard input, and fill RUN, which refers to S.
 * Returns 0, or -1 after a message.  start_free() in any case.
 */
int start_prepare(struct start_run *run, const struct start *s);
void start_free(struct start_run *run);

#endif
