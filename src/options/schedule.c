/* SPDX-License-Identifier: MIT */
/* --schedule: its zone and its due time. */
#include "base/time/schedule.h"

#include <stdio.h>
#include <string.h>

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

/* Several --schedule are one value, and have its limit. */
static int
join_schedules(struct options *o)
{
	struct options_value *v = &o->values[OPTION_SCHEDULE];

	for (int i = 0; i < v->count; i++)
		text_format(
		    &o->schedules, "%s%s", i > 0 ? "; " : "", v->all[i]);
	v->text = text_string(&o->schedules);
	return options_value_read(
	    OPTION_SCHEDULE, "--schedule", v->text, &v->number, &o->failure);
}

/* The expression of S that has no due time up to MS. */
static struct span
find_never_due(struct schedule s, int64_t ms)
{
	struct span rest = s.text;

	do {
		s.text = span_trim(span_until(rest, ";", &rest), SPAN_SPACE);
		rest = span_from(rest, 1);
	} while (rest.len > 0 && schedule_latest(&s, ms) != -1);
	return s.text;
}

static int
read_schedule(struct options *o)
{
	struct span text = span_of(o->values[OPTION_SCHEDULE].text);
	int64_t now_ms = deadline_wall_us() / 1000 + SCHEDULE_TOLERANCE_MS;
	struct failure f;

	if (read_zone(&o->schedule.zone, &text, &f) == -1 ||
	    schedule_parse(&o->schedule, text, &f) == -1)
		return options_refuse(o, "--schedule: %s", f.text);
	o->due_ms = schedule_latest(&o->schedule, now_ms);
	if (o->due_ms != -1)
		return 0;
	text = find_never_due(o->schedule, now_ms);
	return options_refuse(o,
	    "--schedule: '%.*s' is never due: none of its months has that day, "
	    "or this host's clock is not set",
	    text.len < 60 ? (int)text.len : 60, text.at);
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
	if (options_schedule_check(o) == -1 || join_schedules(o) == -1)
		return -1;
	return read_schedule(o);
}
