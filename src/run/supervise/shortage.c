/* SPDX-License-Identifier: MIT */
#include "run/supervise/shortage.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include "base/error/memory.h"
#include "base/error/status.h"
#include "base/os/signals.h"
#include "run/supervise/loop.h"
#include "run/workload/published.h"
#include "run/workload/script_stderr.h"

static constexpr int PAUSE_MS = 5;
/* The job is chased for this long even if its lease has ended. */
static constexpr int64_t KILL_LEAST = 2000 * DEADLINE_MS;

static struct loop *loop;
static _Atomic pid_t supervisor; /* 0: its job is over */
static _Atomic bool thread_waits;

/* Whether the other process would stop the job, if it has memory. */
static bool
has_successor(const struct loop *l)
{
	/* The plan may not know yet that the keeper has closed the channel. */
	if (l->plan.front)
		return l->plan.stage == PLAN_WATCHING &&
		       poll(&(struct pollfd){ .fd = l->channel }, 1, 0) == 0;
	return getppid() == l->job.page->front && !plan_lingers(&l->plan);
}

/* What cannot be killed keeps the lock for as long as that needs no renewal. */
static void
kill_job(struct loop *l)
{
	struct page *page = l->job.page;
	struct workload *w = l->job.work;
	struct plan plan =
	    l->plan.stage >= PLAN_WATCHING ? page_plan(page) : l->plan;
	enum ending ending = plan_last_ending(&plan, l->plan.front);
	int64_t least = deadline_now() + KILL_LEAST;

	if (ending == ENDING_NORMAL ||
	    (plan.stage <= PLAN_OFFERED && !loop_settle(l)))
		return;
	workload_begin_stop(w, ending);
	if (l->plan.front)
		published_kill(w);
	while (workload_kill(w, least) > 0 &&
	       (w->cut_short || deadline_now() < least ||
		   deadline_now() < expiry_end(&page->lease)))
		poll(nullptr, 0, PAUSE_MS);
}

/* Only the main thread may walk the job, or read its own plan. */
static void
await_main_thread(void)
{
	thread_waits = true;
	kill(getpid(), SIGCHLD);
	while (supervisor != 0)
		poll(nullptr, 0, PAUSE_MS);
}

static void
prepare_exit(void)
{
	if (getpid() != supervisor)
		return;
	if (gettid() != getpid()) {
		await_main_thread();
		return;
	}
	const struct loop_job *job = &loop->job;
	bool is_second = atomic_exchange(&job->page->out_of_memory, true);

	if (is_second || !has_successor(loop))
		kill_job(loop);
	if (!loop->plan.front) {
		signals_tell_parent(job->page->front, SIGCONT);
		_exit(STATUS_OS); /* design.md: keeper output */
	}
	if (!loop->plan.policy->foreground && !job->attended)
		script_stderr_borrow(&job->work->observer, job->script_stderr);
}

void
shortage_begin(struct loop *l)
{
	loop = l;
	thread_waits = false;
	supervisor = getpid();
	memory_before_exit(prepare_exit);
}

void
shortage_check(void)
{
	if (thread_waits)
		(void)memory_need(nullptr);
}

void
shortage_end(void)
{
	supervisor = 0;
}
