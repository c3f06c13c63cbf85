/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
/* Processes and threads: how they start, and what others can see of them. */
#include "base/os/task.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/os/ancestry.h"
#include "base/os/kernel.h"
#include "base/os/proc.h"
#include "base/os/title.h"
#include "base/secrets/privacy.h"
#include "cmocka/needs.h"

static char **own_argv;
static bool poses_as_first; /* process of a PID namespace */

pid_t
getpid(void)
{
	return poses_as_first ? 1 : (pid_t)syscall(SYS_getpid);
}

pid_t
getppid(void)
{
	return poses_as_first ? 0 : (pid_t)syscall(SYS_getppid);
}

/* What a child reports: assertions work only in the main process. */
static struct report {
	char text[64];
	int number, other;
} *report;

static int
status_of(pid_t child)
{
	int wstatus = -1;

	assert_int_equal(waitpid(child, &wstatus, 0), child);
	assert_true(WIFEXITED(wstatus));
	return WEXITSTATUS(wstatus);
}

/* Call RUN in a child, with an empty report.  Returns its exit status. */
static int
in_child(void (*run)(const void *), const void *arg)
{
	pid_t child;

	report = task_share(sizeof(*report));
	assert_non_null(report);
	child = fork();
	if (child == 0) {
		alarm(40);
		run(arg);
		_exit(0);
	}
	return status_of(child);
}

TEST(the_last_message_of_a_child_arrives_although_it_left_one_unread)
{
	char text[8] = "";
	int end;
	pid_t child = task_fork(SOCK_SEQPACKET, &end);

	if (child == 0)
		_exit(recv(end, text, 1, MSG_PEEK) != 1 ||
		      write(end, "last", 4) != 4);
	assert_int_equal(write(end, "unread", 6), 6);
	assert_int_equal(status_of(child), 0);
	assert_int_equal(task_receive(end, text, sizeof(text)), 4);
	assert_string_equal(text, "last");
	assert_true(task_receive(end, text, sizeof(text)) <= 0);
	close(end);
}

TEST(a_child_notices_that_its_parent_has_closed_its_end)
{
	char byte;
	int end;
	pid_t child = task_fork(SOCK_STREAM, &end);

	if (child == 0) {
		alarm(20);
		_exit(task_receive(end, &byte, 1) != 0);
	}
	close(end);
	assert_int_equal(status_of(child), 0);
	assert_int_equal(task_fork(-1, &end), -1);
	assert_int_equal(end, -1);
	assert_null(task_share(0));
}

static void
die_with(const void *parent)
{
	task_die_with(*(const pid_t *)parent);
	prctl(PR_GET_PDEATHSIG, &report->number);
}

static void
die_with_outsider(const void *parent)
{
	poses_as_first = true;
	die_with(parent);
}

TEST(a_child_dies_with_its_parent_even_if_that_has_died_already)
{
	pid_t parent = getpid(), gone = INT32_MAX;

	assert_int_equal(in_child(die_with, &parent), 0);
	assert_int_equal(report->number, SIGKILL);
	assert_int_equal(in_child(die_with, &gone), 128 + SIGKILL);
	assert_int_equal(in_child(die_with_outsider, &parent), 0);
	assert_int_equal(report->number, SIGKILL);
}

static void
count_fork(void)
{
	report->number++;
	report->other = getpid();
}

static void
fork_with_handler(const void *arg)
{
	pid_t child;

	(void)arg;
	if (task_after_fork(count_fork) != 0)
		_exit(1);
	child = fork();
	if (child != 0)
		_exit(waitpid(child, NULL, 0) != report->other);
}

TEST(a_fork_handler_runs_in_the_child_only)
{
	assert_int_equal(in_child(fork_with_handler, NULL), 0);
	assert_int_equal(report->number, 1);
}

#define ROUNDS 20

static void *
count_slowly(void *done)
{
	pthread_attr_t attributes;
	size_t stack = 0;
	int detached = 0;

	for (int i = 0; i < ROUNDS; i++) {
		int before;

		task_lock();
		before = report->number;
		nanosleep(&(struct timespec){ .tv_nsec = 100000 }, NULL);
		report->number = before + 1;
		task_unlock();
	}
	pthread_getattr_np(pthread_self(), &attributes);
	pthread_attr_getstacksize(&attributes, &stack);
	pthread_attr_getdetachstate(&attributes, &detached);
	pthread_attr_destroy(&attributes);
	if (stack < 1000000 || stack > 4000000 ||
	    detached != PTHREAD_CREATE_DETACHED ||
	    write(*(int *)done, "", 1) != 1)
		_exit(2);
	return NULL;
}

static void
count_in_two_threads(const void *arg)
{
	static int done[2];
	char byte;

	(void)arg;
	if (pipe(done) == -1 || task_thread(count_slowly, &done[1]) != 0 ||
	    task_thread(count_slowly, &done[1]) != 0 ||
	    read(done[0], &byte, 1) != 1 || read(done[0], &byte, 1) != 1)
		_exit(1);
}

TEST(threads_are_detached_have_their_own_stack_size_and_exclude_each_other)
{
	assert_int_equal(in_child(count_in_two_threads, NULL), 0);
	assert_int_equal(report->number, 2 * ROUNDS);
}

static void
configure_privacy(const void *scrub)
{
	struct rlimit before, after;

	getrlimit(RLIMIT_CORE, &before);
	if (!*(const bool *)scrub)
		privacy_protect();
	privacy_configure(*(const bool *)scrub);
	privacy_restore_limit();
	getrlimit(RLIMIT_CORE, &after);
	report->number = prctl(PR_GET_DUMPABLE);
	_exit(memcmp(&before, &after, sizeof(before)) != 0);
}

TEST(a_process_other_than_the_first_is_undumpable_and_keeps_its_core_limit)
{
	for (int i = 0; i < 2; i++) {
		assert_int_equal(in_child(configure_privacy, &(bool){ i }), 0);
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
		assert_int_equal(report->number, 0);
#endif
	}
}

/* Append "DUMPABLE:CORE_LIMIT " to the report. */
static void
report_privacy(void)
{
	size_t used = strlen(report->text);
	struct rlimit limit;

	getrlimit(RLIMIT_CORE, &limit);
	snprintf(report->text + used, sizeof(report->text) - used, "%d:%d ",
	    prctl(PR_GET_DUMPABLE), (int)limit.rlim_cur);
}

static void
configure_first_process(const void *limit)
{
	pid_t child;

	if (setrlimit(RLIMIT_CORE, limit) == -1)
		_exit(1);
	poses_as_first = true;
	privacy_protect();
	privacy_configure(false);
	privacy_configure(false);
	report_privacy();
	child = fork();
	if (child == 0) {
		report_privacy();
		_exit(0);
	}
	waitpid(child, NULL, 0);
	privacy_configure(true);
	report_privacy();
	privacy_configure(false);
	report_privacy();
	privacy_restore_limit();
	report_privacy();
}

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
#define HIDDEN "0"
#else
#define HIDDEN "1"
#endif

TEST(the_first_process_is_dumpable_without_a_core_until_it_scrubs)
{
	const struct rlimit none = { 0 };
	const struct rlimit some = { .rlim_cur = 7, .rlim_max = 9 };

	assert_int_equal(in_child(configure_first_process, &none), 0);
	assert_string_equal(
	    report->text, "1:0 " HIDDEN ":0 " HIDDEN ":0 1:0 1:0 ");
	/* The caller's hard limit may be 0. */
	if (in_child(configure_first_process, &some) == 0)
		assert_string_equal(
		    report->text, "1:1 " HIDDEN ":7 " HIDDEN ":7 1:1 1:7 ");
}

/* ------------------------------------------------------------------ */
/* Titles. */

static void
publish_a_change(const void *arg)
{
	char apart[] = "apart", *line = report->text;
	char *argv[] = { line, line + 3, apart, NULL };

	(void)arg;
	memcpy(line, "nf\0pw\0end", 10);
	title_copy_arguments(3, argv);
	if (argv[2] != apart)
		_exit(1);
	argv[0][0] = 'N';
	argv[1][1] = '*';
	report->other = memcmp(line, "nf\0pw\0end", 10);
	title_publish();
}

TEST(a_changed_argument_is_shown_once_it_is_published)
{
	assert_int_equal(in_child(publish_a_change, NULL), 0);
	assert_int_equal(report->other, 0);
	assert_memory_equal(report->text, "Nf\0p*\0end", 10);
}

struct title {
	size_t room; /* bytes of the command line */
	pid_t command;
	const char *shown;
};

static void
show_keeper(const void *arg)
{
	const struct title *title = arg;

	memset(report->text, 'x', title->room - 1);
	title_copy_arguments(1, (char *[]){ report->text, NULL });
	title_set_keeper(title->command);
}

TEST(a_keeper_hides_the_job_and_never_cuts_the_pid_of_its_command)
{
	static const struct title titles[] = {
		{ .room = 40, .command = 0, .shown = "lock-keeper" },
		{ .room = 40, .command = 4711, .shown = "lock-keeper 4711" },
		{ .room = 17, .command = 4711, .shown = "lock-keeper 4711" },
		{ .room = 16, .command = 4711, .shown = "lock-keepe 4711" },
		{ .room = 6, .command = 4711, .shown = " 4711" },
		{ .room = 5, .command = 4711, .shown = "xxxx" },
	};

	for (size_t i = 0; i < COUNT(titles); i++) {
		char want[sizeof(report->text)] = "";

		snprintf(want, sizeof(want), "%s", titles[i].shown);
		assert_int_equal(in_child(show_keeper, &titles[i]), 0);
		assert_memory_equal(report->text, want, sizeof(want));
	}
}

struct helper {
	void (*set_title)(void); /* NULL: a keeper */
	pid_t command;
	const char *name;
};

static void
read_own_title(const void *arg)
{
	const struct helper *helper = arg;

	title_copy_arguments(1, own_argv);
	if (helper->set_title != NULL)
		helper->set_title();
	else
		title_set_keeper(helper->command);
	proc_name(getpid(), report->text);
	report->number = title_of_keeper(getpid());
	report->other = title_is_sentry(getpid());
}

TEST(each_helper_is_known_by_its_title)
{
	static const struct helper helpers[] = {
		{ .command = 1, .name = "lock-keeper" },
		{ .command = 4194303, .name = "lock-keeper" },
		{ .command = 0, .name = "lock-keeper" },
		{ .set_title = title_set_relay,
		    .command = -1,
		    .name = "output-relay" },
		{ .set_title = title_set_sentry,
		    .command = -1,
		    .name = "group-signals" },
		{ .set_title = title_set_crontab_job,
		    .command = -1,
		    .name = "crontab-job" },
	};

	for (const struct helper *h = helpers; h < helpers + COUNT(helpers);
	    h++) {
		assert_int_equal(in_child(read_own_title, h), 0);
		assert_string_equal(report->text, h->name);
		assert_int_equal(report->number, h->command);
		assert_int_equal(
		    report->other, h->set_title == title_set_sentry);
	}
}

/* ------------------------------------------------------------------ */
/* Detached processes. */

/* How the next process is related to the job of a keeper. */
struct job {
	enum {
		NO_JOB,
		COMMAND,
		ORPHAN,
		LEFT_SESSION,
		AWAITED_SESSION,
		ELDER_SESSION,	 /* its parent waits, but has a younger child */
		TERMINAL_SESSION /* left, with a controlling terminal */
	} is;
	bool wait_all;
	int piped;  /* its descriptor that is a pipe, or 0 */
	int shared; /* the command's descriptor for the same pipe, or 0 */
};

struct descent {
	struct job jobs[2]; /* "outer" and "inner" */
	const char *waiting;
};

/* A command that only waits for its keeper's end. */
static pid_t
fork_idle_command(int fd, int output)
{
	pid_t keeper = getpid(), command;
	int saved = dup(fd);

	dup2(output, fd);
	command = fork();
	if (command == 0) {
		task_die_with(keeper);
		for (;;)
			pause();
	}
	dup2(saved, fd);
	return command;
}

static void
acquire_terminal(void)
{
	int master = posix_openpt(O_RDWR | O_NOCTTY);

	if (master == -1 || unlockpt(master) == -1 ||
	    ioctl(open(ptsname(master), O_RDWR), TIOCSCTTY, 0) == -1)
		_exit(1);
}

/* The parent waits until this child ends, in wait(2) or else in read(2). */
static void
fork_session(const struct job *job)
{
	const struct timespec pause = { .tv_nsec = 1000000 };
	bool awaited = job->is == AWAITED_SESSION || job->is == ELDER_SESSION;
	pid_t parent = getpid(), younger = 0;
	int end;
	char byte;

	if (task_fork(SOCK_STREAM, &end) != 0) {
		if (job->is == ELDER_SESSION)
			younger = fork_idle_command(STDIN_FILENO, STDIN_FILENO);
		if ((!awaited && read(end, &byte, 1) != 0) || wait(NULL) == -1)
			_exit(1);
		if (younger > 0 && kill(younger, SIGKILL) == 0)
			wait(NULL);
		_exit(0);
	}
	alarm(30);
	setsid();
	if (job->is == TERMINAL_SESSION)
		acquire_terminal();
	while (awaited && proc_awaited_children(parent, &(pid_t){ 0 }, 1) == 0)
		nanosleep(&pause, NULL);
}

/* Become the keeper of JOB.  Only the process that JOB describes returns. */
static void
fork_job(const struct job *job)
{
	int ends[2], end;
	pid_t idle, child;
	char go;

	if (pipe(ends) == -1)
		_exit(1);
	idle = fork_idle_command(job->shared, ends[1]);
	child = task_fork(SOCK_STREAM, &end);
	if (child != 0) {
		pid_t command = job->is == ORPHAN ? idle : child;

		title_set_keeper(job->wait_all ? 0 : command);
		close(end);
		waitpid(child, NULL, 0);
		kill(idle, SIGKILL);
		_exit(waitpid(idle, NULL, 0) == -1);
	}
	if (read(end, &go, 1) != 0)
		_exit(1);
	if (job->is >= LEFT_SESSION)
		fork_session(job);
	dup2(ends[1], job->piped);
}

static void
descend(const void *arg)
{
	const struct job *jobs = ((const struct descent *)arg)->jobs;
	bool nested = jobs[1].is != NO_JOB;
	pid_t front = getppid(), inner_front;
	int null = open("/dev/null", O_WRONLY);
	char *waiting;

	dup2(null, STDOUT_FILENO);
	dup2(null, STDERR_FILENO);
	title_copy_arguments(1, own_argv);
	fork_job(&jobs[0]);
	inner_front = nested ? getppid() : front;
	if (nested)
		fork_job(&jobs[1]);
	waiting = ancestry_waiting(nested ? "outer,inner" : "outer");
	snprintf(report->text, sizeof(report->text), "%s", waiting);
	free(waiting);
	report->number = ancestry_is_detached(front);
	report->other = ancestry_is_detached(inner_front);
}

static void
check_descent(const struct descent *d)
{
	const char *nearest = d->jobs[1].is != NO_JOB ? "inner" : "outer";

	assert_int_equal(in_child(descend, d), 0);
	assert_string_equal(report->text, d->waiting);
	assert_int_equal(report->number, strstr(d->waiting, "outer") == NULL);
	assert_int_equal(report->other, strstr(d->waiting, nearest) == NULL);
}

TEST(a_job_does_not_wait_for_an_orphan_or_a_session_unless_it_captures_it)
{
	static const struct descent descents[] = {
		{ .jobs = { { .is = COMMAND } }, .waiting = "outer" },
		{ .jobs = { { .is = ORPHAN } }, .waiting = "" },
		{ .jobs = { { .is = ORPHAN, .wait_all = true } },
		    .waiting = "outer" },
		{ .jobs = { { .is = ORPHAN, .piped = 1 } },
		    .waiting = "outer" },
		{ .jobs = { { .is = ORPHAN, .piped = 2 } },
		    .waiting = "outer" },
		{ .jobs = { { .is = ORPHAN, .piped = 1, .shared = 1 } },
		    .waiting = "" },
		{ .jobs = { { .is = ORPHAN, .piped = 1, .shared = 2 } },
		    .waiting = "" },
		{ .jobs = { { .is = LEFT_SESSION } }, .waiting = "" },
		{ .jobs = { { .is = LEFT_SESSION, .piped = 1 } },
		    .waiting = "outer" },
		{ .jobs = { { .is = LEFT_SESSION, .wait_all = true } },
		    .waiting = "outer" },
		{ .jobs = { { .is = COMMAND }, { .is = COMMAND } },
		    .waiting = "outer,inner" },
		{ .jobs = { { .is = ORPHAN }, { .is = COMMAND } },
		    .waiting = "inner" },
		{ .jobs = { { .is = COMMAND }, { .is = ORPHAN } },
		    .waiting = "" },
		{ .jobs = { { .is = COMMAND, .wait_all = true },
		      { .is = ORPHAN } },
		    .waiting = "outer" },
	};

	for (size_t i = 0; i < COUNT(descents); i++)
		check_descent(&descents[i]);
}

TEST(a_job_waits_for_a_session_whose_parent_waits_for_it)
{
	const struct descent awaited = { .jobs = { { .is = AWAITED_SESSION } },
		.waiting = "outer" };
	const struct descent elder = { .jobs = { { .is = ELDER_SESSION } },
		.waiting = "" };

	NEEDS_KERNEL(
	    proc_exists("self/wchan") && proc_lists_children(), "wchan");
	check_descent(&awaited);
	check_descent(&elder);
}

TEST(a_job_waits_for_a_session_with_a_terminal)
{
	const struct descent relayed = { .jobs = { { .is = TERMINAL_SESSION } },
		.waiting = "outer" };

	NEEDS_KERNEL(!kernel_is_gvisor(), "the terminal of a process");
	check_descent(&relayed);
}

int
main(int argc, char **argv)
{
	(void)argc;
	own_argv = argv;
	return test_run_all((struct test_hooks){ .file = __FILE__ });
}
