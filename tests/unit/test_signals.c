/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "run/workload/signals.h"

/* What a child sees that has taken its signals: its wait status. */
static int
in_child(void (*act)(struct signals *))
{
	struct signals s;
	int wstatus = 0;
	pid_t pid = fork();

	if (pid == 0) {
		if (signals_take(&s) == -1)
			_exit(99);
		act(&s);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &wstatus, WUNTRACED), pid);
	if (WIFSTOPPED(wstatus)) {
		kill(pid, SIGKILL);
		waitpid(pid, NULL, 0);
	}
	return wstatus;
}

/* The next signal is NUMBER, or the child ends with another status. */
static void
expect(struct signals *s, int number)
{
	struct signals_event event = { .number = 0 };

	signals_next(s, &event);
	if (event.number != number)
		_exit(100 + event.number);
}

static void
crash(struct signals *s)
{
	volatile char *closed = mmap(NULL, 1, PROT_NONE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	(void)s;
	signals_die(*closed);
}

static void
test_a_fault_of_ours_is_a_crash(void **state)
{
	int wstatus = in_child(crash);

	(void)state;
	assert_true(WIFSIGNALED(wstatus));
	assert_int_equal(WTERMSIG(wstatus), SIGSEGV);
}

/* As the kernel would: nobody sent it. */
static void
exceed_time(void)
{
	siginfo_t info;

	memset(&info, 0, sizeof(info));
	info.si_signo = SIGXCPU;
	info.si_code = SI_KERNEL;
	if (syscall(SYS_rt_sigqueueinfo, getpid(), SIGXCPU, &info) == -1)
		_exit(98);
}

static void
raise_own(struct signals *s)
{
	const struct rlimit none = { 0, 0 };
	char name[] = "/tmp/netflock.XXXXXX";
	int ends[2], fd = mkstemp(name);

	unlink(name);
	setrlimit(RLIMIT_FSIZE, &none);
	if (write(fd, "x", 1) != -1 || pipe(ends) == -1)
		_exit(97);
	close(ends[0]);
	if (write(ends[1], "x", 1) != -1)
		_exit(96);
	exceed_time();
	expect(s, 0);
}

static void
test_what_we_raise_ourselves_is_nobodys(void **state)
{
	(void)state;
	assert_int_equal(in_child(raise_own), 0);
}

static void
be_sent(struct signals *s)
{
	static const int numbers[] = { SIGXFSZ, SIGPIPE, SIGXCPU, SIGSEGV,
		SIGABRT, SIGTERM };

	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++) {
		pid_t parent = getpid(), pid = fork();

		if (pid == 0) {
			kill(parent, numbers[i]);
			_exit(0);
		}
		waitpid(pid, NULL, 0);
		expect(s, numbers[i]);
	}
}

static void
test_what_a_process_sends_is_shown(void **state)
{
	(void)state;
	assert_int_equal(in_child(be_sent), 0);
}

/* In a group of its own, as a shell makes it: others are not stopped. */
static void
stop_after_death(struct signals *s)
{
	int end;

	if (setpgid(0, 0) == -1 || signals_watch_stops(s) == -1 ||
	    signals_wake_by(&end) == -1)
		_exit(95);
	close(end);
	expect(s, SIGCONT);
	signals_stop(SIGTSTP);
}

static void
test_nobody_stops_whose_child_has_just_died(void **state)
{
	(void)state;
	assert_int_equal(in_child(stop_after_death), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_fault_of_ours_is_a_crash),
		cmocka_unit_test(test_what_we_raise_ourselves_is_nobodys),
		cmocka_unit_test(test_what_a_process_sends_is_shown),
		cmocka_unit_test(test_nobody_stops_whose_child_has_just_died),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
