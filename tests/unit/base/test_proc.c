/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "base/os/proc.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/os/kernel.h"
#include "base/os/task.h"
#include "cmocka/needs.h"
#include "cmocka/subject.h"

TEST(a_name_that_looks_like_fields_is_skipped)
{
	int64_t stat[PROC_FIELDS];

	prctl(PR_SET_NAME, "a) Z 1 (2) 3");
	assert_int_equal(proc_stat_all(getpid(), stat), 0);
	assert_int_equal(stat[PROC_STATE], 'R');
	assert_int_equal(stat[PROC_PARENT], getppid());
	assert_int_equal(stat[PROC_SESSION], getsid(0));
}

TEST(a_zombie_has_an_exit_code_until_it_is_reaped)
{
	int64_t stat[PROC_FIELDS];
	siginfo_t info;
	pid_t pid = fork();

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

TEST(a_file_of_several_pages_is_read_until_the_buffer_is_full)
{
	static char text[10000];

	/* A static program has too few mappings.  Shared ones never merge. */
	for (int i = 0; i < 20; i++)
		assert_true(mmap(NULL, 1, PROT_READ, MAP_SHARED | MAP_ANONYMOUS,
				-1, 0) != MAP_FAILED);
	assert_int_equal(
	    proc_read("self/smaps", text, sizeof(text)), sizeof(text) - 1);
	assert_int_equal(strlen(text), sizeof(text) - 1);
}

TEST(a_missing_file_leaves_an_empty_string)
{
	char text[8] = "stale";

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

TEST(a_listing_can_begin_at_the_low_pids_of_a_container)
{
	for (pid_t first = 1; first < 300 && first < getpid(); first++)
		assert_listed_from(first);
	assert_listed_from(getpid());
}

TEST(only_a_wait_for_a_child_counts_as_one)
{
	static const char *const waits[] = { "do_wait", "do_wait.isra.0",
		".do_wait", "sigsuspend.isra.0", "__x64_sys_rt_sigsuspend" };
	static const char *const others[] = { "", "0", "pipe_read",
		"futex_do_wait", "do_wait_intr_irq", "do_epoll_wait" };

	for (size_t i = 0; i < COUNT(waits); i++)
		if (!proc_is_child_wait(waits[i]))
			fail_msg("%s", waits[i]);
	for (size_t i = 0; i < COUNT(others); i++)
		if (proc_is_child_wait(others[i]))
			fail_msg("%s", others[i]);
}

#define NO_PID INT32_MAX

TEST(a_process_has_its_name_and_its_user)
{
	char name[PROC_NAME_SIZE], in_stat[PROC_NAME_SIZE];
	int64_t stat[PROC_FIELDS];

	prctl(PR_SET_NAME, "(fifteen) bytes");
	proc_name(getpid(), name);
	assert_string_equal(name, "(fifteen) bytes");
	assert_int_equal(proc_stat_named(getpid(), stat, in_stat), 0);
	assert_string_equal(in_stat, name);
	assert_int_equal(stat[PROC_GROUP], getpgrp());
	assert_int_equal(proc_user(getpid()), getuid());
}

TEST(nothing_is_known_of_a_process_that_does_not_exist)
{
	char text[PROC_NAME_SIZE] = "stale";
	struct proc_listing fds;
	pid_t child;

	proc_name(NO_PID, text);
	assert_string_equal(text, "");
	assert_int_equal(proc_stat(NO_PID, PROC_PARENT), -1);
	assert_int_equal(proc_user(NO_PID), -1);
	assert_int_equal(proc_pending(NO_PID), 0);
	assert_int_equal(proc_pipe(NO_PID, 0), 0);
	assert_int_equal(proc_children(NO_PID, NO_PID, &child, 1), 0);
	assert_int_equal(proc_inode(NO_PID), 0);
	assert_false(proc_is_thread(NO_PID));
	assert_false(proc_is_ancestor(NO_PID));
	assert_false(proc_hides_fds(NO_PID));
	assert_false(proc_has_fdinfo(NO_PID, 0, "pos:"));
	assert_false(proc_exists(PROC_PATH("%d", NO_PID)));
	assert_false(proc_list(&fds, PROC_PATH("%d/fd", NO_PID)));
}

TEST(a_link_is_truncated_and_an_error_leaves_an_empty_string)
{
	int fd = open("/dev/null", O_RDONLY);
	char text[8] = "stale";
	struct proc_listing file;

	assert_int_equal(proc_link("self/missing", text, sizeof(text)), -1);
	assert_string_equal(text, "");
	assert_int_equal(
	    proc_link(PROC_PATH("self/fd/%d", fd), text, sizeof(text)), 7);
	assert_string_equal(text, "/dev/nu");
	assert_int_equal(proc_read("self", text, sizeof(text)), -1);
	assert_int_equal(errno, EISDIR);
	assert_true(proc_list(&file, "self/stat"));
	assert_true(fcntl(file.fd, F_GETFD) & FD_CLOEXEC);
	assert_int_equal(proc_next(&file), -1);
	assert_false(proc_end(&file));
	assert_int_equal(fcntl(file.fd, F_GETFD), -1);
	close(fd);
}

TEST(a_long_listing_has_each_number_once)
{
	struct proc_listing fds;
	int count = 0, fd;

	for (fd = 100; fd < 500; fd++)
		assert_int_equal(dup2(STDERR_FILENO, fd), fd);
	assert_true(proc_list(&fds, "self/fd"));
	while ((fd = proc_next(&fds)) != -1)
		count += fd >= 100 && fd < 500;
	assert_true(proc_end(&fds));
	assert_int_equal(count, 400);
	for (fd = 100; fd < 500; fd++)
		close(fd);
}

TEST(a_descriptor_is_known_by_its_pipe_or_by_its_fdinfo)
{
	FILE *file = tmpfile();
	struct stat st;
	int ends[2];

	assert_int_equal(pipe(ends), 0);
	assert_int_equal(fstat(ends[0], &st), 0);
	assert_int_equal(proc_pipe(getpid(), ends[1]), st.st_ino);
	assert_int_equal(proc_pipe(getpid(), fileno(file)), 0);
	assert_false(proc_hides_fds(getpid()));
	assert_false(proc_has_fdinfo(getpid(), fileno(file), "\t987654321\n"));
	assert_int_equal(lseek(fileno(file), 987654321, SEEK_SET), 987654321);
	for (int likely = -1; likely <= ends[1] && !kernel_is_gvisor();
	    likely++)
		assert_true(proc_has_fdinfo(getpid(), likely, "\t987654321\n"));
	(void)fclose(file);
	close(ends[0]);
	close(ends[1]);
}

TEST(a_blocked_signal_is_pending_for_the_process)
{
	uint64_t bit = UINT64_C(1) << (SIGWINCH - 1);
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGWINCH);
	sigprocmask(SIG_BLOCK, &set, NULL);
	kill(getpid(), SIGWINCH);
	if (!kernel_is_gvisor())
		assert_int_equal(proc_pending(getpid()), bit);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
	assert_int_equal(proc_pending(getpid()), 0);
}

static void *
ask_if_thread(void *answer)
{
	*(bool *)answer = proc_is_thread((pid_t)syscall(SYS_gettid));
	return NULL;
}

TEST(only_a_thread_other_than_the_main_one_is_a_thread)
{
	pthread_t thread;
	bool answer = false;

	assert_int_equal(
	    pthread_create(&thread, NULL, ask_if_thread, &answer), 0);
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_true(answer);
	assert_false(proc_is_thread(getpid()));
}

TEST(parents_and_their_parents_are_ancestors)
{
	pid_t self = getpid(), parent = getppid(), child = fork();
	int wstatus;

	if (child == 0)
		_exit(!proc_is_ancestor(self) || proc_is_ancestor(getpid()) ||
		      (parent > 0 && !proc_is_ancestor(parent)));
	assert_int_equal(waitpid(child, &wstatus, 0), child);
	assert_int_equal(wstatus, 0);
	assert_false(proc_is_ancestor(0));
}

TEST(the_kernel_says_which_namespace_this_is_and_what_it_lists)
{
	const ino_t first_namespace = 0xeffffffc; /* PROC_PID_INIT_INO */
	struct stat st;

	assert_int_equal(
	    proc_in_container(), stat("/proc/self/ns/pid", &st) == -1 ||
				     st.st_ino != first_namespace);
	assert_int_equal(proc_lists_children(),
	    access(PROC_PATH("/proc/self/task/%d/children", getpid()), F_OK) ==
		0);
}

TEST(only_zeros_for_the_terminal_and_its_group_are_opaque)
{
	int64_t fields[PROC_FIELDS] = { 0 };

	assert_true(proc_is_opaque(fields));
	fields[PROC_FOREGROUND] = -1;
	assert_false(proc_is_opaque(fields));
	fields[PROC_FOREGROUND] = 0;
	fields[PROC_TERMINAL] = 0x8800;
	assert_false(proc_is_opaque(fields));
}

/* A child with this stdin and stdout, which lives as long as its parent. */
static pid_t
start_stage(int input, int output)
{
	pid_t parent = getpid(), pid;

	dup2(input, STDIN_FILENO);
	dup2(output, STDOUT_FILENO);
	pid = fork();
	if (pid == 0) {
		task_die_with(parent);
		for (;;)
			pause();
	}
	return pid;
}

/*
 * Run "A & B | C | D", send the pids to END, and wait after the reply.  With
 * CAPTURED, A writes to a pipe that B does not read.
 */
static void
run_shell(int end, bool captured)
{
	int null = open("/dev/null", O_RDWR), unrelated[2], one[2], two[2];
	pid_t pids[4];
	char go;

	if (pipe(unrelated) == -1 || pipe(one) == -1 || pipe(two) == -1)
		return;
	pids[0] = start_stage(null, captured ? unrelated[1] : null);
	pids[1] = start_stage(null, one[1]);
	pids[2] = start_stage(one[0], two[1]);
	pids[3] = start_stage(two[0], unrelated[1]);
	if (write(end, pids, sizeof(pids)) > 0 && read(end, &go, 1) == 1)
		wait(NULL);
	for (size_t i = 0; i < 4; i++)
		kill(pids[i], SIGKILL);
	while (wait(NULL) != -1)
		;
}

static void
check_shell(bool captured)
{
	pid_t pids[4], found[5], shell, self = getpid();
	int end;

	shell = task_fork(SOCK_SEQPACKET, &end);
	if (shell == 0) {
		task_die_with(self);
		run_shell(end, captured);
		_exit(0);
	}
	assert_int_equal(read(end, pids, sizeof(pids)), sizeof(pids));
	assert_int_equal(proc_children(shell, shell, found, 2), 2);
	assert_int_equal(proc_children(shell, shell, found, 5), 4);
	for (size_t i = 0; i < 4; i++)
		assert_int_equal(found[i], pids[3 - i]);
	subject_settle(shell);
	assert_int_equal(proc_awaited_children(shell, found, 5), 0);
	assert_int_equal(write(end, "", 1), 1);
	for (int ms = 0; proc_awaited_children(shell, found, 5) == 0; ms++) {
		assert_true(ms < 30000);
		poll(NULL, 0, 1);
	}
	assert_int_equal(proc_awaited_children(shell, found, 5), 3);
	assert_int_equal(proc_awaited_children(shell, found, 2), 2);
	assert_int_equal(found[0], pids[3]);
	kill(pids[3], SIGKILL);
	assert_int_equal(waitpid(shell, NULL, 0), shell);
	close(end);
}

TEST(a_shell_awaits_the_stages_of_its_latest_pipeline)
{
	NEEDS_KERNEL(
	    proc_exists("self/wchan") && proc_lists_children(), "wchan");
	check_shell(false);
	check_shell(true);
}

static const struct utsname *pretended_kernel; /* or NULL */

int
uname(struct utsname *name)
{
	if (pretended_kernel == NULL)
		return (int)syscall(SYS_uname, name);
	*name = *pretended_kernel;
	return 0;
}

static bool
is_gvisor(struct utsname kernel)
{
	bool result;

	pretended_kernel = &kernel;
	result = kernel_is_gvisor();
	pretended_kernel = NULL;
	return result;
}

TEST(gvisor_is_known_by_its_build_date_or_its_release)
{
	assert_true(is_gvisor((struct utsname){ .release = "4.4.0",
	    .version = "#1 SMP Sun Jan 10 15:06:54 PST 2016" }));
	assert_true(
	    is_gvisor((struct utsname){ .release = "4.19.0-1-gvisor" }));
	assert_false(is_gvisor(
	    (struct utsname){ .release = "4.4.0", .version = "#1 SMP" }));
	assert_false(
	    is_gvisor((struct utsname){ .release = "6.1-gvisor-host" }));
}

static long
last_number_of_loadavg(void)
{
	char text[128];

	assert_true(proc_read("loadavg", text, sizeof(text)) > 0);
	return strtol(strrchr(text, ' '), NULL, 10);
}

TEST(the_newest_pid_is_the_last_number_of_the_load_average)
{
	long before = last_number_of_loadavg(), newest = proc_newest();
	long after = last_number_of_loadavg();

	/* Unless the pids have wrapped around. */
	if (before <= after)
		assert_true(before <= newest && newest <= after);
}

RUN_TESTS()
