/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/verdict/starter.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/signal_names.h"

#define KEYBOARD (SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGQUIT))
#define SHELL .traits = { .caught = SIGNAL_BIT(SIGCHLD), .asleep = true }
#define AMPERSAND .traits.ignored = KEYBOARD, .input = TRAITS_NULL_READ
#define IN_WAIT \
	.sleep = PROC_AWAITS_CHILD, .parent = { SHELL, .bash_or_zsh = true }
#define IN_WAITPID(pid) .sleep = PROC_AWAITS_CHILD, .awaited = (pid)
#define IN_READ .sleep = PROC_AWAITS_OTHER, .parent = { SHELL }
#define PLAIN .traits.pid = 7
#define NOHUP PLAIN, AMPERSAND, .nohup = true, .redirected = true
#define SETSID PLAIN, .traits.session = 7

static const struct {
	const char *job;
	enum starter_state expected;
	struct starter_facts facts;
} rows[] = {
	{ "nohup CHILD & wait", STARTER_WAITS,
	    { IN_WAIT, .child = { NOHUP }, .youngest = true } },
	{ "a & setsid CHILD", STARTER_WAITS,
	    { IN_WAIT, .child = { SETSID }, .youngest = true,
		.sibling = { PLAIN, AMPERSAND } } },
	{ "nohup CHILD & nohup CHILD & wait", STARTER_WAITS,
	    { IN_WAIT, .child = { NOHUP }, .sibling = { NOHUP } } },
	{ "setsid CHILD & setsid b & wait, without logs", STARTER_WAITS,
	    { IN_WAIT, .child = { SETSID, AMPERSAND },
		.sibling = { SETSID, AMPERSAND, .traits.name = "b" } } },
	{ "nohup a & CHILD & wait", STARTER_WAITS_FOR_SOME,
	    { IN_WAIT, .child = { PLAIN, AMPERSAND }, .youngest = true,
		.sibling = { NOHUP } } },
	{ "nohup CHILD & nohup b & wait", STARTER_WAITS_FOR_SOME,
	    { IN_WAIT, .child = { NOHUP },
		.sibling = { NOHUP, .traits.name = "b" } } },
	{ "a & nohup CHILD & wait", STARTER_WAITS_FOR_SOME,
	    { IN_WAIT, .child = { NOHUP }, .youngest = true,
		.sibling = { PLAIN, AMPERSAND } } },
	{ "setsid CHILD & b & wait, before it detaches", STARTER_WAITS_FOR_SOME,
	    { IN_WAIT, .child = { PLAIN, AMPERSAND },
		.sibling = { PLAIN, AMPERSAND } } },
	{ "a & setsid CHILD & wait, before its exec", STARTER_WAITS_FOR_SOME,
	    { IN_WAIT, .child = { PLAIN, .traits.forked = true },
		.youngest = true, .sibling = { PLAIN, AMPERSAND } } },
	{ "nohup CHILD & b & wait", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { NOHUP }, .sibling = { PLAIN, AMPERSAND } } },
	{ "nohup CHILD & b, which has handlers", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { NOHUP },
		.sibling = { PLAIN, .traits.caught = KEYBOARD } } },
	{ "nohup CHILD & b, which is hidden", STARTER_UNKNOWN,
	    { IN_WAIT, .child = { NOHUP },
		.sibling = { PLAIN, .input = TRAITS_UNKNOWN } } },
	{ "nohup CHILD & tail -f log", STARTER_POLLS,
	    { IN_WAIT, .child = { NOHUP }, .sibling = { PLAIN },
		.program.name = "tail" } },
	{ "nohup CHILD & sleep 9", STARTER_PAUSES,
	    { IN_WAIT, .child = { NOHUP }, .sibling = { PLAIN },
		.program.name = "sleep" } },
	{ "nohup CHILD & read", STARTER_PAUSES,
	    { IN_READ, .child = { NOHUP }, .youngest = true } },
	{ "nohup CHILD & exec sleep 9", STARTER_PAUSES,
	    { .parent.traits.name = "sleep", .child = { NOHUP } } },
	{ "nohup CHILD & b", STARTER_WENT_ON,
	    { IN_WAIT, .child = { NOHUP }, .sibling = { PLAIN } } },
	{ "nohup CHILD & x=$(b)", STARTER_WENT_ON,
	    { IN_READ, .child = { NOHUP },
		.sibling = { PLAIN, .captured = true } } },
	{ "nohup CHILD & exec b", STARTER_WENT_ON, { .child = { NOHUP } } },
	{ "waitpid for an older child", STARTER_WAITS,
	    { IN_WAITPID(7), .child = { SETSID, .input = TRAITS_NULL },
		.sibling.traits.pid = 8 } },
	{ "waitpid for a later step", STARTER_WENT_ON,
	    { IN_WAITPID(8), .child = { SETSID, .input = TRAITS_NULL },
		.sibling.traits.pid = 8 } },
	{ "waitpid that is hidden", STARTER_MAY_WAIT,
	    { IN_WAITPID(-1), .child = { SETSID, .input = TRAITS_NULL },
		.sibling.traits.pid = 8 } },
	{ "waitpid for an earlier step", STARTER_WAITS_FOR_SOME,
	    { IN_WAITPID(6), .child = { SETSID }, .youngest = true,
		.sibling.traits.pid = 6 } },
	{ "x=$(setsid CHILD)", STARTER_ATTACHED,
	    { IN_READ, .child = { SETSID, .captured = true } } },
	{ "a fork that has only called setsid", STARTER_ATTACHED,
	    { .child = { SETSID, .traits.forked = true,
		  .traits.asleep = true } } },
	{ "setsid CHILD, without a list of children", STARTER_WAITS,
	    { IN_WAIT, .child = { SETSID }, .unlisted = true } },
	{ "nohup CHILD &, without that list", STARTER_UNKNOWN,
	    { IN_WAIT, .child = { NOHUP }, .unlisted = true } },
	{ "sudo CHILD", STARTER_ATTACHED,
	    { IN_READ, .child = { SETSID, .traits.foreground = 7 } } },
	{ "nohup CHILD & b, before its exec", STARTER_UNKNOWN,
	    { IN_WAIT, .child = { NOHUP },
		.sibling = { PLAIN, .traits.forked = true } } },
	{ "nohup CHILD & a busy loop", STARTER_UNKNOWN,
	    { .parent = { SHELL }, .child = { NOHUP } } },
	{ "a program that polls its fork", STARTER_UNKNOWN,
	    { IN_READ,
		.child = { SETSID, AMPERSAND, .traits.forked = true } } },
	{ "a program that polls another", STARTER_UNKNOWN,
	    { .sleep = PROC_AWAITS_OTHER,
		.child = { SETSID, .traits.caught = KEYBOARD,
		    .input = TRAITS_NULL_READ } } },
};

static void
one_observation_shows_what_the_parent_does(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct starter_notes notes = { 0 };
		enum starter_state got = starter_decide(&rows[i].facts, &notes);

		if (got != rows[i].expected)
			fail_msg("%s: state %d", rows[i].job, got);
	}
}

static void
a_second_sleep_is_a_poll_until_other_work_has_lasted(void **state)
{
	static const struct {
		struct starter_program program;
		enum starter_state expected;
	} steps[] = {
		{ { 10, "sleep" }, STARTER_PAUSES },
		{ { 10, "sleep" }, STARTER_PAUSES },
		{ { 11, "curl" }, STARTER_WENT_ON },
		{ { 12, "sleep" }, STARTER_POLLS },
		{ { 13, "curl" }, STARTER_POLLS },
		{ { 14, "rsync" }, STARTER_POLLS },
		{ { 14, "rsync" }, STARTER_POLLS },
		{ { 14, "rsync" }, STARTER_WENT_ON },
		{ { 15, "sleep" }, STARTER_PAUSES },
	};
	struct starter_facts f = { IN_WAIT, .child = { NOHUP },
		.sibling = { PLAIN } };
	struct starter_notes notes = { 0 };

	(void)state;
	for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
		f.program = steps[i].program;
		assert_int_equal(starter_decide(&f, &notes), steps[i].expected);
	}
}

#define BLOCKED(...) starter_is_blocked(&(struct starter_facts){ __VA_ARGS__ })

static void
only_a_sole_or_foreground_child_blocks_its_parent(void **state)
{
	(void)state;
	assert_true(BLOCKED(IN_WAIT, .child = { NOHUP }, .youngest = true));
	assert_true(BLOCKED(IN_WAIT, .child = { PLAIN }, .youngest = true,
	    .sibling = { NOHUP }));
	assert_false(BLOCKED(IN_READ, .child = { PLAIN, .captured = true }));
	assert_false(BLOCKED(IN_WAIT, .child = { NOHUP }, .youngest = true,
	    .sibling = { NOHUP }));
	assert_false(BLOCKED(IN_READ, .child = { PLAIN }, .youngest = true));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_observation_shows_what_the_parent_does),
		cmocka_unit_test(
		    a_second_sleep_is_a_poll_until_other_work_has_lasted),
		cmocka_unit_test(
		    only_a_sole_or_foreground_child_blocks_its_parent),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
