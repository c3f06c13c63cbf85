/* SPDX-License-Identifier: MIT */
/*
 * The resolved options of a job: those of its comment, of the command line and
 * of netflock.conf, with the policy for crontabs applied.  A pass forks for
 * each job and must stay small, so jobs with the same options share one struct.
 *
 * Steps of use: settings_open(); settings_of_comment() for each comment;
 * settings_of_job() once all lines are read; settings_close().  All results
 * last as long as the arena and the options that the pool was opened with.
 */
#ifndef CRONTAB_SETTINGS_H
#define CRONTAB_SETTINGS_H

#include "crontab/parse/terms.h"
#include "run/job_spec.h"

struct arena;
struct failure;
struct options;
struct settings_pool;

struct settings {
	struct job_spec spec; /* without a name, a command and a schedule */
	struct due_terms terms;
	bool overlaps;	    /* several runs at once are allowed */
	bool starts_copies; /* each line that is due starts the command */
	const char *text;   /* in a dry run, the options to list; or NULL */
};

/* What the comment "# netflock:" means for a job. */
struct settings_comment {
	const char *name; /* or "" */
	const struct settings *settings;
};

/* ALL are the options of the crontab.  Returns NULL with F set if it fails. */
struct settings_pool *settings_open(
    const struct options *all, struct arena *a, struct failure *f);
/* Those of a line without a comment. */
const struct settings *settings_default(const struct settings_pool *pool);
/* TEXT follows "# netflock:".  Returns NULL with F set if it is invalid. */
const struct settings_comment *settings_of_comment(
    struct settings_pool *pool, const char *text, struct failure *f);
/*
 * The final settings of the job NAME, whose lines have S.  NAME and PLAIN are
 * as in struct crontab_job.
 */
const struct settings *settings_of_job(struct settings_pool *pool,
    const struct settings *s, const char *name, bool plain);
void settings_close(struct settings_pool *pool);

#endif
