/* SPDX-License-Identifier: MIT */
/* netflock --pause and --resume (rules.md: a pause). */
#include "base/failure.h"
#include "base/message.h"
#include "cmd/cmd.h"
#include "cmd/print.h"
#include "cmd/query.h"
#include "cmd/selection.h"
#include "cmd/status/health.h"
#include "cmd/status/view.h"
#include "options/options.h"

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
		health_pause(out, v);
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

/* Returns the exit status for this job, and adds its line to OUT. */
static int
pause_job(
    struct operator* server, struct operator_pause *request, struct text *out)
{
	struct failure f = { .status = STATUS_INTERNAL };
	struct snapshot lock;
	struct view v;

	if (operator_pause(server, request, &f) != RESULT_OK)
		return cmd_fail(request->name, &f);
	if (!request->scheduled) {
		message_error(request->name,
		    "no scheduled job matches (netflock status "
		    "--all lists the jobs)");
		return CMD_NO;
	}
	/* Only now, so that no run can start unseen. */
	if (operator_inspect(server, request->name, 0, &lock, &f) != RESULT_OK)
		return cmd_fail(request->name, &f);
	v = view_of(&lock);
	PRINT(out, AS_NAME(&lock), ": ");
	if (request->ms > 0)
		put_paused(out, &v);
	else
		put_resumed(out, &v, request->was_paused);
	text_put(out, "\n");
	snapshot_free(&lock);
	return STATUS_OK;
}

/* The output comes last: a reader that has gone must not leave jobs out. */
static int
pause_jobs(
    const struct selection *jobs, struct operator_pause request, bool quiet)
{
	struct text out = { 0 };
	int worst = STATUS_OK, status = STATUS_OK;

	/* Without the server, each further job would only wait in vain. */
	for (size_t i = 0; i < jobs->count && status != STATUS_UNAVAILABLE;
	     i++) {
		request.name = jobs->names[i];
		status = pause_job(jobs->server, &request, &out);
		if (status > worst)
			worst = status;
	}
	if (!quiet && print_out(&out, &status) == -1 && status > worst)
		worst = status;
	text_free(&out);
	return worst;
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
	struct selection jobs = { .server = &server,
		.wanted = may_be_scheduled };
	int status;

	cmd_ignore_write_signals();
	status = query_open(&server, &query);
	if (status == STATUS_OK)
		status = selection_find(&jobs, &query);
	if (status == STATUS_OK)
		status = pause_jobs(&jobs, request, query.quiet);
	selection_free(&jobs);
	operator_close(&server);
	return status;
}
