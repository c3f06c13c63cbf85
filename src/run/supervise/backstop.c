/* SPDX-License-Identifier: MIT */
#include "run/supervise/backstop.h"

#include "run/supervise/interruption.h"
#include "run/supervise/loop.h"
#include "run/workload/published.h"

/* A keeper that has or awaits a processor is only slow. */
static int64_t
blocked_at(struct loop *l, int64_t now)
{
	struct backstop *b = &l->backstop;
	int64_t due = atomic_load(&l->job.page->keeper_due);
	/* Most runs are over before this is worth a read. */
	bool late = now >= due && now >= l->plan.since + PLAN_PATIENCE;

	if (!late || proc_stat(l->keeper, PROC_STATE) == 'R')
		b->blocked_at = 0;
	else if (b->blocked_at == 0 || due != b->keeper_due)
		b->blocked_at = now;
	b->keeper_due = due;
	return b->blocked_at;
}

static void
examine_command(struct loop *l, struct plan_event *event)
{
	struct workload *w = l->job.work;
	struct page *page = l->job.page;

	command_follow(w, &page->command);
	event->ended = command_has_exited(w);
	if (!event->ended)
		return;
	event->end = interruption_end(l, w->wstatus, 0);
	event->empty = published_is_empty(w, atomic_load(&page->sentry.pid));
}

static void
examine_background_job(struct loop *l, struct plan_event *event)
{
	struct workload *w = l->job.work;

	if (w->kind->find_main != NULL)
		w->kind->find_main(w);
	event->ended = observer_has_exited(&w->observer);
	if (!event->ended)
		return;
	/* Only the file shows whether a descriptor is still open. */
	if (w->holders != NULL)
		event->end.wstatus = -1;
	else
		event->end = interruption_end(l, observer_status(&w->observer),
		    l->job.page->sentry.received);
}

void
backstop_examine(struct loop *l, struct plan_event *event, int64_t now)
{
	bool watching = l->plan.stage == PLAN_WATCHING;

	event->blocked_at = watching ? blocked_at(l, now) : 0;
	l->job.work->keeper = l->keeper;
	if (event->blocked_at != 0 ||
	    (l->plan.stage == PLAN_REAPING && l->plan.overdue)) {
		if (l->plan.policy->foreground)
			examine_command(l, event);
		else
			examine_background_job(l, event);
	}
	event->keeper = page_plan(l->job.page); /* last, so it is not older */
}
