/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/* Which counterparts deserve a warning. */
#include "crontab/plan/pairing.h"

#include "cmocka/test.h"

#define HOUR INT64_C(3600000)
#define MOVED .transfer = PAIRING_TRANSFERRED

static const struct row {
	const char *title;
	struct pairing_facts facts;
	enum pairing_effect effect;
} rows[] = {
	{ .title = "a pause",
	    .facts = { MOVED, .paused_until = HOUR },
	    .effect = PAIRING_PAUSES },
	{ .title = "the crontab's pause",
	    .facts = { MOVED, .paused_until = HOUR + 500,
		.crontab_paused_until = HOUR } },
	{ .title = "a longer pause than the crontab's",
	    .facts = { MOVED, .paused_until = 2 * HOUR,
		.crontab_paused_until = HOUR },
	    .effect = PAIRING_PAUSES },
	{ .title = "a minute longer than the crontab's",
	    .facts = { MOVED, .paused_until = HOUR + 60000,
		.crontab_paused_until = HOUR } },
	{ .title = "more than a minute longer",
	    .facts = { MOVED, .paused_until = HOUR + 60001,
		.crontab_paused_until = HOUR },
	    .effect = PAIRING_PAUSES },
	{ .title = "a claim of a later due time",
	    .facts = { MOVED, .is_due = true, .claimed = HOUR + 1 },
	    .effect = PAIRING_SKIPS },
	{ .title = "a claim of this due time",
	    .facts = { MOVED, .is_due = true, .claimed = HOUR },
	    .effect = PAIRING_SKIPS },
	{ .title = "an earlier claim",
	    .facts = { MOVED, .is_due = true, .claimed = HOUR - 1 } },
	{ .title = "a claim of a past due time",
	    .facts = { MOVED, .claimed = HOUR } },
	{ .title = "a running counterpart",
	    .facts = { .transfer = PAIRING_POSTPONED, .is_due = true },
	    .effect = PAIRING_DELAYS },
	{ .title = "the same between due times",
	    .facts = { .transfer = PAIRING_POSTPONED } },
	{ .title = "a standby",
	    .facts = { .is_due = true },
	    .effect = PAIRING_REPLACES },
	{ .title = "a standby between due times",
	    .facts = { .is_due = false } },
	{ .title = "a standby of a paused crontab",
	    .facts = { .is_due = true, .crontab_paused_until = HOUR } },
};

TEST(only_another_program_that_prevents_a_start_counts)
{
	for (size_t i = 0; i < COUNT(rows); i++) {
		struct pairing_facts f = rows[i].facts;

		f.due = HOUR;
		f.name = "db-dump-0123456789";
		f.counterpart = "db-load-0123456789";
		if (pairing_judge(&f) != rows[i].effect)
			fail_msg("%s", rows[i].title);
		f.counterpart = "db-dump-abcdefabcd";
		assert_int_equal(pairing_judge(&f), PAIRING_HARMLESS);
	}
}

RUN_TESTS()
