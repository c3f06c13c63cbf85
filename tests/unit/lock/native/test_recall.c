/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=protocol sanitized */
#include "cmocka/test.h"

#include <string.h>

#include "base/time/deadline.h"
#include "lock/native/recall.h"

#define MS DEADLINE_MS

static const struct {
	int64_t io_ms, deadline_ms;
	int64_t waits_ms, requests;
} waits[] = {
	{ .io_ms = 2000,
	    .deadline_ms = 5000,
	    .waits_ms = 2000,
	    .requests = 54 },
	{ .io_ms = 2000, .deadline_ms = 1000, .waits_ms = 500, .requests = 16 },
	{ .io_ms = 100, .deadline_ms = 5000, .waits_ms = 100, .requests = 6 },
	{ .io_ms = 2000, .deadline_ms = 0, .waits_ms = 0, .requests = 1 },
};

TEST(a_recall_lasts_one_io_timeout_and_half_the_time_of_the_try_at_most)
{
	for (size_t i = 0; i < COUNT(waits); i++) {
		struct recall recall = recall_start(
		    waits[i].io_ms * MS, waits[i].deadline_ms * MS);
		int64_t now = 0, requests = 0;

		assert_string_equal(recall_step(&recall, now), "first");
		do {
			now = recall_next(&recall, now);
			requests++;
		} while (strcmp(recall_step(&recall, now), "again") == 0);
		assert_string_equal(recall_step(&recall, now), "last");
		assert_int_equal(now, waits[i].waits_ms * MS);
		assert_int_equal(requests, waits[i].requests);
	}
}

RUN_TESTS()
