/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
/* The facts about a child, its parent and its siblings in a snapshot. */
#include "run/members/family.h"

#include <signal.h>
#include <string.h>

#include "support/test.h"

#include "base/os/signal_names.h"

#define PARENT 1
#define PIPE(number) ((struct proctab_stream){ PROCTAB_PIPE, (number) })
#define LOG(number) ((struct proctab_stream){ PROCTAB_FILE, (number) })
#define HIDDEN ((struct proctab_stream){ .kind = PROCTAB_HIDDEN })

static struct proctab snapshot;
static struct proctab_process *const shell = snapshot.processes;
static struct starter_facts facts;

/* Add a sleeping process, as the youngest child of PARENT.  Pids count up. */
static struct proctab_process *
start(struct proctab_process *parent)
{
	struct proctab_process *p = &snapshot.processes[snapshot.count++];

	*p = (struct proctab_process){ .traits = { .pid = (pid_t)snapshot.count,
					   .asleep = true },
		.in = LOG(1),
		.out = LOG(2),
		.compared = true,
		.listed = true,
		.sleep = PROC_AWAITS_CHILD };
	if (parent != NULL) {
		memmove(parent->children + 1, parent->children,
		    parent->child_count++ * sizeof(pid_t));
		parent->children[0] = p->traits.pid;
	}
	return p;
}

static int
set_up(void **state)
{
	(void)state;
	snapshot.count = 0;
	start(NULL);
	return 0;
}

static bool
gather(const struct proctab_process *child)
{
	return family_gather(&snapshot, PARENT, child->traits.pid, &facts);
}

TEST(the_youngest_pipeline_ends_at_the_first_child_that_is_not_piped)
{
	struct proctab_process *service = start(shell), *dump = start(shell);
	struct proctab_process *gzip = start(shell);

	assert_int_equal(family_stages(&snapshot, shell), 1);
	dump->out = gzip->in = LOG(3);
	assert_int_equal(family_stages(&snapshot, shell), 1);
	dump->out = gzip->in = PIPE(3);
	service->out = PIPE(4);
	assert_int_equal(family_stages(&snapshot, shell), 2);
	assert_true(gather(dump) && facts.youngest);
	assert_int_equal(facts.sibling.traits.pid, service->traits.pid);
	assert_true(gather(gzip) && facts.youngest);
	assert_true(gather(service) && !facts.youngest);
	assert_int_equal(facts.sibling.traits.pid, dump->traits.pid);
	assert_int_equal(facts.program.pid, dump->traits.pid);
	dump->in = PIPE(4);
	assert_int_equal(family_stages(&snapshot, shell), 3);
	gzip->traits.exiting = true;
	assert_int_equal(family_stages(&snapshot, shell), 1);
}

TEST(a_log_filter_is_no_older_child_but_an_unknown_one_is)
{
	struct proctab_process *tee = start(shell);

	start(shell);
	assert_int_equal(family_older_child(&snapshot, shell), tee->traits.pid);
	tee->filter = true;
	assert_int_equal(family_older_child(&snapshot, shell), 0);
	tee->traits.exiting = true;
	assert_int_equal(family_older_child(&snapshot, shell), tee->traits.pid);
}

TEST(the_output_of_a_child_is_compared_with_that_of_its_parent)
{
	static const struct {
		struct proctab_stream own, parent;
		bool redirected, piped, hidden;
	} rows[] = {
		{ .own = { PROCTAB_PIPE, 1 }, .parent = { PROCTAB_PIPE, 1 } },
		{ .own = { PROCTAB_PIPE, 2 },
		    .parent = { PROCTAB_PIPE, 1 },
		    .redirected = true,
		    .piped = true },
		{ .own = { PROCTAB_FILE, 2 },
		    .parent = { PROCTAB_NULL, 0 },
		    .redirected = true },
		{ .own = { PROCTAB_NULL, 0 },
		    .parent = { PROCTAB_NULL, 0 },
		    .redirected = true },
		{ .own = { PROCTAB_CLOSED, 0 }, .parent = { PROCTAB_FILE, 1 } },
		{ .own = { PROCTAB_HIDDEN, 0 },
		    .parent = { PROCTAB_FILE, 1 },
		    .hidden = true },
		{ .own = { PROCTAB_FILE, 1 },
		    .parent = { PROCTAB_HIDDEN, 0 },
		    .hidden = true },
	};
	struct proctab_process *child = start(shell);

	for (size_t i = 0; i < COUNT(rows); i++) {
		child->out = rows[i].own;
		shell->out = rows[i].parent;
		child->closed_lock = true;
		assert_true(gather(child));
		assert_int_equal(facts.child.closed_lock, !rows[i].hidden);
		if (facts.child.redirected != rows[i].redirected ||
		    facts.child.piped != rows[i].piped ||
		    facts.child.hidden != rows[i].hidden)
			fail_msg("row %zu", i);
	}
}

TEST(the_facts_of_both_are_passed_on)
{
	struct proctab_process *child = start(shell);

	shell->awaited = child->traits.pid;
	shell->bash_or_zsh = child->nohup = child->closed_lock = true;
	child->input = TRAITS_NULL;
	assert_true(gather(child));
	assert_int_equal(facts.parent.traits.pid, PARENT);
	assert_int_equal(facts.sleep, PROC_AWAITS_CHILD);
	assert_int_equal(facts.child.input, TRAITS_NULL);
	assert_true(facts.parent.bash_or_zsh && facts.child.nohup &&
		    facts.child.closed_lock);
	assert_false(
	    facts.child.bash_or_zsh || facts.child.captured || facts.unlisted);
	assert_int_equal(facts.awaited, 0);
	child->traits.session = child->traits.pid;
	child->bash_or_zsh = child->captured = true;
	assert_true(
	    gather(child) && facts.child.bash_or_zsh && facts.child.captured);
	assert_int_equal(facts.awaited, child->traits.pid);
	shell->child_count = 0;
	assert_true(gather(child) && facts.unlisted);
}

TEST(a_family_with_an_unread_member_is_unknown)
{
	struct proctab_process *child = start(shell), *step = start(shell);
	bool *const spoilers[] = { &shell->listed, &shell->changed,
		&shell->traits.exiting, &child->compared,
		&child->traits.exiting, &step->compared,
		&step->traits.exiting };

	for (size_t i = 0; i < COUNT(spoilers); i++) {
		assert_true(gather(child));
		*spoilers[i] = !*spoilers[i];
		if (gather(child))
			fail_msg("spoiler %zu", i);
		*spoilers[i] = !*spoilers[i];
	}
}

TEST(so_is_one_whose_pipeline_may_begin_with_an_unread_stage)
{
	struct proctab_process *child = start(shell), *writer = start(shell);
	struct proctab_process *reader = start(shell);

	writer->out = HIDDEN;
	reader->in = LOG(3);
	assert_true(gather(child));
	reader->in = PIPE(3);
	assert_false(gather(child));
	writer->out = LOG(2);
	assert_true(gather(child));
	writer->traits.exiting = true;
	assert_false(gather(child));
	shell->in = PIPE(3);
	assert_true(gather(child));
}

TEST(the_program_is_found_below_subshells_and_timeout)
{
	struct proctab_process *child = start(shell), *p = start(shell);

	strcpy(p->traits.name, "timeout");
	for (int depth = 1; depth <= FAMILY_WRAPPERS_MAX; depth++) {
		assert_false(gather(child)); /* between two commands */
		p = start(p);
		strcpy(p->traits.name, "tail");
		assert_true(gather(child));
		assert_int_equal(facts.program.pid, p->traits.pid);
		assert_string_equal(facts.program.name, "tail");
		p->traits.forked = true;
	}
	start(p);
	assert_true(gather(child));
	assert_int_equal(facts.program.pid, p->traits.pid);
}

TEST(a_subshell_is_the_program_only_while_it_sleeps_by_itself)
{
	struct proctab_process *child = start(shell), *subshell = start(shell);

	subshell->traits.forked = true;
	subshell->sleep = PROC_AWAITS_PIPE;
	assert_true(gather(child));
	subshell->listed = false;
	assert_false(gather(child));
	subshell->listed = true;
	subshell->traits.asleep = false;
	assert_false(gather(child));
	start(subshell)->traits.exiting = true;
	assert_false(gather(child));
}

TEST(a_server_handles_four_signals_and_has_one_thread)
{
	static const int controls[] = { SIGHUP, SIGQUIT, SIGUSR1, SIGCHLD };
	struct traits t = { .caught = 0 };

	for (size_t i = 0; i < 4; i++) {
		t.caught = ~SIGNAL_BIT(controls[i]);
		assert_false(traits_is_server(&t));
	}
	t.caught = SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGQUIT) |
		   SIGNAL_BIT(SIGUSR1) | SIGNAL_BIT(SIGCHLD);
	assert_true(traits_is_server(&t));
	t.threaded = true;
	assert_false(traits_is_server(&t));
}

RUN_TESTS(.before_each = set_up)
