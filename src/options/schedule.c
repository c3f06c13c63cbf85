/* SPDX-License-Identifier: MIT */
/* --schedule: its zone and due time, and the defaults that it changes. */
#include "base/schedule.h"

#include <stdio.h>
#include <string.h>

#include "base/deadline.h"
#include "base/message.h"
#include "options/inner.h"

/* Find the zone, and take its prefix off TEXT if there is one. */
static int
read_zone(struct zone *zone, struct span *text, struct failure *f)
{
	const char *tz = options_raw_variable("TZ");
	struct span rest = *text, word = span_take_word(&rest);
	char name[SCHEDULE_TEXT_MAX + 1];
	bool prefixed = span_strip_prefix(&word, "CRON_TZ=") ||
			span_strip_prefix(&word, "TZ=");

	if (prefixed) {
		snprintf(name, sizeof(name), "%.*s", SPAN_ARGS(word));
		tz = name;
		*text = rest;
	}
	if (word.len == 0 && prefixed)
		return failure_set(f, STATUS_USAGE, "the time zone is empty");
	if (strstr(text->at, "TZ=") != NULL)
		return failure_set(f, STATUS_USAGE,
		    "give the time zone once, as the first word: it applies to "
		    "all schedules of the job");
	if (zone_find(zone, tz, options_variable("TZDIR")) == 0)
		return 0;
	return failure_set(f, STATUS_USAGE,
	    "unknown time zone '%.60s'%s " ZONE_ADVICE,
	    tz != NULL ? tz : "/etc/localtime",
	    prefixed || tz == NULL ? "" : " in $TZ");
}

static int
read_schedule(struct options *o, struct options_memory *m)
{
	struct span text = span_of(m->values[OPTION_SCHEDULE].text);
	struct failure f;

	if (read_zone(&m->schedule.zone, &text, &f) == -1 ||
	    schedule_parse(&m->schedule, text, &f) == -1)
		return options_refuse(m, "--schedule: %s", f.text);
	o->schedule = &m->schedule;
	o->due_ms = schedule_latest(
	    o->schedule, deadline_wall_us() / 1000 + SCHEDULE_TOLERANCE_MS);
	if (o->due_ms != -1)
		return 0;
	return options_refuse(m,
	    "--schedule: %s'%.60s' is never due: none of its months has that "
	    "day, or this host's clock is not set",
	    span_has(text, ';') ? "a part of " : "", o->schedule->text.at);
}

/* The schedules themselves are in the file. */
static int
read_crontab_zone(struct options *o, struct options_memory *m)
{
	struct span none = span_of("");

	if (o->zone != NULL)
		return 0;
	o->zone = &m->schedule.zone;
	o->zone_directory = options_variable("TZDIR");
	return read_zone(&m->schedule.zone, &none, &m->failure);
}

/* In a file, these options are defaults for the calls that have a schedule. */
static int
check_unscheduled(struct options_memory *m)
{
	static const enum options_id dependents[] = { OPTION_RERUN,
		OPTION_ATTEMPTS, OPTION_GRACE };

	for (size_t i = 0; i < sizeof(dependents) / sizeof(*dependents); i++)
		if (options_given_here(m, dependents[i]))
			return options_refuse(m,
			    "%s needs --schedule (to run a scheduled job now, "
			    "add --rerun to its unchanged line)",
			    options_table_name(dependents[i]));
	return 0;
}

/* A rerun starts at once, and status 0 always means that it has succeeded. */
static void
settle_rerun(struct options *o)
{
	o->jitter_ms = 0;
	o->min_hold_ms = 0; /* it could outlast the next due time */
	if (o->conflict_status == STATUS_OK)
		o->conflict_status = STATUS_BUSY;
}

int
options_schedule_read(struct options *o, struct options_memory *m)
{
	o->skip_status = o->conflict_status;
	if (!options_given(m, OPTION_SCHEDULE) && o->crontab == NULL)
		return check_unscheduled(m);
	if (o->replace && o->attempts > 1)
		return options_refuse_values(m,
		    IDS(OPTION_ATTEMPTS, OPTION_REPLACE),
		    "--attempts and --replace exclude each other: "
		    "the hosts would stop each other's attempts");
	if ((o->crontab != NULL ? read_crontab_zone : read_schedule)(o, m) ==
	    -1)
		return -1;
	if (m->values[OPTION_SCHEDULE].count > 1)
		message_say(MESSAGE_HAZARD, NULL,
		    "only the last --schedule, '%.60s', is used: for several, "
		    "write --schedule 'FIRST; SECOND'",
		    m->values[OPTION_SCHEDULE].text);
	o->nonblock |= !options_given(m, OPTION_WAIT) && !o->replace;
	if (!options_given(m, OPTION_CONFLICT) || o->crontab != NULL)
		o->skip_status = STATUS_OK;
	if (!options_given(m, OPTION_GRACE))
		o->grace_ms += o->jitter_ms;
	if (o->rerun)
		settle_rerun(o);
	return 0;
}
