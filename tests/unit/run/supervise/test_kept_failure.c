/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor,operator sanitized limit=60 */
/* Both ends of "a failure shows at once" in rules.md. */
#include <signal.h>
#include <stdio.h>

#include "cmocka/test.h"

#include "lock/native/summary.h"
#include "run/supervise/plan.h"

#define EXITED(status) ((status) << 8)
#define RETURNED .ran = true, .returns_early = true

TEST(a_keeper_reports_only_a_settled_failure)
{
	static const struct {
		struct plan plan;
		bool tolerant, reported;
	} rows[] = {
		{ { RETURNED, .wstatus = SIGTERM }, .reported = true },
		{ { RETURNED, .wstatus = EXITED(3) }, .reported = true },
		{ { RETURNED, .wstatus = EXITED(0) }, .reported = false },
		{ { RETURNED, .wstatus = -1 }, .reported = false },
		{ { RETURNED, .wstatus = EXITED(3) }, .tolerant = true,
		    .reported = true },
		{ { RETURNED, .lock = PLAN_RESET_PENDING }, .reported = false },
		{ { .ran = true, .wstatus = SIGTERM }, .reported = false },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct plan_policy policy = { .tolerant = rows[i].tolerant };
		struct plan plan = rows[i].plan;

		plan.policy = &policy;
		if (plan_verdict(&plan).failed_early != rows[i].reported)
			fail_msg("row %zu", i);
	}
}

/* At 5000, for an attempt that was granted at 1000.  '|' stands for NUL. */
static struct snapshot_summary
summary_of(char state, int ends, const char *notes)
{
	char text[200];
	size_t len = (size_t)snprintf(text, sizeof(text),
	    "2 %c 1000000 %d 0 - id 30000 1 0 20 0 1 |c|ann|web1|7|job||d0|%s|",
	    state, ends, notes);
	struct snapshot lock;

	for (size_t i = 0; i < len; i++)
		if (text[i] == '|')
			text[i] = '\0';
	snapshot_begin(&lock, "job");
	lock.now_ms = 5000;
	(void)summary_add(&lock, (struct span){ text, len });
	return lock.summary;
}

TEST(a_reported_failure_counts_while_the_lease_lasts)
{
	static const struct {
		char state;
		int ends;
		const char *notes;
		struct snapshot_result failure;
	} rows[] = {
		{ 'h', 9000, "w8 (sleep)", { -1, -1 } },
		{ 'h', 9000, "f143 500", { 1500, 143 } },
		{ 'r', 9000, "f143 500", { 1500, 143 } },
		{ 'h', 9000, "f143 7000", { 5000, 143 } }, /* a clock step */
		{ 'h', 9000, "f143 500|k-", { -1, -1 } },  /* no job */
		{ 'h', 9000, "f143", { -1, -1 } },
		{ 'h', 9000, "f0 500", { -1, -1 } },
		{ 'h', 4000, "f143 500", { 4000, -1 } }, /* vanished */
		{ 'e', 4000, "f143 500|r76 3000 0", { 4000, 76 } },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct snapshot_summary s =
		    summary_of(rows[i].state, rows[i].ends, rows[i].notes);

		if (s.failure.at != rows[i].failure.at ||
		    s.failure.status != rows[i].failure.status ||
		    s.success.count != 0)
			fail_msg("row %zu", i);
	}
}

RUN_TESTS()
