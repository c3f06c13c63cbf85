/* SPDX-License-Identifier: MIT */
#include "crontab/jobs/start.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/message.h"
#include "crontab/jobs/output.h"
#include "options/job.h"
#include "options/options.h"
#include "run/workload/descriptors.h"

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

bool
start_overlaps(const struct crontab_call *call, const struct crontab_job *job)
{
	const struct options_line line = { .plain = true };

	return job->plain &&
	       options_job_of_line(call->options, &line).lock.limit == 0;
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

int
start_prepare(struct start_run *run, const struct start *s)
{
	static char option[] = "-c";
	const struct crontab_job *job = s->job;
	struct failure f;

	*run = (struct start_run){ .schedule = crontab_schedule(job),
		.argv = { (char *)(uintptr_t)job->shell, option,
		    (char *)(uintptr_t)job->command } };
	run->options =
	    options_of_comment(s->call->options, job->options, s->name, &f);
	if (run->options == NULL) {
		message_error(s->name, "%s" MESSAGE_NOT_RUN, f.text);
		return -1;
	}
	run->variables = variables_list(job->variables);
	if (run->variables == NULL || redirect_input(job->input) == -1) {
		message_error(
		    s->name, "cannot prepare the job: %m" MESSAGE_NOT_RUN);
		return -1;
	}
	run->spec = options_job_of_line(run->options,
	    &(struct options_line){ .name = s->name,
		.argv = run->argv,
		.variables = run->variables,
		.schedule = s->copies.is_copy ? NULL : &run->schedule,
		.due_ms = s->due_ms,
		.plain = job->plain,
		.repeated = s->repeated });
	if (s->output != NULL && s->output->pipe != -1)
		run->spec.program.output = s->output->pipe;
	run->spec.program.retries_fork = true;
	run->spec.program.directory = directory_of(s);
	run->spec.program.started = notify_started;
	run->spec.program.arg = (void *)(uintptr_t)s;
	return 0;
}

void
start_free(struct start_run *run)
{
	options_free(run->options);
	free(run->variables);
}
