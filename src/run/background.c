/* SPDX-License-Identifier: MIT */
#include "run/background.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/error/memory.h"
#include "base/message.h"
#include "base/os/descriptors.h"
#include "base/os/proc.h"
#include "base/os/task.h"
#include "lock/lock.h"
#include "run/supervise/front.h"
#include "run/job.h"
#include "run/supervise/ping.h"
#include "run/supervise/printer.h"
#include "run/workload/script_stderr.h"

static struct page *own_page;

/* Until shortage_begin().  The caller reports it, because it has the stderr. */
[[noreturn]] static void
note_shortage(void)
{
	own_page->out_of_memory = true;
	_exit(STATUS_OS);
}

/* In the child.  If there is no keeper to say that it is ready we say why. */
[[noreturn]] static void
keep(struct job *job)
{
	struct front_result result;

	if (job->detached && fork() != 0)
		_exit(STATUS_OK);
	own_page = job->page;
	memory_before_exit(note_shortage);
	lineage_leave();
	/* Or we would keep a file system from being unmounted. */
	if (chdir("/") == -1 || signals_reopen(&job->signals, 0) == -1)
		_exit(STATUS_OS);
	/* The listing can fail, and our copy would keep the lock for ever. */
	if (job->work.holders != NULL)
		close(job->fdlock.marker.fd);
	descriptors_close_inherited();
	job->script_stderr = script_stderr_remember(
	    job->command.argv != NULL ? getpid() : job->work.lineage.root.pid);
	descriptors_null(job->attended ? 2 : 3);
	if (!job->attended) /* flock reports the status of its command */
		sentry_start_for_script(&job->page->sentry,
		    &job->work.lineage.root, &job->page->signalled);
	setsid();
	job->work.known->spared[0] = getpid(); /* the job may adopt us */
	job_run(job, &result);
	sentry_stop(&job->page->sentry); /* if no keeper has started */
	if (result.verdict.outcome == PLAN_FAILED && (job->attended ||
	    script_stderr_borrow(&job->work.observer, job->script_stderr)))
		message_error(job->lock->want.name, "%s", result.failure.text);
	if (result.failure.status != 0)
		send(job->link, &result.failure, sizeof(result.failure),
		    MSG_NOSIGNAL);
	_exit(STATUS_OK);
}

/*
 * Wait until the lock is kept, as long as there is the time, and no signal ends
 * us.  Returns 0, or -1 with F set, or JOB->ended_by.
 */
static int
hear(struct job *job, struct failure *f)
{
	int64_t until = terms_term_at(&job->lock->want.terms,
	    job->lock->lease_end);
	ssize_t n;

	f->status = 0;
	job->ended_by = signals_sleep(&job->signals, job->link, until);
	if (job->ended_by != 0)
		return -1;
	do
		n = recv(job->link, f, sizeof(*f), MSG_DONTWAIT);
	while (n == -1 && errno == EINTR);
	if (n == -1 && errno == EAGAIN)
		return failure_set(f, STATUS_UNAVAILABLE,
		    "the lock's keeper process did not start");
	if (n != (ssize_t)sizeof(*f))
		return failure_set(f, STATUS_OS, "the lock's keeper process %s",
		    job->page->out_of_memory ? "ran out of memory" : "was killed");
	return f->status == 0 ? 0 : -1;
}

int
background_start(struct job *job, struct failure *f)
{
	pid_t pid = job_share(job) == -1 ? -1
	    : task_fork(SOCK_STREAM | SOCK_CLOEXEC, &job->link);

	if (pid == 0)
		keep(job);
	if (pid == -1) {
		failure_set(f, STATUS_OS, "cannot start the lock's keeper: %s",
		    strerror(errno));
	} else {
		lock_abandon(job->lock);
		if (job->detached)
			waitpid(pid, NULL, 0);
		if (hear(job, f) == 0)
			return 0;
	}
	/* If our processes were not killed they give it back, too. */
	background_cancel(job);
	(void)lock_release_again(job->lock, NULL,
	    deadline_now() + job->lock->want.terms.io, NULL);
	return -1;
}

int
background_confirm(struct job *job)
{
	const char byte = 0;

	return send(job->link, &byte, 1, MSG_NOSIGNAL) == 1 ? 0 : -1;
}

/*
 * The exit of the front and the keeper takes a tenth of a short run.  It is
 * awaited if they have a message, or where process 1 might not reap them.
 */
static bool
may_leave(const struct page *page, const struct plan *plan)
{
	return plan->stage < PLAN_RELEASING ||
	    (plan->stage == PLAN_DONE && page->sent == 0 && !proc_in_container());
}

/* Returns the keeper's plan, once that waits no more for an early result. */
static struct plan
await_result(const struct page *page)
{
	struct plan plan = page_plan(page);

	while (plan.result == PLAN_RESULT_SENT && plan.stage < PLAN_RELEASING &&
	    deadline_now() < plan.final_at + PLAN_PATIENCE) {
		poll(NULL, 0, 1);
		plan = page_plan(page);
	}
	return plan;
}

int
background_finish(struct job *job)
{
	const struct page *page = job->page;
	const struct lock_request *want = &job->lock->want;
	struct plan plan;
	int wstatus = 0;

	ping_keepers(&(struct ping){ .name = want->name,
	    .first = page->ping_index,
	    .until = deadline_now() + want->terms.io, .interrupt_fd = -1 });
	plan = await_result(page);
	if (plan_has_lost(&plan) || !may_leave(page, &plan)) {
		waitpid(page->front, &wstatus, 0);
		plan = page_plan(page);
	} else {
		/* The caller's stderr must have them before we exit. */
		printer_await(page, deadline_now() + want->terms.io);
	}
	if (!plan_has_lost(&plan))
		return 0;
	if (WIFSIGNALED(wstatus))	/* the front may not have printed it */
		message_error(want->name, "%s", page->failure.text);
	return -1;
}

void
background_cancel(struct job *job)
{
	close(job->link);
	job->link = -1;
}
