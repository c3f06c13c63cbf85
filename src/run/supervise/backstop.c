/* SPDX-License-Identifier: MIT */
#include "run/supervise/backstop.h"

#include <poll.h>
#include <unistd.h>

#include "base/os/task.h"
#include "run/supervise/last_signal.h"
#include "run/supervise/loop.h"
#include "run/workload/published.h"

/* A keeper that has or awaits a processor is only slow. */
static int64_t
blocked_at(
    struct backstop *b, const struct page *page, pid_t keeper, int64_t now)
{
	int64_t due = atomic_load(&page->keeper_due);

	if (now < due || proc_stat(keeper, PROC_STATE) == 'R')
		b->blocked_at = 0;
	else if (b->blocked_at == 0 || due != b->keeper_due)
		b->blocked_at = now;
	b->keeper_due = due;
	return b->blocked_at;
}

/* OPEN is as in struct published_scope. */
static bool
is_empty(const struct loop *l, bool open)
{
	const struct plan keeper = page_plan(l->job.page);

	return published_is_empty(l->job.work,
	    (struct published_scope){ .ending = keeper.cause <= PLAN_INTERRUPTED
						    ? plan_interruption(&keeper)
						    : ENDING_STOP_ALL,
		.open = open,
		.sentry = atomic_load(&l->job.page->sentry.pid) });
}

static void
examine_command(struct loop *l, struct plan_event *event)
{
	struct workload *w = l->job.work;

	command_follow(w, &l->job.page->command);
	event->ended = command_has_exited(w);
	if (!event->ended)
		return;
	event->end = last_signal_end_facts(l, w->wstatus, 0);
	event->empty = is_empty(l, false);
}

static void
examine_background_job(struct loop *l, struct plan_event *event)
{
	struct workload *w = l->job.work;
	bool closed = w->holders != NULL && w->kind->seen_closed(w);
	bool open = w->holders != NULL && !closed;
	bool exited;

	if (w->kind->find_main != NULL)
		w->kind->find_main(w);
	exited = observer_has_exited(&w->observer);
	/* A stop must not wait for the status of a process that lives. */
	event->ended =
	    exited || (closed && page_plan(l->job.page).stage == PLAN_RUNNING);
	if (!event->ended)
		return;
	if (open)
		event->end.wstatus = -1;
	else
		event->end =
		    last_signal_end_facts(l, observer_status(&w->observer),
			l->job.page->sentry.received);
	/* The first keeper that hangs is replaced, whatever is left. */
	event->empty = exited && l->plan.replaced_hung && is_empty(l, open);
}

void
backstop_examine(struct loop *l, struct plan_event *event, int64_t now)
{
	/* Most runs are over before the keeper's state is worth a read. */
	if (l->plan.stage == PLAN_WATCHING &&
	    now >= l->plan.since + PLAN_PATIENCE)
		event->blocked_at =
		    blocked_at(&l->backstop, l->job.page, l->keeper, now);
	l->job.work->keeper = l->keeper;
	lineage_follow(&l->job.work->lineage, &l->job.page->lineage);
	if (event->blocked_at != 0 ||
	    (l->plan.stage == PLAN_REAPING && l->plan.overdue)) {
		if (l->plan.policy->foreground)
			examine_command(l, event);
		else
			examine_background_job(l, event);
	}
	event->out_of_memory = l->job.page->out_of_memory;
	event->keeper = page_plan(l->job.page); /* last, so it is not older */
}

/* The lock belongs to the other threads, so this one cannot release it. */
static void *
watch_main_thread(void *loop)
{
	const struct loop *l = loop;
	struct backstop b = { .blocked_at = 0 };

	for (;;) {
		int64_t now, since;

		poll(NULL, 0, PLAN_KEEPER_TIME / DEADLINE_MS);
		now = deadline_now();
		since = blocked_at(&b, l->job.page, getpid(), now);
		if (since != 0 && now - since >= PLAN_KEEPER_TIME &&
		    is_empty(l, false))
			_exit(0);
	}
	return NULL;
}

void
backstop_start_thread(struct loop *l)
{
	task_thread(watch_main_thread, l);
}
