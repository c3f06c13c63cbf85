/* SPDX-License-Identifier: MIT */
/* The hand-over of a job whose lock is held to the supervisor. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lock/advice.h"
#include "lock/backend.h"
#include "run/environment.h"
#include "run/job.h"
#include "run/stand_in.h"
#include "run/supervise/front.h"
#include "run/supervise/release.h"
#include "run/workload/modes.h"
#include "run/workload/relay.h"

#define OUTPUT_PATIENCE (1000 * DEADLINE_MS)

/* A process runs one job. */
static struct {
	struct modes modes;
	struct page_message postponed; /* until they are restored */
} terminal = { .modes.fd = -1 };

int
job_share(struct job *job)
{
	const struct lock *lock = job->lock;

	if (job->page != NULL)
		return 0;
	job->policy.terms = lock->want.terms;
	job->policy.locked = job->acquired != 0;
	job->policy.losable =
	    lock->lease_end != DEADLINE_NEVER || lock->want.endless;
	job->policy.advisory = lock->want.advisory;
	job->policy.once = lock_needs_success(lock);
	job->policy.records = job->policy.locked && !lock->want.handback &&
			      (lock->backend->can & LOCK_HAS_MEMORY) != 0;
	job->policy.movable = lock_may_move(lock);
	job->page = page_new(&job->policy, lock->lease_end);
	return job->page != NULL ? 0 : -1;
}

/* The status of a job that is stopped for EVENT; -1 for other events. */
static int
status_of(enum message_event event)
{
	if (event == MESSAGE_LOST || event == MESSAGE_RESET)
		return STATUS_LOST;
	return event == MESSAGE_TIMED_OUT ? STATUS_TIMEOUT : -1;
}

static void
print_event(const struct job *job, enum message_event event, const char *text)
{
	struct message_facts facts = job_facts(job, status_of(event));

	message_tell(event, job->lock->want.name, &facts, "%s", text);
}

static bool
is_stopped(const struct job *job)
{
	return page_plan(job->page).cause != PLAN_NO_CAUSE;
}

/* A full-screen program erases its screen at its exit, and the reason too. */
static void
log_event(void *arg, enum message_event event, const char *text)
{
	const struct job *job = arg;
	struct page_message *m = &terminal.postponed;

	if (status_of(event) != -1 && m->text[0] == '\0' && is_stopped(job) &&
	    isatty(STDERR_FILENO) && modes_are_raw(&terminal.modes)) {
		m->event = (char)event;
		snprintf(m->text, sizeof(m->text), "%s", text);
	} else {
		print_event(job, event, text);
	}
}

/* A command that ends by itself may have set the modes on purpose. */
static void
restore_terminal(const struct job *job, const struct plan_verdict *v)
{
	const struct page_message *m = &terminal.postponed;

	if (is_stopped(job) || v->signal != 0 || v->outcome == PLAN_FAILED)
		modes_restore(&terminal.modes);
	if (m->text[0] != '\0')
		print_event(job, (enum message_event)m->event, m->text);
}

static int
notify_started(void *arg, struct failure *warning)
{
	const struct job *job = arg;

	if (job->spec->program.started != NULL)
		job->spec->program.started(job->spec->program.arg);
	else if (job->stand_in != 0)
		kill(job->stand_in, STAND_IN_READY);
	else
		return job_ready(job, warning);
	return 0;
}

/* Without a history to store it in, the output is left alone. */
static int
start_relay(struct job *job)
{
	size_t size = job->spec->program.keep_output;

	if (size == 0 || (job->lock->backend->can & LOCK_HAS_MEMORY) == 0)
		return 0;
	job->relay = relay_start(job->lock, size, job->command.streams);
	return job->relay != -1 ? 0 : -1;
}

/*
 * A slow reader delays our exit, as it would have delayed the command's.  But
 * --max-runtime still applies, and a job that was stopped does not wait.
 */
static void
await_output(struct job *job, const struct plan_verdict *v)
{
	int64_t until = deadline_now() + OUTPUT_PATIENCE;
	int64_t limit = job->policy.max_runtime;

	if (v->outcome == PLAN_ENDED && v->signal == 0 &&
	    (job->page->received & SIGNAL_REQUESTS) == 0)
		limit = limit > 0 ? v->started + limit : DEADLINE_NEVER;
	else
		limit = 0;
	relay_finish(job->relay, &job->signals, limit > until ? limit : until);
}

/*
 * During a wait, a holder may have deployed another version.  waited_ms cannot
 * tell, since it includes the round trip for a free lock.
 */
static bool
must_find_again(const struct job *job)
{
	return job->retried || job->spec->waiting.jitter_ms > 0;
}

static int
supervise(struct job *job, struct front_result *result)
{
	const char *name = job->lock->want.name;
	char reset[ADVICE_SIZE], reset_now[ADVICE_SIZE];
	struct loop_job supervised = { .lock = job->lock,
		.waited_ms = job->waited_ms,
		.work = &job->work,
		.command = &job->command,
		.keep_output = job->spec->program.keep_output,
		.signals = &job->signals,
		.link = job->link,
		.attended = job->attended,
		.script_stderr = job->script_stderr,
		.reset_call = advice_command(reset, job->server, "reset", name),
		.reset_now_call =
		    advice_command(reset_now, job->server, "reset --now", name),
		.log = log_event,
		.arg = job };

	if (job->policy.foreground && must_find_again(job) &&
	    command_find(&job->command, &result->failure) == -1)
		return -1;
	/* First: as process 1 we adopt the relay, and need a stand-in. */
	if (start_relay(job) == -1)
		return failure_set(&result->failure, STATUS_OS,
		    "cannot prepare to keep the output: %s", strerror(errno));
	supervised.relay = job->relay;
	if (job->policy.foreground && stand_in(job) == -1)
		return failure_set(&result->failure, STATUS_OS,
		    "cannot fork: %s", strerror(errno));
	if (job_share(job) == -1)
		return failure_set(&result->failure, STATUS_OS,
		    "cannot prepare to fork: %s", strerror(errno));
	supervised.page = job->page;
	if (job->policy.foreground) {
		modes_save(&terminal.modes);
		job->work.known = &job->page->tree;
		job->command.envp =
		    environment_make(job, &job->command.pid_count);
		if (job->notify != NULL || job->spec->program.started != NULL)
			supervised.started = notify_started;
	}
	return front_run(&supervised, result);
}

void
job_run(struct job *job, struct front_result *result)
{
	char line[RELEASE_LINE];
	struct lock_run run;

	memset(result, 0, sizeof(*result));
	if (supervise(job, result) == 0) {
		restore_terminal(job, &result->verdict);
		job_warn_if_not_ready(job);
		if (job->relay != -1)
			await_output(job, &result->verdict);
		return;
	}
	result->verdict.outcome = PLAN_NOT_STARTED;
	result->verdict.status = result->failure.status;
	run = release_failed_start(
	    &result->failure, line, job->spec->program.keep_output);
	(void)lock_release(job->lock, job->policy.foreground ? &run : NULL,
	    deadline_now() + job->lock->want.terms.io, NULL);
}
