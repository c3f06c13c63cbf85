/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/error/failure.h"

#include <stdlib.h>
#include <string.h>

#include "cmocka/test.h"

#include "base/error/status.h"

TEST(nobody_needs_to_want_the_reason)
{
	assert_int_equal(failure_set(NULL, 69, "no %s", "server"), -1);
}

TEST(a_text_may_be_made_of_the_one_before)
{
	struct failure f;

	assert_int_equal(failure_set(&f, 69, "connection refused"), -1);
	failure_set(&f, 78, "cannot connect: %s", f.text);
	assert_string_equal(f.text, "cannot connect: connection refused");
	assert_int_equal(f.status, 78);
}

TEST(a_new_failure_never_has_the_cause_of_the_one_before)
{
	struct failure f;

	failure_set_caused(&f, 69, FAILURE_CLOSED, "closed");
	assert_int_equal(f.cause, FAILURE_CLOSED);
	failure_set(&f, 69, "no reply");
	assert_int_equal(f.cause, FAILURE_OTHER);
}

TEST(an_addition_keeps_the_status_and_the_cause)
{
	struct failure f;

	failure_set_caused(&f, 69, FAILURE_CLOSED, "closed");
	failure_append(&f, " (%s)", f.text);
	assert_string_equal(f.text, "closed (closed)");
	failure_append(&f, "%2000d", 1);
	failure_append(&f, "more");
	assert_int_equal(strlen(f.text), sizeof(f.text) - 1);
	assert_int_equal(f.status, 69);
	assert_int_equal(f.cause, FAILURE_CLOSED);
}

TEST(a_long_text_is_cut)
{
	char text[2000];
	struct failure f;

	memset(text, 'x', sizeof(text));
	text[sizeof(text) - 1] = '\0';
	failure_set(&f, 70, "%s", text);
	assert_int_equal(strlen(f.text), sizeof(f.text) - 1);
}

TEST(a_failure_never_has_the_status_of_a_conflict)
{
	assert_int_equal(
	    status_unlike(STATUS_UNAVAILABLE, 1), STATUS_UNAVAILABLE);
	assert_int_equal(status_unlike(STATUS_INTERNAL, 1), STATUS_INTERNAL);
	assert_int_equal(
	    status_unlike(STATUS_UNAVAILABLE, 69), STATUS_INTERNAL);
	assert_int_equal(status_unlike(STATUS_INTERNAL, 70), STATUS_OS);
}

RUN_TESTS()
