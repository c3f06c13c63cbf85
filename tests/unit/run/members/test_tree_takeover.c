/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
/* A tree in shared memory outlives the keeper that was walking it. */
#include "run/members/tree.h"

#include <sys/time.h>

#include "run/child.h"

#define ROUNDS 1000

/* A signal from another process would mostly arrive in a system call. */
static void
walk_until_killed(struct tree *t, suseconds_t us)
{
	const struct itimerval alarm = { .it_value.tv_usec = us };
	pid_t walker = fork();

	assert_int_not_equal(walker, -1);
	if (walker == 0) {
		setitimer(ITIMER_REAL, &alarm, NULL);
		for (;;)
			tree_walk(t, NULL, NULL);
	}
	waitpid(walker, NULL, 0);
}

TEST(a_known_process_stays_known_whenever_the_walker_dies)
{
	struct tree *t = task_share(sizeof(*t));
	struct tree_process known;

	assert_true(tree_identify(child_start(NULL), &known));
	t->count = 1; /* it has no root, so no walk finds the child again */
	tree_add(t, &known);
	for (int round = 0; round < ROUNDS; round++) {
		walk_until_killed(t, 1 + round % 300);
		assert_true(tree_walk(t, NULL, NULL));
		assert_ptr_equal(tree_find(t, &known), &t->known[1]);
	}
	child_end(known.pid);
}

RUN_TESTS()
