/* SPDX-License-Identifier: MIT */
#include "run/supervise/standby.h"

#include <errno.h>
#include <signal.h>

#include "run/supervise/loop.h"
#include "run/workload/signals.h"

/* The kernel never sends it of its own accord. */
#define STANDBY_SIGNAL SIGSTKFLT

static const struct loop *keeper_loop;

static int64_t
front_overdue_at(const struct loop *l)
{
	const struct page *page = l->job.page;
	struct plan_lease lease = page_lease(page);

	return plan_front_overdue_at(
	    l->plan.policy, &lease, atomic_load(&page->watchdog.progress));
}

/* A signal handler.  The channel hangs up when the front dies. */
static void
stand_by(int number)
{
	const struct loop *l = keeper_loop;
	struct pollfd front = { .fd = l->channel };
	int error = errno;

	(void)number;
	while (front.fd != -1 && atomic_load(&l->job.page->renewal.preempted)) {
		int ms = deadline_poll_ms(front_overdue_at(l), deadline_now());

		if (ms == 0 || poll(&front, 1, ms) == 1)
			break;
	}
	errno = error;
}

void
standby_prepare(const struct loop *l)
{
	keeper_loop = l;
	signals_catch(STANDBY_SIGNAL, stand_by);
}

void
standby_request(struct page *page, pid_t keeper)
{
	atomic_store(&page->watchdog.progress, deadline_now());
	atomic_store(&page->renewal.preempted, true);
	signals_tell_main_thread(keeper, STANDBY_SIGNAL);
}
