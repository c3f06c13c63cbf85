/* SPDX-License-Identifier: MIT */
#include "cmd/status/status.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/message.h"
#include "base/seen.h"
#include "base/table.h"
#include "cmd/cmd.h"
#include "cmd/print.h"
#include "lock/backend.h"
#include "lock/operator.h"

/* Rows that are sorted and laid out together: memory stays constant. */
#define BLOCK 500
#define FLUSH ((size_t)32 * 1024)
#define WAITERS_MAX 500 /* the script tells of no more */

/* ------------------------------------------------------------------ */
/* One lock at a time. */

bool
status_list_checks(const struct options *o)
{
	return o->check || o->max_age_ms > 0;
}

/* Whether the list is of jobs and their results, not of locks in use. */
static bool
is_of_jobs(const struct options *o)
{
	return o->all || status_list_checks(o) || o->prometheus;
}

static void
print(struct status_list *l)
{
	if (l->o->quiet)
		text_empty(&l->out);
	if (l->rows_max == 0 && l->status == -1)
		print_out(&l->out, &l->status);
}

/* The rows that are in the table now. */
static void
write_block(struct status_list *l)
{
	size_t rows = l->table.used;

	if (rows == 0)
		return;
	table_sort(&l->table);
	if (l->rows_max > 0 && rows > l->rows_max) {
		l->left_out += rows - l->rows_max;
		rows = l->rows_max;
	}
	/* Behind those that were shown in detail. */
	if (l->table.header && l->shown > 0)
		text_put(&l->out, "\n");
	table_write(&l->table, rows, &l->out);
	l->table.header = false;
	l->shown += rows;
}

static void
show_row(struct status_list *l, const struct snapshot *lock)
{
	if (l->table.used >= BLOCK) {
		if (l->rows_max > 0) {
			l->left_out++;
			return;
		}
		write_block(l);
		print(l);
	}
	if ((l->o->all ? status_job_row : status_lock_row)(&l->table, lock) ==
	    -1)
		l->out.failed = true;
}

/* Whether the server would remember LOCK's name, and does not. */
static bool
is_unknown(const struct options *o, const struct snapshot *lock)
{
	return (o->backend->can & LOCK_HAS_MEMORY) != 0 && !lock->exists &&
	       lock->waiting == 0 && !lock->last.known &&
	       !status_job_is_known(lock);
}

/* Add LOCK to OUT.  JSON lacks what separates it from the other objects. */
static void
put_lock(const struct options *o, struct text *out, const struct snapshot *lock)
{
	struct json j = { .out = out };

	if (o->json) {
		json_open(&j, NULL, '{');
		(is_of_jobs(o) ? status_job_json : status_lock_json)(&j, lock);
		json_close(&j, '{');
	} else if (o->names_only) {
		/* A program gets a name as it is; a terminal might obey it. */
		(isatty(STDOUT_FILENO) ? text_escape : text_add)(
		    out, lock->name, lock->name_len);
		text_put(out, "\n");
	} else if (status_list_checks(o)) {
		status_job_stale(out, lock, o);
	} else {
		status_lock_details(out, lock, print_colour(o));
		if (is_unknown(o, lock))
			text_put(out, "  unknown  the server has never seen this "
			    "name, or has forgotten it\n");
	}
}

/* Begin the next item of the output. */
static void
separate(struct status_list *l)
{
	const struct options *o = l->o;

	if (l->out.len >= FLUSH)
		print(l);
	if (o->json)
		print_json_next(&l->out, l->shown);
	else if (l->shown > 0 && !o->names_only && !status_list_checks(o))
		text_put(&l->out, "\n");
	l->shown++;
}

/* A new item for show_stale(): NAME and a NUL, to which its text is added. */
static struct text *
add_stale(struct status_list *l, const char *name)
{
	l->stale = true;
	text_add(&l->items, "", l->item_count++ > 0);
	text_add(&l->items, name, strlen(name) + 1);
	return &l->items;
}

static int
by_name(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* What has failed the check, sorted by name. */
static void
show_stale(struct status_list *l)
{
	const char **names = calloc(l->item_count + 1, sizeof(*names));
	const char *at = l->items.data;
	size_t count = names != NULL && !l->items.failed ? l->item_count : 0;

	l->out.failed |= count < l->item_count;
	for (size_t i = 0; i < count; i++) {
		names[i] = at;
		at = strchr(strchr(at, '\0') + 1, '\0') + 1;
	}
	if (count > 1)
		qsort(names, count, sizeof(*names), by_name);
	for (size_t i = 0; i < count; i++) {
		separate(l);
		text_put(&l->out, strchr(names[i], '\0') + 1);
	}
	free(names);
	text_free(&l->items);
	l->item_count = 0;
}

/* A lock that was NAMED is taken for a job, even if nothing is known of it. */
static void
show(struct status_list *l, const struct snapshot *lock, bool named)
{
	const struct options *o = l->o;

	if (o->prometheus) {
		l->out.failed |= metrics_add(&l->metrics, lock,
		    named || status_job_is_known(lock)) == -1;
	} else if (status_list_checks(o)) {
		if (status_job_is_stale(lock, o))
			put_lock(o, add_stale(l, lock->name), lock);
	} else if (o->json || o->names_only || (named && !o->all)) {
		separate(l);
		put_lock(o, &l->out, lock);
	} else {
		show_row(l, lock);
	}
}

/* A PATTERN, or the whole server if it is NULL, has nothing to show. */
static void
show_no_match(struct status_list *l, const char *pattern)
{
	const struct options *o = l->o;
	const char *none = o->check	   ? "no scheduled job matches"
			   : is_of_jobs(o) ? "no job matches"
					   : "no lock in use matches";

	l->stale = status_list_checks(o);
	if (o->json || o->names_only || o->prometheus) {
		if (l->stale)
			message_error(pattern, "%s", none);
		return;
	}
	show_stale(l);
	if (pattern != NULL)
		PRINT(&l->out, AS_TEXT(pattern), ": ");
	text_format(&l->out, "%s\n", none);
	l->shown++;
}

/* Whether a walk lists LOCK if its name matches. */
static bool
is_listed(const struct options *o, const struct snapshot *lock)
{
	if (o->check)
		return lock->schedule.known || status_job_is_damaged(lock);
	if (is_of_jobs(o) && status_job_is_known(lock))
		return true;
	if (o->max_age_ms > 0 || snapshot_state(lock) == SNAPSHOT_FREE)
		return false;
	return !lock->foreign || !(o->names_only || is_of_jobs(o));
}

/* All are wanted if there are neither names nor patterns. */
static bool
is_wanted(struct status_list *l, const char *name, size_t len, bool shown)
{
	bool wanted = l->o->match == NULL ? l->o->name_count == 0
					  : cmd_matches(l->o->match, name, len);

	for (size_t i = 0; i < l->glob_count; i++) {
		if (!cmd_matches(l->globs[i].text, name, len))
			continue;
		l->globs[i].matched |= shown;
		wanted = true;
	}
	return wanted;
}

static void
skipped(void *arg, const char *name, size_t len, enum operator_skip why)
{
	struct status_list *l = arg;

	l->skipped[why] += is_wanted(l, name, len, false);
}

/* operator_list() calls it for each lock. */
static bool
found(void *arg, const struct snapshot *lock)
{
	struct status_list *l = arg;

	if (!is_listed(l->o, lock) ||
	    !is_wanted(l, lock->name, lock->name_len, true))
		return true;
	l->matched += cmd_matches(l->o->match, lock->name, lock->name_len);
	if (!seen_has(l->named, lock->name, lock->name_len))
		show(l, lock, false);
	return l->status == -1;
}

/* ------------------------------------------------------------------ */
/* All of them. */

/* Whether a name that may be a pattern is that of LOCK. */
static bool
is_literal(const struct options *o, const struct snapshot *lock)
{
	if (!cmd_is_glob(lock->name) || status_job_is_known(lock))
		return true;
	return !is_of_jobs(o) &&
	       (snapshot_state(lock) != SNAPSHOT_FREE || lock->last.known);
}

static enum result
list_name(struct status_list *l, const char *name, bool may_be_glob,
    struct failure *f)
{
	enum result result;
	struct snapshot lock;
	bool literal;

	result = operator_inspect(l->server, name, WAITERS_MAX, &lock, f);
	if (result != RESULT_OK)
		return result;
	literal = !may_be_glob || is_literal(l->o, &lock);
	/* A lock that is called "a*" must not hide jobs from a check. */
	if (!literal || (is_of_jobs(l->o) && cmd_is_surely_glob(name)))
		l->globs[l->glob_count++] =
		    (struct status_glob){ .text = name, .matched = literal };
	if (literal && is_of_jobs(l->o))
		seen_add(l->named, name, lock.name_len);
	if (literal)
		show(l, &lock, true);
	snapshot_free(&lock);
	return result;
}

static bool
is_repeated(const struct options *o, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (strcmp(o->names[i], o->names[n]) == 0)
			return true;
	}
	return false;
}

/* Names in detail, then the table of those that match. */
static enum result
list_names(struct status_list *l, struct operator_walk *walk, struct failure *f)
{
	const struct options *o = l->o;
	enum result result = RESULT_OK;

	for (size_t i = 0; i < o->name_count; i++) {
		if (is_of_jobs(o) && is_repeated(o, i))
			continue;
		result = list_name(l, o->names[i], true, f);
		if (result != RESULT_OK || l->status != -1)
			return result;
	}
	/* A server finds only what one pattern says. */
	if (l->glob_count == 1 && o->match == NULL)
		walk->match = l->globs[0].text;
	if (l->glob_count > 0 || o->match != NULL)
		result = operator_list(l->server, walk, f);
	if (result == RESULT_OK)
		write_block(l);
	for (size_t i = 0; i < l->glob_count && result == RESULT_OK; i++) {
		const struct status_glob *glob = &l->globs[i];

		if (!glob->matched && cmd_is_surely_glob(glob->text))
			show_no_match(l, glob->text);
		else if (!glob->matched)
			result = list_name(l, glob->text, false, f);
	}
	return result;
}

/* What follows the last lock of a list that is complete. */
static void
finish(struct status_list *l)
{
	const struct options *o = l->o;

	if (status_list_checks(o) && l->matched == 0 &&
	    (o->match != NULL || o->name_count == 0))
		show_no_match(l, o->match);
	show_stale(l);
	while (o->prometheus && l->status == -1 &&
	    metrics_next(&l->metrics, &l->out)) {
		if (l->out.len >= FLUSH)
			print(l);
	}
	if (o->json)
		print_json_last(&l->out, l->shown);
	/* For people only: programs count lines. */
	else if (l->shown == 0 && !o->names_only && !o->prometheus &&
		 !status_list_checks(o) && isatty(STDOUT_FILENO))
		text_put(&l->out, o->all ? "no jobs\n" : "no locks\n");
}

enum result
status_list_print(struct status_list *l, struct failure *f)
{
	bool jobs = is_of_jobs(l->o);
	struct operator_walk walk = {
		.waiters = l->o->json && !jobs ? WAITERS_MAX : 0,
		.exact = jobs,
		.match = l->o->match,
		.found = found,
		.skipped = skipped,
		.arg = l };
	enum result result = RESULT_OK;

	text_empty(&l->out);
	l->server->summaries = jobs;
	l->metrics.for_terminal = isatty(STDOUT_FILENO);
	l->named = seen_new(true);
	l->table = jobs ? status_job_table : status_lock_table;
	l->table.width = l->width;
	l->table.colour = print_colour(l->o);
	l->table.header = true;
	l->globs = calloc(l->o->name_count + 1, sizeof(*l->globs));
	l->out.failed = l->globs == NULL || l->named == NULL;
	l->glob_count = l->matched = l->shown = l->left_out = 0;
	memset(l->skipped, 0, sizeof(l->skipped));
	l->status = -1;
	if (!l->out.failed) { /* else print() says so */
		result = l->o->name_count > 0
			     ? list_names(l, &walk, f)
			     : operator_list(l->server, &walk, f);
		write_block(l);
	}
	/* After a failure the array stays open: it must not look complete. */
	if (result == RESULT_OK)
		finish(l);
	else
		show_stale(l);
	print(l);
	metrics_free(&l->metrics);
	seen_free(l->named);
	free(l->globs);
	return result;
}
