/* SPDX-License-Identifier: MIT */
#include "base/time/schedule.h"

#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/error/failure.h"
#include "base/error/status.h"
#include "base/text/number.h"

/* In seconds. */
#define MINUTE INT64_C(60)
#define DAY (1440 * MINUTE)
/* cron takes a longer clock change for a correction, and follows the clock. */
#define CHANGE_MAX (180 * MINUTE)
/* 29 February falls on a given weekday at least once in 40 years. */
#define SEARCH_MAX (DAY * 366 * 41)
/* Two offsets of a zone differ by at most 52 hours; add CHANGE_MAX. */
#define MARGIN_DAYS INT64_C(3)

enum { MINUTES, HOURS, DAYS, MONTHS, WEEKDAYS, FIELDS };

#define SATURDAY 6

struct expression {
	uint64_t sets[FIELDS]; /* bit N: the field has the value N */
	bool either_day; /* neither day field begins with '*': one must match */
	bool fixed_time; /* neither the minute nor the hour begins with '*' */
};

static const struct field {
	const char *noun;
	int first, last;
	const char *names; /* three letters for each value */
} fields[FIELDS] = {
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

static bool
begins_with_wildcard(struct span text)
{
	return text.len > 0 && (text.at[0] == '*' || text.at[0] == '?');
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

	if (range.len == 1 && begins_with_wildcard(range)) {
		first = field->first;
		last = field->last;
	} else if (first < field->first || last < field->first) {
		return "";
	} else if (step.len > 0 && to.len == 0) {
		/* "mon/2" ends with the week, and does not reach Sunday's 7. */
		last = field == &fields[WEEKDAYS] && first <= SATURDAY
			   ? SATURDAY
			   : field->last;
	}
	if (step.len > 0)
		by = number_parse(step.at + 1, step.len - 1, INT32_MAX);
	if (by < 1)
		return ", and a step of at least 1";
	if (field == &fields[WEEKDAYS] && first > 0 && last == 0)
		last = 7;
	for (int64_t value = first; value <= last; value += by)
		/* NOLINTNEXTLINE(*.BitwiseShift): no field begins below 0 */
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

/* Replace TEXT with its five fields if it is a nickname. */
static int
expand_nickname(struct span *text, struct failure *f)
{
	for (size_t i = 0; i < sizeof(nicknames) / sizeof(*nicknames); i++) {
		if (span_is_like(*text, nicknames[i][0] + 1))
			return failure_set(f, STATUS_USAGE,
			    "'%.*s' names no due time (did you mean '%s'?)",
			    SPAN_ARGS(*text), nicknames[i][0]);
		if (span_is_like(*text, nicknames[i][0]))
			*text = span_of(nicknames[i][1]);
	}
	if (text->len == 0 || text->at[0] != '@')
		return 0;
	return failure_set(f, STATUS_USAGE,
	    "'%.*s' names no due time (use @hourly, @daily, @weekly, "
	    "@monthly or @yearly)",
	    text->len < 60 ? (int)text->len : 60, text->at);
}

/* Take the first expression off LIST. */
static int
take_expression(struct expression *e, struct span *list, struct failure *f)
{
	struct span text = span_trim(span_until(*list, ";", list), SPAN_SPACE);
	struct span words[FIELDS], word;
	size_t count = 0;

	*e = (struct expression){ 0 };
	*list = span_from(*list, 1);
	if (expand_nickname(&text, f) == -1)
		return -1;
	for (struct span left = text; (word = span_take_word(&left)).len > 0;
	    count++)
		words[count % FIELDS] = word;
	if (count != FIELDS)
		return failure_set(f, STATUS_USAGE,
		    "'%.*s' has %zu field%s, not five (give minute, hour, day "
		    "of month, month and day of week, in quotes)",
		    text.len < 60 ? (int)text.len : 60, text.at, count,
		    count == 1 ? "" : "s");
	for (size_t i = 0; i < FIELDS; i++)
		if (parse_field(&fields[i], words[i], &e->sets[i], f) == -1)
			return -1;
	e->sets[WEEKDAYS] = (e->sets[WEEKDAYS] | e->sets[WEEKDAYS] >> 7) & 0x7f;
	e->either_day = !begins_with_wildcard(words[DAYS]) &&
			!begins_with_wildcard(words[WEEKDAYS]);
	e->fixed_time = !begins_with_wildcard(words[MINUTES]) &&
			!begins_with_wildcard(words[HOURS]);
	return 0;
}

int
schedule_parse(struct schedule *s, struct span text, struct failure *f)
{
	struct expression e;

	s->text = text = span_trim(text, SPAN_SPACE);
	if (span_has(text, '\n') || span_has(text, '\r'))
		return failure_set(f, STATUS_USAGE,
		    "it has several lines (separate schedules with ';')");
	if (span_strip_suffix(&text, ";"))
		return failure_set(
		    f, STATUS_USAGE, "no schedule follows the last ';'");
	do {
		if (take_expression(&e, &text, f) == -1)
			return -1;
	} while (text.len > 0);
	return 0;
}

/* For a LIST that schedule_parse() has accepted.  False after the last one. */
static bool
next_expression(struct expression *e, struct span *list)
{
	return list->len > 0 && take_expression(e, list, NULL) == 0;
}

static bool
contains(struct span list, const struct expression *wanted)
{
	struct expression e;

	while (next_expression(&e, &list))
		if (memcmp(e.sets, wanted->sets, sizeof(e.sets)) == 0 &&
		    e.either_day == wanted->either_day &&
		    e.fixed_time == wanted->fixed_time)
			return true;
	return false;
}

static bool
contains_all(struct span list, struct span wanted)
{
	struct expression e;

	while (next_expression(&e, &wanted))
		if (!contains(list, &e))
			return false;
	return true;
}

bool
schedule_same_fields(const struct schedule *a, const struct schedule *b)
{
	return contains_all(a->text, b->text) && contains_all(b->text, a->text);
}

uint64_t
schedule_hash(struct span text)
{
	struct expression e;
	uint64_t sum = 0;

	while (next_expression(&e, &text)) {
		uint64_t h = 1U + e.either_day + 2U * e.fixed_time;

		for (int field = 0; field < FIELDS; field++) {
			h = h * UINT64_C(0x9e3779b97f4a7c15) + e.sets[field];
			h = (h ^ h >> 32) * UINT64_C(0xbf58476d1ce4e5b9);
			h ^= h >> 32;
		}
		if (!contains(text, &e))
			sum += h;
	}
	return sum;
}

static bool
has(const struct expression *e, int field, int64_t value)
{
	return (e->sets[field] >> value & 1) != 0;
}

/* The smallest step after which a FIELD of E repeats; 1 if it is full. */
static int
field_period(const struct expression *e, int field)
{
	int first = fields[field].first;
	int size = field == WEEKDAYS ? 7 : fields[field].last - first + 1;
	uint64_t set = e->sets[field] >> first, all = (UINT64_C(1) << size) - 1;
	int step = 1;

	while (((set >> step | set << (size - step)) & all) != set)
		step++;
	return step;
}

static int
expression_period(const struct expression *e)
{
	int full_day_fields =
	    (field_period(e, DAYS) == 1) + (field_period(e, WEEKDAYS) == 1);
	bool is_daily = field_period(e, MONTHS) == 1 &&
			full_day_fields >= (e->either_day ? 1 : 2);
	int hours = field_period(e, HOURS);

	if (!is_daily)
		return 0;
	return hours == 1 ? 60 * field_period(e, MINUTES) : 3600 * hours;
}

struct zone_cycle
schedule_cycle(struct span text, struct zone_cycle other)
{
	struct expression e;

	while (next_expression(&e, &text)) {
		int own = expression_period(&e);
		int common = other.period > 0 ? own : 0;

		while (common != 0 && common % other.period != 0)
			common += own;
		other.period = common;
		other.months |= (int)(e.sets[MONTHS] >> 1);
	}
	return other;
}

static bool
has_date(const struct expression *e, const struct tm *tm)
{
	return has(e, MONTHS, tm->tm_mon + 1) &&
	       has(e, DAYS, tm->tm_mday) + has(e, WEEKDAYS, tm->tm_wday) >=
		   (e->either_day ? 1 : 2);
}

/* LOCAL is a reading of the local clock, in seconds since 1970. */
static bool
has_day(const struct expression *e, int64_t local)
{
	time_t t = (time_t)local;
	struct tm tm;

	return gmtime_r(&t, &tm) != NULL && has_date(e, &tm);
}

static bool
has_minute(const struct expression *e, int64_t local)
{
	return local >= 0 && has(e, HOURS, local % DAY / 3600) &&
	       has(e, MINUTES, local / MINUTE % 60);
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
is_due(const struct expression *e, int64_t time, int64_t offset)
{
	int64_t skipped =
	    e->fixed_time ? offset - zone_offset(time - MINUTE) : 0;
	int64_t local = time + offset;

	/* What the clock has just jumped over is due now. */
	if (skipped > 0 && skipped < CHANGE_MAX)
		local -= skipped;
	for (; local <= time + offset; local += MINUTE)
		if (has_minute(e, local) && has_day(e, local))
			return !e->fixed_time || !is_repeated(time, offset);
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
unmatched_days(const struct expression *e, int64_t local, int64_t step)
{
	int64_t days = 0;

	while (days < SEARCH_MAX / DAY) {
		int64_t day = local + days * step;
		time_t t = (time_t)day;
		struct tm tm;

		if (t != day || gmtime_r(&t, &tm) == NULL || has_date(e, &tm))
			break;
		days += has(e, MONTHS, tm.tm_mon + 1)
			    ? 1
			    : days_to_leave_month(&tm, step);
	}
	return days;
}

bool
schedule_has_days(const struct schedule *s)
{
	struct span list = s->text;
	struct expression e;

	return next_expression(&e, &list) &&
	       unmatched_days(&e, 0, DAY) < SEARCH_MAX / DAY;
}

/*
 * The leap from LOCAL over days that are at least MARGIN_DAYS from any day that
 * matches; or 0.  No clock change can move a due time that far, so the calendar
 * alone decides.
 */
static int64_t
leap_over_days(const struct expression *e, int64_t local, int64_t step)
{
	int64_t day = step > 0 ? DAY : -DAY;
	int64_t days = unmatched_days(e, local - MARGIN_DAYS * day, day) - 1;

	return days > 2 * MARGIN_DAYS ? (days - 2 * MARGIN_DAYS) * day : 0;
}

/* The leap to the next candidate or day, but not over a clock change. */
static int64_t
leap_within_day(
    const struct expression *e, int64_t time, int64_t offset, int64_t step)
{
	int64_t local = time + offset, minute = local % DAY / MINUTE;
	int64_t leap = step;
	bool today = has_day(e, local);

	if (!today && local >= 0)
		leap *= step > 0 ? DAY / MINUTE - minute : minute + 1;
	while ((local + leap) / DAY == local / DAY &&
	       !(today && has_minute(e, local + leap)))
		leap += step;
	while (leap != step && zone_offset(time + leap) != offset)
		leap = leap / step / 2 * step;
	return leap;
}

/* The first due time from the minute TIME on, in STEPs of 1 or -1 minutes. */
static int64_t
search(const struct expression *e, int64_t time, int64_t step)
{
	int64_t end = time + step * (SEARCH_MAX / MINUTE);

	while (time >= 0 && (time_t)time == time && (end - time) * step > 0) {
		int64_t offset = zone_offset(time), leap;

		if (is_due(e, time, offset))
			return time * 1000;
		leap = leap_over_days(e, time + offset, step);
		time +=
		    leap != 0 ? leap : leap_within_day(e, time, offset, step);
	}
	return -1;
}

int64_t
schedule_latest(const struct schedule *s, int64_t ms)
{
	char **environment = zone_enter(&s->zone);
	int64_t minute = ms / 1000 / MINUTE * MINUTE, latest = 0;
	struct span list = s->text;
	struct expression e;

	while (latest != -1 && next_expression(&e, &list)) {
		int64_t due = search(&e, minute, -MINUTE);

		if (due == -1 || due > latest)
			latest = due;
	}
	zone_leave(environment);
	return latest;
}

int64_t
schedule_next(const struct schedule *s, int64_t ms)
{
	char **environment = zone_enter(&s->zone);
	int64_t minute = (ms / 1000 / MINUTE + 1) * MINUTE, next = -1;
	struct span list = s->text;
	struct expression e;

	while (next_expression(&e, &list)) {
		int64_t due = search(&e, minute, MINUTE);

		if (due != -1 && (next == -1 || due < next))
			next = due;
	}
	zone_leave(environment);
	return next;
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
