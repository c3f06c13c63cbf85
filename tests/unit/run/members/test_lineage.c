/* SPDX-License-Identifier: MIT */
/* suite: tier=ci area=supervisor limit=60 */
/* Finding the real descendants and orphans of a process. */
#include "run/members/lineage.h"

#include <sched.h>
#include <sys/resource.h>

#include "base/os/signal_names.h"
#include "cmocka/subject.h"
#include "run/child.h"
#include "run/members/traits.h"

static struct tree tree;
static size_t reported;

static void
count(void *, const struct tree_process *p)
{
	assert_ptr_equal(tree_find(&tree, p), p);
	reported++;
}

static void
fork_a_daemon(void)
{
	subject_fork(child_lead_session);
}

static pid_t
child_of(pid_t parent)
{
	pid_t child = 0;

	assert_int_equal(proc_children(parent, parent, &child, 1), 1);
	return subject_settle(child);
}

static struct tree_process
identify(pid_t pid)
{
	struct tree_process p;

	assert_true(tree_identify(pid, &p));
	return p;
}

/*
 * Kill P, and return whether it runs before it has time to exit.  P must share
 * our CPU: on another one it can be caught between the kernel's clearing of the
 * pending signal and its setting of PF_SIGNALED, and then seems to run.
 */
static bool
runs_after_kill(const struct tree_process *p)
{
	cpu_set_t allowed;
	cpu_set_t current = {};

	CPU_SET((size_t)sched_getcpu(), &current);
	assert_int_equal(sched_getaffinity(0, sizeof(allowed), &allowed), 0);
	assert_int_equal(sched_setaffinity(0, sizeof(current), &current), 0);
	assert_int_equal(
	    sched_setaffinity(p->pid, sizeof(current), &current), 0);
	kill(p->pid, SIGKILL);

	bool runs = tree_runs(p);

	assert_int_equal(sched_setaffinity(0, sizeof(allowed), &allowed), 0);
	return runs;
}

TEST(a_process_lives_until_it_is_a_zombie_or_its_pid_is_reused)
{
	struct tree_process p = identify(subject_start(child_lead_session)),
			    earlier = p;

	assert_true(
	    p.parent == getpid() && p.session == p.pid && p.home == p.pid);
	assert_int_equal(p.started, proc_stat(p.pid, PROC_START_TICKS));
	assert_false(p.alone);
	assert_true(tree_lives(&p) && tree_runs(&p));
	earlier.started--;
	assert_false(tree_lives(&earlier) || tree_runs(&earlier));
	assert_false(tree_lives(&(struct tree_process){ .pid = 0 }));
	assert_false(runs_after_kill(&p));
	subject_kill(p.pid);
	assert_false(tree_lives(&p));
	subject_end(p.pid);
}

static void
set_up_signals(void)
{
	sigset_t blocked;

	setsid();
	(void)signal(SIGHUP, SIG_IGN);
	(void)signal(SIGUSR1, _exit);
	sigemptyset(&blocked);
	sigaddset(&blocked, SIGUSR2);
	pthread_sigmask(SIG_SETMASK, &blocked, NULL);
}

TEST(the_traits_of_a_process_are_read_until_it_is_a_zombie)
{
	const uint64_t three =
	    SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGUSR1) | SIGNAL_BIT(SIGUSR2);
	pid_t pid = subject_start(set_up_signals);
	struct traits t;

	assert_true(traits_read(pid, &t));
	assert_true(t.pid == pid && t.group == pid && !t.opaque);
	assert_int_equal(t.ignored & three, SIGNAL_BIT(SIGHUP));
	assert_int_equal(t.caught & three, SIGNAL_BIT(SIGUSR1));
	assert_int_equal(t.blocked & three, SIGNAL_BIT(SIGUSR2));
	subject_kill(pid);
	assert_false(traits_read(pid, &t));
	subject_end(pid);
}

TEST(a_walk_reports_each_descendant_once_and_forgets_the_dead)
{
	pid_t parent = subject_start(fork_a_daemon), child = child_of(parent);
	pid_t spared = subject_start(NULL);

	assert_true(tree_begin(&tree, getpid()));
	assert_int_equal(tree.leader, getpid());
	tree.known->home = 7;
	tree.known->outside = true;
	tree.spared[0] = spared;
	for (int walk = 0; walk < 2; walk++) {
		tree.incomplete = true;
		tree.judged = 1;
		reported = 0;
		assert_true(tree_walk(&tree, count, NULL));
		assert_true(reported == 2 && tree.count == 3);
		assert_true(tree.judged == 0 && !tree.incomplete);
	}
	assert_int_equal(tree.known[2].pid, child);
	assert_true(tree.known[2].home == 7 && tree.known[2].outside &&
		    tree.known[2].alone);
	assert_ptr_equal(tree_parent(&tree, &tree.known[2]), &tree.known[1]);
	kill(child, SIGKILL);
	while (tree_lives(&tree.known[2]))
		poll(NULL, 0, 1);
	assert_true(tree_walk(&tree, NULL, NULL) && tree.count == 2);
	subject_end(parent);
	subject_end(spared);
}

static rlim_t
tag_of(pid_t pid)
{
	struct rlimit limit;

	assert_int_equal(prlimit(pid, RLIMIT_LOCKS, NULL, &limit), 0);
	return limit.rlim_cur;
}

TEST(a_tag_names_its_root_and_replaces_another_only_on_demand)
{
	struct tree_process root = identify(subject_start(lineage_leave));
	struct lineage first, same, later;

	assert_true(lineage_can_tag());
	lineage_begin(&first, &root);
	lineage_begin(&same, &root);
	root.started++;
	lineage_begin(&later, &root);
	assert_true(first.tag == same.tag && first.tag != later.tag);
	lineage_tag(&(struct lineage){ .tag = 0 }, root.pid);
	lineage_tag_if_free(&first, root.pid);
	lineage_tag_if_free(&later, root.pid);
	assert_int_equal(tag_of(root.pid), first.tag);
	lineage_tag(&later, root.pid);
	assert_int_equal(tag_of(root.pid), later.tag);
	subject_end(root.pid);
}

/* Start a child with the tag of L, which this process does not have. */
static struct tree_process
start_orphan(const struct lineage *l, void (*body)(void))
{
	pid_t pid;

	lineage_tag(l, getpid());
	pid = subject_start(body);
	lineage_leave();
	return identify(pid);
}

TEST(an_orphan_has_the_tag_and_is_younger_than_the_lock)
{
	struct tree_process root = identify(subject_start(NULL)), orphan, child,
			    stranger;
	struct lineage l;

	lineage_begin(&l, &root);
	l.began = (struct moment){ 0, 0 };
	orphan = start_orphan(&l, fork_a_daemon);
	child = identify(child_of(orphan.pid));
	stranger = identify(subject_start(NULL));
	assert_true(lineage_is_orphan(&l, &orphan));
	assert_false(lineage_is_orphan(&l, &stranger));
	l.daemons = 0;
	assert_false(lineage_is_orphan(&l, &child));
	tree_begin(&tree, root.pid);
	reported = 0;
	assert_false(lineage_collect(&l, &tree, deadline_now(), count, NULL));
	assert_int_equal(reported, 0);
	lineage_collect(&l, &tree, DEADLINE_NEVER, count, NULL);
	lineage_collect(&l, &tree, DEADLINE_NEVER, count, NULL);
	assert_true(reported == 2 && tree_find(&tree, &child) != NULL);
	l.began.ticks = orphan.started + 1;
	assert_false(lineage_is_orphan(&l, &orphan));
	subject_end(stranger.pid);
	subject_end(orphan.pid);
	subject_end(root.pid);
}

/* The home that a search gives to DAEMON, or 0 if it is left out. */
static pid_t
home_of(struct lineage *l, const struct tree_process *daemon)
{
	tree_begin(&tree, l->root.pid);
	lineage_collect(l, &tree, DEADLINE_NEVER, NULL, NULL);
	return tree_find(&tree, daemon) != NULL ? tree_find(&tree, daemon)->home
						: 0;
}

TEST(a_new_orphan_is_found_whether_or_not_the_pids_have_wrapped)
{
	/* Each pid is relative to that of the orphan. */
	static const struct {
		const char *name;
		pid_t caller, last_at_lock;
	} rows[] = {
		{ .name = "no wrap", .caller = -2, .last_at_lock = -1 },
		{ .name = "during the wait",
		    .caller = 9000,
		    .last_at_lock = -1 },
		{ .name = "during the job",
		    .caller = 9000,
		    .last_at_lock = 9001 },
	};
	struct tree_process root = identify(subject_start(NULL)), orphan;
	struct lineage l;

	lineage_begin(&l, &root);
	orphan = start_orphan(&l, NULL);
	for (size_t i = 0; i < COUNT(rows); i++) {
		l.began =
		    (struct moment){ .newest = orphan.pid + rows[i].caller };
		l.pids = moment_at(
		    deadline_now(), orphan.pid + rows[i].last_at_lock);
		if (home_of(&l, &orphan) == 0)
			fail_msg("%s", rows[i].name);
	}
	subject_end(orphan.pid);
	subject_end(root.pid);
}

TEST(a_daemon_is_a_step_only_if_it_is_younger_than_a_complete_walk)
{
	struct tree_process root = identify(subject_start(NULL)), daemon;
	int64_t before = deadline_now();
	struct lineage l;

	root.session = 7;
	lineage_begin(&l, &root);
	l.began = (struct moment){ 0, 0 };
	daemon = start_orphan(&l, child_lead_session);
	assert_int_equal(home_of(&l, &daemon), 0);
	l.daemons = daemon.started;
	assert_int_equal(home_of(&l, &daemon), 7);
	while (moment_at(deadline_now(), 0).ticks <= daemon.started)
		poll(NULL, 0, 1);
	lineage_walked(&l, deadline_now(), false);
	assert_int_equal(home_of(&l, &daemon), daemon.pid);
	/* It has started while this walk was preempted. */
	lineage_walked(&l, before, true);
	assert_int_equal(home_of(&l, &daemon), daemon.pid);
	lineage_walked(&l, deadline_now(), true);
	assert_int_equal(home_of(&l, &daemon), 0);
	subject_end(daemon.pid);
	subject_end(root.pid);
}

TEST(an_orphan_has_left_if_no_signal_came_between_it_and_the_next_walk)
{
	/* In ticks.  Walks are at 100 and 200, and the last one at 300. */
	static const struct {
		const char *name;
		uint64_t signals[2]; /* noticed before the 2nd and the 3rd */
		uint64_t started;
		bool left;
	} rows[] = {
		{ .name = "undisturbed", .started = 299, .left = true },
		{ .name = "since the last walk", .started = 300 },
		{ .name = "before the walk before a signal",
		    .signals = { 150 },
		    .started = 99,
		    .left = true },
		{ .name = "with that walk",
		    .signals = { 150 },
		    .started = 100 },
		{ .name = "with the signal",
		    .signals = { 150 },
		    .started = 150 },
		{ .name = "after a signal that is noticed twice",
		    .signals = { 150, 150 },
		    .started = 151,
		    .left = true },
		{ .name = "a signal with a walk",
		    .signals = { 100 },
		    .started = 100 },
		{ .name = "before the first of two",
		    .signals = { 150, 250 },
		    .started = 120 },
		{ .name = "before the second",
		    .signals = { 150, 250 },
		    .started = 220 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		const struct tree_process p = { .started = rows[i].started };
		struct lineage l = { .daemons = 100 };

		for (size_t walk = 0; walk < 2; walk++) {
			lineage_interrupted(&l,
			    (struct moment){ .ticks = rows[i].signals[walk] });
			l.daemons += 100;
		}
		if (lineage_was_orphan(&l, &p) != rows[i].left)
			fail_msg("%s", rows[i].name);
	}
}

TEST(the_group_of_the_root_counts_except_for_its_pipeline)
{
	struct tree_process root = identify(subject_start(child_lead_group));
	struct tree_process member = identify(subject_start(NULL));
	struct lineage l;

	lineage_begin(&l, &root);
	l.began = (struct moment){ 0, 0 };
	assert_int_equal(setpgid(member.pid, root.pid), 0);
	assert_false(lineage_is_orphan(&l, &member));
	l.root.parent = 0;
	assert_true(lineage_is_orphan(&l, &member));
	l.root.started--; /* its pid has been reused */
	assert_false(lineage_is_orphan(&l, &member));
	subject_end(member.pid);
	subject_end(root.pid);
}

RUN_TESTS()
