/* SPDX-License-Identifier: MIT */
/*
 * The check of each form (form.h).  check.c has the rules that several forms
 * share.  Only the first error is reported, so the order of the rules shows.
 */
#include <unistd.h>

#include "base/message.h"
#include "lock/backend.h"
#include "options/form.h"
#include "options/inner.h"

static int
check_operands(struct options *o)
{
	if (options_check_url_option(o) == -1 || options_operands_read(o) == -1)
		return -1;
	return options_check_with(o);
}

static int
read_server(struct options *o)
{
	return options_check_chain(o) == -1 ? -1 : options_server_read(o);
}

/* Also warn of what can let a job run twice.  doctor makes findings of it. */
static int
use_server(struct options *o)
{
	if (read_server(o) == -1)
		return -1;
	options_ignored_warn(o);
	return 0;
}

/* The last steps of most forms. */
static int
finish(struct options *o)
{
	return check_operands(o) == -1 ? -1 : use_server(o);
}

/* The rules for acquiring a lock. */
static int
check_request(struct options *o)
{
	if (options_check_common(o) == -1 || options_check_limit(o) == -1)
		return -1;
	return options_check_lease(o);
}

/* ------------------------------------------------------------------ */
/* Forms that acquire a lock. */

int
options_check_command(struct options *o)
{
	static const enum options_id of_crontabs[] = { OPTION_LOOP,
		OPTION_DRY_RUN, OPTION_AS_CRON };

	for (size_t i = 0; i < sizeof(of_crontabs) / sizeof(*of_crontabs); i++)
		if (options_flag(o, of_crontabs[i]))
			return options_refuse(o, "%s needs --crontab FILE",
			    options_table_name(of_crontabs[i]));
	if (check_request(o) == -1 || options_schedule_read(o) == -1 ||
	    finish(o) == -1)
		return -1;
	options_descriptor_warn(o);
	return 0;
}

int
options_check_descriptor(struct options *o)
{
	if (check_request(o) == -1 || check_operands(o) == -1)
		return -1;
	return options_flag(o, OPTION_UNLOCK) ? 0 : use_server(o);
}

int
options_check_flock(struct options *o)
{
	if (options_flock_choose(o) == -1)
		return -1;
	if (o->flock.local)
		return 0;
	if (check_request(o) == -1 || options_flock_name(o) == -1)
		return -1;
	return use_server(o);
}

int
options_check_crontab(struct options *o)
{
	if (o->values[OPTION_CRONTAB].count > 1)
		return options_refuse(
		    o, "--crontab takes one FILE: use one call for each");
	if (options_given(o, OPTION_REPORT) && !options_flag(o, OPTION_RERUN))
		return options_refuse(o,
		    "--report describes one run: give it in the comment "
		    "'# netflock:' of a job");
	if (check_request(o) == -1 || options_schedule_check(o) == -1 ||
	    options_schedule_read_zone(o) == -1 || check_operands(o) == -1)
		return -1;
	return options_flag(o, OPTION_DRY_RUN) ? options_check_chain(o)
					       : use_server(o);
}

int
options_check_comment(struct options *o)
{
	if (check_request(o) == -1 || options_schedule_check(o) == -1)
		return -1;
	return options_check_with(o);
}

/* Without --pid, nothing renews the lease of a script or notices its loss. */
static int
check_unkept(struct options *o)
{
	for (const enum options_id *id = OPTIONS_LIST(OPTIONS_OF_STOP);
	    *id != OPTIONS_ROWS; id++)
		if (options_given_here(o, *id))
			return options_refuse(o,
			    "%s needs --pid: without it a lost lock is not "
			    "detected",
			    options_table_name(*id));
	if ((o->backend->can & LOCK_HAS_REST) != 0)
		return 0;
	return options_refuse(o,
	    "acquire needs --pid with --protocol %s: such a lock lasts only "
	    "while a process holds it",
	    o->backend->name);
}

/* A script that has no lock must not go on as if it had one. */
static int
check_script(struct options *o)
{
	int pid = (int)options_number(o, OPTION_PID);

	if (options_given_here(o, OPTION_CONFLICT) &&
	    options_number(o, OPTION_CONFLICT) == 0)
		return options_refuse(o,
		    "--conflict-exit-code 0 would tell the script that it has "
		    "the lock when it has not");
	if (pid == 0)
		return check_unkept(o);
	if (pid == getpid())
		return options_refuse(o,
		    "--pid %d is netflock itself: give the script's process ID",
		    pid);
	if (pid == 1 && options_number(o, OPTION_ON_LOST) != OPTIONS_WARN)
		return options_refuse(o,
		    "--pid 1 cannot be stopped when the lock is lost: add "
		    "--on-lost warn, or start the container with --init");
	return 0;
}

/*
 * A lease that nothing renews ends while the script goes on, so the script must
 * choose its length.  The ttl of a file was chosen for leases that are renewed.
 */
static int
check_duration(struct options *o)
{
	if (options_given(o, OPTION_PID) || options_given_here(o, OPTION_TTL) ||
	    o->lease.endless)
		return 0;
	return options_refuse(o,
	    "'acquire' needs to know how long to hold the lock: add --pid $$ "
	    "for as long as the script runs, or --ttl DUR for a fixed time");
}

int
options_check_acquire(struct options *o)
{
	if (options_check_common(o) == -1 || options_check_limit(o) == -1 ||
	    check_script(o) == -1 || options_check_lease(o) == -1 ||
	    check_operands(o) == -1 || check_duration(o) == -1 ||
	    use_server(o) == -1)
		return -1;
	options_descriptor_warn(o);
	return 0;
}

/* ------------------------------------------------------------------ */
/* The other forms. */

int
options_check_query(struct options *o)
{
	return options_check_common(o) == -1 ? -1 : finish(o);
}

int
options_check_renew(struct options *o)
{
	if (options_check_common(o) == -1)
		return -1;
	if (options_given_here(o, OPTION_TTL) &&
	    options_number(o, OPTION_TTL) < 0)
		return options_refuse(
		    o, "--ttl none is not possible with 'renew'");
	return options_check_ttl(o) == -1 ? -1 : finish(o);
}

/* Unless it checks jobs, status -q answers whether the named locks are held. */
static int
check_quiet_status(struct options *o)
{
	if (options_given(o, OPTION_MATCH) && o->operands.name_count > 0)
		return options_refuse(o, "--quiet needs exact names, and "
					 "cannot be used with --match");
	for (const enum options_id *id =
		 OPTIONS_LIST(OPTION_WATCH, OPTION_ALL, OPTION_PROMETHEUS);
	    *id != OPTIONS_ROWS; id++)
		if (options_flag(o, *id))
			return options_refuse(o,
			    "--quiet and %s exclude each other",
			    options_table_name(*id));
	if (o->operands.name_count > 0)
		return 0;
	return options_refuse(o,
	    "--quiet reports by its exit status whether locks are held: it "
	    "needs a NAME");
}

int
options_check_status(struct options *o)
{
	bool checks_jobs =
	    options_given(o, OPTION_MAX_AGE) || options_flag(o, OPTION_CHECK);

	if (options_check_common(o) == -1)
		return -1;
	if (options_given(o, OPTION_INTERVAL) && !options_flag(o, OPTION_WATCH))
		return options_refuse(o, "--interval %.60s needs --watch",
		    options_text(o, OPTION_INTERVAL));
	if (o->values[OPTION_MAX_AGE].changed)
		return options_refuse(o, "--max-age applies to all names: use "
					 "one call for each age");
	if (options_given_here(o, OPTION_QUIET) && !checks_jobs &&
	    check_quiet_status(o) == -1)
		return -1;
	return finish(o);
}

int
options_check_history(struct options *o)
{
	if (options_check_common(o) == -1)
		return -1;
	if (options_flag(o, OPTION_OUTPUT) && o->operands.name_count == 0)
		return options_refuse(o, "--output needs a NAME");
	return finish(o);
}

int
options_check_reset(struct options *o)
{
	const char *wait = options_text(o, OPTION_WAIT);
	bool waits = options_number(o, OPTION_WAIT) > 0;
	enum options_id kind = options_server_kind(o);

	if (options_check_common(o) == -1)
		return -1;
	if (waits && options_flag(o, OPTION_NOW))
		return options_refuse(o,
		    "--now and --wait %.60s exclude each other: --now frees "
		    "the lock without waiting",
		    wait);
	if (waits && (o->backend->can & LOCK_HAS_OWNERS) == 0)
		return options_refuse_values(o, OPTIONS_LIST(OPTION_WAIT, kind),
		    "--wait %.60s is not possible with %s %s: a reset frees "
		    "such a lock at once, while its holder may still be "
		    "running",
		    wait, options_table_name(kind), o->backend->name);
	return finish(o);
}

/* It checks the settings as a run would. */
int
options_check_doctor(struct options *o)
{
	if (check_request(o) == -1 || check_operands(o) == -1)
		return -1;
	message_show_choices();
	return read_server(o);
}

int
options_check_help(struct options *o)
{
	return options_operands_read(o);
}
