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
#include "run/report.h"
#include "run/supervise/front.h"

/* In the child.  A run explains all its failures, except its command's. */
static int
run_job(const struct start *s)
{
	const struct options *o = start_prepare(s);
	struct message_facts facts = { NULL, -1, -1, -1, -1 };
	struct report r;

	if (o == NULL)
		return STATUS_OS;
	r = cmd_run_reported(o);
	if (r.status == STATUS_OK || (r.result == NULL && r.signal != 0))
		return STATUS_OK;
	if (r.result == NULL && r.message != NULL && r.status < STATUS_NOEXEC)
		return r.status; /* it could not ask */
	facts.status = r.status;
	if (r.result != NULL && r.result->verdict.outcome == PLAN_ENDED)
		message_tell(MESSAGE_ERROR, s->name, &facts,
		    "failed with status %d (line %u of %s)", r.status,
		    s->job->line, o->crontab);
	return CHILDREN_JOB_FAILED;
}

/* The loop wakes on time, so only a pass from cron can be early. */
static struct due_clock
read_clock(const struct options *o)
{
	return due_clock(
	    deadline_wall_us() / 1000, o->loop ? 0 : SCHEDULE_TOLERANCE_MS);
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
		*clock = read_clock(all->o);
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
	const struct options *o = load->o;
	struct passes all = { .o = o, .children.run = run_job };
	struct due_clock clock = read_clock(o);

	if (children_open(&all.children, o) == -1) {
		message_error(o->name, "cannot set up signal handling: %m");
		return STATUS_OS;
	}
	if (c->errors > 0)
		children_fail(&all.children, STATUS_CONFIG);
	pass_make(&all, c, clock);
	crontab_free(c);
	while (o->loop && await_next_minute(&all, &clock)) {
		if (load_crontab(load, c) == STATUS_OK)
			pass_make(&all, c, clock);
		crontab_free(c);
	}
	pass_disconnect(&all);
	children_finish(&all.children);
	if (o->loop)
		return STATUS_OK;
	if (all.children.ended_by != 0)
		signals_die(all.children.ended_by);
	return all.children.status;
}

static int
rerun(const struct options *o, const struct crontab *c)
{
	struct start s = { .o = o, .due_ms = read_clock(o).minute };
	const char *slash = o->name;
	struct schedule schedule;

	/* Both parts of the name may have slashes of their own. */
	while (s.job == NULL && (slash = strchr(slash + 1, '/')) != NULL)
		s.job = crontab_find(c, slash + 1);
	if (s.job == NULL || !crontab_is_runnable(s.job)) {
		message_always(o->name,
		    "%s has no valid job of this name (give NAME/JOB, as "
		    "--dry-run lists it)",
		    o->crontab);
		return c->errors > 0 ? STATUS_CONFIG : STATUS_USAGE;
	}
	schedule = crontab_schedule(s.job);
	if (schedule.text.len > 0)
		s.due_ms = schedule_latest(&schedule, s.due_ms);
	snprintf(s.name, sizeof(s.name), "%s", o->name);
	if (probe_is_unscheduled(o))
		message_say(MESSAGE_WARNING, o->name,
		    "no pass has listed this job; if the passes use another "
		    "NAME, this run does not share their lock");
	o = start_prepare(&s);
	return o != NULL ? cmd_run(o) : STATUS_OS;
}

int
cmd_crontab(const struct options *o)
{
	struct load load = { .o = o };
	struct crontab c;
	int status;

	if (o->dry_run)
		return cmd_crontab_list(o);
	status = load_crontab(&load, &c);
	if (status == STATUS_OK)
		status = o->rerun ? rerun(o, &c) : make_passes(&load, &c);
	crontab_free(&c);
	return status;
}
