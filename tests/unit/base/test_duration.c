/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/time/duration.h"

#include <stdlib.h>
#include <string.h>

#include "cmocka/test.h"

struct row {
	const char *text;
	int64_t ms;
};

TEST(durations_are_read_as_people_write_them)
{
	static const struct row rows[] = {
		{ "0", 0 },
		{ "0s", 0 },
		{ "0.0", 0 },
		{ "5", 5000 },
		{ "007", 7000 },
		{ "500ms", 500 },
		{ "30s", 30000 },
		{ "5m", 300000 },
		{ "1h30m", 5400000 },
		{ "2d", 172800000 },
		{ "1w", 604800000 },
		{ "1w2d", 777600000 },
		/* As systemd and date write them. */
		{ "10min", 600000 },
		{ "1h30min5sec", 5405000 },
		/* In words. */
		{ "5 s", 5000 },
		{ "30S", 30000 },
		{ "30 seconds", 30000 },
		{ "1 Second", 1000 },
		{ "30secs", 30000 },
		{ "5mins", 300000 },
		{ "5 m", 300000 },
		{ "5 MINUTES", 300000 },
		{ "1.5 hrs", 5400000 },
		{ "2 days", 172800000 },
		{ "2 weeks", 1209600000 },
		{ "500 MS", 500 },
		{ "500 milliseconds", 500 },
		{ "1h 30m", 5400000 },
		{ "1wk 1day 1hr 1min 1sec 1msec", 694861001 },
		{ "2 wks, 2 days, and 2 msecs", 1382400002 },
		{ "1 week AND 1 millisecond", 604800001 },
		{ "1H 1Min", 3660000 },
		{ "1 hour 30 minutes", 5400000 },
		{ "1 hour, 30 minutes and 5 seconds", 5405000 },
		{ "30\xc2\xa0s", 30000 },
		{ "30\xe2\x80\xafs", 30000 },
		/* As flock -w .5 */
		{ ".5", 500 },
		{ ".5h", 1800000 },
		{ "1m.5s", 60500 },
		{ "1d2h3m4s5ms", 93784005 },
		{ "1m1ms", 60001 },
		{ "1.5", 1500 },
		{ "1.5h", 5400000 },
		{ "0.25d", 21600000 },
		{ "1.5h0.5m", 5430000 },
		{ "0.001s", 1 },
		{ "0.0019s", 1 },
		{ "1.0009s", 1000 },
		{ "90m", 5400000 },
		/* 1.1 is no sum of powers of two: no double anywhere. */
		{ "1.1s", 1100 },
		{ "0.3s", 300 },
		{ "4.35h", 15660000 },
		{ "1.000000009w", 604800005 },
		{ "104166d16h", DURATION_MAX_MS },
		{ "104166d", INT64_C(8999942400000) },
		{ "9000000000", DURATION_MAX_MS },
		{ "9000000000000ms", DURATION_MAX_MS },
	};
	int64_t ms;

	for (size_t i = 0; i < COUNT(rows); i++) {
		ms = -1;
		if (duration_parse(rows[i].text, &ms) != DURATION_OK ||
		    ms != rows[i].ms)
			fail_msg(
			    "'%s' became %lld", rows[i].text, (long long)ms);
	}
}

TEST(more_than_nothing_never_becomes_nothing)
{
	static const char *const texts[] = { "0.1ms", "0.0001s", "0.000001s",
		"0.0000000001s", "0.00000000000000000000000001d", "0m0.0001s",
		"1ms", "0.0009" };
	int64_t ms;

	for (size_t i = 0; i < COUNT(texts); i++) {
		ms = -1;
		assert_int_equal(duration_parse(texts[i], &ms), DURATION_OK);
		assert_int_equal(ms, 1);
	}
}

TEST(what_is_no_duration_is_refused)
{
	static const char *const texts[] = { "", " ", "s", "ms", "5x", "5 M",
		"5M", "5 months", "1 year", "1 000", "1 000 s", "1,5 h", "1h,5m",
		"1 hour 30", "1 hour and", "1h, ", "and 1h", "1:30", "5 ss", " 5", "5 ", "+5", "-5", "-0", ".", ".s", "..5", "5.", "5.s",
		"1.2.3", "1e3", "0x10", "nan", "inf", "1,5", "30m1h", "1s1s",
		"1s1m", "1ms1s", "1h30", "5h5", "1h30x", "1mm", "5mss", "5 hs",
		"1m1min", "1min1m", "1d1w", "5\xc2\xb5s", "1s ", "1s\n", "1s-1ms", "100000d4167d0h" };
	int64_t ms;

	for (size_t i = 0; i < COUNT(texts); i++) {
		ms = 4711;
		if (duration_parse(texts[i], &ms) != DURATION_SYNTAX ||
		    ms != 4711)
			fail_msg("'%s' became %lld", texts[i], (long long)ms);
	}
}

TEST(too_long_a_duration_is_out_of_range_not_something_else)
{
	static const char *const texts[] = { "9000000000.001", "9000000001",
		"9000000000001ms", "104167d", "9223372036854775807",
		"9223372036854775808ms", "18446744073709551616",
		"99999999999999999999999999999999999999999d", "100000d100025h",
		"104166d16h1ms", "104167d1ms", "213503982335d" };
	int64_t ms;

	for (size_t i = 0; i < COUNT(texts); i++) {
		ms = 4711;
		if (duration_parse(texts[i], &ms) != DURATION_RANGE ||
		    ms != 4711)
			fail_msg("'%s' became %lld", texts[i], (long long)ms);
	}
}

TEST(durations_are_written_with_two_units_at_most)
{
	static const struct row rows[] = {
		{ "0s", -5 },
		{ "0s", 0 },
		{ "1ms", 1 },
		{ "450ms", 450 },
		{ "999ms", 999 },
		{ "1s", 1000 },
		{ "1.5s", 1500 },
		{ "1.05s", 1050 },
		{ "1.001s", 1001 },
		{ "9.999s", 9999 },
		{ "10s", 10000 },
		{ "10s", 10001 },
		{ "59s", 59999 },
		{ "1m", 60000 },
		{ "1m", 60999 },
		{ "1m1s", 61000 },
		{ "3m12s", 192000 },
		{ "1h", 3600000 },
		{ "1h", 3659999 },
		{ "1h1m", 3660000 },
		{ "23h59m", 86399999 },
		{ "1d", 86400000 },
		{ "2d4h", 187200000 },
		{ "2d", 172800000 + 3599999 },
		/* Weeks are read, not written. */
		{ "14d", 1209600000 },
		{ "104166d16h", DURATION_MAX_MS },
		{ "106751991167d7h", INT64_MAX },
	};
	char text[24];

	for (size_t i = 0; i < COUNT(rows); i++)
		assert_string_equal(
		    duration_format(text, sizeof(text), rows[i].ms),
		    rows[i].text);
}

TEST(a_small_buffer_is_never_overrun)
{
	char text[8];

	for (size_t size = 0; size <= 6; size++) {
		for (int64_t ms = 1; ms < 1000000000; ms = ms * 7 + 3) {
			memset(text, '#', sizeof(text));
			duration_format(text, size, ms);
			assert_int_equal(text[size], '#');
		}
	}
}

RUN_TESTS()
