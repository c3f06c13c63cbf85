/* SPDX-License-Identifier: MIT */
/*
 * What our unit tests use of cmocka, for processors and libcs for which there
 * is none here (tests/systems/builds.sh).  The first failure ends the program.
 */
#ifndef CMOCKA_H
#define CMOCKA_H

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct CMUnitTest {
	const char *name;
	void (*test_func)(void **);
	int (*setup_func)(void **), (*teardown_func)(void **);
};

#define cmocka_unit_test(f) { #f, f, NULL, NULL }
#define cmocka_unit_test_setup(f, s) { #f, f, s, NULL }
#define cmocka_unit_test_setup_teardown(f, s, t) { #f, f, s, t }
#define cmocka_set_message_output(format) ((void)0)
#define cmocka_run_group_tests(tests, setup, teardown) \
	_cmocka_run_group_tests(                       \
	    #tests, tests, sizeof(tests) / sizeof(*tests), setup, teardown)

static inline int
_cmocka_run_group_tests(const char *name, const struct CMUnitTest *tests,
    size_t count, int (*setup)(void **), int (*teardown)(void **))
{
	void *group = NULL, *state;

	if (setup != NULL && setup(&group) != 0)
		return 1;
	for (size_t i = 0; i < count; i++) {
		state = group;
		fprintf(stderr, "%s: %s\n", name, tests[i].name);
		if (tests[i].setup_func != NULL &&
		    tests[i].setup_func(&state) != 0)
			return 1;
		tests[i].test_func(&state);
		if (tests[i].teardown_func != NULL &&
		    tests[i].teardown_func(&state) != 0)
			return 1;
	}
	return teardown != NULL && teardown(&group) != 0;
}

#define fail_msg(...)                                            \
	do {                                                     \
		fprintf(stderr, "%s:%d: ", __FILE__, __LINE__); \
		fprintf(stderr, __VA_ARGS__);                    \
		exit(1);                                         \
	} while (0)
#define fail() fail_msg("failed\n")
#define cmocka_check(c)                       \
	do {                                  \
		if (!(c))                     \
			fail_msg("%s\n", #c); \
	} while (0)

#define assert_true(c) cmocka_check(c)
#define assert_false(c) cmocka_check(!(c))
#define assert_null(p) cmocka_check((p) == NULL)
#define assert_non_null(p) cmocka_check((p) != NULL)
#define assert_ptr_equal(a, b) cmocka_check((a) == (b))
#define assert_int_equal(a, b) cmocka_check((uintmax_t)(a) == (uintmax_t)(b))
#define assert_int_not_equal(a, b) \
	cmocka_check((uintmax_t)(a) != (uintmax_t)(b))
#define assert_in_range(a, low, high)               \
	cmocka_check((uintmax_t)(a) >= (uintmax_t)(low) && \
	    (uintmax_t)(a) <= (uintmax_t)(high))
#define assert_string_equal(a, b) cmocka_check(strcmp(a, b) == 0)
#define assert_string_not_equal(a, b) cmocka_check(strcmp(a, b) != 0)
#define assert_memory_equal(a, b, size) cmocka_check(memcmp(a, b, size) == 0)

#endif
