/* SPDX-License-Identifier: MIT */
#include "crontab/jobs/start.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/message.h"
#include "base/os/ampersand.h"
#include "base/os/descriptors.h"
#include "base/text/rejoin.h"
#include "crontab/jobs/output.h"
#include "crontab/parse/flock_line.h"

/* A pipe, as under cron.  It holds all of INPUT, so it needs no writer. */
static int
redirect_input(const char *input)
{
	size_t len = strlen(input);
	int ends[2], result = 0;

	if (pipe(ends) == -1)
		return -1;
	if ((len > PIPE_BUF && fcntl(ends[1], F_SETPIPE_SZ, (int)len) == -1) ||
	    descriptors_write(ends[1], input, len) == -1 ||
	    dup2(ends[0], STDIN_FILENO) == -1)
		result = -1;
	close(ends[0]);
	close(ends[1]);
	return result;
}

static const char *
directory_of(const struct start *s)
{
	const char *home = variables_find(s->job->variables, "HOME");

	return s->call->as_cron && home != NULL && *home != '\0' ? home : NULL;
}

static void
notify_started(void *arg)
{
	const struct start *s = arg;

	copies_release(&s->copies);
	if (s->started != NULL)
		s->started(s->arg);
}

/* The job's settings, and what only this run knows. */
static struct job_spec
spec_of(struct start_run *run, const struct start *s)
{
	struct job_spec spec = s->job->settings->spec;

	spec.lock.name = s->name;
	spec.lock.argv = spec.program.argv = run->argv;
	spec.lock.schedule = s->copies.is_copy ? NULL : &run->schedule;
	spec.lock.due_ms = s->due_ms;
	spec.lock.one_host = flock_line_needs_one_host(s->job);
	spec.waiting.alone |= s->repeated && !spec.waiting.nonblock;
	if (s->job->settings->terms.outage == DUE_FAILS)
		spec.waiting.retry_ms =
		    (s->retry_until - deadline_now()) / DEADLINE_MS;
	spec.program.variables = run->variables;
	spec.program.directory = directory_of(s);
	if (s->output != NULL && s->output->pipe != -1)
		spec.program.output = s->output->pipe;
	spec.program.started = notify_started;
	spec.program.arg = (void *)(uintptr_t)s;
	return spec;
}

/* A plain line with "&>" runs as under cron, but gets the status of its job. */
static void
await_split_jobs(struct start_run *run)
{
	if (!run->spec.lock.advisory ||
	    ampersand_check(run->argv, run->spec.caller.search, NULL) == 0 ||
	    !rejoin_script(&run->script, run->argv[2]))
		return;
	memcpy(run->rejoined, run->argv, sizeof(run->rejoined));
	run->rejoined[2] = run->script.data;
	run->spec.program.argv = run->rejoined;
}

int
start_prepare(struct start_run *run, const struct start *s)
{
	static char option[] = "-c";
	const struct crontab_job *job = s->job;

	*run = (struct start_run){ .schedule = crontab_schedule(job),
		.argv = { (char *)(uintptr_t)job->shell, option,
		    (char *)(uintptr_t)job->command } };
	run->variables = variables_list(job->variables);
	if (redirect_input(job->input) == -1) {
		message_error(
		    s->name, "cannot prepare the job: %m" MESSAGE_NOT_RUN);
		return -1;
	}
	run->spec = spec_of(run, s);
	await_split_jobs(run);
	return 0;
}

void
start_free(struct start_run *run)
{
	free(run->variables);
	text_free(&run->script);
}
