/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
#include "crontab/jobs/process_limit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/os/proc.h"

#define V1 "/sys/fs/cgroup/pids"
#define V2 "/sys/fs/cgroup"

/* One group has 90 tasks, and a limit of 100. */
static struct host {
	const char *groups, *limited;
	rlim_t limit_in_fork;
	int forks;
} host;

/* These two take the place of the kernel. */
ssize_t
proc_read(const char *path, char *dst, size_t size)
{
	size_t len = strlen(host.limited);
	const char *file =
	    strncmp(path, host.limited, len) == 0 ? path + len : "";
	const char *text = strstr(path, "pids.max") != NULL ? "max\n" : "";

	if (strcmp(path, "/proc/self/cgroup") == 0)
		text = host.groups;
	else if (strcmp(file, "/pids.max") == 0)
		text = "100\n";
	else if (strcmp(file, "/pids.current") == 0)
		text = "90\n";
	return snprintf(dst, size, "%s", text);
}

pid_t
fork(void)
{
	struct rlimit limit;

	getrlimit(RLIMIT_NPROC, &limit);
	host.limit_in_fork = limit.rlim_cur;
	return ++host.forks;
}

TEST(room_is_kept_for_the_new_job_and_those_that_grow)
{
	static const struct {
		size_t jobs, growing, reserve;
	} rows[] = {
		{ .jobs = 0, .growing = 0, .reserve = 4 },
		{ .jobs = 1, .growing = 0, .reserve = 10 },
		{ .jobs = 50, .growing = 0, .reserve = 10 },
		{ .jobs = 50, .growing = 3, .reserve = 40 },
	};

	for (size_t i = 0; i < COUNT(rows); i++)
		assert_int_equal(
		    process_limit_reserve(rows[i].jobs, rows[i].growing),
		    rows[i].reserve);
}

TEST(a_pass_gives_up_before_the_next_one)
{
	assert_int_equal(process_limit_patience_ms(-2000), 42000);
	assert_int_equal(process_limit_patience_ms(38000), 2000);
	assert_int_equal(process_limit_patience_ms(55000), 1000);
}

TEST(the_limit_of_each_ancestor_of_the_cgroup_counts)
{
	static const struct {
		const char *groups, *limited;
		bool applies;
	} rows[] = {
		{ .groups = "0::/a/b\n",
		    .limited = V2 "/a/b",
		    .applies = true },
		{ .groups = "0::/a/b\n", .limited = V2 "/a", .applies = true },
		{ .groups = "1:cpu:/c\n0::/a/b\n",
		    .limited = V2,
		    .applies = true },
		{ .groups = "0::/a/b\n", .limited = V2 "/c" },
		{ .groups = "2:pids:/a\n1:cpu:/c\n0::/b\n",
		    .limited = V1 "/a",
		    .applies = true },
		{ .groups = "2:pids:/a\n0::/b\n", .limited = V2 "/b" },
		{ .groups = "", .limited = V2 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		host = (struct host){ .groups = rows[i].groups,
			.limited = rows[i].limited };
		assert_int_equal(process_limit_fork(9), 1);
		errno = 0;
		assert_int_equal(
		    process_limit_fork(10), rows[i].applies ? -1 : 2);
		if (rows[i].applies)
			assert_int_equal(errno, EAGAIN);
	}
}

TEST(the_reserve_is_taken_off_the_limit_only_during_the_fork)
{
	struct rlimit usual, limit;

	host = (struct host){ .groups = "", .limited = V2 };
	getrlimit(RLIMIT_NPROC, &usual);
	limit = (struct rlimit){ .rlim_cur = 30, .rlim_max = usual.rlim_max };
	assert_int_equal(setrlimit(RLIMIT_NPROC, &limit), 0);
	assert_int_equal(process_limit_fork(10), 1);
	assert_int_equal(host.limit_in_fork, 20);
	assert_int_equal(process_limit_fork(31), 2);
	assert_int_equal(host.limit_in_fork, 0);
	getrlimit(RLIMIT_NPROC, &limit);
	setrlimit(RLIMIT_NPROC, &usual);
	assert_int_equal(limit.rlim_cur, 30);
}

RUN_TESTS()
