/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
/* Which real processes the front kills, or waits for, without a walk. */
#include "run/workload/published.h"

#include <poll.h>
#include <sys/prctl.h>

#include "cmocka/needs.h"
#include "run/child.h"
#include "run/workload/command.h"
#include "run/workload/script.h"
#include "run/workload/workload.h"

#define FAMILY_MAX 16

/* A process.  The first of a family is the front. */
struct member {
	const char *name;
	const char *parent; /* NULL: the test */
	enum { UNLISTED, KNOWN, LIKELY, STALE } entry;
	enum membership membership;
	bool outside, waiter;
	bool dies;
};

static struct {
	const struct member *members;
	size_t count;
	_Atomic pid_t *pids; /* shared */
	int life[2];	     /* a pipe: at its end, the members exit */
	struct tree known, likely;
	struct workload work;
} t;

static bool
is_child(const struct member *m, const char *parent)
{
	return m->parent == NULL || parent == NULL
		   ? m->parent == parent
		   : strcmp(m->parent, parent) == 0;
}

static void
publish(const struct member *m, pid_t pid)
{
	struct tree *tree = m->entry == LIKELY ? &t.likely : &t.known;

	if (m->waiter)
		t.work.waiter.pid = pid;
	if (m->entry == UNLISTED)
		return;
	/* While its directory is open, a process keeps its inode. */
	proc_open(PROC_PATH("%d", pid));
	tree_add(tree, &(struct tree_process){ .pid = pid,
			   .membership = m->membership,
			   .outside = m->outside });
	if (m->entry == STALE)
		tree->known[tree->count - 1].inode = proc_inode(getpid());
}

[[noreturn]] static void
be_front(void)
{
	for (size_t i = 0; i < t.count; i++) {
		while (t.pids[i] == 0)
			poll(NULL, 0, 1);
		publish(&t.members[i], t.pids[i]);
	}
	published_kill(&t.work);
	_exit(0);
}

/* Fork the family.  Only the test returns. */
static void
fork_members(void)
{
	const struct member *self = NULL;
	char byte;

	for (size_t i = 0; i < t.count; i++) {
		if (!is_child(&t.members[i], self != NULL ? self->name : NULL))
			continue;
		if (fork() != 0)
			continue;
		self = &t.members[i];
		prctl(PR_SET_CHILD_SUBREAPER, i == 0);
	}
	close(t.life[self != NULL ? 1 : 0]);
	if (self == NULL)
		return;
	t.pids[self - t.members] = getpid();
	if (self == t.members)
		be_front();
	_exit((int)read(t.life[0], &byte, 1));
}

/* Parents must come before their children. */
static void
check_kill(const struct workload_kind *kind, const struct member *members,
    size_t count)
{
	int wstatus[FAMILY_MAX];

	memset(&t, 0, sizeof(t));
	t.members = members;
	t.count = count;
	t.pids = task_share(FAMILY_MAX * sizeof(*t.pids));
	t.work = (struct workload){
		.kind = kind, .known = &t.known, .likely = &t.likely
	};
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	assert_int_equal(pipe(t.life), 0);
	fork_members();
	while (t.pids[0] == 0)
		poll(NULL, 0, 1);
	child_await(t.pids[0], WEXITED | WSTOPPED);
	close(t.life[1]);
	for (size_t i = 0; i < count; i++) {
		wstatus[i] = -1;
		waitpid(t.pids[i], &wstatus[i], WUNTRACED);
		if (WIFSTOPPED(wstatus[i]))
			child_end(t.pids[i]);
	}
	for (size_t i = 0; i < count; i++)
		CHECK(
		    members[i].name, wstatus[i], members[i].dies ? SIGKILL : 0);
}

TEST(a_background_job_dies_without_its_daemons)
{
	static const struct member members[] = {
		{ .name = "front", .entry = KNOWN },
		{ .name = "script", .entry = KNOWN, .dies = true },
		{ .name = "new step", .parent = "script", .dies = true },
		{ .name = "its child", .parent = "new step", .dies = true },
		{ .name = "detached step",
		    .parent = "script",
		    .entry = KNOWN,
		    .membership = MEMBERSHIP_DETACHED,
		    .dies = true },
		{ .name = "dismissed",
		    .parent = "script",
		    .entry = KNOWN,
		    .membership = MEMBERSHIP_DISMISSED },
		{ .name = "dismissed by a holder",
		    .parent = "script",
		    .entry = LIKELY,
		    .membership = MEMBERSHIP_DISMISSED },
		{ .name = "flock", .parent = "script", .waiter = true },
		{ .name = "holder", .entry = LIKELY, .dies = true },
		{ .name = "daemon", .entry = KNOWN, .outside = true },
		{ .name = "its worker", .parent = "daemon" },
		{ .name = "reused pid", .entry = STALE },
		{ .name = "stranger's child", .parent = "reused pid" },
	};

	NEEDS_KERNEL(proc_lists_children(), "lists of children");
	check_kill(&script_kind, members, COUNT(members));
}

TEST(a_command_dies_with_its_daemons)
{
	static const struct member members[] = {
		{ .name = "front", .entry = KNOWN },
		{ .name = "command",
		    .parent = "front",
		    .entry = KNOWN,
		    .dies = true },
		{ .name = "new step", .parent = "command", .dies = true },
		{ .name = "new orphan", .parent = "front", .dies = true },
		{ .name = "its child", .parent = "new orphan", .dies = true },
		{ .name = "daemon",
		    .entry = KNOWN,
		    .outside = true,
		    .dies = true },
		{ .name = "reused pid", .entry = STALE },
	};

	NEEDS_KERNEL(proc_lists_children(), "lists of children");
	check_kill(&command_kind, members, COUNT(members));
}

/* The main process has ended, and one other process is left. */
struct rest {
	const char *name;
	struct tree_process entry; /* pid 0: it is unlisted */
	struct published_scope scope;
	bool command, tagged, own_session, stale, zombie, sentry;
	bool empty;
};

#define LISTED(...) .entry = { .pid = 1, __VA_ARGS__ }
#define LEFT(...) LISTED(.membership = MEMBERSHIP_LEFT, __VA_ARGS__)

static const struct rest rests[] = {
	{ .name = "a command's new process", .command = true },
	{ .name = "a zombie", .command = true, .zombie = true, .empty = true },
	{ .name = "the sentry",
	    .command = true,
	    .sentry = true,
	    .empty = true },
	{ .name = "a detached step",
	    .command = true,
	    LISTED(.membership = MEMBERSHIP_DETACHED),
	    .scope.ending = ENDING_INTERRUPTED },
	{ .name = "a daemon",
	    .command = true,
	    LEFT(.outside = true),
	    .scope.ending = ENDING_INTERRUPTED,
	    .empty = true },
	{ .name = "a daemon under --wait-all",
	    .command = true,
	    LEFT(.outside = true) },
	{ .name = "a daemon's reused pid",
	    .command = true,
	    LEFT(.outside = true),
	    .scope.ending = ENDING_INTERRUPTED,
	    .stale = true },
	{ .name = "a stranger", .empty = true },
	{ .name = "a script's step", LISTED(.judged = true) },
	{ .name = "its new step", .tagged = true },
	{ .name = "its daemon", LEFT(.outside = true), .empty = true },
	{ .name = "its forgotten daemon",
	    .tagged = true,
	    .own_session = true,
	    .empty = true },
	{ .name = "that may have the descriptor",
	    .tagged = true,
	    .own_session = true,
	    .scope.open = true },
	{ .name = "a daemon that had the descriptor",
	    LEFT(.has_lock = true),
	    .scope = { .ending = ENDING_INTERRUPTED, .open = true } },
	{ .name = "and has closed it",
	    LEFT(.has_lock = true),
	    .scope.ending = ENDING_INTERRUPTED,
	    .empty = true },
};

static bool
is_empty(const struct rest *row, pid_t pid)
{
	struct tree_process root = { .pid = NOBODY,
		.started = (uint64_t)getpid(),
		.session = getsid(0) };
	struct tree_process entry = row->entry;
	struct published_scope scope = row->scope;
	bool empty = false;

	memset(&t, 0, sizeof(t));
	t.work.kind = row->command ? &command_kind : &script_kind;
	t.work.known = &t.known;
	lineage_begin(&t.work.lineage, &root);
	if (row->tagged)
		lineage_tag(&t.work.lineage, pid);
	entry.pid = pid;
	if (row->entry.pid != 0)
		tree_add(&t.known, &entry);
	t.known.known[0].inode += row->stale;
	scope.sentry = row->sentry ? pid : 0;
	for (int i = 0; i < 20 && !empty; i++) /* a search can be cut short */
		empty = published_is_empty(&t.work, scope);
	return empty;
}

static void
check_rest(const struct rest *r)
{
	pid_t pid = child_start(r->own_session ? child_lead_session : NULL);
	int directory = proc_open(PROC_PATH("%d", pid));

	if (r->zombie && kill(pid, SIGKILL) == 0)
		child_await(pid, WEXITED);
	CHECK(r->name, is_empty(r, pid),
	    r->empty && (!r->zombie || observer_has_pidfds()));
	child_end(pid);
	close(directory);
}

TEST(which_process_keeps_the_lock_of_a_job_that_has_ended)
{
	NEEDS_KERNEL(proc_lists_children(), "lists of children");
	for (const struct rest *r = rests; r < rests + COUNT(rests); r++)
		if (!r->tagged)
			check_rest(r);
	CHECK("no child at all", is_empty(&rests[0], NOBODY), true);
}

TEST(which_tagged_process_keeps_that_lock)
{
	NEEDS_KERNEL(lineage_can_tag(), "a writable RLIMIT_LOCKS");
	for (const struct rest *r = rests; r < rests + COUNT(rests); r++)
		if (r->tagged)
			check_rest(r);
}

TEST(an_entry_is_unchanged_only_while_its_process_has_the_pid)
{
	static struct tree tree;
	pid_t pid = child_start(NULL);
	int directory = proc_open(PROC_PATH("%d", pid));
	struct tree_process *p = tree.known;

	assert_true(tree_begin(&tree, pid));
	assert_true(tree_is_unchanged(p));
	child_end(pid);
	close(directory);
	assert_false(tree_is_unchanged(p));
	p->inode = 0; /* it was gone when it was added */
	assert_false(tree_is_unchanged(p));
}

RUN_TESTS()
