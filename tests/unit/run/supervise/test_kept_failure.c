/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor,operator sanitized limit=60 */
/* A failure shows while processes keep the lock (lock/native/summary.c). */
#include <stdio.h>

#include "cmocka/test.h"

#include "lock/native/summary.h"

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
