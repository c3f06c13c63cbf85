/* SPDX-License-Identifier: MIT */
#include "cmd/preflight.h"

#include <string.h>

#include "base/os/ampersand.h"
#include "base/text/programs.h"
#include "cmd/hints/probe.h"
#include "options/hint.h"
#include "run/job.h"
#include "run/supervise/release.h"

/* Whether JOB would have to wait before it starts its command. */
static bool
would_wait(struct job *job)
{
	const struct job_waiting *waiting = &job->spec->waiting;
	const struct lock_request *want = &job->spec->lock;
	enum result result;

	if (waiting->nonblock || waiting->replace)
		return false;
	result = probe_lock(job, want->name);
	for (size_t i = 0; i < want->with_count && result == RESULT_OK; i++)
		result = probe_lock(job, want->with[i]);
	return result == RESULT_BUSY ||
	       (result == RESULT_FAILED &&
		   waiting->if_unreachable == UNREACHABLE_WAIT);
}

/*
 * The holder may be replacing the command's interpreter, or have just done so.
 * A run that waits finds the command when its turn has come.
 */
static int
find_command(struct job *job, struct failure *f)
{
	if (job_find_command(job, f) == 0)
		return 0;
	if (!job->command.lacks_interpreter)
		return -1;
	return would_wait(job) ? 0 : job_find_command(job, f);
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
	if (job_open(job, spec, f) == -1 || find_command(job, f) == -1)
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

	/* "netflock histroy nightly" */
	if (options_hint_guess(typed) != NULL &&
	    strchr(typed->argv[0], '/') == NULL)
		return;
	job->keeps_definition |= lacks_name;
	job->aliases.count = 0; /* a cluster would refuse them */
	/* An argument may stand in place of the program, and F quotes it. */
	if (lacks_name || !programs_is_name(job->command.argv[0])) {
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
