/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
/* How one survey turns a snapshot into notes.  test_verdict.c has whole jobs.
 */
#include "run/members/verdict.h"

#include <signal.h>
#include <string.h>

#include "support/test.h"

#include "base/time/deadline.h"
#include "run/members/interrupt.h"

#define SECOND (1000 * DEADLINE_MS)
#define NOW (100 * SECOND)
#define KEEPER 99
#define MAIN 100
#define SESSION 50
#define OUTPUT ((struct proctab_stream){ PROCTAB_PIPE, 1 })
#define TERM SIGNAL_BIT(SIGTERM)

struct process {
	struct tree_process *node;
	struct triage_process *notes;
	struct proctab_process *facts;
};

static struct job_notes job;
static struct tree tree;
static struct proctab snapshot;
static struct process shell; /* the main process */

/* Add a sleeping process that is a second old.  An orphan has no PARENT. */
static struct process
start(const struct process *parent)
{
	pid_t pid = MAIN + (pid_t)snapshot.count;
	struct proctab_process *facts = &snapshot.processes[snapshot.count++];
	struct tree_process *node = &tree.known[tree.count];

	tree_add(
	    &tree, &(struct tree_process){ .pid = pid,
		       .parent = parent != NULL ? parent->node->pid : KEEPER,
		       .session = SESSION,
		       .home = SESSION,
		       .started = moment_at(NOW - SECOND, 0).ticks });
	*facts = (struct proctab_process){ .traits = { .pid = pid,
					       .session = SESSION,
					       .group = SESSION,
					       .stack = pid,
					       .asleep = true },
		.out = OUTPUT,
		.sleep = PROC_AWAITS_CHILD,
		.examined = true,
		.compared = true,
		.listed = true };
	if (parent != NULL) {
		pid_t *children = parent->facts->children;

		memmove(children + 1, children,
		    parent->facts->child_count++ * sizeof(pid_t));
		children[0] = pid;
	}
	return (struct process){ node, &node->notes, facts };
}

static struct process
in_session(struct process p, pid_t session)
{
	p.node->session = p.facts->traits.session = session;
	return p;
}

static struct process
start_detached(const struct process *parent)
{
	struct process p = start(parent);

	return in_session(p, p.node->pid);
}

static int
set_up(void **state)
{
	(void)state;
	memset(&tree, 0, sizeof(tree));
	tree_add(&tree, &(struct tree_process){ .pid = KEEPER });
	job = (struct job_notes){ .job = { .running = true, .wstatus = -1 },
		.keeper = KEEPER };
	snapshot.job = (struct proctab_job){ .now = NOW,
		.main = MAIN,
		.session = SESSION,
		.group = SESSION,
		.state = TREE_SEEN,
		.wstatus = -1 };
	snapshot.count = 0;
	shell = start(NULL);
	return 0;
}

static void
survey(void)
{
	snapshot.first = 1;
	snapshot.end = tree.count;
	job_notes_begin(&job, &snapshot);
	verdict_judge(&job, &tree, &snapshot);
}

static enum verdict_need
need(struct process p)
{
	return verdict_needs(&job, &tree, p.node);
}

TEST(only_what_can_change_a_verdict_is_read)
{
	struct process step = start(&shell), daemon = start_detached(NULL);
	struct process worker = start(&daemon);

	assert_int_equal(need(step), VERDICT_FAMILY);
	assert_int_equal(need(daemon), VERDICT_PROCESS);
	survey();
	assert_int_equal(need(step), VERDICT_PROCESS);
	assert_int_equal(need(worker), VERDICT_NOTHING);
	assert_false(worker.notes->seen || job.lacks_stack);
	job.locked = moment_at(NOW, 0);
	assert_int_equal(need(step), VERDICT_NOTHING);
	step.node->has_lock = true;
	assert_int_equal(need(step), VERDICT_PROCESS);
}

TEST(in_a_large_job_only_new_sessions_are_read)
{
	survey();
	tree.count = 511;
	assert_int_equal(need(start(NULL)), VERDICT_PROCESS);
	assert_int_equal(need(start(NULL)), VERDICT_NOTHING);
	assert_int_equal(need(start_detached(NULL)), VERDICT_PROCESS);
}

TEST(an_orphan_inherits_the_verdict_on_its_session_leader)
{
	struct process daemon = start_detached(NULL);
	struct process member = in_session(start(NULL), daemon.node->pid);

	survey();
	assert_int_equal(member.notes->ancestor, TRIAGE_DAEMON);
	assert_int_equal(daemon.notes->ancestor, TRIAGE_WORK);
	snapshot.job.session = daemon.node->pid;
	daemon.facts->nohup = true;
	survey();
	assert_true(tree_is_spared(daemon.node));
	assert_int_equal(member.notes->ancestor, TRIAGE_WORK);
}

TEST(only_a_loss_reaches_the_step_of_a_daemon_that_is_a_holder)
{
	struct process holder = start_detached(NULL),
		       step = start_detached(&holder);
	struct process helper = in_session(start(&holder), holder.node->pid);

	holder.node->home = holder.node->pid;
	survey();
	assert_int_equal(step.notes->ancestor, TRIAGE_DAEMON);
	job.job.descriptor = true;
	survey();
	assert_int_equal(step.notes->ancestor, TRIAGE_WORK);
	assert_int_equal(helper.notes->ancestor, TRIAGE_DAEMON);
	snapshot.job.phase.sparing = true;
	survey();
	assert_int_equal(step.notes->ancestor, TRIAGE_DAEMON);
}

TEST(a_nested_keeper_is_work_and_has_started_only_its_command)
{
	struct process keeper = start_detached(NULL), command = start(&keeper);
	struct process adopted = start(&keeper);

	keeper.facts->keeper = true;
	keeper.facts->command = command.node->pid;
	survey();
	assert_int_equal(keeper.notes->verdict, TRIAGE_WORK);
	assert_false(command.notes->orphan);
	assert_true(adopted.notes->orphan);
	keeper.facts->command = keeper.node->pid; /* its call has returned */
	survey();
	assert_int_equal(keeper.notes->verdict, TRIAGE_DOUBTFUL);
}

TEST(the_leader_and_a_signalled_process_are_work_even_if_detached)
{
	struct process leader = start_detached(NULL),
		       stopped = start_detached(NULL);

	tree.leader = leader.node->pid;
	stopped.node->signalled = true;
	survey();
	assert_int_equal(leader.notes->verdict, TRIAGE_WORK);
	assert_int_equal(stopped.notes->verdict, TRIAGE_WORK);
}

TEST(traps_are_remembered_within_the_group_of_the_job)
{
	struct process step = start(&shell), cleanup = start(&step);

	survey();
	assert_false(job.has_traps || job.step_traps || job.job.step_traps);
	step.facts->traits.caught = TERM;
	survey();
	assert_true(job.has_traps && job.step_traps && job.job.step_traps);
	assert_false(job.cleaning);
	step.facts->traits.caught = 0;
	snapshot.job.to_group = TERM;
	start(NULL);
	survey();
	assert_int_equal(cleanup.notes->parent_traps, TERM);
	assert_true(job.cleaning && job.job.step_traps);
	step.facts->traits.group++;
	survey();
	assert_int_equal(cleanup.notes->parent_traps, 0);
	assert_true(job.has_traps);
}

TEST(the_handlers_of_a_daemon_or_of_an_orphan_are_no_traps_of_a_step)
{
	start_detached(NULL).facts->traits.caught = TERM;
	survey();
	assert_false(job.has_traps);
	start(NULL).facts->traits.caught = TERM;
	survey();
	assert_true(job.has_traps);
	assert_false(job.step_traps);
}

TEST(nohup_counts_unless_it_is_inherited)
{
	struct process step = start(&shell), child = start(&step);

	step.facts->nohup = child.facts->nohup = true;
	survey();
	assert_true(step.notes->nohup);
	assert_false(child.notes->nohup);
	shell.facts->nohup = true;
	survey();
	assert_false(step.notes->nohup);
}

TEST(a_timeout_is_noted_for_its_descendants)
{
	struct process timeout = start(&shell), script = start(&timeout);
	struct process service = start(&script), step = start(&script);

	script.facts->traits.caught = SIGNAL_BIT(SIGCHLD);
	survey();
	assert_false(job.has_timeout);
	strcpy(timeout.facts->traits.name, "timeout");
	script.notes->tie = step.notes->tie = TRIAGE_NEW;
	start(NULL);
	survey();
	survey();
	assert_true(job.has_timeout);
	assert_false(timeout.notes->under_timeout);
	assert_true(script.notes->timed_step && step.notes->timed_step);
	assert_true(service.notes->under_timeout);
	assert_false(service.notes->timed_step);
	strcpy(shell.facts->traits.name, "timeout");
	survey();
	assert_true(timeout.notes->under_timeout);
}

TEST(a_new_group_without_a_leader_is_a_trace_of_timeout)
{
	struct process seen = start(NULL), cut_off, led, plain;

	seen.facts->leaderless = true;
	seen.facts->traits.group = 7;
	survey();
	cut_off = start(NULL);
	led = start(NULL);
	plain = start(NULL);
	cut_off.facts->leaderless = plain.facts->leaderless = true;
	cut_off.facts->traits.group = led.facts->traits.group = 7;
	snapshot.job.state = TREE_GONE;
	snapshot.job.wstatus = 124 << 8;
	snapshot.job.phase.ended_normally = true;
	survey();
	assert_true(cut_off.notes->under_timeout && cut_off.notes->timed_step);
	assert_false(seen.notes->under_timeout || led.notes->under_timeout);
	assert_false(plain.notes->under_timeout || plain.notes->timed_step);
}

TEST(a_worker_is_a_fork_of_a_step_or_writes_to_its_pipe)
{
	struct process step = start(&shell), worker = start_detached(&step);
	struct process task = in_session(start(NULL), 7);
	struct process daemon = start_detached(NULL), plain = start(NULL);

	task.facts->out.id = daemon.facts->out.id = plain.facts->out.id = 2;
	survey();
	assert_true(task.notes->worker);
	assert_false(
	    task.notes->task || worker.notes->worker || job.has_workers);
	assert_false(daemon.notes->worker || plain.notes->worker);
	worker.facts->traits.forked = true;
	worker.facts->traits.stack = step.facts->traits.stack;
	survey();
	assert_true(
	    worker.notes->worker && task.notes->task && job.has_workers);
	assert_false(worker.notes->task);
	task.facts->out = OUTPUT;
	survey();
	assert_false(task.notes->worker);
	task.facts->out = (struct proctab_stream){ PROCTAB_FILE, 2 };
	survey();
	assert_false(task.notes->worker);
}

TEST(any_forked_orphan_may_be_the_worker_of_an_unread_step)
{
	struct process step = start(&shell), orphan = start_detached(NULL);
	struct process child = start(&shell);

	orphan.facts->traits.forked = child.facts->traits.forked = true;
	survey();
	assert_false(orphan.notes->worker || job.lacks_stack);
	step.facts->examined = false;
	survey();
	assert_true(orphan.notes->worker && job.lacks_stack);
	assert_false(child.notes->worker);
	step.node->started = moment_at(NOW - INTERRUPT_DETACH_TIME, 0).ticks;
	survey();
	assert_true(step.notes->young);
	assert_false(job.lacks_stack);
	step.node->started = 0; /* hidepid */
	survey();
	assert_true(step.notes->seen);
	assert_false(step.notes->young);
}

TEST(an_orphan_is_missed_if_it_is_older_than_a_complete_survey)
{
	struct process old = start(NULL), recent = start(NULL);

	job.complete = NOW - SECOND / 2;
	recent.node->started = moment_at(job.complete, 0).ticks;
	survey();
	assert_true(old.notes->missed);
	assert_false(recent.notes->missed);
	survey();
	assert_false(old.notes->missed);
}

TEST(a_family_stays_unread_until_a_survey_sees_it)
{
	struct process child = start(&shell);

	shell.facts->changed = true;
	survey();
	assert_true(child.notes->unread);
	shell.facts->changed = false;
	shell.facts->sleep = PROC_AWAITS_OTHER;
	survey();
	assert_false(child.notes->unread);
	shell.facts->changed = true;
	survey();
	assert_false(child.notes->unread);
}

TEST(a_child_shares_the_output_once_it_can_have_opened_a_log)
{
	struct process child = start(&shell), orphan = start(NULL);

	shell.facts->sleep = PROC_AWAITS_OTHER;
	child.facts->traits.asleep = false;
	survey();
	assert_true(child.notes->shares_output && orphan.notes->shares_output);
	child.facts->traits.forked = true;
	orphan.facts->out.id++;
	survey();
	assert_false(child.notes->shares_output);
	assert_true(orphan.notes->shares_output);
}

TEST(outside_is_a_spared_process_in_another_session)
{
	struct process daemon = start_detached(NULL),
		       step = start_detached(&shell);
	struct process terminal = start_detached(&daemon);

	terminal.node->terminal = true;
	assert_false(verdict_is_outside(&tree, step.node));
	survey();
	assert_true(daemon.node->outside && terminal.node->outside);
	assert_false(step.node->outside || shell.node->outside);
	assert_true(verdict_is_outside(&tree, start_detached(&daemon).node));
	assert_true(verdict_is_outside(
	    &tree, &(struct tree_process){ .home = SESSION, .session = 7 }));
	shell.node->home = -1;
	assert_true(verdict_is_outside(&tree, shell.node));
	daemon.node->home = daemon.node->session;
	assert_false(verdict_is_outside(&tree, daemon.node));
}

TEST(only_daemons_that_are_orphans_are_forgotten)
{
	struct process daemon = start_detached(NULL),
		       service = start_detached(&shell);
	struct process child = start(&daemon), orphan = start(NULL);
	struct tree_process kept[] = { *service.node, *orphan.node };

	daemon.node->parent = orphan.node->parent = 1;
	daemon.node->outside = service.node->outside = child.node->outside =
	    true;
	tree_forget_daemons(&tree);
	assert_int_equal(tree.count, 4);
	assert_ptr_equal(tree_find(&tree, &kept[0]), &tree.known[2]);
	assert_ptr_equal(tree_find(&tree, &kept[1]), &tree.known[3]);
}

TEST(the_notes_have_the_signs_of_a_daemon)
{
	struct process plain = start_detached(NULL), member = start(NULL);
	struct process server = start_detached(NULL);
	struct process hidden = start_detached(NULL);

	server.facts->traits.caught = SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGQUIT) |
				      SIGNAL_BIT(SIGUSR1) | SIGNAL_BIT(SIGCHLD);
	server.facts->traits.forked = true;
	server.facts->job_input = TRAITS_NULL;
	hidden.facts->traits.opaque = true;
	member.facts->traits.ignored = SIGNAL_BIT(SIGQUIT);
	survey();
	assert_false(plain.notes->server || plain.notes->forked ||
		     plain.notes->opaque || plain.notes->ignores_quit);
	assert_true(server.notes->server && server.notes->forked);
	assert_int_equal(server.notes->input, TRAITS_NULL);
	assert_true(hidden.notes->opaque);
	assert_true(member.notes->forked && member.notes->ignores_quit);
	assert_true(shell.notes->essential);
	assert_false(plain.notes->essential);
}

TEST(without_a_known_group_every_trap_counts)
{
	struct process step = start(&shell);

	snapshot.job.group = 0;
	step.facts->traits.caught = TERM;
	survey();
	assert_int_equal(step.notes->traps, TERM);
}

TEST(the_session_of_a_step_is_remembered_but_not_that_of_a_daemon)
{
	struct process daemon = start_detached(NULL);

	survey();
	assert_false(job_notes_ring_has(&job.sessions, daemon.node->pid));
	tree.leader = start_detached(&shell).node->pid;
	survey();
	assert_true(job_notes_ring_has(&job.sessions, tree.leader));
}

RUN_TESTS(.before_each = set_up)
