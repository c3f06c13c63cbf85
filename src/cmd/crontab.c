/* SPDX-License-Identifier: MIT */
/* netflock --crontab: one pass, a loop of passes, or a rerun of one job. */
#include <malloc.h>
#include <stdio.h>
#include <string.h>

#include "base/message.h"
#include "cmd/cmd.h"
#include "cmd/probe.h"
#include "crontab/load.h"
#include "crontab/pass.h"
#include "options/hint.h"
#include "options/job.h"
#include "options/options.h"
#include "run/report.h"
#include "run/supervise/front.h"

/* Returns the outcome, or NULL if the run could not be prepared. */
static const struct report *
run(const struct start *s)
{
	struct options_typed typed = { .name = s->name, .separated = true };
	const struct report *r = NULL;
	struct start_run prepared;

	if (start_prepare(&prepared, s) == 0) {
		typed.argv = prepared.argv;
		r = cmd_run_job(&prepared.spec, &typed);
	}
	start_free(&prepared);
	return r;
}

/* In the child.  A run explains all its failures, except its command's. */
static int
run_job(const struct start *s)
{
	const struct report *r = run(s);
	struct message_facts facts = { NULL, -1, -1, -1, -1 };

	if (r == NULL)
		return STATUS_OS;
	if (r->status == STATUS_OK || (r->result == NULL && r->signal != 0))
		return STATUS_OK;
	if (r->result == NULL && r->message != NULL &&
	    r->status < STATUS_NOEXEC)
		return r->status; /* it could not ask */
	facts.status = r->status;
	if (r->result != NULL && r->result->verdict.outcome == PLAN_ENDED)
		message_tell(MESSAGE_ERROR, s->name, &facts,
		    "failed with status %d (line %u of %s)", r->status,
		    s->job->line, s->call->path);
	return CHILDREN_JOB_FAILED;
}

/* The loop wakes on time, so only a pass from cron can be early. */
static struct due_clock
read_clock(const struct crontab_call *call)
{
	return due_clock(
	    deadline_wall_us() / 1000, call->loop ? 0 : SCHEDULE_TOLERANCE_MS);
}

/*
 * Returns false at a shutdown.  Any other minute will do, and no sleep is
 * longer than one, so a step of the clock in either direction is harmless.
 */
static bool
await_next_minute(struct passes *all, struct due_clock *clock)
{
	int64_t last = clock->minute;

#ifdef __GLIBC__
	malloc_trim(0);
#endif
	children_wait(&all->children, 0);
	while (all->children.ended_by == 0) {
		*clock = read_clock(all->call);
		if (clock->minute != last)
			return true;
		children_wait(&all->children,
		    deadline_after_ms(last + DUE_MINUTE - clock->now));
	}
	return false;
}

/* C is what LOAD has read for the first pass. */
static int
make_passes(struct load *load, struct crontab *c)
{
	const struct crontab_call *call = load->call;
	struct passes all = { .call = call, .children.run = run_job };
	struct due_clock clock = read_clock(call);

	if (children_open(&all.children, call) == -1) {
		message_error(call->name, "cannot set up signal handling: %m");
		return STATUS_OS;
	}
	if (c->errors > 0)
		children_fail(&all.children, STATUS_CONFIG);
	pass_make(&all, c, clock);
	crontab_free(c);
	while (call->loop && await_next_minute(&all, &clock)) {
		if (load_crontab(load, c) == STATUS_OK)
			pass_make(&all, c, clock);
		crontab_free(c);
	}
	pass_disconnect(&all);
	children_finish(&all.children);
	if (call->loop)
		return STATUS_OK;
	if (all.children.ended_by != 0)
		signals_die(all.children.ended_by);
	return all.children.status;
}

static int
rerun(const struct crontab_call *call, const struct crontab *c)
{
	struct start s = { .call = call, .due_ms = read_clock(call).minute };
	const char *slash = call->name;
	const struct report *r;
	struct schedule schedule;

	/* Both parts of the name may have slashes of their own. */
	while (s.job == NULL && (slash = strchr(slash + 1, '/')) != NULL)
		s.job = crontab_find(c, slash + 1);
	if (s.job == NULL || !crontab_is_runnable(s.job)) {
		message_always(call->name,
		    "%s has no valid job of this name (give NAME/JOB, as "
		    "--dry-run lists it)",
		    call->path);
		return c->errors > 0 ? STATUS_CONFIG : STATUS_USAGE;
	}
	schedule = crontab_schedule(s.job);
	if (schedule.text.len > 0)
		s.due_ms = schedule_latest(&schedule, s.due_ms);
	snprintf(s.name, sizeof(s.name), "%s", call->name);
	if (probe_is_unscheduled(&call->defaults))
		message_say(MESSAGE_WARNING, call->name,
		    "no pass has listed this job; if the passes use another "
		    "NAME, this run does not share their lock");
	r = run(&s);
	return r != NULL ? report_exit(r) : STATUS_OS;
}

int
cmd_crontab(const struct options *o)
{
	const struct crontab_call call = { .path =
					       options_text(o, OPTION_CRONTAB),
		.name = options_operands(o)->name,
		.loop = options_flag(o, OPTION_LOOP),
		.zone = options_zone(o),
		.defaults = options_job_of_crontab(o),
		.options = o };
	struct load load = { .call = &call };
	struct crontab c;
	int status;

	if (options_flag(o, OPTION_DRY_RUN))
		return cmd_crontab_list(&call);
	status = load_crontab(&load, &c);
	if (status == STATUS_OK)
		status = call.defaults.lock.rerun ? rerun(&call, &c)
						  : make_passes(&load, &c);
	crontab_free(&c);
	return status;
}
