/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor */
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/os/descriptors.h"

enum outcome { REPLACED, NOT_PREPARED, LEFT_FREE, LEFT_OPEN };

/* In a child, whose standard streams all become the pipe WRITER. */
static enum outcome
replace_streams(int writer, rlim_t limit)
{
	struct stat st;

	for (int fd = 0; fd < 3; fd++)
		if (dup2(writer, fd) == -1)
			return NOT_PREPARED;
	if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){ limit, limit }) == -1)
		return NOT_PREPARED;
	descriptors_null(3);
	for (int fd = 0; fd < 3; fd++) {
		if (fstat(fd, &st) == -1)
			return LEFT_FREE;
		if (S_ISFIFO(st.st_mode))
			return LEFT_OPEN;
	}
	return REPLACED;
}

static void
assert_replaced(rlim_t limit)
{
	int ends[2], wstatus;
	pid_t child;

	assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
	child = fork();
	if (child == 0)
		_exit((int)replace_streams(ends[1], limit));
	close(ends[0]);
	close(ends[1]);
	assert_int_equal(waitpid(child, &wstatus, 0), child);
	assert_true(WIFEXITED(wstatus));
	assert_int_equal(WEXITSTATUS(wstatus), REPLACED);
}

TEST(the_streams_are_closed_and_their_numbers_stay_in_use)
{
	assert_replaced(64);
}

TEST(so_it_is_if_dev_null_cannot_be_opened)
{
	assert_replaced(3);
}

RUN_TESTS()
