/* SPDX-License-Identifier: MIT */
#include "cmd/status.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/table.h"
#include "cmd/cmd.h"
#include "cmd/print.h"
#include "lock/operator.h"

/* Rows that are sorted and laid out together: memory stays constant. */
#define BLOCK 500
#define FLUSH ((size_t)32 * 1024)
#define WAITERS_MAX 500 /* the script tells of no more */

/* ------------------------------------------------------------------ */
/* One lock at a time. */

static void
print(struct status_list *l)
{
	if (l->rows_max == 0 && l->status == -1)
		print_out(&l->out, &l->status);
}

/* The rows that are in the table now. */
static void
write_block(struct status_list *l)
{
	struct table_style style = { .width = l->width,
		.colour = print_colour(l->o),
		.header = !l->has_header,
		.most = table_rows(l->table) };

	if (style.most == 0)
		return;
	table_sort(l->table);
	if (l->rows_max > 0 && style.most > l->rows_max) {
		l->left_out += style.most - l->rows_max;
		style.most = l->rows_max;
	}
	/* Behind those that were shown in detail. */
	if (!l->has_header && l->shown > 0)
		text_put(&l->out, "\n");
	table_write(l->table, &style, &l->out);
	l->has_header = true;
	l->shown += style.most;
	table_empty(l->table);
}

static void
show_row(struct status_list *l, const struct snapshot *lock)
{
	if (table_rows(l->table) >= BLOCK) {
		if (l->rows_max > 0) {
			l->left_out++;
			return;
		}
		write_block(l);
		print(l);
	}
	if (status_lock_row(l->table, lock) == -1)
		l->out.failed = true;
}

static void
show_text(struct status_list *l, const struct snapshot *lock)
{
	if (l->o->json) {
		struct json j = print_json_object(&l->out, l->shown);

		status_lock_json(&j, lock);
		json_close(&j, '{');
	} else if (l->o->names_only) {
		/* A program gets a name as it is; a terminal might obey it. */
		if (isatty(STDOUT_FILENO))
			text_escape(&l->out, lock->name, lock->name_len);
		else
			text_add(&l->out, lock->name, lock->name_len);
		text_put(&l->out, "\n");
	} else {
		if (l->shown > 0)
			text_put(&l->out, "\n");
		status_lock_details(&l->out, lock, print_colour(l->o));
	}
	l->shown++;
	if (l->out.len >= FLUSH)
		print(l);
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

	if (snapshot_state(lock) == SNAPSHOT_FREE ||
	    (l->o->names_only && lock->foreign) ||
	    !is_wanted(l, lock->name, lock->name_len, true))
		return true;
	if (l->o->json || l->o->names_only)
		show_text(l, lock);
	else
		show_row(l, lock);
	return l->status == -1;
}

/* ------------------------------------------------------------------ */
/* All of them. */

static enum result
list_name(struct status_list *l, const char *name, bool may_be_glob,
    struct failure *f)
{
	enum result result;
	struct snapshot lock;

	result = operator_inspect(l->server, name, WAITERS_MAX, &lock, f);
	if (result != RESULT_OK)
		return result;
	/* Only if no lock is called "a*" this is a pattern. */
	if (may_be_glob && !lock.exists && lock.waiting == 0 &&
	    lock.bad_key.len == 0 && cmd_is_glob(name))
		l->globs[l->glob_count++] =
		    (struct status_glob){ .text = name };
	else
		show_text(l, &lock);
	snapshot_free(&lock);
	return result;
}

/* Names in detail, then the table of those that match. */
static enum result
list_names(struct status_list *l, struct operator_walk *walk, struct failure *f)
{
	const struct options *o = l->o;
	enum result result = RESULT_OK;

	for (size_t i = 0; i < o->name_count; i++) {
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
		if (!l->globs[i].matched)
			result = list_name(l, l->globs[i].text, false, f);
	}
	return result;
}

enum result
status_list_print(struct status_list *l, struct failure *f)
{
	struct operator_walk walk = { .waiters = l->o->json ? WAITERS_MAX : 0,
		.match = l->o->match,
		.found = found,
		.skipped = skipped,
		.arg = l };
	enum result result = RESULT_OK;

	text_empty(&l->out);
	l->table = status_lock_table();
	l->globs = calloc(l->o->name_count + 1, sizeof(*l->globs));
	l->out.failed = l->table == NULL || l->globs == NULL;
	l->glob_count = l->shown = l->left_out = 0;
	memset(l->skipped, 0, sizeof(l->skipped));
	l->has_header = false;
	l->status = -1;
	if (!l->out.failed) { /* else print() says so */
		result = l->o->name_count > 0
			     ? list_names(l, &walk, f)
			     : operator_list(l->server, &walk, f);
		write_block(l);
	}
	/* After a failure the array stays open: it must not look complete. */
	if (l->o->json && result == RESULT_OK)
		print_json_last(&l->out, l->shown);
	/* For people only: programs count lines. */
	else if (l->shown == 0 && !l->o->names_only && result == RESULT_OK &&
		 isatty(STDOUT_FILENO))
		text_put(&l->out, "no locks\n");
	print(l);
	table_free(l->table);
	free(l->globs);
	return result;
}
