/* SPDX-License-Identifier: MIT */
/*
 * cmocka, with tests that register themselves:
 *
 *	TEST(a_sentence_about_the_module)
 *	{
 *		assert_true(...);
 *	}
 *
 *	RUN_TESTS(.before_each = set_up)
 *
 * The tests run in the order of their lines.  RUN_TESTS() defines main(), and
 * takes any members of struct test_hooks.
 */
#ifndef TESTS_TEST_H
#define TESTS_TEST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

/* cmocka 2 deprecates the older name, which allows no negative bound. */
#ifndef assert_int_in_range
#define assert_int_in_range assert_in_range
#endif

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

/* cmocka's fixtures, which return 0 for success. */
struct test_hooks {
	const char *file;
	int (*before_all)(void **state), (*after_all)(void **state);
	int (*before_each)(void **state), (*after_each)(void **state);
};

static struct {
	struct CMUnitTest tests[128];
	size_t count;
} test_registry;

static inline void
test_register(struct CMUnitTest test)
{
	if (test_registry.count == COUNT(test_registry.tests))
		abort();
	test_registry.tests[test_registry.count++] = test;
}

static inline int
test_run_all(struct test_hooks hooks)
{
	if (test_registry.count == 0) /* the constructors have not run */
		return EXIT_FAILURE;
	for (size_t i = 0; i < test_registry.count; i++) {
		test_registry.tests[i].setup_func = hooks.before_each;
		test_registry.tests[i].teardown_func = hooks.after_each;
	}
	/* cmocka_run_group_tests() would take the size of the whole array. */
	return _cmocka_run_group_tests(hooks.file, test_registry.tests,
	    test_registry.count, hooks.before_all, hooks.after_all);
}

/* The priorities up to 100 are reserved. */
#define TEST(name)                                                           \
	static void name(void **state);                                      \
	__attribute__((constructor(100 + __LINE__))) static void add_##name( \
	    void)                                                            \
	{                                                                    \
		test_register((struct CMUnitTest)cmocka_unit_test(name));    \
	}                                                                    \
	static void name(void **state __attribute__((unused)))

#define RUN_TESTS(...)                                                     \
	int main(void)                                                     \
	{                                                                  \
		return test_run_all(                                       \
		    (struct test_hooks){ .file = __FILE__, __VA_ARGS__ }); \
	}

#endif
