/* SPDX-License-Identifier: MIT */
/* --schedule: its zone and its due time. */
#include "base/time/schedule.h"

#include <stdio.h>
#include <string.h>

#include "base/message.h"
#include "base/text/quote.h"
#include "base/time/deadline.h"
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
read_schedule(struct options *o)
{
	struct span text = span_of(o->values[OPTION_SCHEDULE].text);
	struct failure f;

	if (read_zone(&o->schedule.zone, &text, &f) == -1 ||
	    schedule_parse(&o->schedule, text, &f) == -1)
		return options_refuse(o, "--schedule: %s", f.text);
	o->due_ms = schedule_latest(
	    &o->schedule, deadline_wall_us() / 1000 + SCHEDULE_TOLERANCE_MS);
	if (o->due_ms != -1)
		return 0;
	return options_refuse(o,
	    "--schedule: %s'%.60s' is never due: none of its months has that "
	    "day, or this host's clock is not set",
	    span_has(text, ';') ? "a part of " : "", o->schedule.text.at);
}

int
options_schedule_read_zone(struct options *o)
{
	struct span none = span_of("");

	return read_zone(&o->schedule.zone, &none, &o->failure);
}

/* "netflock --rerun shop/backup": the only operand names a crontab's job. */
static bool
lacks_crontab(const struct options *o)
{
	return options_flag(o, OPTION_RERUN) && o->at + 1 == o->call.argc &&
	       strchr(o->call.argv[o->at], '/') != NULL;
}

/* In a file, these options are defaults for the calls that have a schedule. */
static int
check_unscheduled(struct options *o)
{
	static const enum options_id dependents[] = { OPTION_RERUN,
		OPTION_ATTEMPTS, OPTION_GRACE };
	char job[QUOTE_SIZE];

	if (lacks_crontab(o))
		return options_refuse(o,
		    "--rerun needs the options of the crontab's pass, as in: "
		    "netflock --crontab FILE --as-cron --rerun %s",
		    quote_word(job, o->call.argv[o->at], "NAME/JOB"));
	for (size_t i = 0; i < sizeof(dependents) / sizeof(*dependents); i++)
		if (options_given_here(o, dependents[i]))
			return options_refuse(o,
			    "%s needs --schedule (to run a scheduled job now, "
			    "add --rerun to its unchanged line)",
			    options_table_name(dependents[i]));
	return 0;
}

int
options_schedule_check(struct options *o)
{
	if (!options_flag(o, OPTION_REPLACE) ||
	    options_number(o, OPTION_ATTEMPTS) == 1)
		return 0;
	return options_refuse_values(o,
	    OPTIONS_LIST(OPTION_ATTEMPTS, OPTION_REPLACE),
	    "--attempts and --replace exclude each other: "
	    "the hosts would stop each other's attempts");
}

int
options_schedule_read(struct options *o)
{
	if (!options_given(o, OPTION_SCHEDULE))
		return check_unscheduled(o);
	if (options_schedule_check(o) == -1 || read_schedule(o) == -1)
		return -1;
	if (o->values[OPTION_SCHEDULE].count > 1)
		message_say(MESSAGE_HAZARD, NULL,
		    "only the last --schedule, '%.60s', is used: for several, "
		    "write --schedule 'FIRST; SECOND'",
		    options_text(o, OPTION_SCHEDULE));
	return 0;
}
