/* SPDX-License-Identifier: MIT */
/*
 * What the roster of a crontab says about one of its jobs, above all its file
 * and lines.  Each roster is read once.  That only adds to a report, so a
 * failure is silent, and leaves the source unknown.
 *
 * Steps of use: zero a struct sources; sources_add() and sources_find() in any
 * order; sources_free(), which ends the life of all results.
 */
#ifndef SOURCES_H
#define SOURCES_H

#include "lock/snapshot.h"

struct json;
struct operator;
struct roster;
struct table_cell;

/* A zeroed one is unknown. */
struct job_source {
	const char *file; /* absolute; nullptr: the next four are unknown too */
	const char *lines;	 /* "47", or "47,52" */
	const char *user, *host; /* of the passes that read this file */
	bool as_cron;
	bool is_abandoned;  /* no host makes passes any more */
	int64_t retry_from; /* see struct roster_progress */
};

struct sources {
	struct sources_crontab *crontabs;
	bool gave_up; /* the server is unavailable */
};

/* Save a request: ROSTER has been read with ROSTER_READ_NAMES. */
void sources_add(struct sources *s, const struct roster *roster);
/* For the job NAME of a crontab.  SERVER must have no request under way. */
struct job_source sources_find(
    struct sources *s, struct operator* server, const char *name);
void sources_free(struct sources *s);

/* "/etc/shop.cron:47 on web1".  The file must be known. */
void sources_describe(struct text *out, const struct job_source *source);
#define SOURCES_COLUMN          \
	{ .title = "LINE",      \
		.least = 4,     \
		.trims = 9,     \
		.yields = 2,    \
		.sparse = true, \
		.returns = true }
/* "/etc/shop.cron:47".  A narrow table drops the directory, then the file. */
void sources_cell(struct table_cell *cell, const struct job_source *source);
/* The line of "status CRONTAB" that names the active host's file, if known. */
void sources_put_file(struct text *out, const struct roster *roster);
/* The member "source" of an object that is open, if the file is known. */
void sources_json(struct json *j, const struct job_source *source);

#endif
