/* SPDX-License-Identifier: MIT */
/*
 * The story of a run: the options have been read (options.h); the job is
 * prepared (job.h); its lock is asked for, waited for, held (getting.h,
 * lock.h); then the front watches while the keeper runs the command, renews
 * the lock and releases it (front.h, keeper.h); and all of it becomes one
 * exit status, and a report if one is wanted (report.h).
 */
#include "cmd/cmd.h"

#include <string.h>

#include "base/duration.h"
#include "base/failure.h"
#include "base/message.h"
#include "cmd/guess.h"
#include "cmd/probe.h"
#include "lock/lock.h"
#include "run/supervise/front.h"
#include "run/supervise/release.h"
#include "run/getting.h"
#include "run/job.h"
#include "run/report.h"
#include "run/workload/signals.h"

static void
say_ended(const struct report *r)
{
	struct message_facts facts = job_facts(r->job, r->status);
	char ran[24];

	message_tell(MESSAGE_ENDED, r->name, &facts,
	    "ended after %s with status %d",
	    duration_format(ran, sizeof(ran), r->result->verdict.ran_ms),
	    r->status);
}

/* Like other usage errors, this is printed even with -q. */
static void
refuse_guess(struct report *r, const struct failure *f)
{
	struct message_facts facts = job_facts(r->job, f->status);

	message_tell(MESSAGE_ALWAYS, r->name, &facts, "%s", f->text);
	r->status = f->status;
	report_refused(r, f);
}

/*
 * The run has failed with F before it asked for the lock
 * (rules.md: a failed start).  "netflock histroy nightly" is a typing error.
 */
static void
record_failure(const struct options *o, struct job *job, const struct failure *f)
{
	char line[RELEASE_LINE];
	struct lock_run run = release_failed_start(f, line, job->keep_output);
	int64_t until = deadline_after_ms(o->wait_ms > 0 &&
	    o->wait_ms < o->connect_ms ? o->wait_ms : o->connect_ms);

	job->keeps_definition |= options_hint_lacks_name(o);
	if ((options_hint_guess(o) != NULL && strchr(o->argv[0], '/') == NULL) ||
	    job_make_lock(job, o, NULL) == -1)
		return;
	job->lock->interrupt_fd = job->signals.fd;
	lock_record(job->lock, &run,
	    deadline_min(until, deadline_now() + o->terms.io));
}

/* Whether the run O would have to wait before it starts its command. */
static bool
would_wait(struct options *o, int interrupt_fd)
{
	enum result result;

	if (o->nonblock || o->replace)
		return false;
	result = probe_lock(o, o->name, interrupt_fd);
	for (size_t i = 0; i < o->with_count && result == RESULT_OK; i++)
		result = probe_lock(o, o->with[i], interrupt_fd);
	return result == RESULT_BUSY ||
	    (result == RESULT_FAILED && o->if_unreachable == UNREACHABLE_WAIT);
}

/*
 * The command, the signals, who we are: before anything is locked.  The holder
 * may be replacing the command's interpreter, or have just done so; a run that
 * waits finds the command when its turn has come.
 */
static bool
prepare(struct job *job, struct options *o, struct failure *f)
{
	return job_prepare(job, o, f) == 0 ||
	    (job->command.lacks_interpreter &&
		(would_wait(o, job->signals.fd) ||
		    command_find(&job->command, f) == 0) &&
		job_make_lock(job, o, f) == 0);
}

struct report
cmd_run_reported(const struct options *o)
{
	static struct job job; /* as long as the process */
	static struct options rest; /* with the time that a probe leaves */
	static struct front_result result;
	static struct failure f = { .status = STATUS_INTERNAL };
	struct report r = { .name = o->name, .job = &job };
	enum result got = RESULT_FAILED;
	bool found, reported, prepared, guessed;

	rest = *o;
	found = prepare(&job, &rest, &f);
	reported = report_check(o->report, &f) == 0;
	prepared = found && reported;
	guessed = (prepared || f.status == STATUS_NOTFOUND) &&
	    guess_refuses(&rest, job.signals.fd, &f);
	if (prepared && !guessed)
		got = getting_acquire(&rest, &job, &r.status, &f);
	if (guessed) {
		refuse_guess(&r, &f);
	} else if (got == RESULT_OK) {
		/* Ours: a keeper runs the command and gives the lock back. */
		job_run(&job, &result);
		if (report_ended(&r, &result))
			say_ended(&r);
		else if (result.verdict.outcome == PLAN_NOT_STARTED)
			getting_refuse(o, &job, &result.failure);
		else
			message_error(o->name, "%s", r.message);
	} else if (f.status != 0) {
		r.status = getting_refuse(o, &job, &f);
		report_refused(&r, &f);
		if (!prepared)
			record_failure(&rest, &job, &f);
	} else {
		report_given_up(&r, got);
	}
	if (reported && report_write(o->report, &r, &f) == -1)
		message_say(MESSAGE_WARNING, o->name, "%s", f.text);
	return r;
}

int
cmd_run(const struct options *o)
{
	struct report r = cmd_run_reported(o);

	if (r.signal != 0)
		signals_die(r.signal);
	return r.status;
}
