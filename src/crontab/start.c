/* SPDX-License-Identifier: MIT */
#include "crontab/start.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/message.h"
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
	run->spec = options_job_of_line(
	    run->options, &(struct options_line){ .name = s->name,
			      .argv = run->argv,
			      .variables = run->variables,
			      .schedule = &run->schedule,
			      .due_ms = s->due_ms,
			      .plain = job->plain,
			      .repeated = s->repeated });
	run->spec.program.retries_fork = true;
	run->spec.program.started = s->started;
	run->spec.program.arg = s->arg;
	return 0;
}

void
start_free(struct start_run *run)
{
	options_free(run->options);
	free(run->variables);
}
