/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/time/deadline.h"
#include "base/os/kernel.h"
#include "base/os/signal_names.h"
#include "base/os/task.h"
#include "run/workload/init.h"
#include "base/os/signals.h"
#include "cmocka/needs.h"

/* What a child sees that has taken its signals: its wait status. */
static int
in_child(void (*act)(struct signals *))
{
	struct signals s;
	int wstatus = 0;
	pid_t pid = fork();

	if (pid == 0) {
		/* Whatever the caller of the test ignores. */
		for (int number = 1; number < NSIG; number++)
			signal(number, SIG_DFL);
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

/* A test whose body runs in such a child, with S, and must return. */
#define CHILD_TEST(name)                                        \
	static void name##_in_child(struct signals *s);         \
	TEST(name)                                              \
	{                                                       \
		assert_int_equal(in_child(name##_in_child), 0); \
	}                                                       \
	static void name##_in_child(struct signals *s)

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

TEST(a_fault_of_ours_is_a_crash)
{
	int wstatus = in_child(crash);

	assert_true(WIFSIGNALED(wstatus));
	assert_int_equal(WTERMSIG(wstatus), SIGSEGV);
}

/* As the kernel would: nobody sent it. */
static void
send_as_kernel(int number)
{
	siginfo_t info;

	memset(&info, 0, sizeof(info));
	info.si_signo = number;
	info.si_code = SI_KERNEL;
	if (syscall(SYS_rt_sigqueueinfo, getpid(), number, &info) == -1)
		_exit(98);
}

CHILD_TEST(what_we_raise_ourselves_is_nobodys)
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
	send_as_kernel(SIGXCPU);
	expect(s, 0);
}

CHILD_TEST(what_a_process_sends_is_shown)
{
	static const int numbers[] = { SIGXFSZ, SIGPIPE, SIGXCPU, SIGSEGV,
		SIGABRT, SIGTERM };

	for (size_t i = 0; i < COUNT(numbers); i++) {
		pid_t parent = getpid(), pid = fork();

		if (pid == 0) {
			kill(parent, numbers[i]);
			_exit(0);
		}
		waitpid(pid, NULL, 0);
		expect(s, numbers[i]);
	}
}

/* In a group of its own, as a shell makes it: others are not stopped. */
CHILD_TEST(nobody_stops_whose_child_has_just_died)
{
	int end;

	if (setpgid(0, 0) == -1 || signals_watch_stops(s) == -1 ||
	    signals_wake_by(&end) == -1)
		_exit(95);
	close(end);
	expect(s, SIGCONT);
	signals_stop(SIGTSTP);
}

/* Unless it HOLDS, the child ends with the number of the line. */
#define require(holds) ((holds) ? (void)0 : _exit(__LINE__ % 255 + 1))

/* A child sends NUMBER, with VALUE unless that is 0.  Returns its pid. */
static pid_t
send_from_child(int number, int value)
{
	pid_t parent = getpid(), pid = fork();

	if (pid == 0 && value != 0)
		_exit(sigqueue(parent, number,
		    (union sigval){ .sival_int = value }));
	if (pid == 0)
		_exit(kill(parent, number));
	waitpid(pid, NULL, 0);
	return pid;
}

static bool
is_told_to_all(struct signals *s, int number)
{
	struct signals_event event;

	send_as_kernel(number);
	require(signals_next(s, &event));
	require(event.number == number && event.sender == 0);
	return event.told_to_all;
}

CHILD_TEST(the_command_gets_the_signals_of_the_terminal_itself)
{
	static const int to_group[] = { SIGINT, SIGQUIT, SIGTSTP, SIGTTIN,
		SIGTTOU, SIGCONT, SIGWINCH, SIGCHLD, SIGHUP };
	struct signals_event event;
	pid_t sender = send_from_child(SIGINT, 0);

	require(signals_next(s, &event) && event.number == SIGINT);
	require(!event.told_to_all && event.sender == sender);
	require(signals_watch_children(s) == 0 && signals_watch_stops(s) == 0);
	expect(s, SIGCHLD);
	for (size_t i = 0; i < COUNT(to_group); i++)
		require(is_told_to_all(s, to_group[i]));
	require(!is_told_to_all(s, SIGALRM) && !is_told_to_all(s, SIGURG));
	/* Only the leader of a session gets the hang-up. */
	require(setsid() != -1 && !is_told_to_all(s, SIGHUP));
}

CHILD_TEST(only_term_with_its_value_is_a_reset_or_a_shutdown)
{
	static const struct {
		int number, value;
		bool reset, shutdown;
	} rows[] = {
		{ .number = SIGTERM },
		{ .number = SIGTERM, .value = 1 },
		{ .number = SIGTERM, .value = SIGNAL_RESET_VALUE,
		    .reset = true },
		{ .number = SIGTERM, .value = SIGNAL_SHUTDOWN_VALUE,
		    .shutdown = true },
		{ .number = SIGHUP, .value = SIGNAL_RESET_VALUE },
	};
	struct signals_event event;

	for (size_t i = 0; i < COUNT(rows); i++) {
		send_from_child(rows[i].number, rows[i].value);
		require(signals_next(s, &event));
		require(event.reset == rows[i].reset);
		require(event.shutdown == rows[i].shutdown);
	}
}

/* GCC 16's AddressSanitizer reports the action of SIGRTMAX as SIG_DFL. */
#ifdef __SANITIZE_ADDRESS__
#define LAST_SIGNAL (SIGRTMAX - 1)
#else
#define LAST_SIGNAL SIGRTMAX
#endif

CHILD_TEST(of_what_the_caller_ignores_only_a_reset_is_shown)
{
	const int numbers[] = { SIGHUP, SIGSYS, SIGTERM, SIGTSTP, SIGWINCH,
		SIGRTMIN, LAST_SIGNAL };

	for (size_t i = 0; i < COUNT(numbers); i++)
		signal(numbers[i], SIG_IGN);
	require(signals_take(s) == 0 && signals_watch_stops(s) == 0);
	require(signals_watch_children(s) == 0);
	require(signals_hide(s, SIGNAL_BIT(SIGCHLD)) == 0);
	for (size_t i = 0; i < COUNT(numbers); i++) {
		send_from_child(numbers[i], 0);
		expect(s, 0);
	}
	require(signals_early() == 0);
	send_from_child(SIGTERM, SIGNAL_RESET_VALUE);
	expect(s, SIGTERM);
}

CHILD_TEST(pending_signals_of_the_terminal_are_known_early)
{
	const uint64_t by_terminal = SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGINT) |
	    SIGNAL_BIT(SIGQUIT) | SIGNAL_BIT(SIGTSTP);

	require(signals_watch_stops(s) == 0 && signals_early() == 0);
	for (int number = 1; number <= SIGWINCH; number++)
		if (number != SIGKILL && number != SIGSTOP)
			kill(getpid(), number);
	require(signals_early() == by_terminal);
}

CHILD_TEST(only_a_fatal_signal_ends_a_sleep)
{
	int64_t until = deadline_after_ms(20);
	int ends[2];

	require(signals_watch_children(s) == 0 && signals_watch_stops(s) == 0);
	send_from_child(SIGWINCH, 0);
	send_from_child(SIGURG, 0);
	send_from_child(SIGCONT, 0);
	require(signals_sleep(s, -1, until) == 0 && deadline_now() >= until);
	send_from_child(SIGPWR, 0);
	require(signals_sleep(s, -1, DEADLINE_NEVER) == SIGPWR);
	require(pipe(ends) == 0 && close(ends[1]) == 0);
	require(signals_sleep(s, ends[0], DEADLINE_NEVER) == 0);
}

static void
stop_unless_continued(struct signals *s)
{
	require(setpgid(0, 0) == 0 && signals_watch_stops(s) == 0);
	send_from_child(SIGCONT, 0);
	signals_stop(SIGTSTP);
	expect(s, SIGCONT);
	signals_stop(SIGTTOU);
}

TEST(a_stop_is_carried_out_unless_cont_has_come)
{
	int wstatus = in_child(stop_unless_continued);

	assert_true(WIFSTOPPED(wstatus));
	assert_int_equal(WSTOPSIG(wstatus), SIGTTOU);
}

static void
be_told_by_child(struct signals *s)
{
	pid_t parent = getpid(), pid;

	require(signals_watch_stops(s) == 0);
	pid = fork();
	if (pid == 0) {
		if (fork() == 0) { /* this is not its parent */
			signals_tell_parent(parent, SIGKILL);
			_exit(0);
		}
		wait(NULL);
		signals_tell_parent(parent, SIGUSR1);
		signal(SIGCONT, SIG_IGN);
		signals_tell_parent(parent, SIGCONT);
		_exit(0);
	}
	waitpid(pid, NULL, 0);
	expect(s, SIGUSR1);
	expect(s, SIGCONT);
}

static void
be_stopped_by_child(struct signals *s)
{
	pid_t parent = getpid(), pid;

	(void)s;
	signal(SIGTSTP, SIG_IGN);
	pid = fork();
	if (pid == 0) {
		signals_tell_parent(parent, SIGTSTP);
		_exit(0);
	}
	waitpid(pid, NULL, 0);
}

TEST(a_parent_that_ignores_tstp_is_stopped_all_the_same)
{
	int wstatus = in_child(be_stopped_by_child);

	assert_true(WIFSTOPPED(wstatus));
	assert_int_equal(WSTOPSIG(wstatus), SIGSTOP);
	assert_int_equal(in_child(be_told_by_child), 0);
}

static void
die_of_ignored(struct signals *s)
{
	(void)s;
	signal(SIGHUP, SIG_IGN);
	signals_die(SIGHUP);
}

TEST(a_signal_that_the_caller_ignores_can_be_died_of)
{
	assert_int_equal(in_child(die_of_ignored), SIGHUP);
}

static void
reopen_and_wake(struct signals *s)
{
	struct signals_event event;
	sigset_t mask;
	int low = s->fd, end, first;

	s->fd = fcntl(low, F_DUPFD, 50);
	close(low);
	require(signals_hide(s, SIGNAL_BIT(SIGUSR1)) == 0);
	send_from_child(SIGUSR1, 0);
	expect(s, 0);
	require(signals_reopen(s, SIGNAL_BIT(SIGUSR1)) == 0 && s->fd >= 50);
	require(fcntl(s->fd, F_GETFD) == FD_CLOEXEC);
	require(fcntl(low, F_GETFD) == -1);
	expect(s, SIGUSR1);
	send_from_child(SIGUSR2, 0);
	require(signals_next(s, &event) && event.number == SIGUSR2);
	/* The pipe for a second child replaces the first. */
	require(signals_wake_by(&first) == 0 && signals_wake_by(&end) == 0);
	require(fcntl(end, F_GETFD) == FD_CLOEXEC);
	require(write(first, "x", 1) == -1);
	signal(SIGPIPE, SIG_IGN); /* this discards the pending one */
	signals_give_back(s);
	require(sigprocmask(SIG_BLOCK, NULL, &mask) == 0);
	require(sigismember(&mask, SIGUSR2) ==
	    sigismember(&s->inherited, SIGUSR2));
}

static void
reopen_without_descriptors(struct signals *s)
{
	require(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, 0 }) == 0);
	require(signals_reopen(s, 0) == -1 && s->fd == -1);
}

TEST(a_reopened_descriptor_keeps_its_number_and_its_signals)
{
	assert_int_equal(in_child(reopen_and_wake), 0);
	assert_int_equal(in_child(reopen_without_descriptors), 0);
}

/* In memory that the processes of a container share with the test. */
static struct container {
	int signal;
	bool stops_itself;
	enum { UNTRACEABLE, RUNNING, SUSPENDED } init;
} *container;

static void
handle(int number)
{
	(void)number;
}

/* Process 1 handles HUP, ignores INT and blocks QUIT.  Its child stops it. */
static void
be_process_one(void)
{
	sigset_t quit;

	if (getpid() != 1 || mount("proc", "/proc", "proc", 0, NULL) == -1)
		_exit(0);
	container->stops_itself = init_is_stoppable();
	signal(SIGHUP, handle);
	signal(SIGINT, SIG_IGN);
	sigemptyset(&quit);
	sigaddset(&quit, SIGQUIT);
	sigprocmask(SIG_SETMASK, &quit, NULL);
	/* Unlike fork(3), this does not block signals for a moment. */
	if (syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0) == 0 && init_is_stoppable())
		container->init =
		    init_suspend(container->signal) ? SUSPENDED : RUNNING;
	wait(NULL);
	_exit(0);
}

/* Ends with the wait status of process 1, or with 0 without namespaces. */
static void
start_container(struct signals *s)
{
	int wstatus = 0;

	(void)s;
	if (unshare(CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNS) == 0 &&
	    fork() == 0)
		be_process_one();
	wait(&wstatus);
	_exit(wstatus);
}

TEST(process_one_is_suspended_only_for_a_signal_that_ends_others)
{
	static const int fatal[] = { SIGTERM, SIGKILL, SIGUSR1 };
	static const int other[] = { 0, SIGHUP, SIGINT, SIGQUIT, SIGCHLD,
		SIGCONT, SIGSTOP, SIGURG, SIGWINCH };
	const size_t count = COUNT(fatal);

	NEEDS_KERNEL(!kernel_is_gvisor(), "suspending process 1");
	container = task_share(sizeof(*container));
	for (size_t i = 0; i < count + COUNT(other); i++) {
		int wstatus;

		container->signal = i < count ? fatal[i] : other[i - count];
		container->init = UNTRACEABLE;
		wstatus = in_child(start_container);
		assert_false(container->stops_itself);
		NEEDS_PRIVILEGE(
		    container->init != UNTRACEABLE, "namespaces and ptrace");
		assert_int_equal(
		    container->init, i < count ? SUSPENDED : RUNNING);
		assert_int_equal(WEXITSTATUS(wstatus), i < count ? SIGKILL : 0);
	}
}

RUN_TESTS()
