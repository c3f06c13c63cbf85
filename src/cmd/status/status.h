/* SPDX-License-Identifier: MIT */
/*
 * What the files of "netflock status" share, from above to below:
 *
 *     status.c        the subcommand: once, or by the exit status alone
 *     status_watch.c  --watch: again and again, on one screen
 *     status_list.c   asks the server, and lists the locks that it tells of
 *     status_lock.c   one lock: as a row, in detail, or as JSON
 *     status_job.c    its summary: as a row, as a stale job, or as JSON
 */
#ifndef CMD_STATUS_H
#define CMD_STATUS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/json.h"
#include "base/result.h"
#include "base/table.h"
#include "base/text.h"
#include "cmd/status/metrics.h"
#include "lock/operator.h"

struct failure;
struct options;
struct seen;
struct snapshot;

int status_watch(const struct options *o);

/* A name that no lock has, and that is a pattern. */
struct status_glob {
	const char *text;
	bool matched;
};

struct status_list {
	/* filled by the caller */
	const struct options *o;
	struct operator *server;
	size_t width; /* of a line */
	/* For one screen: so many rows of the table, in OUT; 0: print all. */
	size_t rows_max;

	struct text out; /* for the caller to free */
	struct table table;
	struct status_glob *globs; /* room for all names */
	size_t glob_count;
	struct seen *named; /* jobs that were listed by their exact names */
	struct metrics metrics;
	size_t matched;	 /* locks that the walk selected */
	bool stale;	 /* --check, --max-age: the answer is no */
	struct text items; /* the reasons for that, to be sorted */
	size_t item_count;
	size_t shown;	 /* locks, or rows of the table, that were written */
	size_t left_out; /* rows beyond rows_max */
	size_t skipped[OPERATOR_SKIPS]; /* matching keys that are not shown */
	int status;	 /* -1, or why it ended early */
};

/* Whether only the jobs that fail --check or --max-age are listed. */
bool status_list_checks(const struct options *o);
/* Ask, and print.  Even if that is OK, L->status may say why it ended early. */
enum result status_list_print(struct status_list *l, struct failure *f);

/* One lock.  A row: 0, or -1 without memory. */
extern const struct table status_lock_table; /* an empty one */
int status_lock_row(struct table *t, const struct snapshot *lock);
/* A new row with its first two cells, the name and the state; or NULL. */
struct table_cell *status_lock_begin_row(
    struct table *t, const struct snapshot *lock);
void status_lock_details(
    struct text *out, const struct snapshot *lock, bool in_colour);
/* Into an object that is open. */
void status_lock_json(struct json *j, const struct snapshot *lock);

/* The same for one job, whose snapshot has its summary. */
extern const struct table status_job_table;
int status_job_row(struct table *t, const struct snapshot *lock);
void status_job_json(struct json *j, const struct snapshot *lock);
/* A damaged job must not vanish from the checks. */
bool status_job_is_damaged(const struct snapshot *lock);
/* Whether LOCK is a job's, as opposed to a script's or nobody's. */
bool status_job_is_known(const struct snapshot *lock);
/* Whether it fails the --check or --max-age of O. */
bool status_job_is_stale(const struct snapshot *lock, const struct options *o);
/* One line that says what is known of a stale job. */
void status_job_stale(
    struct text *out, const struct snapshot *lock, const struct options *o);

#endif
