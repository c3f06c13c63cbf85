/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/members/starter.h"

#include <signal.h>

#include "support/test.h"

#include "base/os/signal_names.h"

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
#define IN_DASH .sleep = PROC_AWAITS_CHILD, .parent = { SHELL }
#define AT_PROMPT                   \
	.sleep = PROC_AWAITS_CHILD, \
	.parent.traits = { .foreground = 8, .ignored = SIGNAL_BIT(SIGTSTP) }
#define BASH .bash_or_zsh = true, .traits.ignored = SIGNAL_BIT(SIGQUIT)
#define DISOWNED SETSID, .closed_lock = true
#define FORK .traits.forked = true, .traits.asleep = true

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
	{ "setsid CHILD & b, at a prompt", STARTER_WENT_ON,
	    { AT_PROMPT, .child = { SETSID },
		.sibling.traits = { .pid = 8, .group = 8 } } },
	{ "setsid CHILD & b & wait, at a prompt", STARTER_MAY_WAIT,
	    { AT_PROMPT, .child = { SETSID }, .sibling.traits.pid = 8 } },
	{ "nohup CHILD & (b) & wait", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { NOHUP },
		.sibling = { PLAIN, .input = TRAITS_NULL_READ } } },
	{ "nohup CHILD & b, which handles INT", STARTER_WENT_ON,
	    { IN_WAIT, .child = { NOHUP },
		.sibling = { PLAIN, .traits.caught = SIGNAL_BIT(SIGINT) } } },
	{ "nohup CHILD & b, which has handlers, in dash", STARTER_WENT_ON,
	    { IN_DASH, .child = { NOHUP },
		.sibling = { PLAIN, .traits.caught = KEYBOARD } } },
	{ "the same with another input", STARTER_MAY_WAIT,
	    { IN_DASH, .child = { NOHUP },
		.sibling = { PLAIN, .traits.caught = KEYBOARD,
		    .input = TRAITS_OTHER } } },
	{ "nohup CHILD & bash script", STARTER_WENT_ON,
	    { IN_WAIT, .child = { NOHUP }, .sibling = { PLAIN, BASH } } },
	{ "nohup CHILD & (b)", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { NOHUP }, .sibling = { PLAIN, BASH, FORK } } },
	{ "nohup CHILD & bash script & wait", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { NOHUP },
		.sibling = { PLAIN, .bash_or_zsh = true,
		    .traits.ignored = KEYBOARD } } },
	{ "a & CHILD & wait, where CHILD handles INT", STARTER_WAITS_FOR_SOME,
	    { IN_WAIT,
		.child = { PLAIN, .traits.ignored = SIGNAL_BIT(SIGQUIT) },
		.youngest = true, .sibling = { NOHUP } } },
	{ "a & CHILD, which has handlers", STARTER_WAITS,
	    { IN_WAIT, .child = { PLAIN, .traits.caught = KEYBOARD },
		.youngest = true, .sibling = { NOHUP } } },
	{ "a & CHILD, in a shell that ignores INT", STARTER_WAITS,
	    { .sleep = PROC_AWAITS_CHILD,
		.parent = { .traits.ignored = KEYBOARD, .bash_or_zsh = true },
		.child = { PLAIN, .traits.ignored = KEYBOARD },
		.youngest = true,
		.sibling = { NOHUP } } },
	{ "CHILD & b, where CHILD has handlers", STARTER_WENT_ON,
	    { IN_WAIT, .child = { SETSID, .traits.caught = KEYBOARD },
		.sibling = { PLAIN } } },
	{ "the same in a pipeline", STARTER_MAY_WAIT,
	    { IN_WAIT,
		.child = { SETSID, .traits.caught = KEYBOARD, .piped = true },
		.sibling = { PLAIN } } },
	{ "the same with hidden streams", STARTER_MAY_WAIT,
	    { IN_WAIT,
		.child = { SETSID, .traits.caught = KEYBOARD, .hidden = true },
		.sibling = { PLAIN } } },
	{ "the same in dash", STARTER_MAY_WAIT,
	    { IN_DASH, .child = { SETSID, .input = TRAITS_NULL_READ },
		.sibling = { PLAIN } } },
	{ "setsid CHILD, with a younger sibling", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { SETSID }, .sibling = { PLAIN } } },
	{ "nohup CHILD & a builtin that computes", STARTER_UNKNOWN,
	    { .parent.traits.caught = SIGNAL_BIT(SIGCHLD),
		.child = { NOHUP } } },
	{ "setsid CHILD & timeout 9 tail -f log", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { SETSID },
		.sibling = { PLAIN, .traits.caught = KEYBOARD },
		.program.name = "tail" } },
	{ "setsid CHILD 9>&- & b", STARTER_WENT_ON,
	    { IN_WAIT, .child = { DISOWNED }, .sibling = { PLAIN } } },
	{ "setsid CHILD 9>&- & timeout 9 b </dev/null", STARTER_WENT_ON,
	    { IN_WAIT, .child = { DISOWNED },
		.sibling = { PLAIN, .traits.caught = KEYBOARD,
		    .input = TRAITS_NULL_READ } } },
	{ "setsid CHILD 9>&- & tail -f log & wait", STARTER_WENT_ON,
	    { IN_WAIT, .child = { DISOWNED }, .sibling = { PLAIN, AMPERSAND },
		.program.name = "tail" } },
	{ "setsid CHILD 9>&- & sudo b", STARTER_WENT_ON,
	    { IN_WAIT, .child = { DISOWNED },
		.sibling = { PLAIN, .hidden = true,
		    .input = TRAITS_UNKNOWN } } },
	{ "setsid CHILD 9>&- & x=$(b)", STARTER_WENT_ON,
	    { .sleep = PROC_AWAITS_PIPE,
		.parent = { SHELL },
		.child = { DISOWNED },
		.sibling = { PLAIN, .captured = true } } },
	{ "nohup CHILD 9>&- & nohup b & wait", STARTER_WENT_ON,
	    { IN_WAIT, .child = { NOHUP, .closed_lock = true },
		.sibling = { NOHUP } } },
	{ "setsid CHILD 9>&- | logger & b & wait", STARTER_WENT_ON,
	    { IN_WAIT, .child = { DISOWNED, AMPERSAND, .piped = true },
		.sibling = { PLAIN, AMPERSAND } } },
	{ "setsid CHILD 9>&- | b", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { DISOWNED, .piped = true },
		.sibling = { PLAIN } } },
	{ "the same in a shell that ignores INT", STARTER_MAY_WAIT,
	    { .sleep = PROC_AWAITS_CHILD,
		.parent.traits = { .caught = SIGNAL_BIT(SIGCHLD),
		    .ignored = KEYBOARD },
		.child = { DISOWNED, .traits.ignored = KEYBOARD,
		    .piped = true },
		.sibling = { PLAIN } } },
	{ "zsh runs b </dev/null in a loop over <(setsid CHILD 9>&-)",
	    STARTER_MAY_WAIT,
	    { IN_WAIT,
		.child = { DISOWNED, AMPERSAND, .piped = true,
		    .captured = true },
		.sibling = { PLAIN, .input = TRAITS_NULL_READ } } },
	{ "a & setsid CHILD 9>&-", STARTER_WAITS,
	    { IN_WAIT, .child = { DISOWNED }, .youngest = true,
		.sibling = { PLAIN, AMPERSAND } } },
	{ "CHILD 9>&- & b & wait", STARTER_WAITS_FOR_SOME,
	    { IN_WAIT, .child = { PLAIN, AMPERSAND, .closed_lock = true },
		.sibling = { PLAIN, AMPERSAND } } },
	{ "setsid CHILD 9>&- & setsid b & wait", STARTER_WAITS,
	    { IN_WAIT, .child = { DISOWNED, AMPERSAND },
		.sibling = { SETSID, AMPERSAND } } },
	{ "the same before b has detached", STARTER_UNKNOWN,
	    { IN_WAIT, .child = { DISOWNED, AMPERSAND },
		.sibling = { PLAIN, .traits.forked = true } } },
	{ "setsid CHILD 9>&- & b & wait, before CHILD has detached",
	    STARTER_UNKNOWN,
	    { IN_WAIT, .child = { PLAIN, AMPERSAND, .traits.name = "setsid" },
		.sibling = { PLAIN, AMPERSAND } } },
	{ "setsid CHILD 9>&- & b 9>&-", STARTER_WENT_ON,
	    { IN_WAIT, .child = { DISOWNED },
		.sibling = { PLAIN, .closed_lock = true } } },
	{ "setsid CHILD 9>&- & b 9>&- & wait", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { DISOWNED },
		.sibling = { PLAIN, AMPERSAND, .closed_lock = true } } },
	{ "setsid CHILD 9>&- & tail -f log 9>&-", STARTER_DISOWNS,
	    { IN_WAIT, .child = { DISOWNED },
		.sibling = { PLAIN, .closed_lock = true },
		.program.name = "tail" } },
	{ "node runs CHILD and ssh", STARTER_UNKNOWN,
	    { IN_READ, .child = { DISOWNED }, .sibling = { PLAIN } } },
	{ "a program that is no shell awaits CHILD beside b", STARTER_WAITS,
	    { IN_WAITPID(7), .child = { DISOWNED, AMPERSAND },
		.sibling.traits.pid = 8 } },
	{ "nohup CHILD 9>&- & exec tail -f log", STARTER_DISOWNS,
	    { .parent.traits.name = "tail",
		.child = { NOHUP, .closed_lock = true } } },
	{ "setsid CHILD & exec sleep 9, where CHILD has handlers",
	    STARTER_PAUSES,
	    { .parent.traits.name = "sleep", .child = { SETSID } } },
	{ "a program whose child ignores only INT", STARTER_UNKNOWN,
	    { .child = { SETSID, .traits.ignored = SIGNAL_BIT(SIGINT) } } },
	{ "a program whose child ignores only QUIT", STARTER_UNKNOWN,
	    { .child = { SETSID, .traits.ignored = SIGNAL_BIT(SIGQUIT) } } },
	{ "a program that passes on what it ignores", STARTER_UNKNOWN,
	    { .parent.traits.ignored = KEYBOARD, .child = { NOHUP } } },
	{ "nohup CHILD & exec a program that waits unseen", STARTER_WENT_ON,
	    { IN_WAITPID(-1), .child = { NOHUP }, .sibling = { PLAIN } } },
	{ "a program that waits unseen beside a child", STARTER_UNKNOWN,
	    { IN_WAITPID(-1),
		.child = { SETSID, .traits.caught = KEYBOARD,
		    .input = TRAITS_NULL_READ },
		.sibling = { PLAIN } } },
	{ "waitpid for a later step, if both have an input", STARTER_MAY_WAIT,
	    { IN_WAITPID(8), .child = { SETSID }, .sibling.traits.pid = 8 } },
	{ "waitpid for a later step, if neither has", STARTER_MAY_WAIT,
	    { IN_WAITPID(8), .child = { SETSID, .input = TRAITS_NULL },
		.sibling = { .traits.pid = 8, .input = TRAITS_NULL } } },
	{ "nohup CHILD & b >log & wait", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { NOHUP },
		.sibling = { PLAIN, AMPERSAND, .redirected = true } } },
	{ "setsid CHILD >log & setsid b & wait", STARTER_MAY_WAIT,
	    { IN_WAIT, .child = { SETSID, AMPERSAND, .redirected = true },
		.sibling = { SETSID, AMPERSAND } } },
	{ "nohup CHILD & setsid b, before its exec", STARTER_UNKNOWN,
	    { IN_WAIT, .child = { NOHUP },
		.sibling = { PLAIN, .traits.name = "setsid" } } },
	{ "nohup CHILD & nohup b, before its exec", STARTER_UNKNOWN,
	    { IN_WAIT, .child = { NOHUP },
		.sibling = { PLAIN, .traits.name = "nohup" } } },
	{ "CHILD before its exec, without a list of children", STARTER_UNKNOWN,
	    { IN_WAIT, .child = { PLAIN, .traits.forked = true },
		.unlisted = true } },
	{ "nohup CHILD & read, on a terminal", STARTER_PAUSES,
	    { IN_READ, .child = { NOHUP, .traits.foreground = 6 },
		.youngest = true } },
	{ "nohup CHILD & b & read", STARTER_PAUSES,
	    { IN_READ, .child = { NOHUP }, .sibling = { PLAIN, AMPERSAND } } },
	{ "x=$(a &); nohup CHILD & read", STARTER_PAUSES,
	    { IN_READ, .child = { NOHUP }, .youngest = true,
		.sibling = { PLAIN, .captured = true } } },
	{ "a shell that reads beside a child without &", STARTER_UNKNOWN,
	    { IN_READ, .child = { SETSID }, .youngest = true } },
	{ "an event loop that handles CHLD", STARTER_UNKNOWN,
	    { .sleep = PROC_AWAITS_OTHER,
		.parent.traits = { .caught = SIGNAL_BIT(SIGCHLD),
		    .asleep = true,
		    .threaded = true },
		.child = { NOHUP } } },
	{ "a shell whose sleep is hidden", STARTER_UNKNOWN,
	    { .sleep = PROC_AWAITS_UNKNOWN,
		.parent = { SHELL },
		.child = { NOHUP } } },
	{ "a fork that may still become a daemon", STARTER_UNKNOWN,
	    { .child = { SETSID, .traits.forked = true } } },
	{ "a fork with a log", STARTER_UNKNOWN,
	    { .child = { SETSID, FORK, .redirected = true } } },
	{ "a fork without an input", STARTER_UNKNOWN,
	    { .child = { SETSID, FORK, .input = TRAITS_NULL } } },
	{ "a subshell", STARTER_UNKNOWN,
	    { IN_READ, .child = { SETSID, FORK } } },
	{ "a program beside another that sleeps", STARTER_UNKNOWN,
	    { .child = { SETSID, .traits.asleep = true } } },
	{ "a program that polls its fork", STARTER_UNKNOWN,
	    { IN_READ,
		.child = { SETSID, AMPERSAND, .traits.forked = true } } },
	{ "a program that polls another", STARTER_UNKNOWN,
	    { .sleep = PROC_AWAITS_OTHER,
		.child = { SETSID, .traits.caught = KEYBOARD,
		    .input = TRAITS_NULL_READ } } },
};

TEST(one_observation_shows_what_the_parent_does)
{
	for (size_t i = 0; i < COUNT(rows); i++) {
		struct starter_notes notes = { 0 };
		enum starter_state got = starter_decide(&rows[i].facts, &notes);

		if (got != rows[i].expected)
			fail_msg("%s: state %d", rows[i].job, got);
	}
}

TEST(a_second_sleep_is_a_poll_until_other_work_has_lasted)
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

	for (size_t i = 0; i < COUNT(steps); i++) {
		f.program = steps[i].program;
		assert_int_equal(starter_decide(&f, &notes), steps[i].expected);
	}
}

/* The step may belong to a trap, so triage.h must not forget that wait. */
TEST(a_later_step_does_not_undo_a_wait_at_once)
{
	struct starter_facts f = { IN_WAIT,
		.child = { DISOWNED, .redirected = true },
		.sibling = { DISOWNED, AMPERSAND, .redirected = true,
		    .traits.name = "b" } };
	struct starter_notes notes = { 0 };

	assert_int_equal(starter_decide(&f, &notes), STARTER_WAITS_FOR_SOME);
	f.sibling = (struct starter_process){ PLAIN };
	assert_int_equal(starter_decide(&f, &notes), STARTER_DISOWNS);
}

#define BLOCKED(...) starter_is_blocked(&(struct starter_facts){ __VA_ARGS__ })

TEST(only_a_sole_or_foreground_child_blocks_its_parent)
{
	assert_true(BLOCKED(IN_WAIT, .child = { NOHUP }, .youngest = true));
	assert_true(BLOCKED(IN_WAIT, .child = { PLAIN }, .youngest = true,
	    .sibling = { NOHUP }));
	assert_false(BLOCKED(IN_READ, .child = { PLAIN, .captured = true }));
	assert_false(BLOCKED(IN_WAIT, .child = { NOHUP }, .youngest = true,
	    .sibling = { NOHUP }));
	assert_false(BLOCKED(IN_READ, .child = { PLAIN }, .youngest = true));
	assert_false(BLOCKED(IN_WAIT, .child = { PLAIN }));
	assert_false(BLOCKED(IN_WAITPID(0), .child = { PLAIN },
	    .youngest = true, .sibling = { NOHUP }));
}

TEST(where_waits_are_hidden_an_attached_youngest_child_blocks)
{
	const struct traits asleep = { .opaque = true, .asleep = true };

	assert_true(BLOCKED(.parent.traits = asleep, .child = { PLAIN },
	    .youngest = true));
	assert_false(BLOCKED(.parent.traits = asleep, .child = { PLAIN }));
	assert_false(BLOCKED(.parent.traits = asleep, .child = { SETSID },
	    .youngest = true));
	assert_false(BLOCKED(.parent.traits.opaque = true, .child = { PLAIN },
	    .youngest = true));
}

#define FACTS(...) (&(struct starter_facts){ __VA_ARGS__ })

TEST(a_parent_may_be_blocked_while_it_waits_for_its_youngest)
{
	assert_true(starter_may_be_blocked(FACTS(IN_WAIT, .youngest = true)));
	assert_false(starter_may_be_blocked(FACTS(IN_WAIT)));
	assert_true(starter_may_be_blocked(FACTS(.sleep = PROC_AWAITS_PIPE,
	    .youngest = true, .child.hidden = true)));
	assert_false(starter_may_be_blocked(
	    FACTS(.sleep = PROC_AWAITS_PIPE, .youngest = true)));
	assert_false(starter_may_be_blocked(
	    FACTS(IN_READ, .youngest = true, .child.hidden = true)));
}

TEST(a_launcher_need_not_read_its_daemon_to_the_end)
{
	assert_true(starter_reads_to_end(
	    FACTS(IN_READ, .child = { SETSID, .captured = true })));
	assert_true(
	    starter_reads_to_end(FACTS(.child = { PLAIN, .captured = true })));
	assert_false(
	    starter_reads_to_end(FACTS(.child = { SETSID, .captured = true })));
	assert_false(starter_reads_to_end(FACTS(IN_READ, .child = { PLAIN })));
}

TEST(each_hidden_fact_can_hide_a_wait)
{
	assert_true(starter_is_visible(FACTS(IN_WAIT)));
	assert_true(starter_is_visible(FACTS(.sleep = PROC_AWAITS_UNKNOWN)));
	assert_true(starter_is_visible(
	    FACTS(IN_WAIT, .youngest = true, .sibling.input = TRAITS_UNKNOWN)));
	assert_false(starter_is_visible(
	    FACTS(IN_WAIT, .sibling.input = TRAITS_UNKNOWN)));
	assert_false(starter_is_visible(
	    FACTS(.sleep = PROC_AWAITS_UNKNOWN, .parent = { SHELL })));
	assert_false(starter_is_visible(FACTS(IN_WAIT, .unlisted = true)));
	assert_false(starter_is_visible(FACTS(IN_WAIT, .child.hidden = true)));
	assert_false(starter_is_visible(FACTS(IN_WAITPID(-1))));
}

TEST(programs_that_watch_are_no_other_work)
{
	static const struct starter_program watchers[] = { { .name = "less" },
		{ .name = "watch" }, { .name = "journalctl" },
		{ .name = "inotifywait" }, { .name = "pidwait" },
		{ .name = "pwait" }, { .name = "waitpid" } };

	for (size_t i = 0; i < COUNT(watchers); i++) {
		struct starter_facts f = { IN_WAIT, .child = { NOHUP },
			.sibling = { PLAIN }, .program = watchers[i] };
		struct starter_notes notes = { 0 };

		assert_int_equal(starter_decide(&f, &notes), STARTER_POLLS);
	}
}

static bool
is_noted_as_disowned(const struct starter_facts *f)
{
	struct starter_notes notes = { 0 };

	starter_decide(f, &notes);
	return notes.disowned;
}

#define NOTED(...) is_noted_as_disowned(FACTS(IN_WAIT, __VA_ARGS__))

TEST(a_closed_lock_is_noted_unless_the_shell_may_wait)
{
	assert_true(NOTED(.child = { DISOWNED },
	    .sibling = { PLAIN, .closed_lock = true }));
	assert_true(NOTED(.child = { DISOWNED },
	    .sibling = {
		PLAIN, .closed_lock = true, .traits.caught = KEYBOARD }));
	assert_false(NOTED(.child = { DISOWNED },
	    .sibling = { PLAIN, .closed_lock = true, .traits.caught = KEYBOARD,
		.input = TRAITS_UNKNOWN }));
	assert_false(NOTED(.child = { DISOWNED },
	    .sibling = {
		PLAIN, .closed_lock = true, .traits.ignored = KEYBOARD }));
	assert_false(NOTED(.child = { DISOWNED }, .youngest = true));
	assert_false(NOTED(.child = { NOHUP },
	    .sibling = { PLAIN, .closed_lock = true }));
}

RUN_TESTS()
