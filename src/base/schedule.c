/* SPDX-License-Identifier: MIT */
#include "base/schedule.h"

#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/failure.h"
#include "base/number.h"
#include "base/status.h"

/* In seconds. */
#define MINUTE INT64_C(60)
#define DAY (1440 * MINUTE)
/* cron takes a longer clock change for a correction, and follows the clock. */
#define CHANGE_MAX (180 * MINUTE)
/* 29 February falls on a given weekday at least once in 40 years. */
#define SEARCH_MAX (DAY * 366 * 41)
/* Two offsets of a zone differ by at most 52 hours; add CHANGE_MAX. */
#define MARGIN_DAYS INT64_C(3)

enum { MINUTES, HOURS, DAYS, MONTHS, WEEKDAYS };

static const struct field {
	const char *noun;
	int first, last;
	const char *names; /* three letters for each value */
} fields[SCHEDULE_FIELDS] = {
	{ "minute", 0, 59, "" },
	{ "hour", 0, 23, "" },
	{ "day of month", 1, 31, "" },
	{ "month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec" },
	{ "day of week", 0, 7, "sunmontuewedthufrisat" },
};

static const char *const nicknames[][2] = {
	{ "@hourly", "0 * * * *" },
	{ "@daily", "0 0 * * *" },
	{ "@midnight", "0 0 * * *" },
	{ "@weekly", "0 0 * * 0" },
	{ "@monthly", "0 0 1 * *" },
	{ "@yearly", "0 0 1 1 *" },
	{ "@annually", "0 0 1 1 *" },
};

/* A number or a name; below field->first if it is neither. */
static int64_t
parse_value(const struct field *field, struct span text)
{
	for (size_t i = 0; text.len == 3 && field->names[3 * i] != '\0'; i++)
		if (strncasecmp(text.at, &field->names[3 * i], 3) == 0)
			return field->first + (int64_t)i;
	return number_parse(text.at, text.len, field->last);
}

/* Add "*", "A" or "A-B", with an optional "/STEP".  Returns NULL, or advice. */
static const char *
parse_range(const struct field *field, struct span text, uint64_t *set)
{
	struct span step, to, range = span_until(text, "/", &step);
	int64_t first = parse_value(field, span_until(range, "-", &to));
	int64_t last =
	    to.len > 0 ? parse_value(field, span_from(to, 1)) : first;
	int64_t by = 1;

	if (span_is(range, "*")) {
		first = field->first;
		last = field->last;
	} else if (first < field->first || last < field->first) {
		return "";
	} else if (step.len > 0 && to.len == 0) {
		return ", and a step only after * or a range";
	}
	if (step.len > 0)
		by = number_parse(step.at + 1, step.len - 1, INT32_MAX);
	if (by < 1)
		return ", and a step of at least 1";
	if (field == &fields[WEEKDAYS] && first > 0 && last == 0)
		last = 7;
	for (int64_t value = first; value <= last; value += by)
		*set |= UINT64_C(1) << value;
	return first <= last ? NULL : ", and the lower end of a range first";
}

static int
parse_field(const struct field *field, struct span text, uint64_t *set,
    struct failure *f)
{
	struct span rest = text;

	for (*set = 0;; rest = span_from(rest, 1)) {
		const char *advice =
		    parse_range(field, span_until(rest, ",", &rest), set);

		if (advice != NULL)
			return failure_set(f, STATUS_USAGE,
			    "invalid %s '%.*s' (use %d to %d%s%s)", field->noun,
			    text.len < 60 ? (int)text.len : 60, text.at,
			    field->first, field->last,
			    *field->names != '\0' ? " or three letters" : "",
			    advice);
		if (rest.len == 0)
			return 0;
	}
}

int
schedule_parse(struct schedule *s, struct span text, struct failure *f)
{
	struct span words[SCHEDULE_FIELDS], word;
	size_t count = 0;

	s->text = text = span_trim(text, SPAN_SPACE);
	if (span_has(text, '\n') || span_has(text, '\r'))
		return failure_set(f, STATUS_USAGE, "it has several lines");
	for (size_t i = 0; i < sizeof(nicknames) / sizeof(*nicknames); i++)
		if (span_is_like(text, nicknames[i][0]))
			text = span_of(nicknames[i][1]);
	if (text.len > 0 && text.at[0] == '@')
		return failure_set(f, STATUS_USAGE,
		    "'%.*s' names no due time (use @hourly, @daily, @weekly, "
		    "@monthly or @yearly)",
		    text.len < 60 ? (int)text.len : 60, text.at);
	for (; (word = span_take_word(&text)).len > 0; count++)
		words[count % SCHEDULE_FIELDS] = word;
	if (count != SCHEDULE_FIELDS)
		return failure_set(f, STATUS_USAGE,
		    "it has %zu field%s, not five (give minute, hour, day of "
		    "month, month and day of week, in quotes)",
		    count, count == 1 ? "" : "s");
	for (size_t i = 0; i < SCHEDULE_FIELDS; i++)
		if (parse_field(&fields[i], words[i], &s->sets[i], f) == -1)
			return -1;
	s->sets[WEEKDAYS] = (s->sets[WEEKDAYS] | s->sets[WEEKDAYS] >> 7) & 0x7f;
	s->either_day = *words[DAYS].at != '*' && *words[WEEKDAYS].at != '*';
	s->fixed_time = *words[MINUTES].at != '*' && *words[HOURS].at != '*';
	return 0;
}

bool
schedule_same_fields(const struct schedule *a, const struct schedule *b)
{
	return memcmp(a->sets, b->sets, sizeof(a->sets)) == 0 &&
	       a->either_day == b->either_day && a->fixed_time == b->fixed_time;
}

static bool
has(const struct schedule *s, int field, int64_t value)
{
	return (s->sets[field] >> value & 1) != 0;
}

static bool
has_date(const struct schedule *s, const struct tm *tm)
{
	return has(s, MONTHS, tm->tm_mon + 1) &&
	       has(s, DAYS, tm->tm_mday) + has(s, WEEKDAYS, tm->tm_wday) >=
		   (s->either_day ? 1 : 2);
}

/* LOCAL is a reading of the local clock, in seconds since 1970. */
static bool
has_day(const struct schedule *s, int64_t local)
{
	time_t t = (time_t)local;
	struct tm tm;

	return gmtime_r(&t, &tm) != NULL && has_date(s, &tm);
}

static bool
has_minute(const struct schedule *s, int64_t local)
{
	return local >= 0 && has(s, HOURS, local % DAY / 3600) &&
	       has(s, MINUTES, local / MINUTE % 60);
}

/* Whether the local clock has shown its reading at TIME shortly before. */
static bool
is_repeated(int64_t time, int64_t offset)
{
	int64_t back = zone_offset(time - CHANGE_MAX) - offset;

	return back > 0 && back <= CHANGE_MAX &&
	       zone_offset(time - back) != offset;
}

static bool
is_due(const struct schedule *s, int64_t time, int64_t offset)
{
	int64_t skipped =
	    s->fixed_time ? offset - zone_offset(time - MINUTE) : 0;
	int64_t local = time + offset;

	/* What the clock has just jumped over is due now. */
	if (skipped > 0 && skipped < CHANGE_MAX)
		local -= skipped;
	for (; local <= time + offset; local += MINUTE)
		if (has_minute(s, local) && has_day(s, local))
			return !s->fixed_time || !is_repeated(time, offset);
	return false;
}

/* The days to the next or previous month.  29 February takes its own step. */
static int
days_to_leave_month(const struct tm *tm, int64_t step)
{
	static const int lengths[] = { 31, 28, 31, 30, 31, 30, 31, 31, 30, 31,
		30, 31 };
	int later = lengths[tm->tm_mon] - tm->tm_mday;

	if (step < 0)
		return tm->tm_mday;
	return later > 0 ? later + 1 : 1;
}

/* How many days in a row do not match, from LOCAL on in STEPs of 1 or -1 days.
 */
static int64_t
unmatched_days(const struct schedule *s, int64_t local, int64_t step)
{
	int64_t days = 0;

	while (days < SEARCH_MAX / DAY) {
		int64_t day = local + days * step;
		time_t t = (time_t)day;
		struct tm tm;

		if (t != day || gmtime_r(&t, &tm) == NULL || has_date(s, &tm))
			break;
		days += has(s, MONTHS, tm.tm_mon + 1)
			    ? 1
			    : days_to_leave_month(&tm, step);
	}
	return days;
}

/*
 * The leap from LOCAL over days that are at least MARGIN_DAYS from any day that
 * matches; or 0.  No clock change can move a due time that far, so the calendar
 * alone decides.
 */
static int64_t
leap_over_days(const struct schedule *s, int64_t local, int64_t step)
{
	int64_t day = step > 0 ? DAY : -DAY;
	int64_t days = unmatched_days(s, local - MARGIN_DAYS * day, day) - 1;

	return days > 2 * MARGIN_DAYS ? (days - 2 * MARGIN_DAYS) * day : 0;
}

/* The leap to the next candidate or day, but not over a clock change. */
static int64_t
leap_within_day(
    const struct schedule *s, int64_t time, int64_t offset, int64_t step)
{
	int64_t local = time + offset, minute = local % DAY / MINUTE;
	int64_t leap = step;
	bool today = has_day(s, local);

	if (!today && local >= 0)
		leap *= step > 0 ? DAY / MINUTE - minute : minute + 1;
	while ((local + leap) / DAY == local / DAY &&
	       !(today && has_minute(s, local + leap)))
		leap += step;
	while (leap != step && zone_offset(time + leap) != offset)
		leap = leap / step / 2 * step;
	return leap;
}

/* The first due time from the minute TIME on, in STEPs of 1 or -1 minutes. */
static int64_t
search(const struct schedule *s, int64_t time, int64_t step)
{
	int64_t end = time + step * (SEARCH_MAX / MINUTE);

	while (time >= 0 && (time_t)time == time && (end - time) * step > 0) {
		int64_t offset = zone_offset(time), leap;

		if (is_due(s, time, offset))
			return time * 1000;
		leap = leap_over_days(s, time + offset, step);
		time +=
		    leap != 0 ? leap : leap_within_day(s, time, offset, step);
	}
	return -1;
}

static int64_t
search_in_zone(const struct schedule *s, int64_t time, int64_t step)
{
	char **environment = zone_enter(&s->zone);
	int64_t due = search(s, time - time % MINUTE, step);

	zone_leave(environment);
	return due;
}

int64_t
schedule_latest(const struct schedule *s, int64_t ms)
{
	return search_in_zone(s, ms / 1000, -MINUTE);
}

int64_t
schedule_next(const struct schedule *s, int64_t ms)
{
	return search_in_zone(s, ms / 1000 + MINUTE, MINUTE);
}

char *
schedule_time(char dst[static SCHEDULE_TIME], int64_t ms)
{
	time_t t = (time_t)(ms / 1000);
	struct tm tm;

	if (gmtime_r(&t, &tm) == NULL ||
	    strftime(dst, SCHEDULE_TIME, "%Y-%m-%d %H:%M UTC", &tm) == 0)
		memcpy(dst, "?", 2);
	return dst;
}
