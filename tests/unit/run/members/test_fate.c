/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/members/fate.h"

#include "cmocka/test.h"

/*
 * One letter for each membership: attached, detached, tied, left, dismissed.
 * S: stop it.  K: it keeps the lock.  -: leave it.
 */
static const struct {
	const char *command, *background;
} expected[ENDING_COUNT] = {
	[ENDING_NONE] = { "SSSS-", "SSS--" },
	[ENDING_NORMAL] = { "-----", "-----" },
	[ENDING_FAILED] = { "KK---", "KK---" },
	[ENDING_INNER_TIMEOUT] = { "KK---", "KK---" },
	[ENDING_UNCERTAIN] = { "SK---", "SK---" },
	[ENDING_INTERRUPTED] = { "SK---", "SK---" },
	[ENDING_WAIT_ALL] = { "SSSS-", "SSS--" },
	[ENDING_STOP_ALL] = { "SSSS-", "SSS--" },
	[ENDING_LINGERING] = { "KK---", "KK---" },
	[ENDING_LINGERING_RESET] = { "SS---", "SS---" },
};

static void
check_row(enum ending ending, enum fate_job job, const char *wanted)
{
	static const char letters[] = {
		[FATE_STOP] = 'S', [FATE_KEEP] = 'K', [FATE_LEAVE] = '-'
	};
	char row[MEMBERSHIP_COUNT + 1] = "";

	for (enum membership m = 0; m < MEMBERSHIP_COUNT; m++)
		row[m] = letters[fate_of(ending, job, m)];
	assert_non_null(wanted);
	assert_string_equal(row, wanted);
}

TEST(each_ending_decides_the_fate_of_each_kind_of_process)
{
	for (enum ending e = 0; e < ENDING_COUNT; e++) {
		check_row(e, FATE_COMMAND, expected[e].command);
		check_row(e, FATE_BACKGROUND_JOB, expected[e].background);
	}
}

RUN_TESTS()
