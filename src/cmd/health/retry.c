/* SPDX-License-Identifier: MIT */
#include "cmd/health/retry.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/error/limits.h"
#include "cmd/print/print.h"
#include "lock/advice.h"
#include "lock/operator.h"

static constexpr int64_t minute_ms = 60'000;

/* The first time at which a call or a pass could start an attempt. */
static int64_t
earliest_start(const struct snapshot *lock)
{
	const struct snapshot_schedule *s = &lock->schedule;
	int64_t at = s->pause.current ? s->pause.until : lock->now_ms;

	for (size_t i = 0; i < lock->holder_count; i++)
		if (lock->holders[i].state == SNAPSHOT_COOLING)
			at = MAX(at, lock->now_ms + lock->holders[i].lease_ms);
	return s->of_crontab ? at - at % minute_ms + minute_ms : at;
}

/* Whether passes still look at the job's last due time at START. */
static bool
passes_retry(const struct view *v, int64_t start)
{
	const struct snapshot_schedule *s = &v->lock->schedule;
	bool is_late = start - s->last.due > s->grace_ms;
	bool is_final = is_late && s->last.due < v->source.retry_from;

	return !v->source.is_abandoned && !is_final && s->last.due >= s->since;
}

int64_t
retry_attempts_left(const struct view *v)
{
	const struct snapshot_schedule *s = &v->lock->schedule;
	int64_t used = s->last.count - s->last.was_stopped;
	int64_t start = earliest_start(v->lock);
	bool has_failed = s->last.count > 0 && s->last.status != 0 &&
			  v->attempt != VIEW_ATTEMPT_RUNS;
	bool is_superseded = s->superseded_at >= 0 && s->superseded_at <= start;

	if (s->attempts <= 1 || !has_failed || is_superseded ||
	    (s->of_crontab && !passes_retry(v, start)))
		return 0;
	return MAX(s->attempts - used, 0);
}

void
retry_count(struct text *out, int64_t left)
{
	text_format(out, "%" PRId64 " %s left", left,
	    left == 1 ? "attempt is" : "attempts are");
}

/* LABEL begins the first line, and INDENT the second. */
static void
put_retry(struct text *out, const struct connection *server,
    const struct view *v, const char *label, const char *indent)
{
	const struct snapshot_schedule *s = &v->lock->schedule;
	int64_t left = retry_attempts_left(v);
	char call[ADVICE_SIZE];

	if (left == 0)
		return;
	text_put(out, label);
	retry_count(out, left);
	if (s->pause.current) {
		text_put(out, " for after the pause\n");
		return;
	}
	advice_command(call, server, "--pause 1h", v->lock->name);
	PRINT(out, ", so ",
	    span_of(s->of_crontab ? "a pass will start it again"
				  : "another call would start it again"),
	    "\n", indent, "to prevent that for an hour, use '", span_of(call),
	    "'\n");
}

void
retry_details(
    struct text *out, const struct connection *server, const struct view *v)
{
	put_retry(out, server, v, "  retry    ", "           ");
}

void
retry_announce(struct text *out, struct operator *session,
    const struct connection *server, const struct snapshot *lock,
    const struct snapshot_holder *h)
{
	bool summaries = session->summaries, no_runs = session->no_runs;
	struct span first = snapshot_job(&h->names, lock->name);
	struct failure ignored = { .status = STATUS_INTERNAL };
	struct sources sources = {};
	struct text label = {};
	char name[LIMIT_NAME + 1];
	struct snapshot job;
	struct view v;
	bool answered;

	snprintf(name, sizeof(name), "%.*s", SPAN_ARGS(first));
	/* The permissions for a reset do not cover the history. */
	session->summaries = session->no_runs = true;
	answered =
	    operator_inspect(session, name, 0, &job, &ignored) == RESULT_OK;
	session->summaries = summaries;
	session->no_runs = no_runs;
	if (!answered)
		return;
	v = view_of(&job);
	if (job.schedule.of_crontab && retry_attempts_left(&v) > 0)
		v.source = sources_find(&sources, session, name);
	PRINT(&label, span_of(name), ": ");
	if (job.schedule.last.fence == h->fence)
		put_retry(out, server, &v, text_string(&label), "  ");
	text_free(&label);
	sources_free(&sources);
	snapshot_free(&job);
}
