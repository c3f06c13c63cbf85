/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=schedule sanitized limit=60 */
#include "run/job.h"

#include <stdlib.h>
#include <time.h>

#include "cmocka/test.h"

#define MINUTE (INT64_C(60) * 1000)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

TEST(how_much_sooner_a_run_is_a_new_one)
{
	/* As the manual has them. */
	static const struct {
		int64_t period, window;
	} rows[] = {
		{ HOUR, 54 * MINUTE },
		{ 12 * HOUR, 8 * HOUR },
		{ DAY, 20 * HOUR },
		{ 7 * DAY, 6 * DAY + 7 * HOUR + 12 * MINUTE },
		{ 30 * DAY, 27 * DAY },
		{ 365 * DAY, 365 * DAY / 10 * 9 },
		{ 1, 1 },
		{ 0, 0 },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		assert_int_equal(
		    job_once_window(rows[i].period), rows[i].window);
}

/* Zones without tzdata, and by how many hours their clocks change. */
static const struct {
	const char *tz;
	int change;
} zones[] = {
	{ "CET-1CEST,M3.5.0,M10.5.0/3", 1 },
	{ "EET-2EEST,M3.5.0/3,M10.5.0/4", 1 },
	{ "EST5EDT,M3.2.0,M11.1.0", 1 },
	{ "CST5CDT,M3.2.0/0,M11.1.0/1", 1 },
	{ "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0", 1 },
	{ "<+00>0<+02>-2,M3.5.0/1,M10.5.0/3", 2 },
	{ "<+08>-8<+11>-11,M10.1.0/0,M3.2.0/3", 3 },
	{ "UTC0", 0 },
};

/*
 * When the wall clock shows so many hours since the year began; -1 if it
 * leaves them out: then nothing is started, neither by systemd nor by cron.
 */
static int64_t
start_at(int hours)
{
	struct tm wall = { .tm_year = 126,
		.tm_mday = 1,
		.tm_hour = hours,
		.tm_isdst = -1 },
		  real;
	time_t t = mktime(&wall);

	localtime_r(&t, &real);
	if (real.tm_hour != hours % 24 || real.tm_min != 0)
		return -1;
	return (int64_t)t * 1000;
}

/* The least time between two starts, every PERIOD hours from FIRST on. */
static int64_t
least_between(int period, int first)
{
	int64_t last = -1, least = INT64_MAX, now;

	for (int hours = first; hours < 365 * 24; hours += period) {
		now = start_at(hours);
		if (now == -1)
			continue;
		if (last != -1 && now - last < least)
			least = now - last;
		last = now;
	}
	return least;
}

TEST(what_a_calendar_starts_once_per_period_is_new_on_every_day)
{
	static const int periods[] = { 1, 3, 4, 6, 8, 12, 24, 7 * 24 };

	for (size_t z = 0; z < sizeof(zones) / sizeof(*zones); z++) {
		setenv("TZ", zones[z].tz, 1);
		tzset();
		for (size_t p = 0; p < sizeof(periods) / sizeof(*periods);
		    p++) {
			/* Too often for such a change: the manual says so. */
			if (periods[p] > 1 && periods[p] < 3 * zones[z].change)
				continue;
			/* The one before came five minutes late. */
			for (int first = 0; first < periods[p]; first++)
				assert_true(least_between(periods[p], first) -
						5 * MINUTE >=
					    job_once_window(periods[p] * HOUR));
		}
	}
}

RUN_TESTS()
