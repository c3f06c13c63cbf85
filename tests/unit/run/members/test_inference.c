/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/members/inference.h"

#include <signal.h>

#include "support/test.h"

#include "base/os/signal_names.h"

#define BIT(name) SIGNAL_BIT(SIG##name)

TEST(a_signal_counts_if_it_can_stop_the_script)
{
	static const struct {
		const char *name;
		struct traits script;
		uint64_t signals;
		bool expected;
	} rows[] = {
		{ "TERM", { .group = 1 }, BIT(TERM), true },
		{ "HUP", { .group = 1 }, BIT(HUP), true },
		{ "no signal", { .group = 1 }, 0, false },
		{ "an ignored one", { .ignored = BIT(INT) }, BIT(INT), false },
		{ "HUP under ssh -t", { .group = 1, .session = 1 }, BIT(HUP),
		    false },
		{ "TERM under ssh -t", { .group = 1, .session = 1 }, BIT(TERM),
		    true },
		{ "Ctrl-C in a script", { .foreground = 1 }, BIT(INT), true },
		{ "a script that ignores Ctrl-Z",
		    { .pid = 2, .foreground = 1, .ignored = BIT(TSTP) },
		    BIT(INT), true },
		{ "the same without a terminal", { .ignored = BIT(TSTP) },
		    BIT(INT), true },
		{ "Ctrl-C at a prompt",
		    { .foreground = 1, .ignored = BIT(TSTP) }, BIT(INT),
		    false },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		if (inference_can_stop(&rows[i].script, rows[i].signals) !=
		    rows[i].expected)
			fail_msg("%s", rows[i].name);
}

TEST(a_surviving_step_counts_unless_a_sibling_may_have_been_awaited)
{
	static const struct {
		const char *name;
		struct inference_child children[2];
		bool expected;
	} rows[] = {
		{ "a foreground step",
		    { { .parent = 1, .step = true, .alive = true },
			{ .parent = 1 } },
		    true },
		{ "two background steps",
		    { { .parent = 1, .waiter = 1, .step = true, .alive = true },
			{ .parent = 1, .alive = true } },
		    true },
		{ "a & b & wait $a",
		    { { .parent = 1, .waiter = 1, .step = true, .alive = true },
			{ .parent = 1 } },
		    false },
		{ "a background step that has ended beside another",
		    { { .parent = 1, .waiter = 1, .step = true, .alive = true },
			{ .parent = 1, .step = true } },
		    true },
		{ "only a service",
		    { { .parent = 1, .step = true },
			{ .parent = 1, .alive = true } },
		    false },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		if (inference_has_live_step(rows[i].children, 2) !=
		    rows[i].expected)
			fail_msg("%s", rows[i].name);
}

TEST(a_new_orphan_counts_without_a_sign_of_the_background)
{
	static const struct traits script = { .pid = 1 };
	static const struct {
		const char *name;
		struct inference_process orphan;
		bool expected;
	} rows[] = {
		{ "step", { .input = TRAITS_INHERITED }, true },
		{ "bash step",
		    { .newly_ignored = BIT(QUIT), .bash_or_zsh = true }, true },
		{ "timeout step", { .traits.group = 2, .waits = true }, true },
		{ "step, without kcmp",
		    { .null_input = true, .input = TRAITS_OTHER }, true },
		{ "a subshell, without kcmp",
		    { .null_input = true,
			.input = TRAITS_OTHER,
			.traits.forked = true,
			.waits = true },
		    false },
		{ "a subshell",
		    { .input = TRAITS_OTHER,
			.traits.forked = true,
			.waits = true },
		    true },
		{ "a subshell with the script's /dev/null",
		    { .null_input = true,
			.traits.forked = true,
			.waits = true },
		    true },
		{ "a subshell in a pipeline",
		    { .null_input = true,
			.input = TRAITS_OTHER,
			.reads_pipe = true,
			.traits.forked = true,
			.waits = true },
		    true },
		{ "& without kcmp, in a script that ignores INT",
		    { .null_input = true,
			.input = TRAITS_OTHER,
			.traits.ignored = BIT(INT) },
		    false },
		{ "bash step &",
		    { .newly_ignored = BIT(INT), .bash_or_zsh = true }, false },
		{ "a daemon in a new group", { .traits.group = 2 }, false },
		{ "&, by its input", { .input = TRAITS_NULL_READ }, false },
		{ "&, by its signals", { .newly_ignored = BIT(QUIT) }, false },
		{ "& in zsh", { .nicer = 5 }, false },
		{ "nohup", { .newly_ignored = BIT(HUP) }, false },
		{ "setsid", { .traits.session = 2 }, false },
		{ "a new daemon", { .traits.forked = true }, false },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		if (inference_is_foreground(&script, &rows[i].orphan) !=
		    rows[i].expected)
			fail_msg("%s", rows[i].name);
}

RUN_TESTS()
