/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "base/proc.h"

#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/kernel.h"

static void
a_name_that_looks_like_fields_is_skipped(void **state)
{
	int64_t stat[PROC_FIELDS];

	(void)state;
	prctl(PR_SET_NAME, "a) Z 1 (2) 3");
	assert_int_equal(proc_stat_all(getpid(), stat), 0);
	assert_int_equal(stat[PROC_STATE], 'R');
	assert_int_equal(stat[PROC_PARENT], getppid());
	assert_int_equal(stat[PROC_SESSION], getsid(0));
}

static void
a_zombie_has_an_exit_code_until_it_is_reaped(void **state)
{
	int64_t stat[PROC_FIELDS];
	siginfo_t info;
	pid_t pid = fork();

	(void)state;
	if (pid == 0)
		_exit(3);
	assert_int_equal(waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT), 0);
	assert_int_equal(proc_stat(pid, PROC_STATE), 'Z');
	assert_int_equal(proc_stat_all(pid, stat), 0);
	assert_int_equal(proc_is_opaque(stat), kernel_is_gvisor());
	assert_int_equal(stat[PROC_EXIT_CODE], kernel_is_gvisor() ? 0 : 3 << 8);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	assert_int_equal(proc_stat_all(pid, stat), -1);
	assert_int_equal(errno, ENOENT);
}

static void
a_file_of_several_pages_is_read_until_the_buffer_is_full(void **state)
{
	static char text[10000];

	(void)state;
	assert_int_equal(
	    proc_read("self/smaps", text, sizeof(text)), sizeof(text) - 1);
	assert_int_equal(strlen(text), sizeof(text) - 1);
}

static void
a_missing_file_leaves_an_empty_string(void **state)
{
	char text[8] = "stale";

	(void)state;
	assert_int_equal(proc_read("self/missing", text, sizeof(text)), -1);
	assert_string_equal(text, "");
}

static void
assert_listed_from(pid_t first)
{
	struct proc_listing all;
	pid_t pid;

	assert_true(proc_list_from(&all, first));
	do
		pid = proc_next(&all);
	while (pid != -1 && pid != getpid());
	proc_end(&all);
	assert_int_equal(pid, getpid());
}

static void
a_listing_can_begin_at_the_low_pids_of_a_container(void **state)
{
	(void)state;
	for (pid_t first = 1; first < 300 && first < getpid(); first++)
		assert_listed_from(first);
	assert_listed_from(getpid());
}

static void
only_a_wait_for_a_child_counts_as_one(void **state)
{
	static const struct {
		const char *wchan;
		enum proc_sleep sleep;
	} cases[] = {
		{ "do_wait", PROC_AWAITS_CHILD },
		{ "do_wait.isra.0", PROC_AWAITS_CHILD },
		{ ".do_wait", PROC_AWAITS_CHILD },
		{ "sigsuspend.isra.0", PROC_AWAITS_CHILD },
		{ "__x64_sys_rt_sigsuspend", PROC_AWAITS_CHILD },
		{ "pipe_read", PROC_AWAITS_PIPE },
		{ "anon_pipe_read", PROC_AWAITS_PIPE },
		{ "futex_do_wait", PROC_AWAITS_OTHER },
		{ "futex_wait_queue", PROC_AWAITS_OTHER },
		{ "do_wait_intr_irq", PROC_AWAITS_OTHER },
		{ "do_epoll_wait", PROC_AWAITS_OTHER },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		if (proc_sleep_in(cases[i].wchan) != cases[i].sleep)
			fail_msg("%s", cases[i].wchan);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_name_that_looks_like_fields_is_skipped),
		cmocka_unit_test(a_zombie_has_an_exit_code_until_it_is_reaped),
		cmocka_unit_test(
		    a_file_of_several_pages_is_read_until_the_buffer_is_full),
		cmocka_unit_test(a_missing_file_leaves_an_empty_string),
		cmocka_unit_test(
		    a_listing_can_begin_at_the_low_pids_of_a_container),
		cmocka_unit_test(only_a_wait_for_a_child_counts_as_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
