/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=backends sanitized limit=60 */
#include "lock/file/file_openers.h"

#include "support/test.h"

TEST(an_opener_is_a_holder_unless_it_cannot_be_one)
{
	static const struct {
		struct file_openers_facts opener;
		bool waits;
	} rows[] = {
		{ { .excluded = false }, .waits = false },
		{ { .has_threads = true }, .waits = false },
		{ { .is_netflock = true }, .waits = false },
		{ { .is_netflock = true, .has_threads = true }, .waits = true },
		{ { .excluded = true }, .waits = true },
		{ { .excluded = true, .is_netflock = true }, .waits = true },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		assert_int_equal(
		    file_openers_is_waiter(&rows[i].opener), rows[i].waits);
}

RUN_TESTS()
