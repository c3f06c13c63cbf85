/* SPDX-License-Identifier: MIT */
/* cmocka, and what the table-driven tests of src/run have in common. */
#ifndef RUN_TESTING_H
#define RUN_TESTING_H

#include <string.h>

#include "cmocka/test.h"

#include "base/time/deadline.h"

#define MS(n) (DEADLINE_MS * (n))
/* The wait status of a process that has exited with STATUS. */
#define EXITED(status) ((status) << 8)

/* Unlike cmocka's assertions, these name the ROW of a table that fails. */
#define CHECK(row, value, expected) \
	check_number(row, #value, (int64_t)(value), (int64_t)(expected))

static __attribute__((noinline, unused)) void
check_number(const char *row, const char *what, int64_t value, int64_t expected)
{
	if (value != expected)
		fail_msg("%s: %s is %lld, expected %lld", row, what,
		    (long long)value, (long long)expected);
}

/* NULL is taken for an empty text. */
static __attribute__((noinline, unused)) void
check_text(const char *row, const char *text, const char *expected)
{
	text = text != NULL ? text : "";
	expected = expected != NULL ? expected : "";
	if (strcmp(text, expected) != 0)
		fail_msg("%s: '%s', expected '%s'", row, text, expected);
}

#endif
