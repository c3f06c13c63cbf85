/* SPDX-License-Identifier: MIT */
/*
 * The output of one "status", in the format that the options choose: text for
 * people, names, JSON or metrics.  It is printed as it grows, except what must
 * be sorted as a whole.
 *
 * Steps of use: fill the first members of a zeroed struct; listing_begin();
 * listing_add() and listing_no_match() in any order; listing_end().  Repeat
 * from listing_begin() at will, and finally free "out".
 */
#ifndef LISTING_H
#define LISTING_H

#include "base/text/json.h"
#include "base/text/text.h"
#include "cmd/print/table.h"
#include "cmd/status/fleet_metrics.h"
#include "cmd/status/metrics.h"

struct listing_format;
struct overview;
struct query;
struct scope;
struct status_mode;
struct suggest;
struct view;

struct listing {
	/* Filled by the caller. */
	const struct query *query;
	const struct status_mode *mode;
	size_t width; /* of a line */
	/* Unless 0, print nothing, and leave this many rows in "out". */
	size_t rows_max;
	struct suggest *unknown; /* gets the names without a lock; or NULL */

	/* The result. */
	struct text out;
	size_t left_out; /* rows beyond rows_max */
	bool alarm;	 /* the check has failed */
	int status;	 /* -1, or why the output has ended early */

	const struct scope *scope;
	const struct listing_format *format;
	struct table table;
	struct metrics metrics;
	struct fleet_metrics fleet_metrics;
	struct table crontab_jobs; /* of the crontab that is open, as text */
	struct json crontab_json;  /* or as JSON */
	struct text alarms; /* to be sorted: each a name, NUL, its text, NUL */
	size_t alarm_count;
	size_t shown; /* items and rows so far */
};

void listing_begin(struct listing *l);
/* Whether a pattern that matches its name lists V. */
bool listing_finds(const struct listing *l, const struct view *v);
/* Whether it describes the waiters of the locks that a pattern finds. */
bool listing_needs_waiters(const struct listing *l);
/* NAMED: it was asked for by its exact name. */
void listing_add(struct listing *l, const struct view *v, bool named);

/* Whether it reports on crontabs: as metrics, or as the alarms of --check. */
bool listing_monitors_crontabs(const struct listing *l);
void listing_monitor_crontab(struct listing *l, const struct fleet *fleet);
/*
 * A crontab in detail, as text or JSON, in place of the unknown lock V: open
 * it, add its jobs, and close it.  LISTING is L.
 */
void listing_open_crontab(
    struct listing *l, const struct view *v, const struct fleet *fleet);
void listing_add_crontab_job(void *listing, const struct view *job);
void listing_close_crontab(struct listing *l);

/* Whether it is plain "status" on a terminal.  The overview ends that. */
bool listing_wants_overview(const struct listing *l);
void listing_add_overview(struct listing *l, const struct overview *overview);
/* Write the rows so far, so that later items follow them. */
void listing_write_rows(struct listing *l);
/* PATTERN, or the whole server if it is NULL, has nothing to show. */
void listing_no_match(struct listing *l, const char *pattern);
/* Unless COMPLETE, JSON stays unterminated and no metrics are written. */
void listing_end(struct listing *l, bool complete);

#endif
