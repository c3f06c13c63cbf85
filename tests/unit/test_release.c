/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
/* Whether a release is retried, on a backend whose first attempt fails. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/deadline.h"
#include "lock/backend.h"

#define TIME_LEFT (60000 * DEADLINE_MS)

static const struct row {
	bool unreplicated; /* the first attempt; else it times out */
	int64_t io_timeout;
	bool retried;
} rows[] = {
	{ .unreplicated = true, .io_timeout = TIME_LEFT / 10, .retried = true },
	{ .unreplicated = true, .io_timeout = TIME_LEFT, .retried = false },
	{ .unreplicated = false, .io_timeout = TIME_LEFT, .retried = true },
};

static const struct row *row;
static int attempts;

static void
begin(struct lock *lock, const struct lock_call *call)
{
	(void)lock;
	(void)call;
	attempts++;
}

static enum result
step(struct lock *lock, struct lock_outcome *out)
{
	(void)lock;
	if (attempts > 1)
		return RESULT_OK;
	out->unreplicated = row->unreplicated;
	return row->unreplicated ? RESULT_RETRY : RESULT_TIMEOUT;
}

static void
an_unreplicated_release_is_retried_only_with_a_whole_timeout(void **state)
{
	static const struct lock_backend backend = { .begin = begin,
		.step = step };

	(void)state;
	for (row = rows; row < rows + sizeof(rows) / sizeof(rows[0]); row++) {
		struct lock lock = { .backend = &backend,
			.want.terms.io = row->io_timeout,
			.interrupt_fd = -1 };
		struct lock_outcome out;

		attempts = 0;
		assert_int_equal(
		    lock_release(&lock, NULL, deadline_now() + TIME_LEFT, &out),
		    row->retried ? RESULT_OK : RESULT_RETRY);
		assert_int_equal(attempts, row->retried ? 2 : 1);
		assert_int_equal(out.unreplicated, !row->retried);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
		    an_unreplicated_release_is_retried_only_with_a_whole_timeout),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
