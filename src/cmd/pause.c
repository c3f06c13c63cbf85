/* SPDX-License-Identifier: MIT */
/* netflock --pause and --resume (rules.md: a pause). */
#include <stdio.h>
#include <string.h>

#include "base/error/failure.h"
#include "base/message.h"
#include "cmd/call/cmd.h"
#include "cmd/call/query.h"
#include "cmd/call/target.h"
#include "cmd/health/health.h"
#include "cmd/health/view.h"
#include "cmd/hints/suggest.h"
#include "cmd/print/print.h"
#include "cmd/selection.h"
#include "lock/advice.h"
#include "lock/roster.h"
#include "options/options.h"

struct pausing {
	const struct connection *connection;
	struct selection jobs;
	size_t selected; /* the jobs after these come from rosters */
	struct operator_pause request;
	struct text out;
	struct suggest unknown;
	int status;	  /* the worst so far */
	bool server_lost; /* further requests would only wait in vain */
};

/* Of a damaged lock, not even the schedule is known. */
static bool
may_be_scheduled(const struct view *v)
{
	return v->lock->schedule.known || v->defect == VIEW_LOCK_DAMAGED;
}

static void
put_paused(struct text *out, const struct view *v)
{
	const struct snapshot *lock = v->lock;

	text_put(out, "paused");
	if (lock->schedule.pause.current) {
		text_put(out, " ");
		health_pause(out, &lock->schedule.pause);
	}
	for (size_t i = 0; i < lock->holder_count; i++) {
		if (lock->holders[i].state != SNAPSHOT_HELD)
			continue;
		text_put(out, "; still running, and not stopped: ");
		print_holder(out, &lock->holders[i]);
	}
}

static void
put_resumed(struct text *out, const struct view *v, bool was_paused)
{
	text_put(out, was_paused ? "resumed" : "was not paused");
	if (v->lock->schedule.next_due < 0)
		return;
	text_put(out, "; next due ");
	health_next_due(out, v);
}

/* Call this after the pause, so that no run can start unseen. */
static int
report_job(struct pausing *p, const struct operator_pause *request)
{
	struct failure f = { .status = STATUS_INTERNAL };
	struct snapshot lock;
	struct view v;

	if (operator_inspect(p->jobs.server, request->name, 0, &lock, &f) !=
	    RESULT_OK)
		return cmd_fail(request->name, &f);
	v = view_of(&lock);
	PRINT(&p->out, AS_NAME(&lock), ": ");
	if (request->ms > 0)
		put_paused(&p->out, &v);
	else
		put_resumed(&p->out, &v, request->was_paused);
	text_put(&p->out, "\n");
	snapshot_free(&lock);
	return STATUS_OK;
}

/* Pause or resume the roster of NAME, if there is one, and select its jobs. */
static int
pause_crontab(struct pausing *p, const char *name)
{
	char by[1024]; /* as much as the pause of a job can store */
	const struct roster_request request = {
		.operation = ROSTER_PAUSE, .ms = p->request.ms, .text = by
	};
	struct failure f = { .status = STATUS_INTERNAL };
	struct roster roster = { .name = name };
	int status;

	snprintf(by, sizeof(by), "%s\n%s", p->request.by,
	    p->request.why != NULL ? p->request.why : "");
	if (operator_roster(p->jobs.server, &request, &roster, &f) == RESULT_OK)
		status = selection_add_crontab(&p->jobs, &roster);
	else
		status = cmd_fail(name, &f);
	roster_free(&roster);
	return status;
}

/* Pause or resume the selected job INDEX, or else the crontab of that name. */
static int
pause_name(struct pausing *p, size_t index)
{
	const char *name = p->jobs.names[index];
	struct operator_pause request = p->request;
	struct failure f = { .status = STATUS_INTERNAL };
	bool answered, is_crontab = false;
	char call[ADVICE_SIZE];

	request.name = name;
	answered = operator_pause(p->jobs.server, &request, &f) == RESULT_OK;
	if (answered && request.scheduled)
		return report_job(p, &request);
	if (index >= p->selected)
		return answered ? STATUS_OK : cmd_fail(name, &f);
	if (!answered)
		is_crontab =
		    target_is_crontab_instead(p->jobs.server, name, &f);
	else if (target_find_crontab(p->jobs.server, name, &is_crontab, &f) !=
		 RESULT_OK)
		return cmd_fail(name, &f);
	if (is_crontab)
		return pause_crontab(p, name);
	if (!answered)
		return cmd_fail(name, &f);
	message_error(name, "no scheduled job matches ('%s' lists the jobs)",
	    advice_command(call, p->connection, "status --all", NULL));
	suggest_note(&p->unknown, name);
	return CMD_NO;
}

static void
record_status(struct pausing *p, int status)
{
	p->server_lost = status == STATUS_UNAVAILABLE;
	if (status > p->status)
		p->status = status;
}

/*
 * A roster comes before its jobs, so that passes pause what they add meanwhile.
 * The output comes last: a reader that has gone must not leave jobs out.
 */
static int
pause_all(struct pausing *p, bool quiet)
{
	const struct text *crontabs = &p->jobs.crontabs;
	int status = STATUS_OK;

	p->selected = p->jobs.count;
	for (size_t at = 0; at < crontabs->len && !p->server_lost;
	    at += strlen(crontabs->data + at) + 1)
		record_status(p, pause_crontab(p, crontabs->data + at));
	for (size_t i = 0; i < p->jobs.count && !p->server_lost; i++)
		record_status(p, pause_name(p, i));
	if (!quiet && print_out(&p->out, &status) == -1)
		record_status(p, status);
	text_free(&p->out);
	return p->status;
}

int
cmd_pause(const struct options *o)
{
	const struct query query = query_of(o);
	char by[200];
	/* With --resume the duration is 0. */
	const struct operator_pause request = { .ms = options_number(
						    o, OPTION_PAUSE),
		.by = cmd_by(by, sizeof(by), query.caller),
		.why = options_reason(o) };
	struct operator server;
	struct pausing p = { .connection = query.server,
		.request = request,
		.unknown = suggest_begin(&query),
		.jobs = { .server = &server,
		    .wanted = may_be_scheduled,
		    .unknown = &p.unknown } };
	int status;

	cmd_ignore_write_signals();
	status = query_open(&server, &query);
	if (status == STATUS_OK)
		status = selection_find(&p.jobs, &query);
	if (status == STATUS_OK)
		status = pause_all(&p, query.quiet);
	suggest_finish(&p.unknown, &server);
	selection_free(&p.jobs);
	operator_close(&server);
	return status;
}
