/* SPDX-License-Identifier: MIT */
#include "run/supervise/events.h"

#include "base/error/status.h"
#include "run/workload/workload.h"

struct plan_event
events_reset(struct loop *l)
{
	struct plan_event e = { .kind = PLAN_ON_LOSS, .lock = PLAN_FILE_RESET };

	failure_set(&l->why, STATUS_LOST, "it was reset");
	return e;
}

struct plan_event
events_reaped(const struct loop *l)
{
	const struct workload *w = l->job.work;

	return (struct plan_event){ .kind = PLAN_ON_REAPED,
		.wstatus = w->wstatus,
		.ended = w->ended,
		.empty = w->empty,
		.doubtful = w->doubtful.count > 0 };
}

/* design.md: an inner timeout */
static bool
may_have_cut_off_step(const struct page *page, int wstatus)
{
	return page->has_timeout ||
	       interrupt_status(wstatus) == STATUS_TIMEOUT ||
	       (page->has_workers && wstatus > 0);
}

struct interrupt_facts
events_end(const struct loop *l)
{
	struct workload *w = l->job.work;
	int wstatus = workload_main_status(w);

	return (struct interrupt_facts){ .wstatus = wstatus,
		.running = wstatus == OBSERVER_RUNNING,
		.abandoned = w->abandoned,
		.timed = may_have_cut_off_step(l->job.page, wstatus),
		.waiter_died = workload_report(w) == WORKLOAD_REPORT_LOST,
		.received = atomic_load(&l->job.page->received),
		.forwarded = atomic_load(&l->job.page->forwarded) };
}
