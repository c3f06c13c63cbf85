/* SPDX-License-Identifier: MIT */
/* netflock --crontab: one pass, a loop of passes, or a rerun of one job. */
#include <malloc.h>

#include "base/message.h"
#include "cmd/call/cmd.h"
#include "crontab/handover.h"
#include "crontab/load.h"
#include "crontab/reload.h"
#include "options/job.h"
#include "options/options.h"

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

	roster_free(&all->client.roster);
#ifdef __GLIBC__
	malloc_trim(0);
#endif
	children_wait(&all->children, 0);
	while (all->children.ended_by == 0) {
		*clock = read_clock(all->client.call);
		if (clock->minute != last)
			return true;
		handover_wait(
		    all, deadline_after_ms(last + DUE_MINUTE - clock->now));
	}
	return false;
}

static void
make_pass(struct passes *all, const struct crontab *c, struct due_clock clock)
{
	pass_make(all, c, clock);
	handover_consider(all);
}

/* A pass keeps no idle connection while its jobs run. */
static void
await_children(struct passes *all)
{
	children_wait(&all->children, 0);
	while (children_are_busy(&all->children) ||
	       all->children.results.len > 0) {
		int64_t until = DEADLINE_NEVER;

		if (children_are_busy(&all->children)) {
			client_disconnect(&all->client);
			until = output_mail_held(&all->children.outputs);
		}
		handover_wait(all, until);
	}
}

/* C is what LOAD has read for the first pass. */
static int
make_passes(struct crontab_call *call, struct load *load, struct crontab *c)
{
	struct reload reload = { .call = call };
	struct passes all = { .client.call = call,
		.children.run = cmd_crontab_child };
	struct due_clock clock = read_clock(call);

	if (children_open(&all.children, call) == -1) {
		message_error(call->name, "cannot set up signal handling: %m");
		return STATUS_OS;
	}
	all.client.interrupt_fd = all.children.stops.fd;
	if (c->errors > 0)
		children_fail(&all.children, STATUS_CONFIG);
	make_pass(&all, c, clock);
	findings_print_once(&load->findings, &all.client);
	crontab_free(c);
	while (call->loop && await_next_minute(&all, &clock)) {
		reload_settings(&reload, &all);
		if (load_crontab(load, c) == STATUS_OK)
			make_pass(&all, c, clock);
		crontab_free(c);
	}
	if (call->loop)
		handover_leave(&all);
	await_children(&all);
	client_free(&all.client);
	children_finish(&all.children);
	reload_free(&reload);
	if (call->loop)
		return STATUS_OK;
	if (all.children.ended_by != 0)
		signals_die(all.children.ended_by);
	return all.children.status;
}

int
cmd_crontab(const struct options *o)
{
	struct crontab_call call = { .path = options_text(o, OPTION_CRONTAB),
		.name = options_operands(o)->name,
		.loop = options_flag(o, OPTION_LOOP),
		.as_cron = options_flag(o, OPTION_AS_CRON),
		.makes_passes = !options_flag(o, OPTION_DRY_RUN) &&
				!options_flag(o, OPTION_RERUN),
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
		status = cmd_crontab_check_name(&call, &c);
	if (status == STATUS_OK)
		status =
		    call.defaults.lock.rerun
			? cmd_crontab_rerun(&call, &c, read_clock(&call).minute)
			: make_passes(&call, &load, &c);
	findings_free(&load.findings);
	crontab_free(&c);
	return status;
}
