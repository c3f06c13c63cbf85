/* SPDX-License-Identifier: MIT */
#include "options/job.h"

#include <unistd.h>

#include "options/inner.h"
#include "run/job.h"
#include "run/outage.h"

/* With the default --stop-timeout and a release, this fits Docker's 10 s. */
#define SHUTDOWN_GRACE (3000 * DEADLINE_MS)

static struct lock_request
lock_of(const struct options *o)
{
	bool has_command =
	    o->operands.argv != NULL || options_given(o, OPTION_CRONTAB);

	return (struct lock_request){ .name = o->operands.name,
		.with = o->values[OPTION_WITH].all,
		.with_count = (size_t)o->values[OPTION_WITH].count,
		.token = o->operands.token,
		.renewed = true,
		.terms = o->lease.terms,
		.default_ttl = !options_given(o, OPTION_TTL),
		.limit = options_limit(o),
		.min_hold_ms = options_number(o, OPTION_MIN_HOLD),
		.once_ms = job_once_window(options_number(o, OPTION_ONCE_PER)),
		.schedule =
		    options_given(o, OPTION_SCHEDULE) ? &o->schedule : NULL,
		.due_ms = o->due_ms,
		.grace_ms = options_number(o, OPTION_GRACE),
		.attempts = (int)options_number(o, OPTION_ATTEMPTS),
		.argv = o->operands.argv,
		.rerun = options_flag(o, OPTION_RERUN),
		.keep_history = (int)options_number(o, OPTION_KEEP_HISTORY),
		/* Without a command there is no exit status to record. */
		.summary_ms =
		    has_command ? options_number(o, OPTION_KEEP_SUMMARY) : -1,
		.sets_history = options_given(o, OPTION_KEEP_HISTORY),
		.sets_summary = options_given(o, OPTION_KEEP_SUMMARY),
		.endless = o->lease.endless,
		.poll_ms = options_number(o, OPTION_POLL),
		.signal_ms = options_number(o, OPTION_SIGNAL_EXPIRE) };
}

static struct job_waiting
waiting_of(const struct options *o)
{
	struct options_patience patience = options_patience(o);

	return (struct job_waiting){ .nonblock = patience.nonblock,
		.expects_busy = patience.nonblock,
		.wait_ms = patience.wait_ms,
		.jitter_ms = options_number(o, OPTION_JITTER),
		.alone = options_flag(o, OPTION_IF_WAITING),
		.replace = options_flag(o, OPTION_REPLACE),
		.if_unreachable = (enum job_unreachable)options_number(
		    o, OPTION_IF_UNREACHABLE),
		.conflict_status = (int)options_number(o, OPTION_CONFLICT) };
}

static struct plan_policy
policy_of(const struct options *o)
{
	int64_t stop_ms = options_number(o, OPTION_STOP_TIMEOUT);
	int64_t kill_after = o->lease.terms.kill_after;

	return (struct plan_policy){
		.max_runtime =
		    options_number(o, OPTION_MAX_RUNTIME) * DEADLINE_MS,
		.stop_timeout =
		    stop_ms >= 0 ? stop_ms * DEADLINE_MS : kill_after,
		.shutdown_grace =
		    options_given(o, OPTION_KILL_AFTER)
			? kill_after
			: deadline_min(kill_after, SHUTDOWN_GRACE),
		.stop_signal = (int)options_number(o, OPTION_SIGNAL),
		.warn_only = options_number(o, OPTION_ON_LOST) == OPTIONS_WARN,
		.wait_all = options_flag(o, OPTION_WAIT_ALL),
		.kill_all = options_flag(o, OPTION_KILL_ALL),
	};
}

static struct job_program
program_of(const struct options *o)
{
	return (struct job_program){ .argv = o->operands.argv,
		.pid = (pid_t)options_number(o, OPTION_PID),
		.scrub = options_flag(o, OPTION_SCRUB_ENV),
		.ready = options_flag(o, OPTION_READY),
		.keep_output = (size_t)options_number(o, OPTION_KEEP_OUTPUT) };
}

/* What all forms have in common. */
static struct job_spec
job_of(const struct options *o)
{
	return (struct job_spec){ .server = o->server,
		.fallback = o->fallback,
		.lock = lock_of(o),
		.waiting = waiting_of(o),
		.policy = policy_of(o),
		.program = program_of(o),
		.caller = o->caller,
		.reason = options_reason(o),
		.report = options_text(o, OPTION_REPORT) };
}

/* ------------------------------------------------------------------ */
/* Jobs that netflock starts. */

/* A schedule changes the defaults of --wait and --grace. */
static void
apply_schedule(struct job_spec *spec, const struct options *o)
{
	struct job_waiting *waiting = &spec->waiting;

	if (!options_given(o, OPTION_WAIT) && !waiting->replace)
		waiting->nonblock = true;
	if (!options_given(o, OPTION_GRACE))
		spec->lock.grace_ms += waiting->jitter_ms;
	if (!spec->lock.rerun)
		return;
	/* It starts at once, and status 0 always means that it succeeded. */
	waiting->jitter_ms = 0;
	spec->lock.min_hold_ms = 0; /* it could outlast the next due time */
	if (waiting->conflict_status == STATUS_OK)
		waiting->conflict_status = STATUS_BUSY;
}

/*
 * How long a call outlasts an outage (run/outage.h).  This time begins after
 * the jitter, and not at the due time: a timer may make up for a start that it
 * missed long ago.
 */
static int64_t
retry_ms_of(const struct job_spec *spec, const struct options *o)
{
	struct outage_facts facts = { .left_ms =
					  options_number(o, OPTION_GRACE),
		.on_terminal = isatty(STDERR_FILENO),
		.sets_timeout = spec->server.sets_connect };

	if (spec->lock.rerun || spec->fallback.url != NULL ||
	    options_given(o, OPTION_IF_UNREACHABLE))
		return 0;
	if (spec->waiting.wait_ms > 0)
		facts.left_ms =
		    deadline_min(facts.left_ms, spec->waiting.wait_ms);
	return outage_retry_ms(&facts);
}

struct job_spec
options_job_of_command(const struct options *o)
{
	struct job_spec spec = job_of(o);

	spec.policy.foreground = true;
	if (spec.lock.schedule != NULL) {
		apply_schedule(&spec, o);
		spec.waiting.retry_ms = retry_ms_of(&spec, o);
		spec.policy.reports_late = spec.waiting.retry_ms > 0;
		if (!spec.waiting.expects_busy && !spec.lock.rerun)
			spec.waiting.late_ms = options_number(o, OPTION_GRACE);
	}
	return spec;
}

struct job_spec
options_job_of_crontab(const struct options *o)
{
	struct job_spec spec = job_of(o);

	apply_schedule(&spec, o);
	return spec;
}

/* ------------------------------------------------------------------ */
/* Jobs that are running already. */

/* A script that has no lock must not go on as if it had one. */
static struct job_spec
job_of_caller(const struct options *o)
{
	struct job_spec spec = job_of(o);

	/* In a file, -E 0 is meant for calls that run a command. */
	if (spec.waiting.conflict_status == STATUS_OK &&
	    !options_given_here(o, OPTION_CONFLICT))
		spec.waiting.conflict_status = STATUS_BUSY;
	return spec;
}

struct job_spec
options_job_of_script(const struct options *o)
{
	struct job_spec spec = job_of_caller(o);

	spec.lock.handback = true;
	spec.lock.renewed = spec.outlives_call = spec.program.pid > 0;
	return spec;
}

struct job_spec
options_job_of_descriptor(const struct options *o)
{
	struct job_spec spec = job_of_caller(o);

	spec.waiting.full_attempt = true;
	spec.descriptor.unlock = options_flag(o, OPTION_UNLOCK);
	spec.descriptor.named = options_given(o, OPTION_NAME);
	spec.outlives_call = true;
	return spec;
}

struct job_spec
options_job_of_flock(const struct options *o)
{
	const struct options_flock *flock = &o->flock;
	struct job_spec spec = options_job_of_descriptor(o);

	spec.waiting.silent = true;
	spec.descriptor.local_first = true;
	spec.descriptor.local_only = flock->local;
	spec.descriptor.failed = flock->failed;
	spec.descriptor.owned = flock->file != NULL;
	spec.descriptor.close = flock->close;
	spec.descriptor.no_fork = flock->no_fork;
	spec.descriptor.verbose = flock->verbose;
	spec.outlives_call = flock->file == NULL;
	return spec;
}
