/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=schedule sanitized limit=60 */
/* Zones are POSIX rules here, so that these tests need no tzdata. */
#include "base/time/schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#include "cmocka/test.h"

#include "base/error/failure.h"
#include "cmocka/scratch_directory.h"

#define BERLIN "CET-1CEST,M3.5.0,M10.5.0/3"
#define HAVANA "CST5CDT,M3.2.0/0,M11.1.0/1"
#define LORD_HOWE "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0"
#define THREE_HOURS "AAA0BBB-3,M3.5.0/1,M10.5.0/4"
#define NUUK "<-02>2<-01>,M3.5.0/-1,M10.5.0/0"
#define ST_JOHNS_2010 "NST3:30NDT,M3.2.0/0:01,M11.1.0/0:01"
/* It skips 30 December, as Samoa did in 2011, and repeats 30 June. */
#define DATE_LINE "AAA10BBB-14,J364/0,J182/0"

/* All times are in UTC. */
struct row {
	const char *text, *now, *latest, *next;
};

static struct schedule
parse(const char *text, const char *zone)
{
	struct schedule s;
	struct failure f;

	if (schedule_parse(&s, span_of(text), &f) == -1)
		fail_msg("'%s': %s\n", text, f.text);
	assert_int_equal(zone_find(&s.zone, zone, NULL), 0);
	return s;
}

static int64_t
ms_of(const char *text)
{
	struct tm tm = { 0 };

	if (strcmp(text, "never") == 0)
		return -1;
	assert_non_null(strptime(text, "%Y-%m-%d %H:%M", &tm));
	return (int64_t)timegm(&tm) * 1000;
}

/* Each row holds from the first ms of its minute to the last. */
static void
check(const char *zone, const struct row *rows, size_t count)
{
	for (const struct row *r = rows; r < rows + count; r++) {
		struct schedule s = parse(r->text, zone);
		char one[SCHEDULE_TIME], other[SCHEDULE_TIME];

		for (int64_t ms = 0; ms < 60000; ms += 59999) {
			int64_t now = ms_of(r->now) + ms;
			int64_t latest = schedule_latest(&s, now);
			int64_t next = schedule_next(&s, now);

			if (latest != ms_of(r->latest) ||
			    next != ms_of(r->next))
				fail_msg("'%s' at %s: %s and %s\n", r->text,
				    r->now, schedule_time(one, latest),
				    schedule_time(other, next));
		}
	}
}

TEST(lists_ranges_steps_and_nicknames_name_due_times)
{
	static const struct row rows[] = {
		{ "* * * * *", "2025-01-15 03:15", "2025-01-15 03:15",
		    "2025-01-15 03:16" },
		{ "15 3 * * *", "2025-01-15 03:14", "2025-01-14 03:15",
		    "2025-01-15 03:15" },
		{ "15 3 * * *", "2025-01-15 03:15", "2025-01-15 03:15",
		    "2025-01-16 03:15" },
		{ "*/25 * * * *", "2025-12-31 23:59", "2025-12-31 23:50",
		    "2026-01-01 00:00" },
		{ "5,10-40/20 9-17 * * *", "2025-01-15 08:00",
		    "2025-01-14 17:30", "2025-01-15 09:05" },
		{ "0 0 1 */5 *", "2025-07-01 00:00", "2025-06-01 00:00",
		    "2025-11-01 00:00" },
		{ "0 9 * * mon-fri", "2025-01-18 12:00", "2025-01-17 09:00",
		    "2025-01-20 09:00" },
		{ "@weekly", "2025-01-15 12:00", "2025-01-12 00:00",
		    "2025-01-19 00:00" },
	};

	check("UTC0", rows, COUNT(rows));
}

TEST(several_expressions_are_due_when_any_is)
{
	static const struct row rows[] = {
		{ "0 12 * * *; 30 17 * * *", "2025-01-15 12:30",
		    "2025-01-15 12:00", "2025-01-15 17:30" },
		{ "0 12 * * *; 30 17 * * *", "2025-01-15 17:30",
		    "2025-01-15 17:30", "2025-01-16 12:00" },
		{ "@yearly;@monthly;@weekly", "2025-01-01 00:00",
		    "2025-01-01 00:00", "2025-01-05 00:00" },
		{ "@daily; 0 0 30 2 *", "2025-01-15 12:00", "never",
		    "2025-01-16 00:00" },
	};

	check("UTC0", rows, COUNT(rows));
}

TEST(one_day_field_is_enough_unless_one_begins_with_a_star)
{
	static const struct row rows[] = {
		{ "0 0 13 * fri", "2025-01-11 00:00", "2025-01-10 00:00",
		    "2025-01-13 00:00" },
		{ "0 0 */2 * fri", "2025-01-11 00:00", "2025-01-03 00:00",
		    "2025-01-17 00:00" },
		{ "0 0 1-31/2 * fri", "2025-01-10 00:00", "2025-01-10 00:00",
		    "2025-01-11 00:00" },
		{ "0 0 13 * */5", "2025-01-11 00:00", "2024-12-13 00:00",
		    "2025-04-13 00:00" },
		{ "0 0 13 * 0-6", "2025-01-20 00:00", "2025-01-20 00:00",
		    "2025-01-21 00:00" },
		{ "0 0 30 2 mon", "2025-01-11 00:00", "2024-02-26 00:00",
		    "2025-02-03 00:00" },
	};

	check("UTC0", rows, COUNT(rows));
}

TEST(rare_days_are_found_and_impossible_ones_are_not)
{
	static const struct row rows[] = {
		{ "0 0 31 * *", "2025-02-15 00:00", "2025-01-31 00:00",
		    "2025-03-31 00:00" },
		{ "0 0 29 2 *", "2025-01-15 00:00", "2024-02-29 00:00",
		    "2028-02-29 00:00" },
		{ "0 0 29 2 */7", "2025-01-15 00:00", "2004-02-29 00:00",
		    "2032-02-29 00:00" },
		{ "0 0 30 2 *", "2025-01-15 00:00", "never", "never" },
		{ "15 3 * * *", "1970-01-01 00:00", "never",
		    "1970-01-01 03:15" },
	};
	static const struct row wide[] = {
		{ "0 0 29 2 */7", "2100-01-01 00:00", "2088-02-29 00:00", "2128-02-29 00:00" },
	}, narrow[] = {
		{ "@yearly", "2038-01-02 00:00", "2038-01-01 00:00", "never" },
	};

	check("UTC0", rows, COUNT(rows));
	check("UTC0", sizeof(time_t) > 4 ? wide : narrow, 1);
}

/* At 01:00 UTC, the clock goes from 02:00 to 03:00. */
TEST(a_skipped_hour_is_made_up_for_only_by_fixed_time_jobs)
{
	static const struct row rows[] = {
		{ "30 2 * * *", "2025-03-30 00:59", "2025-03-29 01:30",
		    "2025-03-30 01:00" },
		{ "30 2 * * *", "2025-03-30 12:00", "2025-03-30 01:00",
		    "2025-03-31 00:30" },
		{ "0,30 2,3 * * *", "2025-03-30 01:00", "2025-03-30 01:00",
		    "2025-03-30 01:30" },
		{ "59 1 * * *", "2025-03-30 01:00", "2025-03-30 00:59",
		    "2025-03-30 23:59" },
		{ "30 * * * *", "2025-03-30 01:00", "2025-03-30 00:30",
		    "2025-03-30 01:30" },
		{ "*/30 2 * * *", "2025-03-30 01:00", "2025-03-29 01:30",
		    "2025-03-31 00:00" },
	};

	check(BERLIN, rows, COUNT(rows));
}

/* At 01:00 UTC, the clock goes from 03:00 to 02:00. */
TEST(a_repeated_hour_counts_twice_only_for_wildcard_jobs)
{
	static const struct row rows[] = {
		{ "30 2 * * *", "2025-10-26 01:30", "2025-10-26 00:30",
		    "2025-10-27 01:30" },
		{ "0,59 2,3 * * *", "2025-10-26 01:59", "2025-10-26 00:59",
		    "2025-10-26 02:00" },
		{ "30 * * * *", "2025-10-26 01:00", "2025-10-26 00:30",
		    "2025-10-26 01:30" },
		{ "*/30 2 * * *", "2025-10-26 00:45", "2025-10-26 00:30",
		    "2025-10-26 01:00" },
		{ "@hourly", "2025-10-26 01:00", "2025-10-26 01:00",
		    "2025-10-26 02:00" },
	};

	check(BERLIN, rows, COUNT(rows));
}

TEST(clocks_also_change_at_midnight_and_by_other_amounts)
{
	static const struct row havana[] = {
		{ "@daily", "2025-03-09 05:00", "2025-03-09 05:00",
		    "2025-03-10 04:00" },
		{ "@daily", "2025-11-02 05:00", "2025-11-02 04:00",
		    "2025-11-03 05:00" },
	};
	static const struct row lord_howe[] = {
		{ "15 2 * * *", "2025-10-04 16:00", "2025-10-04 15:30",
		    "2025-10-05 15:15" },
		{ "45 1 * * *", "2025-04-05 15:15", "2025-04-05 14:45",
		    "2025-04-06 15:15" },
	};
	/* cron takes three hours for a correction only if they are skipped. */
	static const struct row three_hours[] = {
		{ "30 2 * * *", "2025-03-30 12:00", "2025-03-29 02:30",
		    "2025-03-30 23:30" },
		{ "30 2 * * *", "2025-10-26 12:00", "2025-10-25 23:30",
		    "2025-10-27 02:30" },
	};

	check(HAVANA, havana, COUNT(havana));
	check(LORD_HOWE, lord_howe, COUNT(lord_howe));
	check(THREE_HOURS, three_hours, COUNT(three_hours));
}

/* From every day of the year before DUE and of the year after it. */
static void
check_from_each_day(const char *zone, const char *text, const char *due)
{
	struct schedule s = parse(text, zone);
	int64_t at = ms_of(due);

	for (int hours = 1; hours < 360 * 24; hours += 23) {
		int64_t ms = hours * INT64_C(3600000);

		if (schedule_next(&s, at - ms) != at ||
		    schedule_latest(&s, at + ms) != at)
			fail_msg("'%s', %d hours from %s\n", text, hours, due);
	}
}

TEST(skipping_months_misses_neither_end_of_a_month)
{
	for (int month = 1; month <= 12; month++) {
		char text[32], due[32];

		snprintf(text, sizeof(text), "0 0 1 %d *", month);
		snprintf(due, sizeof(due), "2025-%d-01 00:00", month);
		check_from_each_day("UTC0", text, due);
	}
	check_from_each_day("UTC0", "0 0 1 3 *", "2024-03-01 00:00");
	check_from_each_day("UTC0", "59 23 29 2 *", "2024-02-29 23:59");
	check_from_each_day("UTC0", "59 23 31 1 *", "2024-01-31 23:59");
	check_from_each_day("UTC0", "59 23 31 12 *", "2024-12-31 23:59");
}

TEST(skipping_days_allows_for_clock_changes_on_the_way)
{
	static const char *const rows[][3] = {
		{ BERLIN, "0 0 1 7 *", "2025-06-30 22:00" },
		{ BERLIN, "59 23 31 12 *", "2025-12-31 22:59" },
		{ BERLIN, "30 2 30 3 *", "2025-03-30 01:00" },
		{ BERLIN, "30 2 26 10 *", "2025-10-26 00:30" },
		{ LORD_HOWE, "15 2 5 10 *", "2025-10-04 15:30" },
		{ DATE_LINE, "0 0 31 12 *", "2011-12-30 10:00" },
		{ DATE_LINE, "59 23 29 12 *", "2011-12-30 09:59" },
		/* This is made up for on 30 March, which does not match. */
		{ NUUK, "30 23 29 3 *", "2025-03-30 01:00" },
		/* An offset need not be in whole minutes. */
		{ "MMT0:44:30", "0 0 1 7 *", "1971-07-01 00:45" },
	};
	/* At 00:01 on 7 November, the clock returns to the day that matches. */
	static const struct row returned = { "30 * 6 11 *", "2010-11-07 02:29",
		"2010-11-07 02:00", "2010-11-07 03:00" };
	static const struct row skipped = { "0 12 30 12 *", "2011-07-15 00:00",
		"never", "never" };

	for (size_t i = 0; i < COUNT(rows); i++)
		check_from_each_day(rows[i][0], rows[i][1], rows[i][2]);
	check(ST_JOHNS_2010, &returned, 1);
	check(DATE_LINE, &skipped, 1);
}

TEST(zones_are_equivalent_if_they_give_the_same_due_times_all_year)
{
	static const struct {
		const char *text, *zone, *other;
		bool same;
	} rows[] = {
		{ "15 3 * * *", "UTC0", "GMT0", true },
		{ "15 3 1 1 *", "CST-8", "<+08>-8", true },
		{ "*/5 * * * *", "UTC0", BERLIN, true },
		{ "*/15 * * * *", HAVANA, "<+0545>-5:45", true },
		{ "7 * * * *; 9 0-23 1-31 * 3", "EST5", BERLIN, true },
		{ "0 */6 * * *", "CST6", "<+06>-6", true },
		{ "15 3 * * *", "<-10>10", "<+14>-14", true },
		{ "@yearly", "CET-1", BERLIN, true },
		{ "@yearly; 0 0 1 7 *", "CET-1", BERLIN, false },
		{ "15 3 * * 1", "<-10>10", "<+14>-14", false },
		{ "15 3 * * *", "CET-1", BERLIN, false },
		{ "0 * * * *", "UTC0", LORD_HOWE, false },
		{ "*/7 * * * *", "UTC0", "IST-5:30", false },
		{ "*/20 * * * *; */30 * * * *", "UTC0", "IST-5:30", false },
		{ "0 */2 * * *", "UTC0", BERLIN, false },
		{ "* 8-18 * * *", "UTC0", BERLIN, false },
		{ "* * * * 1-5", "UTC0", BERLIN, false },
		{ "* * 1-30 * *", "UTC0", BERLIN, false },
		{ "* * * 1-11 *", "UTC0", BERLIN, false },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		const char *a = rows[i].zone, *b = rows[i].other;
		struct zone_cycle cycle =
		    schedule_cycle(span_of(rows[i].text), SCHEDULE_NO_CYCLE);
		int64_t now_ms = INT64_C(1800000000000);

		if ((zone_fingerprint(a, a, cycle, now_ms) ==
			zone_fingerprint(b, b, cycle, now_ms)) != rows[i].same)
			fail_msg("'%s' in %s and %s\n", rows[i].text, a, b);
	}
}

TEST(a_bad_schedule_is_refused_with_its_cause)
{
	static const char *const rows[][2] = {
		{ "", "0 fields" },
		{ "* * * *", "4 fields" },
		{ "0 15 3 * * *", "6 fields" },
		{ "* * *\n* *", "several lines" },
		{ "@reboot", "'@reboot' names no due time" },
		{ "60 * * * *", "minute '60' (use 0 to 59)" },
		{ "* 24 * * *", "hour '24' (use 0 to 23)" },
		{ "* * 0 * *", "day of month '0' (use 1 to 31)" },
		{ "* * 1-32 * *", "day of month '1-32'" },
		{ "* * L * *", "day of month 'L'" },
		{ "* * ?1 * *", "day of month '?1'" },
		{ "Daily", "did you mean '@daily'?" },
		{ "@daily; weekly", "did you mean '@weekly'?" },
		{ "@daily; 0 3 * *", "'0 3 * *' has 4 fields" },
		{ "@daily;; @hourly", "0 fields" },
		{ "@daily; ", "no schedule follows" },
		{ "* * * 13 *", "month '13' (use 1 to 12 or three letters)" },
		{ "* * * mon *", "month 'mon'" },
		{ "* * * * 8", "day of week '8'" },
		{ "* * * * monday", "day of week 'monday'" },
		{ "* * * * 1#2", "day of week '1#2'" },
		{ "1, * * * *", "minute '1,'" },
		{ "1- * * * *", "minute '1-'" },
		{ "-1 * * * *", "minute '-1'" },
		{ "*-5 * * * *", "minute '*-5'" },
		{ "60/10 * * * *", "minute '60/10'" },
		{ "*/0 * * * *", "a step of at least 1" },
		{ "*/ * * * *", "a step of at least 1" },
		{ "* 22-2 * * *", "the lower end of a range first" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct failure f = { 0 };
		struct schedule s;

		if (schedule_parse(&s, span_of(rows[i][0]), &f) != -1 ||
		    f.status != STATUS_USAGE ||
		    strstr(f.text, rows[i][1]) == NULL)
			fail_msg("'%s': '%s'\n", rows[i][0], f.text);
	}
}

TEST(an_unknown_zone_is_not_taken_for_utc)
{
	static const char *const unknown[] = { "Europe/Nowhere", "Berlin",
		"../zoneinfo/UTC", "/dev/null", "CET-1 CEST", "CET-1CEST,M3" };
	struct zone z;

	for (size_t i = 0; i < COUNT(unknown); i++)
		if (zone_find(&z, unknown[i], NULL) != -1)
			fail_msg("'%s'\n", unknown[i]);
	assert_int_equal(zone_find(&z, "UTC", NULL), 0);
	assert_string_equal(z.rule, "UTC0");
}

TEST(a_zone_that_only_another_host_knows_follows_its_rule)
{
	struct schedule s = parse("15 3 * * *", "UTC0");

	assert_int_equal(zone_find_remote(&s.zone, "Far/Away", BERLIN), 0);
	assert_string_equal(s.zone.name, "Far/Away");
	assert_int_equal(schedule_next(&s, ms_of("2025-07-01 00:00")),
	    ms_of("2025-07-01 01:15"));
	assert_int_equal(zone_find_remote(&s.zone, "Far/Away", "-"), -1);
}

TEST(the_process_keeps_its_own_zone)
{
	struct schedule s = parse("15 3 * * *", BERLIN);
	char text[SCHEDULE_TIME];

	assert_int_equal(setenv("TZ", "EST5", 1), 0);
	assert_string_equal(
	    schedule_time(text, schedule_latest(&s, INT64_C(1736942400000))),
	    "2025-01-15 02:15 UTC");
	assert_string_equal(getenv("TZ"), "EST5");
}

static void
check_same(const char *a, const char *b, bool same)
{
	struct schedule one = parse(a, "UTC0"), other = parse(b, "UTC0");

	if (schedule_same_fields(&one, &other) != same ||
	    (schedule_hash(one.text) == schedule_hash(other.text)) != same)
		fail_msg("'%s', '%s'\n", a, b);
}

TEST(schedules_are_the_same_and_have_one_hash_if_they_mean_the_same)
{
	check_same("@hourly", "0 * * * *", true);
	check_same("@midnight", "0 0 * * *", true);
	check_same("@monthly", "0 0 1 * *", true);
	check_same("@annually", "0 0 1 JAN *", true);
	check_same(" 05\t3  * * Sun ", "5 3 * * 7", true);
	check_same("0 0 * * fri-sun", "0 0 * * 0,5,6", true);
	check_same("0 0 * oct-dec/2 *", "0 0 * 12,10 *", true);
	check_same(
	    "5/20 1/12 2/15 feb/5 *", "5,25,45 1,13 2,17 2,7,12 *", true);
	check_same("0 0 * * mon/2", "0 0 * * 1,3,5", true);
	check_same("0 3 ? * mon", "0 3 * * mon", true);
	check_same("?/5 ? 1 ? ?", "*/5 * 1 * *", true);
	check_same("@daily;30 17 * * *", "30 17 * * * ; 0 0 * * *", true);
	check_same("@daily; @hourly", "@daily", false);
	check_same("@daily", "@daily; @hourly", false);
	check_same("0 0 * * 1", "0 0 * * 2", false);
	check_same("0 * * * *", "0 0-23 * * *", false);
	check_same("0 0 * * 1", "0 0 1-31 * 1", false);
	check_same("@YEARLY", "0 0 1 1 *", true);
	check_same("@daily; @hourly", "@hourly; @daily", true);
	check_same("@daily; @hourly; 0 0 * * *", "@hourly; @daily", true);
	check_same("0 0 * * 7/2", "0 0 * * 0", true);
	check_same("0 0 * * 6/1", "0 0 * * 6", true);
	check_same("0 0 * * 0-0", "0 0 * * 0", true);
	check_same("0 0 * * 1-0", "0 0 * * 1-7", true);
	check_same("58/1 22/1 30/1 11/1 *", "58,59 22,23 30,31 11,12 *", true);
	check_same("0 0 * jan,feb,mar,apr,may,jun,jul,aug,sep,oct,nov,dec *",
	    "@daily", true);
	check_same("0 0 * * tue,wed,thu,sat", "0 0 * * 2-4,6", true);
	check_same("1 2 3 4 5", "0 2 3 4 5", false);
	check_same("1 2 3 4 5", "2 1 3 4 5", false);
	check_same("1 2 3 4 5", "1 2 4 4 5", false);
	check_same("1 2 3 4 5", "1 2 3 5 5", false);
	check_same("1 2 3 4 5", "1 2 3 4 6", false);
	check_same("0-59 0 * * *", "* 0 * * *", false);
	check_same("0 0 1 * 0-6", "0 0 1 * *", false);
	check_same("* 0 1 * 0-6", "0-59 0 1 * *", false);
	check_same("@daily; @hourly", "@hourly", false);
	check_same("@daily; @hourly", "@daily", false);
}

static bool
has_days(const char *text)
{
	struct schedule s = parse(text, "UTC0");

	return schedule_has_days(&s);
}

TEST(the_calendar_has_the_rarest_day_but_no_31_april)
{
	assert_true(has_days("* * * * *"));
	assert_true(has_days("0 0 29 2 */7"));
	assert_true(has_days("0 0 31 4 mon"));
	assert_false(has_days("0 0 31 4 *"));
	assert_false(has_days("0 0 30 2 *; @daily"));
}

static void
check_refusal(const char *text, const char *want)
{
	struct failure f;
	struct schedule s;

	assert_int_equal(schedule_parse(&s, span_of(text), &f), -1);
	assert_string_equal(f.text, want);
}

#define TEN "xxxxxxxxxx"
#define FIFTY_NINE TEN TEN TEN TEN TEN "xxxxxxxxx"

TEST(a_refusal_quotes_sixty_bytes_and_says_what_to_use)
{
	check_refusal("1" FIFTY_NINE "y * * * *",
	    "invalid minute '1" FIFTY_NINE "' (use 0 to 59)");
	check_refusal("@" FIFTY_NINE "y",
	    "'@" FIFTY_NINE "' names no due time (use @hourly, @daily, "
	    "@weekly, @monthly or @yearly)");
	check_refusal("1" FIFTY_NINE "y",
	    "'1" FIFTY_NINE "' has 1 field, not five (give minute, hour, day "
	    "of month, month and day of week, in quotes)");
	check_refusal("* * * * 3-2",
	    "invalid day of week '3-2' (use 0 to 7 or three "
	    "letters, and the lower end of a range first)");
	check_refusal("1-0 * * * *", "invalid minute '1-0' (use 0 to 59, and "
				     "the lower end of a range first)");
	check_refusal(
	    "* * 0-5 * *", "invalid day of month '0-5' (use 1 to 31)");
	check_refusal(
	    "* * * *\r*", "it has several lines (separate schedules with ';')");
}

TEST(a_schedule_keeps_its_text_without_the_blanks_around_it)
{
	assert_true(span_is(parse("\n @daily ; @hourly \r\n", "UTC0").text,
	    "@daily ; @hourly"));
}

TEST(a_schedule_without_a_past_or_a_future_in_one_part_keeps_the_other)
{
	static const struct row rows[] = {
		{ .text = "0 0 30 2 *; @daily",
		    .now = "2025-01-15 12:00",
		    .latest = "never",
		    .next = "2025-01-16 00:00" },
		{ .text = "@daily",
		    .now = "1970-01-01 12:00",
		    .latest = "1970-01-01 00:00",
		    .next = "1970-01-02 00:00" },
		{ .text = "0,59 0,23 15 * *",
		    .now = "2025-01-14 12:00",
		    .latest = "2024-12-15 23:59",
		    .next = "2025-01-15 00:00" },
		{ .text = "0,59 0,23 15 * *",
		    .now = "2025-01-16 12:00",
		    .latest = "2025-01-15 23:59",
		    .next = "2025-02-15 00:00" },
	};

	check("UTC0", rows, COUNT(rows));
}

/* TZ is found in the working directory, under this NAME and RULE. */
static void
check_zone(const char *tz, const char *name, const char *rule)
{
	struct zone z;

	assert_int_equal(zone_find(&z, tz, scratch_path), 0);
	assert_string_equal(z.name, name);
	assert_string_equal(z.rule, rule);
}

static void
check_zone_file(const char *file, const char *name, const char *rule)
{
	char path[PATH_MAX + 64];

	snprintf(path, sizeof(path), "%s/%s", scratch_path, file);
	check_zone(path, name, rule);
}

TEST(a_zone_file_gives_its_name_and_the_rule_in_its_last_line)
{
	char text[300];

	snprintf(text, sizeof(text), "TZif%200s\n" BERLIN "\n", "");
	assert_int_equal(mkdir("zoneinfo", 0700), 0);
	assert_int_equal(mkdir("zoneinfo/Far", 0700), 0);
	scratch_write("zoneinfo/Far/Away", 0600, text);
	scratch_write("Copy", 0600, "TZif\nEST5\n");
	scratch_write("Old", 0600, "TZif\nEST5");
	scratch_write("Empty", 0600, "TZif\n\n");
	assert_int_equal(symlink("zoneinfo/Far/Away", "localtime"), 0);
	check_zone("Copy", "Copy", "EST5");
	check_zone(":Copy", "Copy", "EST5");
	check_zone("Old", "Old", "-");
	check_zone("Empty", "Empty", "-");
	check_zone_file("zoneinfo/Far/Away", "Far/Away", BERLIN);
	check_zone_file("localtime", "Far/Away", BERLIN);
	check_zone_file("Copy", "EST5", "EST5");
}

TEST(only_a_zone_file_below_the_directory_is_a_zone)
{
	char setting[PATH_MAX + 16];
	struct zone z;

	assert_int_equal(mkdir("sub", 0700), 0);
	scratch_write("Zone", 0600, "TZif\nEST5\n");
	scratch_write("Text", 0600, "TZix\nEST5\n");
	scratch_write("Two words", 0600, "TZif\nEST5\n");
	assert_int_equal(zone_find(&z, "Text", scratch_path), -1);
	assert_int_equal(zone_find(&z, "Two words", scratch_path), -1);
	assert_int_equal(zone_find(&z, "sub/../Zone", scratch_path), -1);
	assert_int_equal(zone_find(&z, "Zone", NULL), -1);
	assert_int_equal(zone_find(&z, "Zone", scratch_path), 0);
	snprintf(setting, sizeof(setting), "TZ=:%s/Zone", scratch_path);
	assert_string_equal(z.setting, setting);
}

TEST(a_rule_is_its_own_name_and_an_empty_zone_is_utc)
{
	char rule[ZONE_TEXT + 1];
	struct zone z;

	check_zone("", "UTC", "UTC0");
	check_zone(":", "UTC", "UTC0");
	check_zone(LORD_HOWE, LORD_HOWE, LORD_HOWE);
	check_zone("AAA+1:02:03BBB", "AAA+1:02:03BBB", "AAA+1:02:03BBB");
	assert_int_equal(zone_find(&z, "AA1", NULL), -1);
	snprintf(rule, sizeof(rule), "AAA%0*d", ZONE_TEXT - 4, 0);
	check_zone(rule, rule, rule);
	snprintf(rule, sizeof(rule), "AAA%0*d", ZONE_TEXT - 3, 0);
	assert_int_equal(zone_find(&z, rule, NULL), -1);
}

TEST(the_rule_of_another_host_overrides_the_zone_file_of_this_one)
{
	struct zone z;
	char **environment;

	assert_int_equal(zone_find_remote(&z, "UTC", "EST5"), 0);
	assert_string_equal(z.name, "UTC");
	assert_string_equal(z.rule, "EST5");
	environment = zone_enter(&z);
	assert_int_equal(zone_offset(0), -5 * 3600);
	zone_leave(environment);
	assert_int_equal(zone_find_remote(&z, "two words", "EST5"), -1);
	/* The same rule: the file also knows the past. */
	assert_int_equal(zone_find_remote(&z, "UTC", "UTC0"), 0);
	if (access("/usr/share/zoneinfo/UTC", R_OK) == 0)
		assert_string_equal(z.setting, "TZ=:/usr/share/zoneinfo/UTC");
}

TEST(utc_needs_no_zone_file_but_an_unreadable_system_zone_is_unknown)
{
	static const struct {
		const char *tz;
		int result;
	} rows[] = {
		{ .tz = "UTC" },
		{ .tz = ":Etc/UTC" },
		{ .tz = "Europe/Berlin", .result = -1 },
		{ .tz = NULL, .result = -1 },
	};
	struct rlimit usual, none;

	assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
	none = (struct rlimit){ .rlim_max = usual.rlim_max };
	for (size_t i = 0; i < COUNT(rows); i++) {
		struct zone z;
		int result;

		/* The error is EMFILE, unless the file is missing as well. */
		if (rows[i].tz == NULL && access("/etc/localtime", F_OK) == -1)
			continue;
		assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
		result = zone_find(&z, rows[i].tz, NULL);
		assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
		assert_int_equal(result, rows[i].result);
		if (result == 0) {
			assert_string_equal(z.name, "UTC");
			assert_string_equal(z.setting, "TZ=UTC0");
		}
	}
}

RUN_TESTS(.before_each = scratch_enter, .after_each = scratch_leave)
