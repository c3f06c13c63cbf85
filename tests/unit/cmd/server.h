/* SPDX-License-Identifier: MIT */
/*
 * Backends that answer from a struct call, in place of the program's.  They log
 * each request as a line, and open no connection.
 */
#ifndef SERVER_H
#define SERVER_H

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "call.h"
#include "lock/backend.h"
#include "lock/operator.h"

#define SERVER_REQUESTS_MAX 5000 /* more are an endless loop */

static struct {
	struct call call;
	int log, keyboard; /* descriptors */
	int requests, matches[3];
	int64_t cancelled; /* waiters */
} server;

static inline const struct snapshot **
server_find(const char *name)
{
	const struct snapshot **lock = server.call.locks;

	while (*lock != NULL && strcmp((*lock)->name, name) != 0)
		lock++;
	return lock;
}

/* A timer sends it, because netflock ignores the signals that it has raised. */
static inline void
server_signal(int number)
{
	struct sigevent event = { .sigev_notify = SIGEV_SIGNAL,
		.sigev_signo = number };
	const struct itimerspec at_once = { .it_value.tv_nsec = 1 };
	timer_t timer;

	if (timer_create(CLOCK_MONOTONIC, &event, &timer) == -1 ||
	    timer_settime(timer, 0, &at_once, NULL) == -1)
		abort();
}

static inline enum result
server_act(struct operator* a, const struct call_event *e, struct failure *f)
{
	if (e->lock != NULL)
		*server_find(e->lock->name) = e->lock;
	if (e->keys != NULL)
		dprintf(server.keyboard, "%s", e->keys);
	if (e->signal != 0)
		server_signal(e->signal);
	if (e->takes_a_second)
		(void)operator_sleep(a, NULL, deadline_after_ms(SECOND + 1));
	if (e->hangs && !operator_sleep(a, NULL, DEADLINE_NEVER))
		return RESULT_INTERRUPTED;
	return e->fails != 0 ? lock_fail(f, e->fails, "no luck") : RESULT_OK;
}

__attribute__((format(printf, 3, 4))) static inline enum result
server_receive(struct operator* a, struct failure *f, const char *format, ...)
{
	enum result result = RESULT_OK;
	char line[1024];
	va_list arguments;

	if (++server.requests > SERVER_REQUESTS_MAX)
		abort();
	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	dprintf(server.log, "%s\n", line);
	for (int i = 0; i < 3; i++) {
		const struct call_event *e = &server.call.events[i];

		if (e->on == NULL || strncmp(line, e->on, strlen(e->on)) != 0)
			continue;
		server.matches[i]++;
		if (result == RESULT_OK &&
		    (e->nth == 0 || e->nth == server.matches[i]))
			result = server_act(a, e, f);
	}
	return result;
}

/* A snapshot has only what was asked for. */
static inline void
server_describe(const struct operator* a, const struct snapshot *model,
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

#define IF(condition, text) ((condition) ? (text) : "")
#define OPTIONAL(label, text) \
	IF((text) != NULL, label), IF((text) != NULL, text)

static inline enum result
server_inspect(struct operator* a, const char *name, int waiters,
    struct snapshot *lock, struct failure *f)
{
	enum result result = server_receive(a, f, "inspect %s%s%s%s", name,
	    IF(a->no_runs, " no-runs"), OPTIONAL(" token=", a->token));

	if (result == RESULT_OK && *server_find(name) != NULL)
		server_describe(a, *server_find(name), waiters, lock);
	else if (result == RESULT_OK)
		snapshot_begin(lock, name);
	return result;
}

static inline void
server_runs(const struct operator* a, const struct call_history *h,
    struct snapshot_runs *runs)
{
	size_t listed = 0;

	while (h->runs != NULL && h->runs[listed].known)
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
	for (size_t i = 0; runs->runs != NULL && i < runs->count; i++) {
		runs->runs[i] = i < listed ? h->runs[i] : runs->runs[i - 1];
		runs->runs[i].ended -= i >= listed;
		snapshots_run(&runs->runs[i]);
		runs->runs[i].has_output =
		    a->outputs && runs->runs[i].output.len > 0;
	}
}

static inline enum result
server_history(struct operator* a, const char *name, struct snapshot_runs *runs,
    struct failure *f)
{
	const struct call_history *h = server.call.histories;
	enum result result = server_receive(a, f, "history %s", name);

	while (h->name != NULL && strcmp(h->name, name) != 0)
		h++;
	if (result == RESULT_OK)
		server_runs(a, h, runs);
	return result;
}

static inline enum result
server_remove(
    const struct snapshot *lock, struct operator_removal *r, struct failure *f)
{
	r->count = r->retire && (lock->summary.known || lock->schedule.known);
	r->home = deadline_min(r->waiters, lock->waiting - server.cancelled);
	server.cancelled += r->home;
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
server_reset(struct operator* a, struct operator_removal *r, struct failure *f)
{
	struct snapshot lock;
	enum result result = server_receive(a, f, "%s %s%s%s%s%s%s%s%s%s%s",
	    r->retire	     ? "retire"
	    : r->waiters > 0 ? "cancel"
			     : "reset",
	    r->name, OPTIONAL(" id=", r->id), OPTIONAL(" token=", r->token),
	    IF(r->now, " now"), IF(r->dry, " dry"),
	    IF(r->by != NULL && strchr(r->by, '@') != NULL, " signed"),
	    OPTIONAL(" why=", r->why));

	if (result != RESULT_OK || *server_find(r->name) == NULL)
		return result;
	snapshots_build(&lock, *server_find(r->name), 0);
	result = server_remove(&lock, r, f);
	snapshot_free(&lock);
	return result;
}

static inline enum result
server_pause(struct operator* a, struct operator_pause *p, struct failure *f)
{
	struct snapshot lock;
	enum result result = server_receive(a, f, "pause %s %" PRId64 "%s%s%s",
	    p->name, p->ms, IF(strchr(p->by, '@') != NULL, " signed"),
	    OPTIONAL(" why=", p->why));

	if (*server_find(p->name) == NULL)
		return result;
	snapshots_build(&lock, *server_find(p->name), 0);
	p->scheduled = lock.schedule.known;
	p->was_paused = lock.schedule.pause.current;
	snapshot_free(&lock);
	return result;
}

static inline void
server_copy_lines(struct strings *copy, const struct strings *lines)
{
	struct text all = { 0 };

	for (size_t i = 0; i < lines->count; i++)
		text_format(&all, "%s\n", lines->all[i]);
	strings_of_lines(copy, span_of(text_string(&all)));
	text_free(&all);
}

static inline void
server_copy_roster(struct roster *copy, const struct roster *r, bool has_names)
{
	*copy = (struct roster){ .name = copy->name,
		.now = NOW,
		.hosts = calloc(r->host_count, sizeof(*r->hosts)),
		.differs_since = r->differs_since,
		.pause = {
		    .current = r->pause.current, .until = r->pause.until } };
	for (; copy->hosts != NULL && copy->host_count < r->host_count;
	    copy->host_count++)
		copy->hosts[copy->host_count] = r->hosts[copy->host_count];
	text_put(&copy->pause.by, "ann@web1");
	text_put(&copy->pause.why, "move");
	if (has_names) {
		server_copy_lines(&copy->names, &r->names);
		server_copy_lines(&copy->draining, &r->draining);
		text_put(&copy->sources[0], text_string(&r->sources[0]));
	}
}

static inline enum result
server_roster(struct operator* a, const struct roster_request *q,
    struct roster *roster, struct failure *f)
{
	enum result result =
	    q->operation == ROSTER_PAUSE
		? server_receive(a, f, "pause-crontab %s %" PRId64 " %s",
		      roster->name, q->ms, q->text)
		: server_receive(a, f, "roster %s", roster->name);

	roster->stale = true;
	for (size_t i = 0; i < 2 && result == RESULT_OK; i++) {
		const struct roster *r = server.call.crontabs[i];

		if (r != NULL && strcmp(r->name, roster->name) == 0)
			server_copy_roster(
			    roster, r, q->operation != ROSTER_READ);
	}
	return result;
}

/* Returns whether the walk goes on. */
static inline bool
server_report(const struct operator* a, struct operator_walk *walk,
    const struct snapshot *model, int copies)
{
	bool goes_on = true;

	for (int i = 0; goes_on && (i == 0 || i < copies); i++) {
		struct snapshot lock;
		char name[64];

		server_describe(a, model, walk->waiters, &lock);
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
server_list(struct operator* a, struct operator_walk *walk, struct failure *f)
{
	const struct call *c = &server.call;
	enum result result = server_receive(a, f, "list%s%s%s",
	    IF(walk->exact, " exact"), OPTIONAL(" match=", walk->match));
	bool goes_on = result == RESULT_OK;

	walk->done = true;
	for (size_t i = 0; goes_on && walk->found && c->locks[i]; i++)
		goes_on =
		    server_report(a, walk, c->locks[i], i == 0 ? c->copies : 0);
	for (size_t i = 0; goes_on && walk->runs && c->histories[i].name; i++) {
		struct snapshot_runs runs;

		server_runs(a, &c->histories[i], &runs);
		goes_on = walk->runs(walk->arg, c->histories[i].name, &runs);
	}
	for (size_t i = 0; walk->skipped && i < 3 && c->skipped[i]; i++)
		walk->skipped(walk->arg, c->skipped[i], strlen(c->skipped[i]),
		    OPERATOR_SKIP_DATA);
	return result;
}

static const struct lock_backend server_native = { .name = "native",
	.can = ~(unsigned)LOCK_HAS_ANY_TOKEN,
	.operator= &(const struct lock_operator){ .inspect = server_inspect,
	    .history = server_history,
	    .reset = server_reset,
	    .pause = server_pause,
	    .roster = server_roster,
	    .list = server_list } };

/* It knows neither jobs nor crontabs. */
static const struct lock_backend server_library = { .name = "library",
	.operator= &(const struct lock_operator){ .inspect = server_inspect,
	    .reset = server_reset,
	    .list = server_list } };

#endif
