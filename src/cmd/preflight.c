/* SPDX-License-Identifier: MIT */
#include "cmd/preflight.h"

#include <string.h>

#include "base/os/ampersand.h"
#include "base/text/programs.h"
#include "cmd/hints/probe.h"
#include "lock/snapshot.h"
#include "options/hint.h"
#include "run/job.h"
#include "run/supervise/release.h"

/* "netflock histroy nightly" */
static bool
is_mistyped(const struct options_typed *typed)
{
	return options_hint_guess(typed) != NULL &&
	       strchr(typed->argv[0], '/') == NULL;
}

/* An argument may stand in place of the program, and must not be stored. */
static bool
may_be_argument(const struct options_typed *typed, bool lacks_name)
{
	return lacks_name || !programs_is_name(typed->argv[0]);
}

/*
 * Whether the holders of LOCK are no reason to defer the lookup of a scheduled
 * call.  If they leave room for it, it would claim its due time at once.  If it
 * skipped for the job's own runs, it might never report its failure.
 */
static bool
can_ignore_holders(const struct job_spec *spec, const struct snapshot *lock)
{
	int limit = spec->lock.limit;
	bool has_room = lock->waiting == 0 && lock->hold_ms <= 0 &&
			(limit == 0 || lock->holder_total < limit);
	bool only_own_runs = lock->holder_count > 0;

	for (size_t i = 0; i < lock->holder_count; i++) {
		const struct snapshot_holder *h = &lock->holders[i];
		struct span job = snapshot_job(&h->names, lock->name);

		has_room &= h->limit == 0 || lock->holder_total < h->limit;
		only_own_runs &= h->due != -1 && span_is(job, spec->lock.name);
	}
	return has_room || (only_own_runs && spec->waiting.nonblock);
}

/* Whether a holder may be rebuilding the command of JOB. */
static bool
may_be_rebuilt(struct job *job, const struct options_typed *typed)
{
	const struct job_spec *spec = job->spec;
	const struct session_settings locks = job_settings(job);
	bool outlasts_outage =
	    spec->waiting.if_unreachable == UNREACHABLE_WAIT ||
	    spec->fallback.url != NULL;
	probe_ignores *ignores =
	    spec->lock.schedule != NULL ? can_ignore_holders : NULL;
	enum result result;

	/* Such a call would stop the holder for a command that cannot run. */
	if (spec->waiting.replace)
		return false;
	result = probe_lock(job, locks.name, ignores);
	for (size_t i = 0; i < locks.with_count && result == RESULT_OK; i++)
		result = probe_lock(job, locks.with[i], ignores);
	if (result == RESULT_FAILED)
		return outlasts_outage && !is_mistyped(typed);
	return result == RESULT_BUSY;
}

bool
preflight_is_lookup_failure(const struct failure *f)
{
	return f->status == STATUS_NOTFOUND || f->status == STATUS_NOEXEC;
}

/*
 * The second lookup is for a holder that has finished before the probe.
 *
 * A call that waits without its command can make a healthy host skip: it counts
 * for --if-waiting, and it claims its due time for a moment if its grant is the
 * reply to a request, as after --jitter.
 */
int
preflight_defer_lookup(
    struct job *job, const struct options_typed *typed, struct failure *f)
{
	if (may_be_rebuilt(job, typed)) {
		if (may_be_argument(typed, options_hint_lacks_name(typed)))
			job->owner.command[0] = '\0';
	} else if (job_find_command(job, f) == -1) {
		return -1;
	}
	return job_make_lock(job, f);
}

int
preflight_check_script(
    const struct job_spec *spec, char *const *argv, struct failure *f)
{
	/* Such a job needs no lock, and runs as it does under cron. */
	if (spec->lock.advisory)
		return 0;
	return ampersand_check(argv, spec->caller.search, f);
}

int
preflight_prepare(
    struct job *job, const struct job_spec *spec, struct failure *f)
{
	if (job_open(job, spec, f) == -1 || job_find_command(job, f) == -1)
		return -1;
	return job_make_lock(job, f);
}

void
preflight_record_failure(
    struct job *job, const struct options_typed *typed, const struct failure *f)
{
	char line[RELEASE_LINE];
	struct lock_run run =
	    release_failed_start(f, line, job->spec->program.keep_output);
	int64_t until = deadline_after_ms(job_contact_ms(&job->budget));
	bool lacks_name =
	    job->command.path == NULL && options_hint_lacks_name(typed);

	if (is_mistyped(typed))
		return;
	job->keeps_definition |= lacks_name;
	job->aliases.count = 0; /* a cluster would refuse them */
	if (may_be_argument(typed, lacks_name)) {
		job->owner.command[0] = '\0';
		run.output = NULL;
		run.output_len = 0;
	}
	if (job_make_lock(job, NULL) == -1)
		return;
	job->lock->interrupt_fd = job->signals.fd;
	lock_record(job->lock, &run,
	    deadline_min(until, deadline_now() + job->spec->lock.terms.io));
}
