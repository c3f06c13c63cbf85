/* SPDX-License-Identifier: MIT */
#include "cmd/status/status.h"

#include <stdlib.h>
#include <string.h>

#include "base/seen.h"
#include "cmd/cmd.h"
#include "cmd/query.h"
#include "cmd/status/listing.h"
#include "cmd/status/scope.h"
#include "cmd/status/view.h"
#include "lock/operator.h"

#define WAITERS_MAX 500 /* the script tells of no more */

/* A name that no lock has, and that is a pattern. */
struct status_glob {
	const char *text;
	bool matched;
};

struct status_list {
	const struct query *query;
	struct operator* server;
	struct listing *out;
	bool of_jobs;		   /* see scope.h */
	struct status_glob *globs; /* room for all names */
	size_t glob_count;
	struct seen *named; /* jobs that were listed by their exact names */
	size_t matched;	    /* locks that the walk selected */
	size_t *skipped;
};

/* All are wanted if there are neither names nor patterns. */
static bool
is_wanted(struct status_list *l, const char *name, size_t len, bool shown)
{
	bool wanted = l->query->match == NULL
			  ? l->query->name_count == 0
			  : cmd_matches(l->query->match, name, len);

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
	struct view v = view_of(lock);

	if (!listing_finds(l->out, &v) ||
	    !is_wanted(l, lock->name, lock->name_len, true))
		return true;
	l->matched += cmd_matches(l->query->match, lock->name, lock->name_len);
	if (!seen_has(l->named, lock->name, lock->name_len))
		listing_add(l->out, &v, false);
	return l->out->status == -1;
}

/* List what the patterns find.  The server may leave out all but MATCH. */
static enum result
list_matches(struct status_list *l, const char *match, struct failure *f)
{
	struct operator_walk walk = {
		.waiters = listing_needs_waiters(l->out) ? WAITERS_MAX : 0,
		.exact = l->of_jobs,
		.match = match,
		.found = found,
		.skipped = l->skipped != NULL ? skipped : NULL,
		.arg = l
	};

	l->server->summaries = l->of_jobs;
	return operator_list(l->server, &walk, f);
}

/* Whether a name that may be a pattern is that of V. */
static bool
is_literal(const struct status_list *l, const struct view *v)
{
	const struct snapshot *lock = v->lock;

	if (!cmd_is_glob(lock->name) || v->is_job)
		return true;
	return !l->of_jobs &&
	       (snapshot_state(lock) != SNAPSHOT_FREE || lock->last.known);
}

static enum result
list_name(struct status_list *l, const char *name, bool may_be_glob,
    struct failure *f)
{
	enum result result;
	struct snapshot lock;
	struct view v;
	bool literal;

	l->server->summaries = true;
	result = operator_inspect(l->server, name, WAITERS_MAX, &lock, f);
	if (result != RESULT_OK)
		return result;
	v = view_of(&lock);
	literal = !may_be_glob || is_literal(l, &v);
	/* A lock that is called "a*" must not hide jobs from a check. */
	if (!literal || (l->of_jobs && cmd_is_surely_glob(name)))
		l->globs[l->glob_count++] =
		    (struct status_glob){ .text = name, .matched = literal };
	if (literal && l->of_jobs)
		seen_add(l->named, name, lock.name_len);
	if (literal)
		listing_add(l->out, &v, true);
	snapshot_free(&lock);
	return result;
}

static bool
is_repeated(const struct query *q, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (strcmp(q->names[i], q->names[n]) == 0)
			return true;
	}
	return false;
}

/* Names in detail, then the table of those that match. */
static enum result
list_names(struct status_list *l, struct failure *f)
{
	const struct query *q = l->query;
	enum result result = RESULT_OK;

	for (size_t i = 0; i < q->name_count; i++) {
		if (l->of_jobs && is_repeated(q, i))
			continue;
		result = list_name(l, q->names[i], true, f);
		if (result != RESULT_OK || l->out->status != -1)
			return result;
	}
	/* A server finds only what one pattern says. */
	if (l->glob_count == 1 && q->match == NULL)
		result = list_matches(l, l->globs[0].text, f);
	else if (l->glob_count > 0 || q->match != NULL)
		result = list_matches(l, q->match, f);
	listing_write_rows(l->out);
	for (size_t i = 0; i < l->glob_count && result == RESULT_OK; i++) {
		const struct status_glob *glob = &l->globs[i];

		if (!glob->matched && cmd_is_surely_glob(glob->text))
			listing_no_match(l->out, glob->text);
		else if (!glob->matched)
			result = list_name(l, glob->text, false, f);
	}
	return result;
}

enum result
status_list_print(struct operator* server, struct listing *out,
    size_t skips[OPERATOR_SKIPS], struct failure *f)
{
	const struct query *q = out->query;
	const struct scope *scope = scope_of(out->mode);
	struct status_list l = { .query = q,
		.server = server,
		.out = out,
		.of_jobs = scope->of_jobs,
		.globs = calloc(q->name_count + 1, sizeof(*l.globs)),
		.named = seen_new(true),
		.skipped = skips };
	enum result result = RESULT_OK;

	listing_begin(out);
	if (l.globs == NULL || l.named == NULL)
		out->out.failed = true; /* listing_end() says so */
	else if (q->name_count > 0)
		result = list_names(&l, f);
	else
		result = list_matches(&l, q->match, f);
	if (result == RESULT_OK && scope_is_check(scope) && l.matched == 0 &&
	    (q->match != NULL || q->name_count == 0))
		listing_no_match(out, q->match);
	listing_end(out, result == RESULT_OK);
	seen_free(l.named);
	free(l.globs);
	return result;
}
