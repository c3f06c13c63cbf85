/* SPDX-License-Identifier: MIT */
/*
 * The hooks that give the fake backend a roster of two hosts: the caller, and
 * one that is called "other".  Fill "server", and call two_hosts_begin().
 */
#ifndef TEST_TWO_HOSTS_H
#define TEST_TWO_HOSTS_H

#include "base/error/failure.h"
#include "base/error/status.h"
#include "cmocka/backend.h"
#include "crontab/server/publish.h"

#include "shop.h"
#include "simulation.h"

/* What happens at one request. */
enum event {
	ANSWER = 0,
	DOWN = 1 << 0,
	DENY = 1 << 1,
	STALE = 1 << 2,
	INTERRUPT = 1 << 3, /* the request ends with the signal */
	TERM = 1 << 4,
	DISPATCH = 1 << 5, /* the other host has started its jobs */
	REVISE = 1 << 6,
	FORGET = 1 << 7, /* the reply has no revision */
	SLOW = 1 << 8,	 /* it takes "slow_ms" */
	STEP = 1 << 9,	 /* the wall clock moves by as much */
};

static struct server {
	enum { SELF, OTHER, NOBODY } active;
	bool edited, lines_moved, other_zone, refuses_lists;
	int64_t failures, piled_up, slow_ms, paused_until;
	int64_t claimed, updated;
	int64_t late_ms; /* how long ago an exported job was due */
	struct roster_progress progress;
	const char *names, *catalog, *unlisted, *of_standbys, *draining;
	const char *guesses;   /* the answers, a line for each */
	const char *inherited; /* the result of an import */
	/* By default, a job is unclaimed, and in use if it is called "busy". */
	enum roster_state states[ROSTER_RUNNING + 1];
	enum event events[8], later; /* by the number of the request */
	/* Its own: */
	enum event event; /* of the latest request */
	char hashes[64];  /* the latest findings or guesses */
	int64_t revisions, logged_ms, arrived_ms;
} server;

static inline void
note_connection(const struct session_settings *settings)
{
	assert_string_equal(settings->name, "shop/*");
	assert_true(settings->globs);
	assert_ptr_equal(settings->with, call.defaults.lock.with);
	assert_int_equal(settings->with_count, call.defaults.lock.with_count);
	backend_log("connect");
}

/* Log the time if it has changed, and let the next event happen. */
static inline enum result
take_event(struct operator*, const char *, struct failure *f)
{
	size_t index = (size_t)backend.requests - 1;
	enum event event =
	    index < COUNT(server.events) ? server.events[index] : ANSWER;
	char time[24];

	if (event == ANSWER)
		event = server.later;
	server.event = event;
	snprintf(time, sizeof(time), "@%" PRId64, elapsed_ms());
	if (elapsed_ms() != server.logged_ms)
		backend_log(time);
	server.logged_ms = elapsed_ms();
	server.arrived_ms = clock_booted_ms + clock_now / DEADLINE_MS;
	if ((event & (TERM | INTERRUPT)) != 0)
		receive_signal(SIGTERM);
	if ((event & DISPATCH) != 0) {
		server.active = OTHER;
		server.claimed = PASS_MINUTE;
		server.progress.dispatched = true;
	}
	server.revisions += (event & REVISE) != 0;
	clock_now += (event & SLOW) != 0 ? server.slow_ms * DEADLINE_MS : 0;
	clock_booted_ms += (event & STEP) != 0 ? server.slow_ms : 0;
	if ((event & DOWN) != 0)
		return failure_as(RESULT_FAILED, f, STATUS_UNAVAILABLE, "down");
	if ((event & DENY) != 0)
		return failure_as(RESULT_REFUSED, f, STATUS_REFUSED, "denied");
	if ((event & INTERRUPT) != 0)
		return failure_as(
		    RESULT_INTERRUPTED, f, STATUS_OS, "interrupted");
	return RESULT_OK;
}

static inline void
fill_hosts(struct roster *r, const struct roster_host *self)
{
	struct roster_host *hosts = calloc(2, sizeof(*hosts));

	assert_non_null(hosts);
	hosts[0] = hosts[1] = *self;
	hosts[0].failures = server.failures;
	strcpy(hosts[1].id, "0 other");
	hosts[1].content++;
	if (server.other_zone) {
		memcpy(strchr(hosts[1].version, '.'), ".1", sizeof(".1"));
		strcpy(hosts[1].zone, "CET");
	}
	hosts[0].up = hosts[1].up = true;
	r->active[0] = '\0';
	if (server.active != NOBODY) {
		hosts[server.active].active = true;
		memcpy(r->active, hosts[server.active].id, ROSTER_ID);
	}
	free(r->hosts);
	r->hosts = hosts;
	r->host_count = 2;
}

static inline void
fill_lines(struct strings *l, const char *text)
{
	strings_of_lines(l, span_of(text != NULL ? text : ""));
}

static inline void
fill_lists(struct roster *r, enum roster_operation operation)
{
	if (operation == ROSTER_READ_NAMES)
		fill_lines(&r->names, server.names);
	if (operation == ROSTER_GUESSES)
		fill_lines(&r->names, server.guesses);
	if (operation != ROSTER_LIST)
		return;
	text_empty(&r->catalog);
	text_put(&r->catalog, server.catalog != NULL ? server.catalog : "");
	fill_lines(&r->unlisted, server.unlisted);
	fill_lines(&r->of_standbys, server.of_standbys);
	fill_lines(&r->draining, server.draining);
	r->stale |= server.refuses_lists;
}

static inline void
fill_roster(const struct roster_request *q, struct roster *r)
{
	struct text sources = {};

	assert_int_equal(q->minute, PASS_MINUTE);
	if (q->operation == ROSTER_VISIT)
		assert_int_equal(q->self->clock, server.arrived_ms);
	if (q->operation == ROSTER_FINDINGS || q->operation == ROSTER_GUESSES)
		snprintf(server.hashes, sizeof(server.hashes), "%s", q->text);
	r->stale = (server.event & STALE) != 0;
	if (q->operation == ROSTER_TAKE && !r->stale)
		server.active = SELF;
	fill_hosts(r, q->self);
	fill_lists(r, q->operation);
	r->now = clock_booted_ms + clock_now / DEADLINE_MS;
	r->revision = (server.event & FORGET) != 0 ? 0 : 1 + server.revisions;
	r->minute = server.active == SELF ? PASS_MINUTE : server.claimed;
	r->updated = server.updated;
	r->progress = server.progress;
	r->in_sync = !server.edited;
	r->sources_hash = publish_format(&sources, &call, q->self, &file) +
			  server.lines_moved;
	text_free(&sources);
	r->pause.current = server.paused_until > r->now;
	r->pause.until = server.paused_until;
}

static inline void
fill_job(const struct roster_jobs *jobs, struct roster_job *job)
{
	assert_string_equal(jobs->roster->name, "shop");
	assert_int_equal(jobs->minute, PASS_MINUTE);
	assert_null(strchr(jobs->host, ' '));
	job->state =
	    job->action <= ROSTER_REPLACE ? ROSTER_UNCLAIMED : ROSTER_DONE;
	if (job->action >= ROSTER_IN_USE && strncmp(job->name, "busy", 4) == 0)
		job->state = ROSTER_OPEN;
	if (server.states[job->action] != ROSTER_UNKNOWN)
		job->state = server.states[job->action];
	job->piled_up = server.piled_up;
	if (job->action == ROSTER_DESCRIBE &&
	    strncmp(job->name, "idle", 4) != 0)
		text_put(&job->carried, "* * * * *");
	if (job->action == ROSTER_EXPORT ||
	    job->action == ROSTER_EXPORT_SHARED) {
		assert_int_equal(job->due_ms, PASS_MINUTE - server.late_ms);
		text_put(&job->carried, "exported");
	}
	if (job->action == ROSTER_IMPORT) {
		assert_string_equal(text_string(&job->carried), "exported");
		text_empty(&job->carried);
		text_put(&job->carried,
		    server.inherited != NULL ? server.inherited : "0 0");
	}
}

static inline void
two_hosts_begin(void)
{
	backend_reset();
	backend = (struct backend){ .only_crontab = "shop",
		.on_open = note_connection,
		.on_request = take_event,
		.fill_roster = fill_roster,
		.fill_job = fill_job };
}

#endif
