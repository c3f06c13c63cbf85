/* SPDX-License-Identifier: MIT */
/* What the command line says of a crontab. */
#ifndef CRONTAB_CALL_H
#define CRONTAB_CALL_H

#include "run/job_spec.h"

struct options;
struct zone;

struct crontab_call {
	const char *path;
	const char *name; /* of the crontab; in a rerun, of its one job */
	bool loop, as_cron;
	bool makes_passes;	       /* it is neither a dry run nor a rerun */
	const struct zone *zone;       /* of lines without CRON_TZ */
	struct job_spec defaults;      /* for the pass itself */
	const struct options *options; /* which a comment adds to */
};

#endif
