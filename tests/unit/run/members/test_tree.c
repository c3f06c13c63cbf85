/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/members/tree.h"

#include <string.h>

#include "cmocka/test.h"

#define US	  100
#define INIT	  1

static struct tree tree;

/* What there is: a process that is not listed is gone. */
static struct {
	pid_t pid, parent;
	uint64_t started;
	enum tree_state state;
} table[8];
static size_t entries;
static pid_t dies; /* when its child has been looked at */

static struct tree_sight
look(pid_t pid)
{
	struct tree_sight sight = { .state = TREE_GONE };

	for (size_t i = 0; i < entries; i++)
		if (table[i].pid == pid && pid != dies) {
			sight.state = table[i].state;
			sight.parent = table[i].parent;
			sight.started = table[i].started;
		}
	return sight;
}

static void
lives(pid_t pid, pid_t parent, uint64_t started)
{
	table[entries].pid = pid;
	table[entries].parent = parent;
	table[entries].started = started;
	table[entries++].state = TREE_SEEN;
}

static void
know(pid_t pid, uint64_t started)
{
	const struct tree_process p = { .pid = pid, .started = started };

	tree_add(&tree, &p);
}

static int
begin(void **)
{
	memset(&tree, 0, sizeof(tree));
	entries = 0;
	dies = 0;
	lives(INIT, 0, 1);
	lives(US, INIT, 50);
	know(US, 50);
	return 0;
}

static enum tree_state
judge(pid_t pid)
{
	struct tree_process p = { .pid = pid };

	return tree_climb(&tree, &p, look);
}

TEST(children_of_children_are_ours)
{
	struct tree_process p = { .pid = 103 };

	lives(101, US, 60);
	lives(102, 101, 61);
	lives(103, 102, 61);
	assert_int_equal(tree_climb(&tree, &p, look), TREE_SEEN);
	assert_int_equal(p.started, 61);
}

TEST(children_of_others_are_not)
{
	lives(200, INIT, 40);
	lives(201, 200, 60);
	assert_int_equal(judge(200), TREE_GONE);
	assert_int_equal(judge(201), TREE_GONE);
	assert_int_equal(judge(999), TREE_GONE);
}

TEST(a_stranger_with_the_number_of_one_that_we_know_is_not_ours)
{
	know(101, 60);
	lives(101, INIT, 70);
	lives(102, 101, 71);
	assert_int_equal(judge(101), TREE_GONE);
	assert_int_equal(judge(102), TREE_GONE);
}

TEST(a_parent_that_began_after_its_child_is_a_stranger)
{
	lives(101, US, 70);
	lives(102, 101, 60);	/* its parent had that number before */
	assert_int_equal(judge(102), TREE_UNSURE);
}

TEST(who_loses_its_parent_meanwhile_is_looked_at_again)
{
	lives(101, US, 60);
	lives(102, 101, 61);
	dies = 101;
	assert_int_equal(judge(102), TREE_UNSURE);
}

TEST(an_orphan_that_we_know_stays_ours_and_so_do_its_children)
{
	know(102, 61);
	lives(102, INIT, 61);
	lives(103, 102, 90);
	assert_int_equal(judge(102), TREE_SEEN);
	assert_int_equal(judge(103), TREE_SEEN);
}

TEST(we_are_spared_though_we_fell_to_the_tree_and_so_are_our_children)
{
	lives(101, US, 60);
	lives(102, 101, 61);
	tree.spared[1] = 101;
	assert_int_equal(judge(101), TREE_GONE);
	assert_int_equal(judge(102), TREE_GONE);
	tree.spared[1] = 0;
	assert_int_equal(judge(102), TREE_SEEN);
}

TEST(of_whom_nothing_can_be_seen_nothing_is_claimed)
{
	lives(101, 0, 0);
	table[entries - 1].state = TREE_HIDDEN;
	lives(102, 101, 60);
	assert_int_equal(judge(101), TREE_HIDDEN);
	assert_int_equal(judge(102), TREE_GONE);
}

TEST(processes_whose_pids_share_a_slot_are_all_found)
{
	const pid_t slots = sizeof(tree.slots) / sizeof(*tree.slots);

	for (pid_t i = 1; i <= 3; i++)
		know(i * slots - 1, 60);
	for (pid_t i = 1; i <= 3; i++) {
		struct tree_process p = { .pid = i * slots - 1, .started = 60 };

		assert_ptr_equal(tree_find(&tree, &p), &tree.known[i]);
		p.started++;
		assert_null(tree_find(&tree, &p));
	}
}

TEST(a_full_tree_takes_no_more)
{
	const struct tree_process last = { .pid = US + TREE_MAX - 1 };
	const struct tree_process extra = { .pid = US + TREE_MAX };

	for (pid_t pid = US + 1; pid <= extra.pid; pid++)
		know(pid, 0);
	assert_int_equal(tree.count, TREE_MAX);
	assert_ptr_equal(tree_find(&tree, &last), &tree.known[TREE_MAX - 1]);
	assert_null(tree_find(&tree, &extra));
}

RUN_TESTS(.before_each = begin)
