/* SPDX-License-Identifier: MIT */
/* A part of backend.h: the requests about locks and their runs. */
#include "cmocka/backend.h"

#ifndef TESTS_BACKEND_LOCKS_H
#define TESTS_BACKEND_LOCKS_H

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* A snapshot has only what was asked for. */
static inline void
backend_describe(const struct operator* a, const struct snapshot *model,
    int waiters, struct snapshot *lock)
{
	struct snapshot empty;

	snapshot_begin(&empty, "");
	snapshots_build(lock, model, (size_t)waiters);
	if (a->no_runs)
		lock->summary.attempt = empty.summary.attempt;
	if (!a->summaries) {
		lock->summary = empty.summary;
		lock->schedule = empty.schedule;
	}
}

static inline enum result
backend_inspect(struct operator* a, const char *name, int waiters,
    struct snapshot *lock, struct failure *f)
{
	enum result result = backend_receive(a, f, "inspect %s%s%s%s", name,
	    IF(a->no_runs, " no-runs"), OPTIONAL(" token=", a->token));

	if (result == RESULT_OK && *backend_find(name) != nullptr)
		backend_describe(a, *backend_find(name), waiters, lock);
	else if (result == RESULT_OK)
		snapshot_begin(lock, name);
	return result;
}

static inline void
backend_runs(const struct operator* a, const struct backend_history *h,
    struct snapshot_runs *runs)
{
	size_t listed = 0;

	while (h->runs != nullptr && h->runs[listed].known)
		listed++;
	*runs = (struct snapshot_runs){ .now_ms = NOW,
		.count = listed + (size_t)h->copies,
		.cut = h->cut > 0 ? h->cut : -1,
		.failures_cut = h->failures_cut > 0 ? h->failures_cut : -1 };
	if (h->damaged) {
		runs->bad_key = (struct span)TEXT("k");
		runs->bad_type = (struct span)TEXT("hash");
	}
	runs->runs = calloc(runs->count + 1, sizeof(*runs->runs));
	for (size_t i = 0; runs->runs != nullptr && i < runs->count; i++) {
		runs->runs[i] = i < listed ? h->runs[i] : runs->runs[i - 1];
		runs->runs[i].ended -= i >= listed;
		snapshots_run(&runs->runs[i]);
		runs->runs[i].has_output =
		    a->outputs && runs->runs[i].output.len > 0;
	}
}

static inline enum result
backend_history(struct operator* a, const char *name,
    struct snapshot_runs *runs, struct failure *f)
{
	const struct backend_history *h = backend.histories;
	enum result result = backend_receive(a, f, "history %s", name);

	while (h->name != nullptr && strcmp(h->name, name) != 0)
		h++;
	if (result == RESULT_OK)
		backend_runs(a, h, runs);
	return result;
}

static inline enum result
backend_take(
    const struct snapshot *lock, struct operator_removal *r, struct failure *f)
{
	r->count = r->retire && (lock->summary.known || lock->schedule.known);
	r->home = deadline_min(r->waiters, lock->waiting - backend.cancelled);
	backend.cancelled += r->home;
	for (size_t i = 0; !r->retire && i < lock->holder_count; i++) {
		const struct snapshot_holder *h = &lock->holders[i];

		if (strcmp(h->id.at, r->id) != 0)
			continue;
		if (h->foreign)
			return failure_as(RESULT_BUSY, f, 75, "it is foreign");
		r->count = 1;
		r->now |= h->kind == SNAPSHOT_PROGRAM;
		r->lease_ms = h->endless ? -1 : h->lease_ms;
	}
	return RESULT_OK;
}

static inline enum result
backend_remove(
    struct operator* a, struct operator_removal *r, struct failure *f)
{
	struct snapshot lock;
	enum result result = backend_receive(a, f, "%s %s%s%s%s%s%s%s%s%s%s",
	    r->retire	     ? "retire"
	    : r->release     ? "release"
	    : r->waiters > 0 ? "cancel"
			     : "reset",
	    r->name, OPTIONAL(" id=", r->id), OPTIONAL(" token=", r->token),
	    IF(r->now, " now"), IF(r->dry, " dry"),
	    IF(r->by != nullptr && strchr(r->by, '@') != nullptr, " signed"),
	    OPTIONAL(" why=", r->why));

	if (result != RESULT_OK || *backend_find(r->name) == nullptr)
		return result;
	snapshots_build(&lock, *backend_find(r->name), 0);
	result = backend_take(&lock, r, f);
	snapshot_free(&lock);
	return result;
}

/* It succeeds if the lock has any holder. */
static inline enum result
backend_extend(
    struct operator* a, struct operator_extension *e, struct failure *f)
{
	enum result result = backend_receive(a, f,
	    "extend %s id=%s token=%s #%" PRId64 " %" PRId64 "%s", e->name,
	    e->id, e->token, e->fence, e->lease_ms, IF(e->once, " once"));
	const struct snapshot *lock = *backend_find(e->name);

	e->ours = lock != nullptr && lock->holders != nullptr;
	return result;
}

static inline enum result
backend_pause(struct operator* a, struct operator_pause *p, struct failure *f)
{
	struct snapshot lock;
	enum result result = backend_receive(a, f, "pause %s %" PRId64 "%s%s%s",
	    p->name, p->ms, IF(strchr(p->by, '@') != nullptr, " signed"),
	    OPTIONAL(" why=", p->why));

	if (*backend_find(p->name) == nullptr)
		return result;
	snapshots_build(&lock, *backend_find(p->name), 0);
	p->scheduled = lock.schedule.known;
	p->was_paused = lock.schedule.pause.current;
	snapshot_free(&lock);
	return result;
}

/* Returns whether the walk goes on. */
static inline bool
backend_report(const struct operator* a, struct operator_walk *walk,
    const struct snapshot *model, int copies)
{
	bool goes_on = true;

	for (int i = 0; goes_on && (i == 0 || i < copies); i++) {
		struct snapshot lock;
		char name[64];

		backend_describe(a, model, walk->waiters, &lock);
		if (copies > 0) {
			lock.name = name;
			lock.name_len = (size_t)snprintf(name, sizeof(name),
			    "%s%04d", model->name, copies - i);
		}
		goes_on = walk->found(walk->arg, &lock);
		snapshot_free(&lock);
	}
	return goes_on;
}

/* The whole walk is one page. */
static inline enum result
backend_list(struct operator* a, struct operator_walk *walk, struct failure *f)
{
	const struct backend *c = &backend;
	enum result result = backend_receive(a, f, "list%s%s%s",
	    IF(walk->exact, " exact"), OPTIONAL(" match=", walk->match));
	bool goes_on = result == RESULT_OK;

	walk->done = true;
	for (size_t i = c->unlisted; goes_on && walk->found && c->locks[i]; i++)
		goes_on = backend_report(
		    a, walk, c->locks[i], i == 0 ? c->copies : 0);
	for (size_t i = 0; goes_on && walk->runs && c->histories[i].name; i++) {
		struct snapshot_runs runs;

		backend_runs(a, &c->histories[i], &runs);
		goes_on = walk->runs(walk->arg, c->histories[i].name, &runs);
	}
	for (size_t i = 0; walk->skipped && i < 3 && c->skipped[i]; i++)
		walk->skipped(walk->arg, c->skipped[i], strlen(c->skipped[i]),
		    OPERATOR_SKIP_DATA);
	return result;
}

#endif
