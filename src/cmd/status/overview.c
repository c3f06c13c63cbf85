/* SPDX-License-Identifier: MIT */
#include "cmd/status/overview.h"

#include "base/text.h"
#include "cmd/lookup.h"
#include "cmd/status/view.h"
#include "lock/backend.h"
#include "lock/operator.h"

/* A job without a schedule has no health, but it has a last result. */
static bool
has_failed(const struct view *v)
{
	if (v->health != VIEW_UNSCHEDULED)
		return v->failed;
	return view_last_failure(v) != 0 && !v->lock->schedule.dropped;
}

static void
count_job(struct overview *o, const struct view *v)
{
	if (!v->is_job)
		return;
	o->jobs++;
	if (has_failed(v))
		o->failed++;
	else if (v->health == VIEW_OVERDUE)
		o->overdue++;
}

static bool
found(void *overview, const struct snapshot *lock)
{
	struct view v = view_of(lock);

	count_job(overview, &v);
	return true;
}

struct overview overview_gather(struct operator* server)
{
	struct overview o = { 0 };
	struct operator_walk walk = {
		.exact = true, .found = found, .arg = &o
	};
	struct failure ignored;
	struct lookup lookup;

	if ((server->backend->can & LOCK_HAS_MEMORY) == 0 ||
	    !lookup_begin(&lookup, server))
		return o;
	server->no_runs = false; /* the health can depend on them */
	o.timed_out = operator_list(server, &walk, &ignored) != RESULT_OK &&
		      !lookup_has_time(&lookup);
	lookup_end(&lookup);
	return o;
}

static void
put_problems(const struct overview *o, struct text *out)
{
	if (o->timed_out) {
		text_put(out, "not all jobs were checked in time");
		return;
	}
	if (o->failed > 0)
		text_format(out, "%zu %s failed%s", o->failed,
		    o->failed == 1 ? "job has" : "jobs have",
		    o->overdue > 0 ? ", and " : "");
	if (o->overdue > 0)
		text_format(out, "%zu %s overdue", o->overdue,
		    o->overdue == 1 ? "job is" : "jobs are");
}

void
overview_describe(const struct overview *o, bool is_idle, struct text *out)
{
	if (o->failed > 0 || o->overdue > 0 || o->timed_out) {
		text_put(out, is_idle ? "no locks in use\n" : "");
		put_problems(o, out);
		text_put(out, "; see 'netflock status --all'\n");
	} else if (is_idle && o->jobs > 0) {
		text_put(out, "no locks in use; 'netflock status --all' lists "
			      "the idle jobs\n");
	}
}
