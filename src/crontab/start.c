/* SPDX-License-Identifier: MIT */
#include "crontab/start.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/message.h"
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

/* --with may name a job of the crontab, which then has that lock already. */
static void
drop_own_lock(struct options *o)
{
	for (size_t i = 0; i < o->with_count; i++)
		if (strcmp(o->with[i], o->name) == 0)
			o->with[i] = o->with[--o->with_count];
}

const struct options *
start_prepare(const struct start *s)
{
	static struct options o, fallback;
	static struct schedule schedule;
	static char option[] = "-c", *argv[4];
	struct failure f;

	if (options_for_job(&o, s->o, s->job->options, &f) == -1) {
		message_error(s->name, "%s" MESSAGE_NOT_RUN, f.text);
		return NULL;
	}
	o.variables = variables_list(s->job->variables);
	if (o.variables == NULL || redirect_input(s->job->input) == -1) {
		message_error(
		    s->name, "cannot prepare the job: %m" MESSAGE_NOT_RUN);
		return NULL;
	}
	argv[0] = (char *)(uintptr_t)s->job->shell;
	argv[1] = option;
	argv[2] = (char *)(uintptr_t)s->job->command;
	schedule = crontab_schedule(s->job);
	o.name = s->name;
	o.argv = argv;
	o.separated = true;
	o.closed_fds &= ~(1U << STDIN_FILENO);
	o.schedule = &schedule;
	o.due_ms = s->due_ms;
	o.jitter_ms = 0; /* it is in the delay */
	o.skip_waiting |= s->repeated && !o.nonblock;
	drop_own_lock(&o);
	options_derive_fallback(&o, &fallback);
	return &o;
}
