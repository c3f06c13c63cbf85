/* SPDX-License-Identifier: MIT */
/*
 * The story of a run: prepare the job, acquire its lock, run the command while
 * the lock is renewed, release it, and return the command's status.
 */
#include "cmd/call/cmd.h"

#include "base/time/duration.h"
#include "base/error/failure.h"
#include "base/message.h"
#include "cmd/hints/guess.h"
#include "cmd/preflight.h"
#include "options/hint.h"
#include "options/job.h"
#include "run/getting.h"
#include "run/job.h"
#include "run/report.h"
#include "run/supervise/front.h"

struct run {
	const struct options_typed *typed;
	struct job_spec spec;
	struct job job;
	bool deferred;		    /* see preflight_defer_lookup() */
	struct failure failure;	    /* why the command was not started */
	struct front_result result; /* or else how it has ended */
	struct report report;
};

/* Say why the command was not started. */
static void
explain(const struct run *run, const struct failure *f)
{
	char advice[OPTIONS_HINT_SIZE] = "";

	/* "netflock histroy nightly" is the command "nightly". */
	if (preflight_is_lookup_failure(f))
		options_hint(run->typed, f->status, advice);
	getting_refuse(&run->job, f, advice);
}

/* Find the command, and refuse what is known to fail.  Nothing is locked. */
static bool
prepare(struct run *run, const struct job_spec *spec)
{
	struct job *job = &run->job;
	struct failure *f = &run->failure;
	bool ready = preflight_prepare(job, spec, f) == 0;

	if (report_open(&run->report, job, f) == -1)
		ready = false;
	if ((ready || f->status == STATUS_NOTFOUND) &&
	    guess_refuses(job, run->typed, f)) {
		report_refused(&run->report, f);
		return false;
	}
	run->deferred = !ready && preflight_is_lookup_failure(f) &&
			preflight_defer_lookup(job, run->typed, f) == 0;
	if (!ready && !run->deferred) {
		explain(run, f);
	} else if (preflight_check_script(spec, spec->program.argv, f) == -1) {
		struct message_facts facts = job_facts(job, f->status);

		/* Like a usage error, this is printed even with -q. */
		message_tell(
		    MESSAGE_ALWAYS, spec->lock.name, &facts, "%s", f->text);
	} else {
		/* Not for cron's mail: a deployment is the usual cause. */
		if (run->deferred)
			message_say(MESSAGE_CHOICE, spec->lock.name,
			    "%s; it is looked up again once the lock is "
			    "acquired", f->text);
		return true;
	}
	report_refused(&run->report, f);
	preflight_record_failure(job, run->typed, f);
	return false;
}

static int
find_command(void *job, struct failure *f)
{
	return job_find_command(job, f);
}

/* Ask for the lock, and wait for it as long as the user wants. */
static bool
acquire(struct run *run)
{
	struct failure *f = &run->failure;
	enum result result = getting_acquire(&run->job, &run->report.status, f);

	if (result == RESULT_OK) {
		if (!run->deferred || job_find_command(&run->job, f) == 0)
			return true;
		lock_release_unused(run->job.lock);
	}
	if (f->status == 0) {
		report_given_up(&run->report, result);
	} else {
		explain(run, f);
		report_refused(&run->report, f);
	}
	if (preflight_is_lookup_failure(f))
		preflight_record_failure(&run->job, run->typed, f);
	return false;
}

/* Say how the command has ended, or why we do not know. */
static void
say_outcome(struct run *run)
{
	struct report *r = &run->report;
	const struct plan_verdict *verdict = &run->result.verdict;
	struct message_facts facts = job_facts(&run->job, verdict->status);
	char ran[24];

	if (report_ended(r, &run->result))
		message_tell(MESSAGE_ENDED, r->name, &facts,
		    "ended after %s with status %d",
		    duration_format(ran, sizeof(ran), verdict->ran_ms),
		    r->status);
	else if (verdict->outcome == PLAN_NOT_STARTED)
		explain(run, &run->result.failure);
	else
		message_error(r->name, "%s", r->message);
}

const struct report *
cmd_run_job(const struct job_spec *spec, const struct options_typed *typed)
{
	static struct run run; /* as long as the process: see job.h */
	struct failure f;

	run.typed = typed;
	run.spec = *spec;
	run.spec.lock.before_claim = find_command;
	run.spec.lock.before_claim_arg = &run.job;
	if (prepare(&run, &run.spec) && acquire(&run)) {
		/* A keeper runs the command while renewing, then releases. */
		job_run(&run.job, &run.result);
		say_outcome(&run);
	}
	if (report_write(&run.report, &f) == -1)
		message_say(MESSAGE_WARNING, spec->lock.name, "%s", f.text);
	return &run.report;
}

int
cmd_run(const struct options *o)
{
	const struct job_spec spec = options_job_of_command(o);
	const struct options_typed typed = options_typed(o);

	return report_exit(cmd_run_job(&spec, &typed));
}
